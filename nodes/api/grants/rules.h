/* The options oidc.roles and oidc.claims: which values of a person's claims give which rights.
 *
 *     admins -> operator; teachers -> streamer; mods -> moderator news; 7b -> group Class 7b
 *
 * Values are compared as a whole, and with their case. Pure. */
#ifndef NODES_API_GRANTS_RULES_H
#define NODES_API_GRANTS_RULES_H

#include <jansson.h>

#include "views/accounts/groups.h"

#define SSO_VALUE_MAX 255 /* bytes */

struct sso_rule {
    char value[SSO_VALUE_MAX + 1];
    enum { SSO_GIVES_ROLE, SSO_GIVES_GROUP, SSO_GIVES_STREAMING } gives;
    enum account_role role;
    char name[USER_GROUP_NAME_MAX + 1]; /* of the group, or of the role's channel; "": the site */
};

/* WEIR_ECONFIG, with the first rule that is wrong. */
int sso_rules_check(const char *rules, struct error *err);
/* Reads the next rule of a checked text, and advances. False: that was the end. */
bool sso_rule_next(const char **rules, struct sso_rule *ret_rule);

/* Adds to the object `values` a member for each value of a rule that one of the named claims has.
 * A claim is a string, a list of strings, or an object whose names are the values. `ret_found` gets
 * a bit for each of the named claims that `claims` has. WEIR_ENOMEM. */
int sso_values_add(json_t *values, const json_t *claims, const char *names, const char *rules,
                   uint64_t *ret_found);
bool sso_rule_applies(const struct sso_rule *rule, const json_t *values);
bool sso_rules_allow_streaming(const char *rules, const json_t *values);

#endif
