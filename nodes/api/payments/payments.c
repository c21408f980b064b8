/* The provider and the prices, from the configuration. */
#include "nodes/api/payments/payments.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "config/redact.h"
#include "views/accounts/restored.h"

#define PRICE_MINOR_MIN 30 /* Stripe charges no less in any currency with cents */

const char payments_currencies[] =
    "aed afn all amd ang aoa ars aud awg azn bam bbd bdt bgn bhd bif bmd bnd bob brl bsd btn "
    "bwp byn bzd cad cdf chf clp cny cop crc cup cve czk djf dkk dop dzd egp ern etb eur fjd "
    "fkp gbp gel ghs gip gmd gnf gtq gyd hkd hnl htg huf idr ils inr iqd irr isk jmd jod jpy "
    "kes kgs khr kmf kpw krw kwd kyd kzt lak lbp lkr lrd lsl lyd mad mdl mga mkd mmk mnt mop "
    "mru mur mvr mwk mxn myr mzn nad ngn nio nok npr nzd omr pab pen pgk php pkr pln pyg qar "
    "ron rsd rub rwf sar sbd scr sdg sek sgd shp sle sll sos srd ssp std stn svc syp szl thb "
    "tjs tmt tnd top try ttd twd tzs uah ugx usd uyu uzs ves vnd vuv wst xaf xcd xcg xof xpf "
    "yer zar zmw zwg ";

/* --- Configuration --- */

static int read_secret(const char *option, const char *path, char out[PAYMENTS_SECRET_MAX],
                       struct error *err)
{
    FILE *file = path[0] == '\0' ? NULL : fopen(path, "r");
    if (file == NULL) {
        return error_set(err, WEIR_ECONFIG, "%s: %s %s", option,
                         path[0] == '\0' ? "missing: a file with the secret was expected" : path,
                         path[0] == '\0' ? "" : strerror(errno));
    }
    size_t n = fread(out, 1, PAYMENTS_SECRET_MAX - 1, file);
    (void)fclose(file);
    while (n > 0 && isspace((unsigned char)out[n - 1])) {
        n--;
    }
    out[n] = '\0';
    if (n == 0 || strcspn(out, " \t\r\n\"") != n) {
        return error_set(err, WEIR_ECONFIG, "%s: %s does not contain one word", option, path);
    }
    return 0;
}

/* "eur 499 999 2499, jpy 700 1400 3500" */
static int parse_prices(struct payments *p, const char *text, struct error *err)
{
    while (*text != '\0') {
        struct payments_price price = {0};
        int n = 0;
        char end = '\0';
        if (sscanf(text, " %3[a-zA-Z] %u %u %u %n", price.currency, &price.minor[0],
                   &price.minor[1], &price.minor[2], &n) != 4 ||
            n == 0 || strlen(price.currency) != 3 || ((end = text[n]) != '\0' && end != ',')) {
            return error_set(
                err, WEIR_ECONFIG,
                "payments.prices: \"%.40s\": expected a currency and the price of each "
                "tier in its smallest unit, such as eur 499 999 2499",
                text);
        }
        for (unsigned i = 0; i < LEDGER_TIER_MAX; i++) {
            price.currency[i] = (char)tolower((unsigned char)price.currency[i]);
            if (price.minor[i] == 0 || price.minor[i] > PAYMENTS_MINOR_MAX) {
                return error_set(err, WEIR_ECONFIG, "payments.prices: %s: 1 to %d was expected",
                                 price.currency, PAYMENTS_MINOR_MAX);
            }
        }
        for (unsigned i = 0; i < p->n_prices; i++) {
            if (strcmp(p->prices[i].currency, price.currency) == 0) {
                return error_set(err, WEIR_ECONFIG, "payments.prices: %s is given twice",
                                 price.currency);
            }
        }
        if (p->n_prices == PAYMENTS_CURRENCIES_MAX) {
            return error_set(err, WEIR_ECONFIG, "payments.prices: at most %d currencies",
                             PAYMENTS_CURRENCIES_MAX);
        }
        p->prices[p->n_prices++] = price;
        text += n + (end == ',');
    }
    return p->n_prices > 0
               ? 0
               : error_set(err, WEIR_ECONFIG, "payments.prices is missing: nothing can be bought");
}

static int configure(struct payments *p, struct error *err)
{
    static const struct payment_provider *const all[] = {&payments_stripe, &payments_test};
    const struct config *c = p->config;
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        if (strcmp(all[i]->name, c->payments_provider) == 0) {
            p->provider = all[i];
        }
    }
    if (p->provider == NULL) {
        return error_set(err, WEIR_ECONFIG, "payments.provider: '%s' is neither stripe nor test",
                         c->payments_provider);
    }
    if (!transfer_url_is_secure(c->payments_url)) {
        return error_set(err, WEIR_ECONFIG, "payments.url: expected https://...");
    }
    int rc = parse_prices(p, c->payments_prices, err);
    if (rc == 0 && p->provider->has_secrets) {
        rc = read_secret("payments.key", c->payments_key, p->key, err);
        rc = rc == 0 ? read_secret("payments.signing", c->payments_signing, p->signing, err) : rc;
    }
    if (strstr(p->key, "k_live_") != NULL) { /* sk_ or rk_ */
        p->mode = PAYMENTS_LIVE;
    } else if (strstr(p->key, "k_test_") != NULL) {
        p->mode = PAYMENTS_TRIAL;
    }
    return rc;
}

int payments_new(const struct config *config, struct payments **ret_payments, struct error *err)
{
    *ret_payments = NULL;
    if (config->payments_provider[0] == '\0') {
        return 0;
    }
    struct payments *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return error_set(err, WEIR_ENOMEM, "payments");
    }
    p->config = config;
    int rc = configure(p, err);
    if (rc != 0 && err != NULL) {
        config_redact(err->text); /* it may quote a key that stands in place of its path */
    }
    if (rc != 0) {
        payments_free(p);
        return rc;
    }
    *ret_payments = p;
    return 0;
}

static void warn_of_price(const struct payments_price *price, struct config *config)
{
    const char *currency = price->currency;
    if (strstr(payments_currencies, currency) == NULL) {
        config_warn(config,
                    "payments.prices: %s is no known currency, so nobody can pay in it; expected a "
                    "code such as eur or usd",
                    currency);
        return;
    }
    for (unsigned i = 0; i < LEDGER_TIER_MAX; i++) {
        uint32_t minor = price->minor[i];
        if (minor < PRICE_MINOR_MIN) {
            config_warn(config,
                        "payments.prices: %s %u is less than Stripe charges; prices are in the "
                        "smallest unit, such as 499 for 4.99",
                        currency, minor);
            return;
        }
        if (minor % payments_step(currency) != 0) {
            config_warn(config, "payments.prices: %s %u can't be paid; it must end with 00",
                        currency, minor);
            return;
        }
    }
}

void payments_warn(const struct payments *p, struct config *config)
{
    for (unsigned i = 0; i < p->n_prices; i++) {
        warn_of_price(&p->prices[i], config);
    }
}

void payments_set_site(struct payments *p, const struct seal *seal)
{
    seal_hash(seal, "payments", "site", p->site);
}

void payments_free(struct payments *p)
{
    if (p != NULL) {
        sodium_memzero(p, sizeof(*p));
        free(p);
    }
}

/* --- Plans --- */

static bool begins_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool payments_is_trial(const char *plan)
{
    return begins_with(plan, PAYMENTS_TRIAL_PLAN) || begins_with(plan, "test:");
}

const char *payments_plan_name(const struct payments *p, const char *plan)
{
    size_t n = strlen(p->provider->name);
    if (begins_with(plan, PAYMENTS_TRIAL_PLAN)) {
        bool is_reached = p->provider == &payments_stripe && p->mode != PAYMENTS_LIVE;
        return is_reached ? plan + strlen(PAYMENTS_TRIAL_PLAN) : NULL;
    }
    return begins_with(plan, p->provider->name) && plan[n] == ':' ? plan + n + 1 : NULL;
}

bool payments_require_no_hold(struct api_request *req)
{
    Weir__RestoreState state;
    if (api_check(req, accounts_restore_state(req->views, &state), "payments") &&
        state.stage == RESTORE_HELD) {
        api_error(req, 503, "restore_held",
                  "This site was restored from a backup, and takes no payments yet.");
    }
    return !req->answered;
}

struct transfer *payments_transfer(struct api_request *req)
{
    (void)payments_require_no_hold(req);
    return api_transfer(req, req->api->payment_provider, "%s", req->node->config->payments_url);
}

/* --- Keys and amounts --- */

void payments_key(struct api *api, const char *prefix, char ret_key[LEDGER_KEY_MAX + 1])
{
    uint8_t random[16];
    char hex[2 * sizeof(random) + 1];
    env_random(api->node->env, random, sizeof(random));
    (void)snprintf(ret_key, LEDGER_KEY_MAX + 1, "%s:%s", prefix,
                   sodium_bin2hex(hex, sizeof(hex), random, sizeof(random)));
}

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

json_t *payments_amount_json(int64_t minor, const char *currency)
{
    currency = currency[0] == '\0' ? LEDGER_CURRENCY : currency;
    return json_pack("{s:I, s:s, s:i}", "minor", (json_int_t)minor, "currency", currency, "digits",
                     payments_digits(currency));
}

json_t *payments_json(const struct payments *p)
{
    json_t *prices = p == NULL ? NULL : json_array();
    for (unsigned i = 0; p != NULL && i < p->n_prices; i++) {
        const struct payments_price *at = &p->prices[i];
        (void)json_array_append_new(
            prices, json_pack("{s:s, s:i, s:[i, i, i]}", "currency", at->currency, "digits",
                              payments_digits(at->currency), "tiers", (int)at->minor[0],
                              (int)at->minor[1], (int)at->minor[2]));
    }
    return p == NULL
               ? NULL
               : json_pack("{s:i, s:o}", "share", (int)p->config->payments_share, "prices", prices);
}

uint32_t payments_price(const struct payments *p, uint32_t tier, const char *currency)
{
    for (unsigned i = 0; i < p->n_prices && tier >= 1 && tier <= LEDGER_TIER_MAX; i++) {
        if (strcmp(p->prices[i].currency, currency) == 0) {
            return p->prices[i].minor[tier - 1];
        }
    }
    return 0;
}
