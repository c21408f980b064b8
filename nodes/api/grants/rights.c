#include "nodes/api/grants/rights.h"

#include <string.h>

#include "base/logging.h"
#include "nodes/api/grants/rules.h"
#include "views/ties/ties.h"

#define CHANGE(name) WEIR__MEMBERS_CHANGE__CHANGE__##name

void sso_claims_add(struct api_request *req, struct sso_claims *claims, enum sso_source source,
                    const json_t *object)
{
    const struct config *config = req->node->config;
    if (claims->values == NULL) {
        claims->values = api_own_json(req, json_object());
    }
    uint64_t *found = source == SSO_ID_TOKEN ? &claims->in_id_token : &claims->in_userinfo;
    int rc = sso_values_add(claims->values, object, config->oidc_claims, config->oidc_roles, found);
    (void)api_check(req, rc, "claims");
    claims->sources |= source;
}

unsigned sso_claims_sole_sources(const struct sso_claims *claims)
{
    unsigned sources = 0;
    if ((claims->in_id_token & ~claims->in_userinfo) != 0) {
        sources |= SSO_ID_TOKEN;
    }
    if ((claims->in_userinfo & ~claims->in_id_token) != 0) {
        sources |= SSO_USERINFO;
    }
    return sources;
}

json_t *sso_claims_values(const struct sso_claims *claims, unsigned needed)
{
    bool has_any = claims->in_id_token != 0 || claims->in_userinfo != 0;
    bool has_needed = (needed & ~claims->sources) == 0;
    return has_needed && (has_any || claims->is_whole) ? claims->values : NULL;
}

/* --- What the rules give --- */

/* By channel, and "" for the site: the highest role. By group: whether the user belongs to it. */
struct wanted {
    json_t *roles, *groups;
};

static int raise_to(json_t *object, const char *name, json_int_t number)
{
    const json_t *old = json_object_get(object, name);
    if (old != NULL && json_integer_value(old) >= number) {
        return 0;
    }
    return json_object_set_new(object, name, json_integer(number)) == 0 ? 0 : WEIR_ENOMEM;
}

/* The rule for a role may be gone. */
static int add_channel(void *roles, const char *channel)
{
    return raise_to(roles, channel, ACCOUNT_NONE);
}

static struct wanted find_wanted(struct api_request *req, const json_t *values)
{
    struct wanted w = {api_own_json(req, json_object()), api_own_json(req, json_object())};
    const char *rules = req->node->config->oidc_roles;
    struct sso_rule rule;
    (void)api_check(req, raise_to(w.roles, "", ACCOUNT_NONE), "roles");
    (void)api_check(req, accounts_roles_of(req->views, req->user.name, add_channel, w.roles),
                    "roles");
    while (sso_rule_next(&rules, &rule)) {
        bool applies = sso_rule_applies(&rule, values);
        if (rule.gives == SSO_GIVES_GROUP) {
            (void)api_check(req, raise_to(w.groups, rule.name, applies), "roles");
        } else if (rule.gives == SSO_GIVES_ROLE && applies) {
            (void)api_check(req, raise_to(w.roles, rule.name, rule.role), "roles");
        }
    }
    return w;
}

/* --- Roles --- */

static bool takes_roles(const struct api_request *req, const char *channel)
{
    struct account_channel ch;
    if (accounts_channel(req->views, channel, &ch) != 0 || ch.closed) {
        log_warn("sso_rule_unused", "channel=%s", channel);
        return false;
    }
    return strcmp(ch.owner, req->user.name) != 0;
}

static void set_role(struct api_request *req, const char *channel, enum account_role role)
{
    struct account_role_entry given;
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    if (!api_check(req, accounts_given_role(req->views, channel, req->user.name, &given), "role")) {
        return;
    }
    bool is_of_person = given.role != ACCOUNT_NONE && strcmp(given.by, SSO_AUTHOR) != 0;
    if (given.role == role || (is_of_person && given.role > role) ||
        (channel[0] != '\0' && role != ACCOUNT_NONE && !takes_roles(req, channel))) {
        return;
    }
    m.channel = message_text(channel);
    m.user = req->user.name;
    m.role = message_text(account_role_name(role));
    m.by = message_text(SSO_AUTHOR);
    log_info("sso_role", "user=%s channel=%s role=%s", m.user, m.channel, m.role);
    api_start_submit(req, "role", VIEW_ACCOUNTS, account_role_key(channel), &m.base, ACCEPT(LIMIT));
}

/* --- Groups --- */

struct group_walk {
    struct api_request *req;
    json_t *wanted; /* loses the groups that exist */
};

static int set_membership(void *data, const struct account_group *group)
{
    const struct group_walk *w = data;
    struct api_request *req = w->req;
    const json_t *wanted = json_object_get(w->wanted, group->name);
    if (wanted == NULL) {
        return 0;
    }
    bool belongs = json_integer_value(wanted) != 0;
    (void)json_object_del(w->wanted, group->name);
    int rc = accounts_group_member(req->views, group, req->user.name);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if (belongs == (rc == 0) || (belongs && tie_has_left(req->views, req->user.name, group))) {
        return 0;
    }
    if (belongs && group->n_members >= USER_GROUP_MEMBERS_MAX) {
        log_warn("sso_group_full", "group=\"%s\" user=%s", group->name, req->user.name);
        return 0;
    }
    char *users[] = {req->user.name};
    Weir__MembersChange m = WEIR__MEMBERS_CHANGE__INIT;
    m.group = group->id;
    m.change = belongs ? CHANGE(ADD) : CHANGE(REMOVE);
    m.users = users;
    m.n_users = 1;
    api_start_submit(req, "group", VIEW_ACCOUNTS, account_group_key(""), &m.base,
                     ACCEPT(LIMIT) | ACCEPT(NOT_FOUND));
    return 0;
}

static void set_memberships(struct api_request *req, json_t *wanted)
{
    struct group_walk walk = {req, wanted};
    const char *name = NULL;
    const json_t *belongs = NULL;
    if (json_object_size(wanted) == 0 ||
        !api_check(req, accounts_groups_of(req->views, "", set_membership, &walk), "groups")) {
        return;
    }
    json_object_foreach(wanted, name, belongs)
    {
        if (json_integer_value(belongs) != 0) {
            log_warn("sso_rule_unused", "group=\"%s\"", name);
        }
    }
}

void sso_rights_start_apply(struct api_request *req, const json_t *values)
{
    const char *channel = NULL;
    const json_t *role = NULL;
    if (values == NULL || req->node->config->oidc_roles[0] == '\0') {
        return;
    }
    const struct wanted wanted = find_wanted(req, values);
    if (req->answered) {
        return;
    }
    json_object_foreach(wanted.roles, channel, role)
    {
        set_role(req, channel, (enum account_role)json_integer_value(role));
    }
    set_memberships(req, wanted.groups);
}
