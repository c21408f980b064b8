/* Login with a chat token. Tokens are checked again at each use: they may have been revoked. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/system/map_key.h"
#include "nodes/chat/checks.h"
#include "nodes/chat/evasion.h"
#include "nodes/chat/link/forward.h"
#include "nodes/runtime/json/out.h"
#include "nodes/site/secrets/pass.h"
#include "views/accounts/private_complete.h"
#include "views/stop/stop.h"

#define CLOSE_SERVICE_RESTART 1012

/* --- Passes: their log-in ends with them --- */

struct pass_login {
    struct map_link link; /* in chat->passes */
    struct conn *conn;
    struct env_timer timer; /* a silent connection still gets what only its user may read */
    int64_t expires_ms;
    bool is_limited;
};

static struct pass_login *pass_login_of(const struct conn *c)
{
    return MAP_GET_KEY(&c->chat->passes, c, struct pass_login, conn);
}

static void forget_pass(struct conn *c)
{
    struct pass_login *login = pass_login_of(c);
    if (login != NULL) {
        map_remove(&c->chat->passes, &login->link);
        env_timer_close(&login->timer);
        free(login);
    }
}

/* A page connects again, with its newer pass. A relay may ignore that, so the log-in ends here. */
static void end_pass(struct conn *c)
{
    forget_pass(c);
    c->user[0] = '\0';
    conn_disconnect(c, CLOSE_SERVICE_RESTART, "log in again");
}

static void on_pass_expired(struct env_timer *timer)
{
    end_pass(timer->data);
}

/* NULL: out of memory. */
static struct pass_login *pass_login_new(struct conn *c, const struct pass *pass)
{
    struct pass_login *login = calloc(1, sizeof(*login));
    if (login == NULL || env_timer_init(c->chat->env, &login->timer) != 0) {
        free(login);
        return NULL;
    }
    login->conn = c;
    login->timer.data = c;
    login->expires_ms = pass->expires_ms;
    login->is_limited = pass_is_limited(pass);
    int64_t left_ms = pass->expires_ms - env_wall_ms(c->chat->env);
    env_timer_start(&login->timer, (uint64_t)MAX(left_ms, 0) * 1000, on_pass_expired);
    return login;
}

int64_t conn_pass_end_ms(const struct conn *c)
{
    const struct pass_login *login = pass_login_of(c);
    return login != NULL ? login->expires_ms : INT64_MAX;
}

bool conn_check_pass(struct conn *c, bool gives_access, const char *nonce)
{
    const struct pass_login *login = pass_login_of(c);
    if (login == NULL) {
        return true;
    }
    if (env_wall_ms(c->chat->env) >= login->expires_ms) { /* the clock may have jumped */
        end_pass(c);
        return false;
    }
    if (gives_access && login->is_limited) {
        conn_error(c, PASS_REFUSAL_CODE, nonce, PASS_REFUSAL_TEXT);
        return false;
    }
    return true;
}

/* --- Tokens --- */

/* `rv` is the result of looking the token up. */
static bool accept_lookup(struct conn *c, int rv, const char *nonce)
{
    if (rv == WEIR_EAUTH && !views_running_are_ready(c->chat->views)) {
        rv = WEIR_EUNAVAILABLE; /* it may be in a record that is not folded yet */
    }
    if (rv == 0 && !private_is_complete(c->chat->views)) {
        rv = WEIR_EUNAVAILABLE; /* mute lists and the addresses of banned users are unknown */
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

bool conn_check_token(struct conn *c, const char *nonce, struct account_identity *ret_id)
{
    return accept_lookup(c, checks_identity(c, ret_id), nonce);
}

void conn_forget_login(struct conn *c)
{
    if (c->token[0] != '\0') {
        map_remove(&c->chat->users, &c->link);
        checks_forget(c);
        forget_pass(c);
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

void conn_log_in(struct conn *c, const struct pass *pass, const char *nonce)
{
    struct account_identity id;
    if (!accept_lookup(c, pass_find_user(c->chat->views, pass, &id), nonce)) {
        return;
    }
    if (!chat_token_allowed(&id)) {
        conn_error(c, "forbidden", nonce, "this token is not for chat");
        return;
    }
    struct pass_login *login = pass->expires_ms != 0 ? pass_login_new(c, pass) : NULL;
    if (pass->expires_ms != 0 && login == NULL) {
        conn_error(c, "unavailable", nonce, "out of memory");
        return;
    }
    conn_forget_login(c);
    if (login != NULL) {
        map_add(&c->chat->passes, &login->link, conn_hash(c));
    }
    map_add(&c->chat->users, &c->link, map_hash_text(id.user.name));
    memcpy(c->token, pass->token, sizeof(c->token));
    memcpy(c->user, id.user.name, sizeof(c->user));
    memcpy(c->display_name, id.user.display_name, sizeof(c->display_name));
    c->lacks_shown_name = false;
    c->address = evasion_address(c);
    conn_check_sampling(c);
    for (const struct sub *sub = c->subs; sub != NULL; sub = sub->next) {
        forward_presence(c, sub->room->name);
    }
    struct bytes json = answer_begin("authed", NULL, given_nonce(nonce));
    json_put_member(&json, "user", c->user);
    json_put_member(&json, "display_name", c->display_name);
    conn_answer(c, &json);
}
