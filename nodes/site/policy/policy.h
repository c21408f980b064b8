/* The operator's rules: who may sign up and stream, prices, quotas and categories. Each is a site
 * setting (site_settings.h). While none is stored, the node's option applies. Loop thread. */
#ifndef NODES_SITE_POLICY_POLICY_H
#define NODES_SITE_POLICY_POLICY_H

#include "nodes/site/policy/prices.h"
#include "nodes/site/site_settings.h"
#include "views/accounts/accounts.h"

#define POLICY_CHANNELS_DEFAULT 20
#define POLICY_CATEGORIES_MAX   100

/* By enum config_signup. */
extern const char *const policy_signup_modes[];
enum config_signup policy_signup(const struct node *node);

/* Whose invitations to a group allow a sign-up that policy_signup would refuse. */
enum policy_group_signup { GROUP_SIGNUP_OPERATORS, GROUP_SIGNUP_OWNERS };
extern const char *const policy_group_signup_modes[];
enum policy_group_signup policy_group_signup(const struct node *node);

enum policy_streamers {
    STREAMERS_EVERYONE,
    STREAMERS_CHOSEN, /* only operators create channels */
};
extern const char *const policy_streamer_modes[];
enum policy_streamers policy_streamers(const struct node *node);
/* Of one user. */
uint32_t policy_channels_max(const struct node *node);

/* --- Money --- */

/* The streamer's part of a payment, per cent. */
uint32_t policy_share(const struct node *node);
void policy_prices(const struct node *node, struct prices *ret_prices);
/* The lowest and the highest own prices of a channel, in the order of policy_prices. */
void policy_price_limits(const struct node *node, struct prices *ret_lowest,
                         struct prices *ret_highest);
/* What a channel charges: the site's prices, or its own ones, moved into the present limits. */
void policy_channel_prices(const struct node *node, const char *channel, struct prices *ret_prices);

/* --- Categories --- */

enum policy_categories {
    CATEGORIES_ANY, /* the list has suggestions */
    CATEGORIES_LISTED,
};
extern const char *const policy_category_modes[];
/* True when a channel can only choose from the list. Never with an empty list. */
bool policy_categories_are_fixed(const struct node *node);
json_t *policy_categories_json(const struct node *node);
/* Finds the list's spelling of a category. False: it is not in the list. */
bool policy_category_find(const struct node *node, const char *given,
                          char ret_category[ACCOUNT_CATEGORY_MAX + 1]);

/* --- For the rows of site_settings.c and channel_settings.c (rows.c) --- */

void policy_default_signup(const struct node *node, struct site_value *ret_value);
void policy_default_group_signup(const struct node *node, struct site_value *ret_value);
void policy_default_streamers(const struct node *node, struct site_value *ret_value);
void policy_default_channels(const struct node *node, struct site_value *ret_value);
void policy_default_quota(const struct node *node, struct site_value *ret_value);
void policy_default_prices(const struct node *node, struct site_value *ret_value);
void policy_default_share(const struct node *node, struct site_value *ret_value);
void policy_default_price_limit(const struct node *node, struct site_value *ret_value);
void policy_default_category_mode(const struct node *node, struct site_value *ret_value);
int policy_normalise_signup(const struct node *node, struct site_value *value, struct error *err);
int policy_normalise_prices(const struct node *node, struct site_value *value, struct error *err);
int policy_normalise_categories(const struct node *node, struct site_value *value,
                                struct error *err);
struct setting_value;
int policy_normalise_own_prices(const struct node *node, struct setting_value *value,
                                struct error *err);

#endif
