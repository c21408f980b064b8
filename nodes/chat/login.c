/* Login with a chat token. Tokens are checked again at each use: they may have been revoked. */
#include <stdlib.h>
#include <string.h>

#include "nodes/chat/evasion.h"
#include "nodes/chat/json_out.h"

/* A token unknown to this node may have been created on another node a moment ago. The connection
 * is not read until this node's view has caught up. */
struct login {
    struct view_catch_up catch_up;
    struct conn *conn; /* NULL: it has closed */
    char token[ACCOUNT_SECRET_MAX];
    char nonce[CHAT_NONCE_MAX + 1];
};

bool conn_check_token(struct conn *c, const char *token, const char *nonce,
                      struct account_identity *ret_id)
{
    int rv = accounts_by_token(c->chat->views, token, ret_id);
    if (rv == WEIR_EAUTH && !views_ready(c->chat->views)) {
        rv = WEIR_EUNAVAILABLE; /* it may be in a record that is not folded yet */
    }
    if (rv == WEIR_EAUTH) {
        c->user[0] = '\0';
        conn_error(c, "bad_token", nonce, "this token is unknown or has been revoked");
        ws_rest(c->ws, auth_failed(c->chat->node->auth, "chat", ws_peer(c->ws), "unknown token"));
    } else if (rv < 0) {
        conn_error(c, "unavailable", nonce, "tokens cannot be checked now: %s", error_name(rv));
    }
    return rv == 0;
}

bool chat_token_allowed(const struct account_identity *id)
{
    return id->n_scopes == 0 || account_has_scope(id, "chat") ||
           account_has_scope(id, ACCOUNT_SESSION);
}

static void log_in(struct conn *c, const char *token, const char *nonce)
{
    struct account_identity id;
    if (!conn_check_token(c, token, nonce, &id)) {
        return;
    }
    if (!chat_token_allowed(&id)) {
        conn_error(c, "forbidden", nonce, "this token is not for chat");
        return;
    }
    memcpy(c->token, token, strlen(token) + 1);
    memcpy(c->user, id.user.name, sizeof(c->user));
    memcpy(c->display_name, id.user.display_name, sizeof(c->display_name));
    c->address = evasion_address(c);
    conn_check_sampling(c);
    struct bytes json = answer_begin("authed", NULL, NULL);
    json_put_member(&json, "user", c->user);
    json_put_member(&json, "display_name", c->display_name);
    conn_answer(c, &json);
}

static void on_caught_up(struct view_catch_up *req, int status)
{
    struct login *login = req->data;
    struct conn *c = login->conn;
    struct account_identity id;
    if (c != NULL) {
        c->login = NULL;
        ws_pause(c->ws, false);
    }
    if (c != NULL && status != 0 &&
        accounts_by_token(c->chat->views, login->token, &id) == WEIR_EAUTH) {
        conn_error(c, "unavailable", login->nonce,
                   "this node cannot check new tokens now: it does not reach the others");
    } else if (c != NULL) {
        log_in(c, login->token, login->nonce);
    }
    free(login);
}

/* False: this node's view is up to date. */
static bool catch_up(struct conn *c, const char *token, const char *nonce)
{
    struct login *login = calloc(1, sizeof(*login));
    if (login == NULL) {
        return false;
    }
    login->catch_up.data = login;
    login->conn = c;
    memcpy(login->token, token, strlen(token) + 1);
    memcpy(login->nonce, nonce, strlen(nonce) + 1);
    if (accounts_catch_up(c->chat->views, token, &login->catch_up, on_caught_up) != 0) {
        free(login);
        return false;
    }
    c->login = login;
    ws_pause(c->ws, true);
    return true;
}

void conn_log_in(struct conn *c, const char *token, const char *nonce)
{
    struct account_identity id;
    if (accounts_by_token(c->chat->views, token, &id) != WEIR_EAUTH || !catch_up(c, token, nonce)) {
        log_in(c, token, nonce);
    }
}

void conn_forget_login(struct conn *c)
{
    if (c->login != NULL) {
        c->login->conn = NULL;
    }
}
