/* Roles: who may do what in a channel, and in the cluster. */
#include <string.h>

#include "nodes/api/endpoint.h"
#include "proto/accounts.pb-c.h"

static int list_role(void *data, const struct account_role_entry *e)
{
    json_t *o =
        json_pack("{s:s, s:s, s:s, s:I}", "user", e->user, "role", account_role_name(e->role), "by",
                  e->by, "since_ms", (json_int_t)e->since_ms);
    return json_array_append_new(data, o) == 0 ? 0 : WEIR_ENOMEM;
}

static void reply_roles(const struct api_call *call, const char *channel)
{
    json_t *list = json_array();
    int rc = accounts_roles(call->api->node->views, channel, list_role, list);
    if (rc != 0) {
        json_decref(list);
        api_failed(call->ex, rc, "roles");
        return;
    }
    api_reply(call->ex, 200, json_pack("{s:o}", "roles", list));
}

static void get_roles(const struct api_call *call)
{
    reply_roles(call, call->name);
}

static void get_cluster_roles(const struct api_call *call)
{
    reply_roles(call, "");
}

static void role_set(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_OK) {
        api_reply(req->ex, 200, api_take_answer(req));
    } else {
        api_rejected(req->ex, verdict, "role");
    }
}

static void submit(const struct api_call *call, const char *channel, const char *user,
                   const char *role)
{
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    struct account_user u;
    enum account_role parsed;
    int rc = accounts_user(call->api->node->views, user, &u);
    if (!account_role_parse(role, channel[0] == '\0', &parsed)) {
        api_error(call->ex, 400, "role", "the role must be %s; none: \"\"",
                  channel[0] == '\0' ? "staff or operator" : "vip, moderator or editor");
        return;
    }
    if (rc != 0) {
        api_failed(call->ex, rc, "user");
        return;
    }
    if (channel[0] == '\0' && parsed != ACCOUNT_OPERATOR && call->who.user[0] != '\0' &&
        accounts_is_last_operator(call->api->node->views, u.name)) {
        api_error(call->ex, 409, "last_operator", "%s is the only operator; appoint another first",
                  u.name);
        return;
    }
    struct api_request *req = api_request_new(call->api, call->ex);
    if (req == NULL) {
        return;
    }
    m.channel = message_text(channel);
    m.user = u.name;
    m.role = message_text(role);
    m.by = message_text(call->who.user[0] != '\0' ? call->who.user : "operator");
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_ROLE_SET;
    r.role_set = &m;
    req->answer = json_pack("{s:s, s:s}", "user", u.name, "role", role);
    api_submit(req, VIEW_ACCOUNTS, account_role_key(channel), &r.base, role_set);
}

static void put_role(const struct api_call *call)
{
    const char *role = NULL;
    json_t *body = api_body(call->ex);
    if (body != NULL && api_string(call->ex, body, "role", NULL, &role)) {
        submit(call, call->name, call->id, role);
    }
    json_decref(body);
}

static void put_cluster_role(const struct api_call *call)
{
    const char *role = NULL;
    json_t *body = api_body(call->ex);
    if (body != NULL && api_string(call->ex, body, "role", NULL, &role)) {
        submit(call, "", call->name, role);
    }
    json_decref(body);
}

const struct api_endpoint api_roles[] = {
    {"GET", "/api/channels/NAME/roles", API_MODERATOR, get_roles, "", "who has which role"},
    {"PUT", "/api/channels/NAME/roles/ID", API_OWNER, put_role, "role",
     "makes the user ID vip, moderator or editor; \"\" ends that"},
    {"GET", "/api/admin/roles", API_OPERATOR, get_cluster_roles, "", "staff and operators"},
    {"PUT", "/api/admin/users/NAME/role", API_OPERATOR, put_cluster_role, "role",
     "makes a user staff or operator; \"\" ends that"},
    {0},
};
