/* The defaults and the checks of the settings behind policy.h. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "nodes/site/channel_settings.h"
#include "nodes/site/policy/policy.h"

/* --- Defaults --- */

static void put_text(const char *text, struct site_value *ret_value)
{
    (void)snprintf(ret_value->text, sizeof(ret_value->text), "%s", text);
}

static void put_number(uint32_t number, struct site_value *ret_value)
{
    (void)snprintf(ret_value->text, sizeof(ret_value->text), "%u", number);
}

void policy_default_signup(const struct node *node, struct site_value *ret_value)
{
    put_text(policy_signup_modes[node->config->accounts_signup], ret_value);
}

void policy_default_group_signup(const struct node *node, struct site_value *ret_value)
{
    (void)node;
    put_text(policy_group_signup_modes[GROUP_SIGNUP_OPERATORS], ret_value);
}

void policy_default_streamers(const struct node *node, struct site_value *ret_value)
{
    (void)node;
    put_text(policy_streamer_modes[STREAMERS_EVERYONE], ret_value);
}

void policy_default_channels(const struct node *node, struct site_value *ret_value)
{
    (void)node;
    put_number(POLICY_CHANNELS_DEFAULT, ret_value);
}

void policy_default_quota(const struct node *node, struct site_value *ret_value)
{
    put_number(node->config->media_quota_mib, ret_value);
}

void policy_default_prices(const struct node *node, struct site_value *ret_value)
{
    struct prices prices = {0};
    (void)prices_parse(node->config->payments_prices, &prices, NULL);
    prices_format(&prices, ret_value->text);
}

void policy_default_share(const struct node *node, struct site_value *ret_value)
{
    put_number(node->config->payments_share, ret_value);
}

void policy_default_price_limit(const struct node *node, struct site_value *ret_value)
{
    (void)node;
    put_number(100, ret_value);
}

void policy_default_category_mode(const struct node *node, struct site_value *ret_value)
{
    (void)node;
    put_text(policy_category_modes[CATEGORIES_ANY], ret_value);
}

/* --- Checks --- */

int policy_normalise_signup(const struct node *node, struct site_value *value, struct error *err)
{
    if (strcmp(value->text, policy_signup_modes[CONFIG_SIGNUP_PROVIDER]) == 0 &&
        node->config->oidc_issuer[0] == '\0') {
        return error_set(err, WEIR_EINVAL, "this site has no OpenID provider; set oidc.issuer");
    }
    return 0;
}

static int parse_payable(const char *text, struct prices *ret_prices, struct error *err)
{
    int rc = prices_parse(text, ret_prices, err);
    for (unsigned i = 0; rc == 0 && i < ret_prices->n; i++) {
        rc = price_check_payable(&ret_prices->items[i], err);
    }
    return rc;
}

int policy_normalise_prices(const struct node *node, struct site_value *value, struct error *err)
{
    struct prices prices = {0};
    (void)node;
    int rc = parse_payable(value->text, &prices, err);
    if (rc == 0) {
        prices_format(&prices, value->text);
    }
    return rc;
}

static int check_limits(const struct price *own, const struct prices *lowest,
                        const struct prices *highest, struct error *err)
{
    for (unsigned tier = 1; tier <= LEDGER_TIER_MAX; tier++) {
        uint32_t from = prices_of_tier(lowest, tier, own->currency);
        uint32_t to = prices_of_tier(highest, tier, own->currency);
        if (from == 0) {
            return error_set(err, WEIR_EINVAL, "this site sells nothing in %s", own->currency);
        }
        if (own->minor[tier - 1] < from || own->minor[tier - 1] > to) {
            return error_set(err, WEIR_EINVAL, "%s, tier %u: this site allows %u to %u",
                             own->currency, tier, from, to);
        }
    }
    return 0;
}

int policy_normalise_own_prices(const struct node *node, struct setting_value *value,
                                struct error *err)
{
    struct prices own = {0}, lowest, highest;
    policy_price_limits(node, &lowest, &highest);
    int rc = parse_payable(value->text, &own, err);
    for (unsigned i = 0; rc == 0 && i < own.n; i++) {
        rc = check_limits(&own.items[i], &lowest, &highest, err);
    }
    if (rc == 0) {
        prices_format(&own, value->text);
    }
    return rc;
}

static char *trim(char *text)
{
    text += strspn(text, " ");
    for (size_t n = strlen(text); n > 0 && text[n - 1] == ' '; n--) {
        text[n - 1] = '\0';
    }
    return text;
}

static bool is_among(const char *name, const char *const *names, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        if (strcasecmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* Drops empty lines and repetitions, so the result is never longer. */
int policy_normalise_categories(const struct node *node, struct site_value *value,
                                struct error *err)
{
    struct site_value given = *value;
    const char *names[POLICY_CATEGORIES_MAX];
    unsigned n = 0;
    char *rest = NULL;
    (void)node;
    for (char *line = strtok_r(given.text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        const char *name = trim(line);
        if (name[0] == '\0' || is_among(name, names, n)) {
            continue;
        }
        if (n == POLICY_CATEGORIES_MAX || strlen(name) > ACCOUNT_CATEGORY_MAX) {
            return error_set(err, WEIR_EINVAL, "expected up to %d lines of up to %d bytes",
                             POLICY_CATEGORIES_MAX, ACCOUNT_CATEGORY_MAX);
        }
        names[n++] = name;
    }
    struct strbuf b = strbuf_over(value->text, sizeof(value->text));
    for (unsigned i = 0; i < n; i++) {
        strbuf_printf(&b, "%s%s", i > 0 ? "\n" : "", names[i]);
    }
    return strbuf_fits(&b) ? 0 : error_set(err, WEIR_EINVAL, "the list is too long");
}
