/* The requests of an IRC connection.
 *
 *     QUEUED --> SENT --> answered
 *                ^  |
 *                |  v
 *          PACED or FAILED
 *
 * They run one at a time. But one that has FAILED, or has no answer after CHAT_HOLD_MS, holds up
 * only those for its own room. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/chat/irc/irc.h"
#include "nodes/runtime/json/members.h"
#include "views/text.h"

#define ATTEMPTS_MAX  10
#define REPEAT_MS     500
#define REQUEST_BYTES 256         /* charged for each, beside its text */
#define QUEUE_BYTES   (64u << 10) /* with more, no further line runs */
#define NS_PER_MS     UINT64_C(1000000)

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
                              .slash = slash};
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
        bool matches = nonce != NULL ? strcmp(r->nonce, nonce) == 0 : strcmp(r->room, room) == 0;
        if (matches && r->state == IRC_SENT) {
            return r;
        }
    }
    return NULL;
}

bool irc_request_repeat(struct irc *irc, struct irc_request *r, enum irc_state state,
                        int64_t wait_ms)
{
    if (r->attempts >= ATTEMPTS_MAX) {
        return false;
    }
    r->state = state;
    r->has_failed |= state == IRC_FAILED;
    r->due_ns = now_ns(irc) + (uint64_t)(wait_ms > 0 ? wait_ms : REPEAT_MS) * NS_PER_MS;
    return true;
}

/* --- Order --- */

/* Answers name only the nonce, so two requests with the same one don't run at once either. */
static const struct irc_request *first_in_line(struct irc *irc, const struct irc_request *r)
{
    struct list *it = irc->requests.next;
    while (strcmp(request_at(it)->room, r->room) != 0 &&
           strcmp(request_at(it)->nonce, r->nonce) != 0) {
        it = it->next;
    }
    return request_at(it);
}

static void attempt(struct irc *irc, struct irc_request *r)
{
    if (r->attempts == 0 && !irc_rooms_need(irc, r)) {
        irc_request_free(irc, r);
        return;
    }
    json_t *json = json_incref(r->json); /* its answer may come at once, and free it */
    r->state = IRC_SENT;
    r->attempts++;
    r->due_ns = irc->registered ? now_ns(irc) + CHAT_HOLD_MS * NS_PER_MS : UINT64_MAX;
    conn_request(irc->conn, json);
    json_decref(json);
}

/* NULL: none may run now. */
static struct irc_request *find_due(struct irc *irc, struct irc_turn *ret_turn)
{
    const uint64_t now = now_ns(irc);
    *ret_turn = (struct irc_turn){.is_held = irc->request_bytes > QUEUE_BYTES, UINT64_MAX};
    LIST_FOREACH(it, &irc->requests)
    {
        struct irc_request *r = request_at(it);
        bool is_due = now >= r->due_ns;
        if (r->state == IRC_SENT && (is_due || r->has_failed)) {
            continue;
        }
        if (r->state == IRC_QUEUED && first_in_line(irc, r) != r) {
            continue;
        }
        if (is_due) {
            return r;
        }
        ret_turn->next_ns = MIN(ret_turn->next_ns, r->due_ns);
        if (r->state != IRC_FAILED) {
            ret_turn->is_held = true;
            return NULL;
        }
    }
    return NULL;
}

struct irc_turn irc_requests_run(struct irc *irc)
{
    struct irc_turn turn;
    for (struct irc_request *r; (r = find_due(irc, &turn)) != NULL;) {
        attempt(irc, r);
    }
    return turn;
}

bool irc_requests_have_all_failed(struct irc *irc)
{
    LIST_FOREACH(it, &irc->requests)
    {
        if (!first_in_line(irc, request_at(it))->has_failed) {
            return false;
        }
    }
    return true;
}

void irc_describe(struct conn *c, const char *room, const void *person, size_t len)
{
    struct irc_request *r = irc_request_find(c->irc, NULL, room);
    if (r != NULL) {
        bytes_close(&r->person);
        bytes_put(&r->person, person, len);
    }
}
