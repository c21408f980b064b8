/* Parses, admits and runs requests. A bad one is answered with an error; the connection stays
 * open. */
#include "nodes/chat/command.h"

#include <stdlib.h>

#include "nodes/chat/admission/pace.h"
#include "nodes/chat/admission/repeat.h"
#include "nodes/chat/admission/scope.h"
#include "nodes/chat/audience.h"
#include "nodes/chat/checks.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/link/forward.h"
#include "nodes/chat/link/remote.h"
#include "nodes/chat/other_room.h"
#include "nodes/runtime/json/load.h"
#include "nodes/site/gate/text.h"
#include "views/start/lag.h"
#include "views/stop/stop.h"

const struct command *const command_tables[] = {
    commands_send,      commands_room,   commands_moderation, commands_lists,
    commands_community, commands_person, commands_trial,      NULL};

static const struct command *find_command(const char *name)
{
    for (size_t i = 0; name != NULL && command_tables[i] != NULL; i++) {
        for (const struct command *row = command_tables[i]; row->name != NULL; row++) {
            if (strcmp(row->name, name) == 0) {
                return row;
            }
        }
    }
    return NULL;
}

static void list_commands(struct conn *c, const char *nonce)
{
    struct bytes names;
    bytes_init(&names, 1024);
    for (size_t i = 0; command_tables[i] != NULL; i++) {
        for (const struct command *row = command_tables[i]; row->name != NULL; row++) {
            bytes_printf(&names, "%s%s", names.len > 0 ? ", " : "", row->name);
        }
    }
    conn_error(c, "bad_request", nonce, "type must be one of %.*s", (int)names.len,
               names.len > 0 ? (const char *)names.data : "");
    bytes_close(&names);
}

void request_wrong(struct conn *c, const struct request *r)
{
    request_refuse(c, r, VERDICT_MALFORMED, 0);
}

bool request_read(struct conn *c, const struct request *r, int rc)
{
    if (rc == WEIR_ENOTFOUND) {
        request_refuse(c, r, VERDICT_NOT_FOUND, 0);
    } else if (rc < 0) {
        conn_error(c, "unavailable", r->nonce, "this cannot be read now: %s", error_name(rc));
    }
    return rc >= 0;
}

void request_answer(struct conn *c, const struct request *r, struct bytes *json, int rc)
{
    if (request_read(c, r, rc)) {
        conn_answer(c, json);
    }
    bytes_close(json);
}

bool request_level(struct conn *c, const struct request *r, uint32_t level)
{
    struct views *views = c->chat->views;
    bool reached = level <= VIEW_RULES_1 ||
                   views_rules(views, VIEW_CHAT, chat_partition(views, r->room)) >= level;
    if (!reached) {
        conn_error(c, "unavailable", r->nonce, "some nodes still run an older version");
    }
    return reached;
}

bool request_outranks(struct conn *c, const struct request *r, const char *user)
{
    enum account_role role = ACCOUNT_NONE;
    if (accounts_role(c->chat->views, r->room, user, &role) == 0 && role >= r->role) {
        conn_error(c, "forbidden", r->nonce, "%s has the role '%s' here", user,
                   account_role_name(role));
        return false;
    }
    return true;
}

static bool in_pace(struct conn *c, const struct request *r)
{
    if ((r->command->needs & NEEDS_PACE) == 0 ||
        (r->role >= ACCOUNT_MODERATOR &&
         (r->command->needs & NEEDS_MODERATOR) != NEEDS_MODERATOR)) {
        return true;
    }
    bool has_room = (r->command->needs & NEEDS_ROOM) != 0;
    const struct pace_sender sender = {c->user, has_room ? r->room : "", r->role};
    int64_t wait_ms = pace_take_request(c->chat, &sender, r->command->name);
    if (wait_ms > 0) {
        request_refuse(c, r, VERDICT_RATE, wait_ms);
    }
    return wait_ms == 0;
}

static bool make_draft(struct conn *c, struct request *r)
{
    ProtobufCMessage *body = &r->draft.body;
    chat_draft(&r->draft, r->room, r->command->body);
    bool has_by = protobuf_c_message_descriptor_get_field_by_name(body->descriptor, "by") != NULL;
    message_set_text(body, has_by ? "by" : "user", c->user);
    if (!members_take(r->json, r->command->takes, body, r->list)) {
        request_wrong(c, r);
        return false;
    }
    return true;
}

static bool is_open(struct conn *c, const struct request *r)
{
    if (!r->channel.is_open) {
        conn_error(c, "room_not_found", r->nonce, "%s is %s", r->room,
                   accounts_channel_word(c->chat->views, r->room));
    }
    return r->channel.is_open;
}

/* Checks the command's conditions. False: the client got an error. */
static bool admit(struct conn *c, const struct command *command, struct request *r)
{
    if ((command->needs & NEEDS_USER) != 0 && c->user[0] == '\0') {
        conn_error(c, "unauthorized", r->nonce, "%s needs a token: send auth first", command->name);
        return false;
    }
    if ((command->needs & NEEDS_USER) != 0 &&
        (!conn_check_token(c, r->nonce, &r->identity) || !request_check_scope(c, r))) {
        return false;
    }
    if ((command->needs & NEEDS_ROOM) == 0) {
        return true;
    }
    int rv = r->room == NULL || !name_valid(r->room)
                 ? WEIR_ENOTFOUND
                 : checks_channel(c->chat, r->room, &r->channel);
    if (rv == WEIR_ENOTFOUND && !views_ready(c->chat->views)) {
        rv = WEIR_EUNAVAILABLE;
    }
    if (rv < 0) {
        conn_error(c, rv == WEIR_ENOTFOUND ? "room_not_found" : "unavailable", r->nonce,
                   rv == WEIR_ENOTFOUND ? "there is no such room" : "this node is still starting");
        return false;
    }
    if ((command->needs & NEEDS_USER) != 0 && chat_is_away(c->chat, r->room) &&
        !views_caught_up(c->chat->views, VIEW_CHAT, r->room)) {
        conn_error(c, "unavailable", r->nonce, "the room has just moved to other nodes");
        return false;
    }
    const struct view_stop *stop = source_views_stop(c->chat, r->room);
    if (stop != NULL && (command->needs & NEEDS_USER) != 0) {
        conn_error(c, "unavailable", r->nonce, "%s", stop->text);
        return false;
    }
    if (!is_open(c, r) || request_check_right(c, r, NULL) != 0) {
        return false;
    }
    if ((command->needs & NEEDS_USER) != 0) {
        r->role = checks_role(c, r);
    }
    if ((command->needs & NEEDS_MODERATOR) == NEEDS_MODERATOR && r->role < ACCOUNT_MODERATOR) {
        conn_error(c, "forbidden", r->nonce, "only moderators of %s may do this", r->room);
        return false;
    }
    if ((command->needs & NEEDS_OWNER) == NEEDS_OWNER && r->role != ACCOUNT_OPERATOR &&
        strcmp(c->user, r->channel.owner) != 0) {
        conn_error(c, "forbidden", r->nonce, "only the owner of %s may do this", r->room);
        return false;
    }
    return request_level(c, r, command->level);
}

/* Just after a start, the history could have messages that were deleted. IRC has no history. */
static bool waits_for_room(struct conn *c, const struct request *r)
{
    const struct views *views = c->chat->views;
    return r->view == VIEW_AS_IT_IS && views != NULL && c->irc == NULL &&
           (r->command->needs & NEEDS_ROOM) != 0 && r->room != NULL && name_valid(r->room) &&
           views_lag_since_start(views, VIEW_CHAT, r->room) &&
           request_delay(c, r, VIEW_CHAT, r->room);
}

static void run_request(struct conn *c, const json_t *json, enum request_view view,
                        bool may_forward)
{
    struct request r = {.view = view,
                        .json = json,
                        .room = member_text(json, "room"),
                        .nonce = member_text(json, "nonce")};
    const char *type = member_text(json, "type");
    const struct command *command = r.command = find_command(type);
    if (r.nonce == NULL || strlen(r.nonce) > CHAT_NONCE_MAX ||
        (r.nonce[0] != '\0' && !chat_text_valid(r.nonce))) {
        conn_error(c, "bad_request", NULL, "nonce must be text of at most %d bytes",
                   CHAT_NONCE_MAX);
        return;
    }
    /* Before the request is forwarded: a home gets the token, not the pass. */
    if (!conn_check_pass(c, command != NULL && (command->needs & GIVES_ACCESS) != 0, r.nonce)) {
        return;
    }
    if (may_forward && (other_room_holds(c, &r) || forward_request(c, &r))) {
        return;
    }
    if (command == NULL) {
        list_commands(c, r.nonce);
        return;
    }
    if (conn_is_remote(c) && !command_is_forwarded(command)) {
        conn_error(c, "bad_request", r.nonce, "this relay is too old for %s", command->name);
        return;
    }
    if (waits_for_room(c, &r)) {
        return;
    }
    uint64_t began_ns = env_now_ns(c->chat->env);
    if (admit(c, command, &r) && !repeat_is_answered(c, &r) &&
        (command->body == 0 || make_draft(c, &r)) && in_pace(c, &r)) {
        (command->run != NULL ? command->run : request_submit)(c, &r);
    }
    if ((command->needs & NEEDS_TIME) != 0) {
        conn_charge(c, began_ns);
    }
}

void conn_request(struct conn *c, const json_t *json)
{
    run_request(c, json, VIEW_AS_IT_IS, true);
}

void conn_request_here(struct conn *c, const json_t *json)
{
    run_request(c, json, VIEW_AS_IT_IS, false);
}

struct delay {
    struct view_catch_up catch_up;
    struct conn *conn; /* NULL: it has closed */
    json_t *json;
    uint32_t number;
};

static void on_caught_up(struct view_catch_up *catch_up, int status)
{
    struct delay *d = catch_up->data;
    if (d->conn != NULL) {
        d->conn->delay = NULL;
        conn_pause(d->conn, false);
        conn_set_request_number(d->conn, d->number);
        run_request(d->conn, d->json, status == 0 ? VIEW_CAUGHT_UP : VIEW_UNCONFIRMED, false);
        conn_set_request_number(d->conn, 0);
    }
    json_decref(d->json);
    free(d);
}

bool request_delay(struct conn *c, const struct request *r, enum view_topic topic, const char *key)
{
    struct delay *d = c->delay == NULL ? malloc(sizeof(*d)) : NULL;
    if (d == NULL) {
        return false;
    }
    *d = (struct delay){.catch_up.data = d, .conn = c, .json = json_deep_copy(r->json)};
    if (d->json == NULL ||
        views_catch_up(c->chat->views, topic, key, &d->catch_up, on_caught_up) != 0) {
        json_decref(d->json);
        free(d);
        return false;
    }
    d->number = conn_request_number(c);
    c->delay = d;
    conn_pause(c, true);
    return true;
}

void conn_forget_delay(struct conn *c)
{
    if (c->delay != NULL) {
        c->delay->conn = NULL;
    }
}

uint32_t conn_count(struct conn *c)
{
    uint32_t now_s = (uint32_t)(env_now_ns(c->chat->env) / 1000000000u);
    if (c->window_s != (uint16_t)now_s) {
        c->window_s = (uint16_t)now_s;
        c->n_commands = 0;
        c->n_others = 0;
    }
    if (c->n_commands < UINT16_MAX) {
        c->n_commands++;
    }
    return c->n_commands;
}

/* For a request that was not checked yet. NULL: it has no usable one. */
static const char *nonce_of(const json_t *json)
{
    const char *nonce = member_text(json, "nonce");
    return nonce != NULL && strlen(nonce) <= CHAT_NONCE_MAX ? nonce : NULL;
}

/* True when the client sends more requests than allowed in a second, and got an error. Messages
 * count apart, so they never keep a ban out. `json` may be NULL. */
static bool is_too_fast(struct conn *c, const json_t *json)
{
    const char *type = member_text(json, "type");
    bool is_message = type != NULL && strcmp(type, "send") == 0;
    if (!is_message && c->n_others <= CHAT_COMMANDS_PER_S_MAX) {
        c->n_others++;
    }
    if ((is_message ? c->n_commands - c->n_others : c->n_others) <= CHAT_COMMANDS_PER_S_MAX) {
        return false;
    }
    int64_t wait_ms = 1000 - (int64_t)(env_now_ns(c->chat->env) / 1000000 % 1000);
    conn_error_wait(c, "too_fast", nonce_of(json), wait_ms, "at most %d commands a second",
                    CHAT_COMMANDS_PER_S_MAX);
    return true;
}

/* Clients that cut text at a fixed length can split a character. The message is then parsed only to
 * answer under its nonce. False: it has another fault. */
static bool answer_cut_text(struct conn *c, const uint8_t *text, size_t n)
{
    char *copy = malloc(n + 1);
    json_t *json = NULL;
    if (copy != NULL) {
        memcpy(copy, text, n);
        json = text_repair_json(copy, n) ? json_loadb(copy, n, JSON_REJECT_DUPLICATES, NULL) : NULL;
    }
    free(copy);
    bool repaired = json_is_object(json) && find_command(member_text(json, "type")) != NULL;
    if (repaired) {
        conn_error(c, "bad_text", nonce_of(json),
                   "the message contains a partial character: half of a surrogate pair, incomplete "
                   "UTF-8, or NUL");
    }
    json_decref(json);
    return repaired;
}

void conn_message(void *data, struct ws_conn *ws, const uint8_t *text, size_t n, bool binary)
{
    (void)data;
    struct conn *c = ws_user(ws);
    json_error_t where;
    if (c->irc != NULL) {
        irc_receive(c, text, n);
        return;
    }
    if (conn_count(c) > CHAT_ABUSE_PER_S_MAX) {
        ws_close(c->ws, 1008, "too many commands");
        return;
    }
    const uint64_t began_ns = env_now_ns(c->chat->env);
    json_t *json = binary ? NULL : json_load_request(text, n, &where);
    if (is_too_fast(c, json)) {
        json_decref(json);
        conn_charge(c, began_ns); /* the rate has not prevented its parsing */
        return;
    }
    if (binary) {
        conn_error(c, "bad_json", NULL, "a message must be a JSON object in a text frame");
    } else if (json == NULL && answer_cut_text(c, text, n)) {
        return;
    } else if (json == NULL) {
        /* The library's text may end in a partial character of the message. */
        for (char *p = where.text; *p != '\0'; p++) {
            *p = (unsigned char)*p < 0x80 ? *p : '?';
        }
        conn_error(c, "bad_json", NULL, "at byte %d: %s", where.position, where.text);
    } else if (!json_is_object(json)) {
        conn_error(c, "bad_json", NULL, "a message must be a JSON object");
    } else {
        conn_request(c, json);
    }
    json_decref(json);
}
