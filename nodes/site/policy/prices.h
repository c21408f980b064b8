/* Lists of prices, in the form "eur 499 999 2499, jpy 700 1400 3500", and their currencies. Amounts
 * are in the smallest unit. Pure. */
#ifndef NODES_SITE_POLICY_PRICES_H
#define NODES_SITE_POLICY_PRICES_H

#include <jansson.h>
#include <stdint.h>

#include "base/error.h"
#include "views/ledger/ledger.h"

#define PAYMENTS_CURRENCIES_MAX 16
#define PAYMENTS_MINOR_MAX      100000000
#define PRICE_MINOR_MIN         30 /* Stripe charges no less in any currency with cents */
#define PRICES_TEXT_MAX         1023

struct price {
    char currency[4]; /* "eur" */
    uint32_t minor[LEDGER_TIER_MAX];
};
struct prices {
    struct price items[PAYMENTS_CURRENCIES_MAX];
    unsigned n;
};

/* "" is an empty list. WEIR_EINVAL. */
int prices_parse(const char *text, struct prices *ret_prices, struct error *err);
void prices_format(const struct prices *prices, char ret_text[PRICES_TEXT_MAX + 1]);
/* NULL: nothing is sold in this currency. */
const struct price *prices_find(const struct prices *prices, const char *currency);
/* The price of a tier; 0: it is not sold. */
uint32_t prices_of_tier(const struct prices *prices, uint32_t tier, const char *currency);
/* [{currency, digits, tiers}] */
json_t *prices_json(const struct prices *prices);
/* WEIR_EINVAL: nobody can pay one of its amounts. */
int price_check_payable(const struct price *price, struct error *err);

/* The currency codes of ISO 4217 with a blank after each, and some that were replaced. */
extern const char payments_currencies[];
#define PAYMENTS_CURRENCY_STEP 4
/* Digits after the point, as Stripe counts them. */
int payments_digits(const char *currency);
/* Amounts are multiples of this, because some currencies have lost their small units. */
uint32_t payments_step(const char *currency);

#endif
