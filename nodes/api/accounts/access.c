/* Lists and revokes tokens. nodes/chat logs out the connections of a revoked token when its view
 * has folded the record. */
#include <string.h>

#include "nodes/api/endpoint.h"
#include "proto/accounts.pb-c.h"
#include "views/accounts/accounts.h"

/* --- Tokens --- */

int api_add_token(void *data, const struct account_token *t)
{
    char id[ACCOUNT_TOKEN_ID_SIZE];
    json_t *scopes = json_array();
    account_token_id(t->hash, id);
    for (uint32_t i = 0; i < t->n_scopes; i++) {
        json_array_append_new(scopes, json_string(t->scopes[i]));
    }
    json_t *token = json_pack("{s:s, s:o, s:I, s:I, s:s}", "id", id, "scopes", scopes, "created_ms",
                              (json_int_t)t->issued_ms, "expires_ms", (json_int_t)t->expires_ms,
                              "name", t->name);
    return json_array_append_new(data, token) == 0 ? 0 : WEIR_ENOMEM;
}

static void get_tokens(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct account_user u;
    const char *name = call->name;
    json_t *list = json_array();
    int rc = accounts_user(api->node->views, name, &u);
    if (rc == 0) {
        rc = accounts_tokens(api->node->views, name, api_add_token, list);
    }
    if (rc != 0) {
        json_decref(list);
        api_failed(ex, rc, "user");
        return;
    }
    api_reply(ex, 200, json_pack("{s:s, s:o}", "user", name, "tokens", list));
}

struct token_find {
    const char *id;
    uint8_t hash[ACCOUNT_HASH_SIZE];
};

static int find_token(void *data, const struct account_token *t)
{
    struct token_find *find = data;
    char id[ACCOUNT_TOKEN_ID_SIZE];
    account_token_id(t->hash, id);
    if (strcmp(id, find->id) != 0) {
        return 0;
    }
    memcpy(find->hash, t->hash, sizeof(find->hash));
    return 1;
}

static void token_revoked(struct api_request *req, enum verdict verdict)
{
    /* NOT_FOUND: a concurrent request revoked it first. */
    if (verdict == VERDICT_OK || verdict == VERDICT_NOT_FOUND) {
        api_reply(req->ex, 200, api_take_answer(req));
    } else {
        api_rejected(req->ex, verdict, "token");
    }
}

static void revoke_submit(struct api *api, struct http_exchange *ex, const char *user,
                          struct token_find *find)
{
    Weir__TokenRevoke m = WEIR__TOKEN_REVOKE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    struct api_request *req = api_request_new(api, ex);
    if (req == NULL) {
        return;
    }
    m.user = message_text(user);
    m.token_hash.data = find->hash;
    m.token_hash.len = sizeof(find->hash);
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_TOKEN_REVOKE;
    r.token_revoke = &m;
    req->answer = json_pack("{s:s, s:s}", "user", user, "revoked", find->id);
    api_submit(req, VIEW_ACCOUNTS, user, &r.base, token_revoked);
}

static void delete_token(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct token_find find = {.id = call->id};
    int rc = accounts_tokens(api->node->views, call->name, find_token, &find);
    if (rc == 1) {
        revoke_submit(api, ex, call->name, &find);
    } else if (rc == 0) {
        api_error(ex, 404, "not_found", "%s has no token %s", call->name, call->id);
    } else {
        api_failed(ex, rc, "token");
    }
}

static struct api_call of_own(const struct api_call *call)
{
    struct api_call own = *call;
    memcpy(own.name, call->who.user, sizeof(own.name));
    return own;
}

/* The list tells which one made this request. */
static void get_own(const struct api_call *call)
{
    char own[ACCOUNT_TOKEN_ID_SIZE];
    size_t i;
    json_t *token, *list = json_array();
    int rc = accounts_tokens(call->api->node->views, call->who.user, api_add_token, list);
    if (rc != 0) {
        json_decref(list);
        api_failed(call->ex, rc, "user");
        return;
    }
    account_token_id(call->who.token, own);
    json_array_foreach(list, i, token)
    {
        bool same = strcmp(json_string_value(json_object_get(token, "id")), own) == 0;
        (void)json_object_set_new(token, "current", json_boolean(same));
    }
    api_reply(call->ex, 200, json_pack("{s:s, s:o}", "user", call->who.user, "tokens", list));
}

static void delete_own(const struct api_call *call)
{
    const struct api_call own = of_own(call);
    delete_token(&own);
}

const struct api_endpoint api_access[] = {
    {"GET", "/api/me/tokens", API_USER, get_own, "", "the user's log-ins and tokens"},
    {"DELETE", "/api/me/tokens/ID", API_USER, delete_own, "", "ends one of them on every node"},
    {"GET", "/api/admin/users/NAME/tokens", API_OPERATOR, get_tokens, "", "the user's tokens"},
    {"DELETE", "/api/admin/users/NAME/tokens/ID", API_OPERATOR, delete_token, "",
     "revokes a token on every node"},
    {0},
};
