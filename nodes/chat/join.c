/* Requests to log in, and to enter and leave rooms. */
#include "nodes/chat/command.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/common/pass.h"

#define NO_OFFSET (-2)

/* A token unknown to this node may have been created on another node a moment ago. */
static void do_auth(struct conn *c, struct request *r)
{
    struct account_identity id;
    char user[NAME_LEN_MAX + 1];
    struct pass pass;
    const char *token = member_text(r->json, "token");
    if (token != NULL &&
        pass_read(c->chat->node->config, token, env_wall_ms(c->chat->env), &pass)) {
        token = pass.token;
    }
    token = token == NULL || strlen(token) >= sizeof(c->token) ? "" : token;
    bool is_unknown = accounts_by_token(c->chat->views, token, &id) == WEIR_EAUTH;
    if (is_unknown && r->view == VIEW_UNCONFIRMED) {
        conn_error(c, "unavailable", r->nonce,
                   "this node cannot check new tokens now: it does not reach the others");
    } else if (!is_unknown || r->view == VIEW_CAUGHT_UP || !account_token_user(token, user) ||
               !request_delay(c, r, VIEW_ACCOUNTS, user)) {
        conn_log_in(c, token, r->nonce);
    }
}

static void send_joined(struct conn *c, const char *room, int64_t offset, bool resumed,
                        const uint32_t settings[CHAT_SETTINGS])
{
    struct bytes json = answer_begin("joined", room, NULL);
    json_put_number(&json, "offset", offset);
    json_put_number(&json, "slow", settings[CHAT_SLOW]);
    bytes_printf(&json, ",\"resumed\":%s,\"settings\":{", resumed ? "true" : "false");
    for (unsigned i = 0; i < CHAT_SETTINGS; i++) {
        bytes_printf(&json, "%s\"%s\":%u", i > 0 ? "," : "", chat_setting_infos[i].name,
                     settings[i]);
    }
    bytes_put_u8(&json, '}');
    conn_answer(c, &json);
}

/* Joins after the request was checked. */
static void join(struct conn *c, const struct request *r, int64_t after, unsigned history)
{
    struct room *room = NULL;
    struct sub *sub = NULL;
    int64_t begins = -1;
    uint32_t settings[CHAT_SETTINGS];
    int rv = chat_settings(c->chat->views, r->room, settings);
    if (rv == 0) {
        bool sampled =
            json_is_true(json_object_get(r->json, "sample")) && !conn_moderates(c, r->room);
        rv = room_get(c->chat, r->room, sampled ? FORMAT_SAMPLED : c->format, &room);
    }
    if (rv == 0) {
        rv = sub_new(c, room, &sub);
    }
    if (rv == 0 && after >= -1) {
        rv = sub_resume(sub, after, &begins);
    } else if (rv == 0) {
        sub_begin(sub);
        begins = sub->after;
    }
    if (rv < 0) {
        if (sub != NULL) {
            sub_free(sub);
        }
        conn_error(c, "unavailable", r->nonce, "cannot join %s now: %s", r->room, error_name(rv));
        return;
    }
    send_joined(c, r->room, begins, after >= -1 && begins == after, settings);
    if (history > 0) {
        conn_send_history(c, r->room, r->channel.owner, begins + 1, history, NULL);
    }
    if (after >= -1) {
        ws_want_write(c->ws); /* missed events follow */
    }
}

static void do_join(struct conn *c, struct request *r)
{
    int64_t after, history;
    if (!member_number(r->json, "after", -1, INT64_MAX - 1, NO_OFFSET, &after) ||
        !member_number(r->json, "history", 0, CHAT_HISTORY_MAX, 0, &history)) {
        request_wrong(c, r);
        return;
    }
    if (conn_sub(c, r->room) != NULL) {
        conn_error(c, "bad_request", r->nonce, "already in this room");
        return;
    }
    int most = c->irc != NULL ? IRC_ROOMS_MAX : CHAT_ROOMS_PER_CONN_MAX;
    if (c->n_subs >= most) {
        conn_error(c, "too_many_rooms", r->nonce, "at most %d rooms", most);
        return;
    }
    /* The offset may be from a node that is ahead of this one, or from another cluster. */
    struct views *views = c->chat->views;
    bool is_unknown = after >= views_offset(views, VIEW_CHAT, chat_partition(views, r->room));
    if (is_unknown && r->view == VIEW_AS_IT_IS && request_delay(c, r, VIEW_CHAT, r->room)) {
        return;
    }
    unsigned n_history = after >= -1 ? 0 : (unsigned)history;
    join(c, r, is_unknown && r->view == VIEW_CAUGHT_UP ? NO_OFFSET : after, n_history);
}

static void do_leave(struct conn *c, struct request *r)
{
    struct sub *sub = conn_sub(c, r->room);
    if (sub == NULL) {
        conn_error(c, "bad_request", r->nonce, "not in this room");
        return;
    }
    sub_free(sub);
    struct bytes json = answer_begin("left", r->room, NULL);
    conn_answer(c, &json);
}

static void do_history(struct conn *c, struct request *r)
{
    int64_t before, limit;
    if (!member_number(r->json, "before", 0, INT64_MAX, INT64_MAX, &before) ||
        !member_number(r->json, "limit", 1, CHAT_HISTORY_MAX, 50, &limit)) {
        request_wrong(c, r);
        return;
    }
    conn_send_history(c, r->room, r->channel.owner, before, (unsigned)limit,
                      r->nonce[0] != '\0' ? r->nonce : NULL);
}

static void do_ping(struct conn *c, struct request *r)
{
    struct bytes json = answer_begin("pong", NULL, r->nonce[0] != '\0' ? r->nonce : NULL);
    conn_answer(c, &json);
}

const struct command commands_room[] = {
    {"auth", RUNS_ON_NODE, .run = do_auth},
    {"join", NEEDS_ROOM, do_join, .usage = "after must be an offset, history 0 to 100"},
    {"leave", NEEDS_ROOM, .run = do_leave},
    {"history", NEEDS_ROOM, do_history, .usage = "before must be an offset, limit 1 to 100"},
    {"ping", .run = do_ping},
    {0},
};
