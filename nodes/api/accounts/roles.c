/* Roles: who may do what in a channel, and in the cluster. */
#include <string.h>

#include "nodes/api/grants/rights.h"
#include "nodes/api/limits.h"
#include "nodes/api/request.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"

static int list_role(void *data, const struct account_role_entry *e)
{
    json_t *o =
        JSON_OBJECT(JSON_TEXT("user", e->user), JSON_TEXT("role", account_role_name(e->role)),
                    JSON_TEXT("by", e->by), JSON_INT("since_ms", e->since_ms));
    return json_array_append_new(data, o) == 0 ? 0 : WEIR_ENOMEM;
}

/* Without a channel in the path: those of the cluster. */
static void get_roles(struct api_request *req)
{
    json_t *list = json_array();
    int rc = accounts_roles(req->views, req->name, list_role, list);
    api_reply_query(req, rc, "roles", JSON_OBJECT(JSON_TAKE("roles", list)));
}

/* The provider could not take away a role that its holder has given again. */
static void refuse_own_appointment(struct api_request *req)
{
    struct account_role_entry given;
    if (strcmp(req->who.user, req->user.name) == 0 &&
        api_check(req, accounts_given_role(req->views, "", req->user.name, &given), "role") &&
        strcmp(given.by, SSO_AUTHOR) == 0) {
        api_error(req, 403, "sso_only", "your role comes from %s; ask another operator",
                  req->node->config->oidc_name);
    }
}

static void set_role(struct api_request *req, const char *channel, const char *user)
{
    bool of_cluster = channel[0] == '\0';
    enum account_role role = ACCOUNT_NONE;
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    m.role = message_text(api_text(req, "role"));
    (void)account_role_parse(m.role, of_cluster, &role);
    if (!api_find_user(req, user)) {
        return;
    }
    if (of_cluster && role != ACCOUNT_NONE) {
        refuse_own_appointment(req);
    }
    if (of_cluster && role != ACCOUNT_OPERATOR && req->who.user[0] != '\0' &&
        accounts_is_last_operator(req->views, user)) {
        api_error(req, 409, "last_operator", "%s is the only operator; appoint another first",
                  user);
    }
    m.channel = message_text(channel);
    m.user = req->user.name;
    m.by = api_author(req);
    api_start_submit(req, "role", VIEW_ACCOUNTS, account_role_key(channel), &m.base, 0);
    staff_start_record(req, "set_role", user, channel, m.role);
    if (api_await(req, "record")) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("user", user), JSON_TEXT("role", m.role)));
    }
}

static void put_role(struct api_request *req)
{
    set_role(req, req->name, req->id);
}

static void put_cluster_role(struct api_request *req)
{
    set_role(req, "", req->name);
}

const struct endpoint api_roles[] = {
    API_ROW("GET", "/api/channels/NAME/roles", API_MODERATOR, AT_HOME, UNCACHED, get_roles, NULL,
            "RoleList", "who has which role", .scopes = "read moderate"),
    API_ROW(
        "PUT", "/api/channels/NAME/roles/ID", API_OWNER, AT_HOME, NO_PURGE, put_role,
        TAKES(REQUIRED("role", STRING, ONE_OF("", "vip", "moderator", "editor"), .code = "role")),
        "{user, role}", "makes the user ID vip, moderator or editor; \"\" ends that",
        .limit = LIMIT_RIGHTS),
    API_ROW("GET", "/api/admin/roles", API_OPERATOR, AT_ANY, UNCACHED, get_roles, NULL, "RoleList",
            "staff and operators"),
    API_ROW("PUT", "/api/admin/users/NAME/role", API_OPERATOR, AT_ANY, NO_PURGE, put_cluster_role,
            TAKES(REQUIRED("role", STRING, ONE_OF("", "staff", "operator"), .code = "role")),
            "{user, role}", "makes a user staff or operator; \"\" ends that"),
    {0},
};
