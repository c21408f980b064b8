#include "nodes/site/policy/prices.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "net/json/grow.h"

#define BLANKS     " \t"
#define QUOTED_MAX 40

const char payments_currencies[] =
    "aed afn all amd ang aoa ars aud awg azn bam bbd bdt bgn bhd bif bmd bnd bob brl bsd btn "
    "bwp byn bzd cad cdf chf clp cny cop crc cup cve czk djf dkk dop dzd egp ern etb eur fjd "
    "fkp gbp gel ghs gip gmd gnf gtq gyd hkd hnl htg huf idr ils inr iqd irr isk jmd jod jpy "
    "kes kgs khr kmf kpw krw kwd kyd kzt lak lbp lkr lrd lsl lyd mad mdl mga mkd mmk mnt mop "
    "mru mur mvr mwk mxn myr mzn nad ngn nio nok npr nzd omr pab pen pgk php pkr pln pyg qar "
    "ron rsd rub rwf sar sbd scr sdg sek sgd shp sle sll sos srd ssp std stn svc syp szl thb "
    "tjs tmt tnd top try ttd twd tzs uah ugx usd uyu uzs ves vnd vuv wst xaf xcd xcg xof xpf "
    "yer zar zmw zwg ";

int payments_digits(const char *currency)
{
    static const char none[] = "bif clp djf gnf jpy kmf krw mga pyg rwf vnd vuv xaf xof xpf";
    static const char three[] = "bhd jod kwd omr tnd";
    if (strstr(none, currency) != NULL) {
        return 0;
    }
    return strstr(three, currency) != NULL ? 3 : 2;
}

uint32_t payments_step(const char *currency)
{
    return strcmp(currency, "isk") == 0 || strcmp(currency, "ugx") == 0 ? 100 : 1;
}

/* --- Lists --- */

/* Advances *text over one currency with its amounts. False: it has another form. */
static bool take_price(const char **text, struct price *ret_price)
{
    const char *at = *text + strspn(*text, BLANKS);
    *ret_price = (struct price){0};
    for (unsigned i = 0; i + 1 < sizeof(ret_price->currency); i++, at++) {
        if (!isalpha((unsigned char)*at)) {
            return false;
        }
        ret_price->currency[i] = (char)tolower((unsigned char)*at);
    }
    for (unsigned tier = 0; tier < LEDGER_TIER_MAX; tier++) {
        char *end = NULL;
        unsigned long long minor = strtoull(at, &end, 10);
        if (end == at) {
            return false;
        }
        ret_price->minor[tier] = minor <= PAYMENTS_MINOR_MAX ? (uint32_t)minor : 0;
        at = end;
    }
    at += strspn(at, BLANKS);
    if (*at != ',' && *at != '\0') {
        return false;
    }
    *text = at + (*at == ',');
    return true;
}

static int add_price(struct prices *prices, const struct price *price, struct error *err)
{
    for (unsigned tier = 0; tier < LEDGER_TIER_MAX; tier++) {
        if (price->minor[tier] == 0) {
            return error_set(err, WEIR_EINVAL, "%s: 1 to %d was expected", price->currency,
                             PAYMENTS_MINOR_MAX);
        }
    }
    if (prices_find(prices, price->currency) != NULL) {
        return error_set(err, WEIR_EINVAL, "%s is given twice", price->currency);
    }
    if (prices->n == PAYMENTS_CURRENCIES_MAX) {
        return error_set(err, WEIR_EINVAL, "at most %d currencies", PAYMENTS_CURRENCIES_MAX);
    }
    prices->items[prices->n++] = *price;
    return 0;
}

/* How much of a text an error quotes. It ends between two characters. */
static int quoted_len(const char *text)
{
    size_t n = strnlen(text, QUOTED_MAX);
    while (n > 0 && ((unsigned char)text[n] & 0xc0) == 0x80) {
        n--;
    }
    return (int)n;
}

int prices_parse(const char *text, struct prices *ret_prices, struct error *err)
{
    struct prices prices = {0};
    while (*text != '\0') {
        struct price price;
        if (!take_price(&text, &price)) {
            return error_set(err, WEIR_EINVAL,
                             "\"%.*s\": expected a currency and the price of each tier in its "
                             "smallest unit, such as eur 499 999 2499",
                             quoted_len(text), text);
        }
        int rc = add_price(&prices, &price, err);
        if (rc != 0) {
            return rc;
        }
    }
    *ret_prices = prices;
    return 0;
}

void prices_format(const struct prices *prices, char ret_text[PRICES_TEXT_MAX + 1])
{
    struct strbuf b = strbuf_over(ret_text, PRICES_TEXT_MAX + 1);
    for (unsigned i = 0; i < prices->n; i++) { /* each takes at most 35 bytes */
        const struct price *p = &prices->items[i];
        strbuf_printf(&b, "%s%s %u %u %u", i > 0 ? ", " : "", p->currency, p->minor[0], p->minor[1],
                      p->minor[2]);
    }
}

const struct price *prices_find(const struct prices *prices, const char *currency)
{
    for (unsigned i = 0; i < prices->n; i++) {
        if (strcmp(prices->items[i].currency, currency) == 0) {
            return &prices->items[i];
        }
    }
    return NULL;
}

uint32_t prices_of_tier(const struct prices *prices, uint32_t tier, const char *currency)
{
    const struct price *price = prices_find(prices, currency);
    return price != NULL && tier >= 1 && tier <= LEDGER_TIER_MAX ? price->minor[tier - 1] : 0;
}

json_t *prices_json(const struct prices *prices)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < prices->n; i++) {
        const struct price *p = &prices->items[i];
        list = json_with_element(list,
                                 json_pack("{s:s, s:i, s:[i, i, i]}", "currency", p->currency,
                                           "digits", payments_digits(p->currency), "tiers",
                                           (int)p->minor[0], (int)p->minor[1], (int)p->minor[2]));
    }
    return list;
}

int price_check_payable(const struct price *price, struct error *err)
{
    const char *currency = price->currency;
    if (strstr(payments_currencies, currency) == NULL) {
        return error_set(err, WEIR_EINVAL,
                         "%s is no known currency, so nobody can pay in it; expected a code such "
                         "as eur or usd",
                         currency);
    }
    for (unsigned tier = 0; tier < LEDGER_TIER_MAX; tier++) {
        uint32_t minor = price->minor[tier];
        if (minor < PRICE_MINOR_MIN) {
            return error_set(err, WEIR_EINVAL,
                             "%s %u is less than Stripe charges; prices are in the smallest unit, "
                             "such as 499 for 4.99",
                             currency, minor);
        }
        if (minor % payments_step(currency) != 0) {
            return error_set(err, WEIR_EINVAL, "%s %u can't be paid; it must end with 00", currency,
                             minor);
        }
    }
    return 0;
}
