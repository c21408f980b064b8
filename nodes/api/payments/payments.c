/* The provider and the prices, from the configuration. */
#include "nodes/api/payments/payments.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/text/affix.h"
#include "config/redact.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/restored.h"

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
    bool is_whole = fgetc(file) == EOF;
    (void)fclose(file);
    if (!is_whole) {
        return error_set(err, WEIR_ECONFIG, "%s: %s has more than %d bytes", option, path,
                         PAYMENTS_SECRET_MAX - 1);
    }
    while (n > 0 && isspace((unsigned char)out[n - 1])) {
        n--;
    }
    out[n] = '\0';
    if (n == 0 || strcspn(out, " \t\r\n\"") != n) {
        return error_set(err, WEIR_ECONFIG, "%s: %s does not contain one word", option, path);
    }
    return 0;
}

static int parse_prices(struct payments *p, const char *text, struct error *err)
{
    struct error why = {0};
    if (prices_parse(text, &p->configured, &why) != 0) {
        return error_set(err, WEIR_ECONFIG, "payments.prices: %s", why.text);
    }
    return p->configured.n > 0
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

void payments_warn(const struct payments *p, struct config *config)
{
    for (unsigned i = 0; i < p->configured.n; i++) {
        struct error why = {0};
        if (price_check_payable(&p->configured.items[i], &why) != 0) {
            config_warn(config, "payments.prices: %s", why.text);
        }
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

bool payments_is_trial(const char *plan)
{
    return str_starts_with(plan, PAYMENTS_TRIAL_PLAN) || str_starts_with(plan, "test:");
}

const char *payments_plan_name(const struct payments *p, const char *plan)
{
    size_t n = strlen(p->provider->name);
    if (str_starts_with(plan, PAYMENTS_TRIAL_PLAN)) {
        bool is_reached = p->provider == &payments_stripe && p->mode != PAYMENTS_LIVE;
        return is_reached ? plan + strlen(PAYMENTS_TRIAL_PLAN) : NULL;
    }
    return str_starts_with(plan, p->provider->name) && plan[n] == ':' ? plan + n + 1 : NULL;
}

bool payments_require_no_hold(struct api_request *req)
{
    Weir__RestoreState state;
    if (api_check(req, accounts_restore_state(req->views, &state), "payments") &&
        state.stage == RESTORE_HELD) {
        api_error_for(req, RETRY_AFTER_OPERATOR_MS, 503, "restore_held",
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

json_t *payments_amount_json(int64_t minor, const char *currency)
{
    currency = ledger_currency_name(currency);
    return JSON_OBJECT(JSON_INT("minor", minor), JSON_TEXT("currency", currency),
                       JSON_INT("digits", payments_digits(currency)));
}

json_t *payments_json(const struct api *api, const char *channel)
{
    struct prices prices;
    if (api->payments == NULL) {
        return NULL;
    }
    if (channel != NULL) {
        policy_channel_prices(api->node, channel, &prices);
    } else {
        policy_prices(api->node, &prices);
    }
    return JSON_OBJECT(JSON_INT("share", policy_share(api->node)),
                       JSON_TAKE("prices", prices_json(&prices)));
}

uint32_t payments_price(const struct node *node, const char *channel, uint32_t tier,
                        const char *currency)
{
    struct prices prices;
    policy_channel_prices(node, channel, &prices);
    return prices_of_tier(&prices, tier, currency);
}
