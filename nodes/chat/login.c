/* Login with a chat token. Tokens are checked again at each use: they may have been revoked. */
#include <stdlib.h>
#include <string.h>

#include "nodes/chat/evasion.h"
#include "nodes/chat/link/forward.h"
#include "nodes/common/json/out.h"

bool conn_check_token(struct conn *c, const char *token, const char *nonce,
                      struct account_identity *ret_id)
{
    int rv = accounts_by_token(c->chat->views, token, ret_id);
    if (rv == WEIR_EAUTH && !views_ready(c->chat->views)) {
        rv = WEIR_EUNAVAILABLE; /* it may be in a record that is not folded yet */
    }
    if (rv == WEIR_EAUTH) {
        c->user[0] = '\0';
        conn_rest(c, auth_failed(c->chat->node->auth, "chat", conn_peer(c), "unknown token"));
        conn_error(c, "bad_token", nonce, "this token is unknown or has been revoked");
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

void conn_forget_login(struct conn *c)
{
    if (c->token[0] != '\0') {
        map_remove(&c->chat->users, &c->link);
    }
}

struct conn *conn_next_of(struct chat *chat, const char *user, struct conn *previous)
{
    uint32_t hash = previous != NULL ? previous->link.hash : map_hash_text(user);
    struct map_link *it = previous != NULL ? &previous->link : NULL;
    while ((it = map_find(&chat->users, it, hash)) != NULL) {
        struct conn *c = container_of(it, struct conn, link);
        if (strcmp(c->user, user) == 0) {
            return c;
        }
    }
    return NULL;
}

void conn_log_in(struct conn *c, const char *token, const char *nonce)
{
    struct account_identity id;
    if (!conn_check_token(c, token, nonce, &id)) {
        return;
    }
    if (!chat_token_allowed(&id)) {
        conn_error(c, "forbidden", nonce, "this token is not for chat");
        return;
    }
    conn_forget_login(c);
    map_add(&c->chat->users, &c->link, map_hash_text(id.user.name));
    memcpy(c->token, token, strlen(token) + 1);
    memcpy(c->user, id.user.name, sizeof(c->user));
    memcpy(c->display_name, id.user.display_name, sizeof(c->display_name));
    c->lacks_shown_name = false;
    c->address = evasion_address(c);
    conn_check_sampling(c);
    for (const struct sub *sub = c->subs; sub != NULL; sub = sub->next) {
        forward_presence(c, sub->room->name);
    }
    struct bytes json = answer_begin("authed", NULL, NULL);
    json_put_member(&json, "user", c->user);
    json_put_member(&json, "display_name", c->display_name);
    conn_answer(c, &json);
}
