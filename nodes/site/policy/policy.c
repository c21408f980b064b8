#include "nodes/site/policy/policy.h"

#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "net/json/grow.h"
#include "nodes/site/channel_settings.h"

const char *const policy_signup_modes[] = {[CONFIG_SIGNUP_CLOSED] = "closed",
                                           [CONFIG_SIGNUP_INVITATION] = "invitation",
                                           [CONFIG_SIGNUP_OPEN] = "open",
                                           [CONFIG_SIGNUP_PROVIDER] = "provider",
                                           NULL};
const char *const policy_group_signup_modes[] = {
    [GROUP_SIGNUP_OPERATORS] = "operators", [GROUP_SIGNUP_OWNERS] = "owners", NULL};
const char *const policy_streamer_modes[] = {
    [STREAMERS_EVERYONE] = "everyone", [STREAMERS_CHOSEN] = "chosen", NULL};
const char *const policy_category_modes[] = {
    [CATEGORIES_ANY] = "any", [CATEGORIES_LISTED] = "listed", NULL};

enum config_signup policy_signup(const struct node *node)
{
    return site_setting_choice(node, "signup", node->config->accounts_signup);
}

enum policy_group_signup policy_group_signup(const struct node *node)
{
    return site_setting_choice(node, "group_signup", GROUP_SIGNUP_OPERATORS);
}

enum policy_streamers policy_streamers(const struct node *node)
{
    return site_setting_choice(node, "streamers", STREAMERS_EVERYONE);
}

uint32_t policy_channels_max(const struct node *node)
{
    return site_setting_number(node, "channels_per_user", POLICY_CHANNELS_DEFAULT);
}

/* --- Money --- */

uint32_t policy_share(const struct node *node)
{
    return site_setting_number(node, "share_percent", node->config->payments_share);
}

void policy_prices(const struct node *node, struct prices *ret_prices)
{
    struct site_value value;
    *ret_prices = (struct prices){0};
    if (!site_setting_get(node, "prices", &value) ||
        prices_parse(value.text, ret_prices, NULL) != 0) {
        (void)prices_parse(node->config->payments_prices, ret_prices, NULL);
    }
}

/* Both limits can be paid, and include the site's price. */
static uint32_t lowest_of(uint32_t minor, uint32_t percent, uint32_t step)
{
    uint64_t part = MAX(((uint64_t)minor * percent + 99) / 100, PRICE_MINOR_MIN);
    return (uint32_t)MIN((part + step - 1) / step * step, minor);
}

static uint32_t highest_of(uint32_t minor, uint32_t percent, uint32_t step)
{
    uint64_t part = MIN((uint64_t)minor * percent / 100, PAYMENTS_MINOR_MAX);
    return (uint32_t)MAX(part / step * step, minor);
}

void policy_price_limits(const struct node *node, struct prices *ret_lowest,
                         struct prices *ret_highest)
{
    uint32_t from = site_setting_number(node, "own_price_min_percent", 100);
    uint32_t to = site_setting_number(node, "own_price_max_percent", 100);
    policy_prices(node, ret_lowest);
    *ret_highest = *ret_lowest;
    for (unsigned i = 0; i < ret_lowest->n; i++) {
        uint32_t step = payments_step(ret_lowest->items[i].currency);
        for (unsigned tier = 0; tier < LEDGER_TIER_MAX; tier++) {
            uint32_t minor = ret_lowest->items[i].minor[tier];
            ret_lowest->items[i].minor[tier] = lowest_of(minor, from, step);
            ret_highest->items[i].minor[tier] = highest_of(minor, to, step);
        }
    }
}

void policy_channel_prices(const struct node *node, const char *channel, struct prices *ret_prices)
{
    struct setting_value value;
    struct prices own, lowest, highest;
    policy_prices(node, ret_prices);
    channel_setting_get(node, channel_setting_find("prices"), channel, &value);
    if (value.text[0] == '\0' || prices_parse(value.text, &own, NULL) != 0) {
        return;
    }
    policy_price_limits(node, &lowest, &highest);
    for (unsigned i = 0; i < ret_prices->n; i++) {
        const struct price *wanted = prices_find(&own, ret_prices->items[i].currency);
        for (unsigned tier = 0; wanted != NULL && tier < LEDGER_TIER_MAX; tier++) {
            uint32_t minor = MAX(wanted->minor[tier], lowest.items[i].minor[tier]);
            ret_prices->items[i].minor[tier] = MIN(minor, highest.items[i].minor[tier]);
        }
    }
}

/* --- Categories --- */

bool policy_categories_are_fixed(const struct node *node)
{
    struct site_value list;
    return site_setting_choice(node, "category_choice", CATEGORIES_ANY) == CATEGORIES_LISTED &&
           site_setting_get(node, "categories", &list);
}

json_t *policy_categories_json(const struct node *node)
{
    struct site_value list;
    json_t *names = json_array();
    char *rest = NULL;
    (void)site_setting_get(node, "categories", &list);
    for (const char *name = strtok_r(list.text, "\n", &rest); name != NULL;
         name = strtok_r(NULL, "\n", &rest)) {
        names = json_with_element(names, json_string(name));
    }
    return names;
}

bool policy_category_find(const struct node *node, const char *given,
                          char ret_category[ACCOUNT_CATEGORY_MAX + 1])
{
    struct site_value list;
    char *rest = NULL;
    (void)site_setting_get(node, "categories", &list);
    for (const char *name = strtok_r(list.text, "\n", &rest); name != NULL;
         name = strtok_r(NULL, "\n", &rest)) {
        if (strcasecmp(name, given) == 0 && strlen(name) <= ACCOUNT_CATEGORY_MAX) {
            memcpy(ret_category, name, strlen(name) + 1);
            return true;
        }
    }
    return false;
}
