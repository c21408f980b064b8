/* The requests of an IRC connection.
 *
 *     QUEUED --> SENT --> answered
 *        |       ^  |
 *        |       |  v
 *        +-> PACED or FAILED
 *
 * order.h says which one runs next. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/chat/admission/pace.h"
#include "nodes/chat/http/post.h"
#include "nodes/chat/irc/order.h"
#include "nodes/runtime/json/members.h"
#include "nodes/site/audience/standing.h"
#include "views/text.h"

#define FAILURES_MAX  10
#define REPEAT_MS     500
#define TOO_FAST_MS   250
#define REQUEST_BYTES 256 /* charged for each, beside its text */
#define NS_PER_MS     UINT64_C(1000000)

/* With more, no further line runs, so a fast writer is slowed down and loses nothing. */
#define QUEUE_BYTES (256u << 10)

static uint64_t now_ns(const struct irc *irc)
{
    return env_now_ns(irc->conn->chat->env);
}

static struct irc_request *request_at(struct list *it)
{
    return list_entry(it, struct irc_request, link);
}

static size_t cost_of(const struct irc_request *r)
{
    return REQUEST_BYTES + json_string_length(json_object_get(r->json, "text")) +
           json_string_length(json_object_get(r->json, "reason")) + strlen(r->room);
}

static json_t *new_nonce(const struct irc *irc, const char *given)
{
    if (given[0] != '\0' && text_valid_within(given, CHAT_NONCE_MAX - strlen(IRC_NONCE))) {
        return json_sprintf(IRC_NONCE "%s", given);
    }
    return json_sprintf(IRC_NONCE "%016llx",
                        (unsigned long long)env_random_u64(irc->conn->chat->env));
}

struct irc_request *irc_request_add(struct irc *irc, json_t *json, const struct slash *slash,
                                    const char *nonce)
{
    struct irc_request *r = malloc(sizeof(*r));
    if (r == NULL || json_object_set_new(json, "nonce", new_nonce(irc, nonce)) != 0) {
        free(r);
        json_decref(json);
        ws_close(irc->conn->ws, 1011, "out of memory");
        return NULL;
    }
    *r = (struct irc_request){.json = json,
                              .type = member_text(json, "type"),
                              .room = member_text(json, "room"),
                              .nonce = member_text(json, "nonce"),
                              .slash = slash,
                              .queued_ns = now_ns(irc)};
    r->room_hash = map_hash_text(r->room);
    irc_order_classify(r);
    bytes_init(&r->person, CHAT_EVENT_MAX);
    list_push_back(&irc->requests, &r->link);
    irc->request_bytes += cost_of(r);
    return r;
}

void irc_request_free(struct irc *irc, struct irc_request *r)
{
    irc->request_bytes -= cost_of(r);
    list_remove(&r->link);
    bytes_close(&r->person);
    json_decref(r->json);
    free(r);
}

struct irc_request *irc_request_find(struct irc *irc, const char *nonce, const char *room)
{
    LIST_FOREACH(it, &irc->requests)
    {
        struct irc_request *r = request_at(it);
        if (r->state != IRC_SENT) {
            continue;
        }
        if (nonce != NULL ? strcmp(r->nonce, nonce) == 0
                          : r->slash == NULL && strcmp(r->room, room) == 0) {
            return r;
        }
    }
    return NULL;
}

bool irc_request_repeat(struct irc *irc, struct irc_request *r, enum irc_state state,
                        int64_t wait_ms)
{
    if (state == IRC_FAILED && ++r->failures >= FAILURES_MAX) {
        return false;
    }
    r->state = state;
    r->has_failed |= state == IRC_FAILED;
    r->was_paced |= state == IRC_PACED;
    r->due_ns = now_ns(irc) + (uint64_t)(wait_ms > 0 ? wait_ms : REPEAT_MS) * NS_PER_MS;
    return true;
}

/* --- Running --- */

/* 0 also where another node runs the room's requests. Its refusal then has the time. */
static int64_t pace_wait_ms(const struct irc *irc, const struct irc_request *r)
{
    struct chat *chat = irc->conn->chat;
    struct pace_sender sender = {.user = irc->conn->user, .room = r->room};
    if (strcmp(r->type, "send") != 0 || chat->views == NULL || !name_valid(r->room) ||
        sender.user[0] == '\0' || chat_is_away(chat, r->room) ||
        standing_role(chat->views, r->room, sender.user, env_wall_ms(chat->env), &sender.role) !=
            0) {
        return 0;
    }
    return pace_message_wait_ms(chat, &sender);
}

/* Moderation has its own count, so that a burst of messages can't use it up. */
static bool count_start(struct irc *irc, const struct irc_request *r)
{
    const uint64_t second = now_ns(irc) / (1000 * NS_PER_MS);
    if (irc->started.second != second) {
        irc->started = (struct irc_starts){.second = second};
    }
    unsigned *n = r->overtakes ? &irc->started.n_overtaking : &irc->started.n_others;
    if (*n == CHAT_COMMANDS_PER_S_MAX) {
        return false;
    }
    (*n)++;
    return true;
}

/* False: the connection has used up the requests of this second. */
static bool attempt(struct irc *irc, struct irc_request *r)
{
    const bool is_first = r->state == IRC_QUEUED;
    if (is_first && !irc_rooms_need(irc, r)) {
        irc_request_free(irc, r);
        return true;
    }
    if (is_first && r->slash != NULL && !count_start(irc, r)) {
        return false;
    }
    const int64_t wait_ms = pace_wait_ms(irc, r);
    if (wait_ms > 0 && wait_ms <= IRC_PACE_MS_MAX) {
        return irc_request_repeat(irc, r, IRC_PACED, wait_ms);
    }
    json_t *json = json_incref(r->json); /* its answer may come at once, and free it */
    r->state = IRC_SENT;
    r->due_ns = irc->registered ? now_ns(irc) + CHAT_HOLD_MS * NS_PER_MS : UINT64_MAX;
    conn_request(irc->conn, json);
    json_decref(json);
    return true;
}

/* Lines are read ahead only of messages. So a notice about a line follows the answers to earlier
 * joins and commands, unless those are slow. */
static bool awaits_command(struct irc *irc)
{
    LIST_FOREACH(it, &irc->requests)
    {
        const struct irc_request *r = request_at(it);
        if (r->state == IRC_SENT && !r->has_failed && now_ns(irc) < r->due_ns) {
            return strcmp(r->type, "send") != 0;
        }
    }
    return false;
}

static bool holds_lines(struct irc *irc)
{
    if (!irc->registered) {
        return !list_empty(&irc->requests);
    }
    return awaits_command(irc) || irc->request_bytes > QUEUE_BYTES;
}

struct irc_turn irc_requests_run(struct irc *irc)
{
    struct irc_turn turn;
    for (struct irc_request *r; (r = irc_order_next(irc, now_ns(irc), &turn.next_ns)) != NULL;) {
        if (!attempt(irc, r)) {
            turn.next_ns = MIN(turn.next_ns, now_ns(irc) + TOO_FAST_MS * NS_PER_MS);
            break;
        }
    }
    turn.is_held = holds_lines(irc);
    return turn;
}

/* --- The end --- */

bool irc_requests_can_promise(struct irc *irc)
{
    size_t n_requests = 0;
    bool has_paced = false;
    LIST_FOREACH(it, &irc->requests)
    {
        n_requests++;
        has_paced |= request_at(it)->was_paced && !request_at(it)->has_failed;
    }
    return !has_paced || post_has_place(irc->conn->chat, irc->password, n_requests);
}

void irc_requests_promise(struct irc *irc)
{
    LIST_FOREACH(it, &irc->requests)
    {
        request_at(it)->is_promised = true;
    }
}

void irc_requests_end(struct irc *irc)
{
    json_t *promised = json_array();
    bool is_whole = true;
    LIST_FOREACH_SAFE(it, next, &irc->requests)
    {
        struct irc_request *r = request_at(it);
        bool changes_room = r->slash != NULL && strcmp(r->type, "holders") != 0;
        if (r->is_promised && changes_room && !r->has_failed) {
            is_whole &= json_array_append(promised, r->json) == 0;
        }
        irc_request_free(irc, r);
    }
    int rc = is_whole ? 0 : WEIR_ENOMEM;
    if (is_whole && json_array_size(promised) > 0) {
        const struct post_order order = {
            .token = irc->password, .peer = conn_peer(irc->conn), .requests = promised};
        rc = post_start(irc->conn->chat, &order);
    }
    if (rc != 0) {
        log_warn("record_lost", "what=\"%s\" reason=\"%s\"", "IRC lines before a PONG",
                 error_name(rc));
    }
    json_decref(promised);
}

void irc_describe(struct conn *c, const char *room, const void *person, size_t len)
{
    struct irc_request *r = irc_request_find(c->irc, NULL, room);
    if (r != NULL) {
        bytes_close(&r->person);
        bytes_put(&r->person, person, len);
    }
}
