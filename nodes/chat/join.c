/* Requests to log in, to enter and leave rooms, and to read them. */
#include "nodes/chat/audience.h"
#include "nodes/chat/command.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/reading.h"
#include "nodes/chat/stalls.h"
#include "nodes/site/secrets/pass.h"

#define NO_OFFSET (-2)
/* Charged to the address of a client that makes the source ask the cluster for older events. */
#define FETCH_COST_NS 1000000

static struct pass credential_of(const struct conn *c, const struct request *r)
{
    struct pass pass = {0};
    const char *text = request_text(r, "token");
    if (text != NULL) {
        pass_parse(c->chat->node, text, &pass);
    }
    pass.is_untrusted_cookie = request_flag(r, "untrusted_cookie", false);
    return pass;
}

/* A token unknown to this node may have been created on another node a moment ago. */
static void do_auth(struct conn *c, struct request *r)
{
    struct account_identity id;
    char user[NAME_LEN_MAX + 1];
    const struct pass pass = credential_of(c, r);
    bool is_unknown = accounts_by_token(c->chat->views, pass.token, &id) == WEIR_EAUTH;
    if (is_unknown && r->view == VIEW_UNCONFIRMED) {
        conn_error(c, "unavailable", r->nonce,
                   "this node cannot check new tokens now: it does not reach the others");
    } else if (!is_unknown || r->view == VIEW_CAUGHT_UP || !account_token_user(pass.token, user) ||
               !request_delay(c, r, VIEW_ACCOUNTS, user)) {
        conn_log_in(c, &pass, r->nonce);
    }
}

/* --- Joining --- */

struct joining {
    uint8_t format;
    int64_t after; /* NO_OFFSET: from now on */
    int64_t kept_from;
    bool reads_source; /* the ring lacks events above `after` */
    bool wants_stalls;
};

/* The offset may be from a node that is ahead of this one, or from another cluster. */
static int find_start(struct conn *c, const char *name, struct source_wait *wait,
                      struct joining *joining)
{
    const struct source *source = c->chat->source;
    int rc = source->reach(c->chat, name, joining->after, wait);
    if (rc == SOURCE_WAITS) {
        return rc;
    }
    if (rc == WEIR_ERANGE) {
        joining->after = NO_OFFSET;
        return 0;
    }
    if (room_holds(room_find(c->chat, name, joining->format), joining->after)) {
        return 0;
    }
    struct source_page page = {.limit = 0};
    rc = source->read_after(c->chat, name, joining->after, wait, &page);
    joining->kept_from = page.kept_from;
    joining->reads_source = true;
    return rc;
}

static int enter(struct conn *c, const struct request *r, const struct joining *joining,
                 const struct room_info *info)
{
    struct room *room = NULL;
    struct sub *sub = NULL;
    int rc = room_get(c->chat, r->room, joining->format, &room);
    rc = rc == 0 ? sub_new(c, room, &sub) : rc;
    if (rc != 0) {
        return rc;
    }
    if (joining->after == NO_OFFSET) {
        sub_begin(sub);
    } else {
        bool is_kept = joining->after + 1 >= joining->kept_from;
        sub_resume(sub, is_kept ? joining->after : joining->kept_from - 1, joining->reads_source);
    }
    struct bytes json = answer_begin("joined", r->room, given_nonce(r->nonce));
    json_put_number(&json, "offset", sub->after);
    json_put_number(&json, "slow", info->slow);
    bytes_printf(&json, ",\"resumed\":%s,\"settings\":%s",
                 sub->after == joining->after ? "true" : "false", info->settings);
    if (joining->wants_stalls) {
        sub_watch_stalls(sub, &json);
    }
    conn_answer(c, &json);
    return 0;
}

/* False: the client got an error. */
static bool may_join(struct conn *c, const struct request *r)
{
    int most = c->irc != NULL ? IRC_ROOMS_MAX : CHAT_ROOMS_PER_CONN_MAX;
    if (conn_sub(c, r->room) != NULL) {
        conn_error(c, "bad_request", r->nonce, "already in this room");
        return false;
    }
    if (c->n_subs >= most) {
        conn_error(c, "too_many_rooms", r->nonce, "at most %d rooms", most);
        return false;
    }
    return true;
}

static int join(struct conn *c, const struct request *r, const struct room_info *info,
                struct source_wait *wait)
{
    struct joining joining = {.format = c->format,
                              .wants_stalls = request_flag(r, "stalls", false)};
    struct history history = {.room = r->room, .before = SOURCE_NEWEST};
    int64_t n_earlier;
    if (!request_number(r, "after", NO_OFFSET, &joining.after) ||
        !request_number(r, "history", 0, &n_earlier)) {
        request_wrong(c, r);
        return 0;
    }
    if (!may_join(c, r)) {
        return 0;
    }
    if (request_flag(r, "sample", false) && !conn_moderates(c, r->room)) {
        joining.format = FORMAT_SAMPLED;
    }
    int rc = 0;
    if (joining.after != NO_OFFSET) {
        rc = find_start(c, r->room, wait, &joining);
    } else if (n_earlier > 0) {
        history.limit = (unsigned)n_earlier;
        rc = history_read(c, &history, wait);
    }
    rc = rc == 0 ? enter(c, r, &joining, info) : rc;
    struct sub *sub = rc == 0 ? conn_sub(c, r->room) : NULL;
    if (sub != NULL) {
        sub->ticket = request_copy_ticket(r);
    }
    if (rc < 0) {
        conn_error(c, "unavailable", r->nonce, "cannot join %s now: %s", r->room, error_name(rc));
    } else if (rc == 0 && history.limit > 0) {
        conn_send_json(c, &history.answer);
    } else if (rc == 0 && joining.after != NO_OFFSET) {
        ws_want_write(c->ws); /* missed events follow */
    }
    bytes_close(&history.answer);
    return rc;
}

static void do_join(struct conn *c, struct request *r)
{
    reading_start(c, r, join);
}

/* --- Other requests --- */

static int refuse_leave(struct conn *c, const struct request *r, const struct room_info *info,
                        struct source_wait *wait)
{
    (void)info;
    (void)wait;
    conn_error(c, "bad_request", r->nonce, "not in this room");
    return 0;
}

static void do_leave(struct conn *c, struct request *r)
{
    struct sub *sub = r->room != NULL ? conn_sub(c, r->room) : NULL;
    if (sub == NULL) {
        reading_start(c, r, refuse_leave);
        return;
    }
    sub_free(sub);
    struct bytes json = answer_begin("left", r->room, given_nonce(r->nonce));
    conn_answer(c, &json);
}

static int send_history(struct conn *c, const struct request *r, const struct room_info *info,
                        struct source_wait *wait)
{
    (void)info;
    struct history history = {.room = r->room, .nonce = given_nonce(r->nonce)};
    int64_t limit;
    if (!request_number(r, "before", SOURCE_NEWEST, &history.before) ||
        !request_number(r, "limit", 50, &limit)) {
        request_wrong(c, r);
        return 0;
    }
    history.limit = (unsigned)limit;
    int rc = history_read(c, &history, wait);
    if (rc < 0) {
        conn_error(c, "unavailable", r->nonce, "the history of %s cannot be read now: %s", r->room,
                   error_name(rc));
    } else if (rc == 0) {
        conn_send_json(c, &history.answer);
    } else if (!reading_waits(c, r->room) && history.before != SOURCE_NEWEST) {
        conn_charge(c, env_now_ns(c->chat->env) - FETCH_COST_NS);
    }
    bytes_close(&history.answer);
    return rc;
}

static void do_history(struct conn *c, struct request *r)
{
    reading_start(c, r, send_history);
}

static int send_state(struct conn *c, const struct request *r, const struct room_info *info,
                      struct source_wait *wait)
{
    (void)info;
    struct bytes members;
    int64_t now_ms = 0;
    bytes_init(&members, CHAT_OUT_MAX);
    int rc = c->chat->source->read_state(c->chat, r->room, c, wait, &now_ms, &members);
    if (rc != SOURCE_WAITS) {
        struct sub *sub = conn_sub(c, r->room);
        if (sub != NULL) {
            sub->has_state = true;
        }
        struct bytes json = answer_begin("state", r->room, r->nonce);
        json_put_number(&json, "now", now_ms);
        bytes_put(&json, members.data, members.len);
        request_answer(c, r, &json, rc);
    }
    bytes_close(&members);
    return rc;
}

void request_state(struct conn *c, struct request *r)
{
    reading_start(c, r, send_state);
}

static void do_ping(struct conn *c, struct request *r)
{
    struct bytes json = answer_begin("pong", NULL, given_nonce(r->nonce));
    conn_answer(c, &json);
}

const struct command commands_room[] = {
    {"auth", RUNS_ON_NODE, .run = do_auth,
     .takes = TAKES(REQUIRED("token", STRING), HIDDEN("untrusted_cookie", FLAG)),
     .returns = "Authed", .about = "Logs the connection in."},
    {"join", .run = do_join,
     .takes = IN_ROOM(OPTIONAL("after", INTEGER, .min = -1, LONG_INTEGER),
                      OPTIONAL("history", INTEGER, .max = CHAT_HISTORY_MAX),
                      OPTIONAL("sample", FLAG), OPTIONAL("stalls", FLAG)),
     .returns = "Joined",
     .about = "Enters a room. Earlier events follow the response, then the room's live events.",
     .usage = "after must be an offset, history 0 to 100"},
    {"leave", .run = do_leave, .takes = ONLY_ROOM, .returns = "Left", .about = "Leaves a room."},
    {"history", .run = do_history, .takes = IN_ROOM(PAGE_FIELDS), .returns = "History",
     .about = "Reads a page of a room's earlier events.",
     .usage = "before must be an offset, limit 1 to 100"},
    {"ping", .run = do_ping, .returns = "Pong", .about = "Checks that the server responds."},
    {0},
};
