/* Records that clients submit. They are checked here to answer fast, decided by the fold in log
 * order, and acknowledged when this node's view has folded them. */
#include <stdlib.h>

#include "nodes/chat/admission/repeat.h"
#include "nodes/chat/link/forward.h"
#include "nodes/chat/link/remote.h"
#include "nodes/homes/homes.h"
#include "views/accounts/private.h"
#include "views/chat/combiner.h"

/* Of a connection, in all rooms. Other requests can use the remaining places. */
#define MESSAGES_IN_FLIGHT_MAX 200

_Static_assert(MESSAGES_IN_FLIGHT_MAX + CHAT_SENDS_PER_CONN_MAX < UINT8_MAX, "n_sends counts them");

struct submission {
    struct view_submit submit;
    struct chat *chat; /* NULL once the role has stopped */
    struct conn *conn; /* NULL once it has closed */
    struct list link, by_conn;
    const struct command *command; /* NULL: the gateway's own */
    uint32_t number;
    enum view_topic topic;
    bool is_combined;
    char key[PRIVATE_KEY_MAX];
    char nonce[CHAT_NONCE_MAX + 1];
    size_t len;
    uint8_t record[];
};

/* --- Answers --- */

static void refuse(struct conn *c, const struct command *command, const char *room,
                   const char *nonce, enum verdict verdict, int64_t detail)
{
    const char *code = verdict_name(verdict), *reason = chat_settings_reason(verdict);
    const struct {
        const char *code, *text;
    } texts[VERDICT_NONCE_USED + 1] = {
        [VERDICT_MALFORMED] = {"bad_request", command->usage},
        [VERDICT_EXISTS] = {command->body == CHAT_BODY(BAN) ? "already_banned" : code,
                            command->exists},
        [VERDICT_NOT_FOUND] = {code, command->not_found},
        [VERDICT_LIMIT] = {code, command->limit},
        [VERDICT_FENCED] = {"forbidden", command->fenced},
        [VERDICT_HELD] = {code, "your message waits for a moderator"},
        [VERDICT_NONCE_USED] = {code, "you have used this nonce for another message in this room; "
                                      "give each message a random one"},
    };
    if (reason != NULL && detail > 0) {
        conn_error_wait(c, code, nonce, detail, "%s in %s: wait %lld s", reason, room,
                        (long long)(detail + 999) / 1000);
    } else if (reason != NULL) {
        conn_error(c, code, nonce, "%s in %s", reason, room);
    } else if (verdict == VERDICT_BANNED) {
        conn_error(c, code, nonce, "you are banned from %s", room);
    } else if (verdict == VERDICT_RATE) {
        conn_error_wait(c, code, nonce, detail, "too soon after the last one");
    } else if (verdict <= VERDICT_NONCE_USED && texts[verdict].text != NULL) {
        conn_error(c, texts[verdict].code, nonce, "%s", texts[verdict].text);
    } else {
        conn_error(c, code, nonce, "refused: %s", code);
    }
}

void request_refuse(struct conn *c, const struct request *r, enum verdict verdict, int64_t detail)
{
    refuse(c, r->command, r->room, r->nonce, verdict, detail);
}

void conn_acknowledge(struct conn *c, const struct ack *ack)
{
    struct bytes json =
        answer_begin("ack", ack->topic == VIEW_PRIVATE ? NULL : ack->key, ack->nonce);
    if (ack->topic == VIEW_CHAT) {
        json_put_number(&json, "offset", ack->offset);
    }
    if (ack->is_repeated) {
        json_put_raw(&json, ",\"repeated\":true");
    }
    conn_answer(c, &json);
}

static void answer(struct conn *c, const struct submission *s, enum verdict verdict)
{
    int64_t detail = s->submit.detail;
    if (verdict == VERDICT_OK && detail != 0 && s->command->body == CHAT_BODY(MESSAGE)) {
        verdict = VERDICT_HELD;
    }
    if (verdict != VERDICT_OK && verdict != VERDICT_DUPLICATE) { /* a duplicate was stored before */
        refuse(c, s->command, s->key, s->nonce, verdict, detail);
        return;
    }
    bool is_repeated = verdict == VERDICT_DUPLICATE && detail >= 0;
    conn_acknowledge(c, &(struct ack){s->topic, s->key, s->nonce,
                                      is_repeated ? detail : s->submit.offset, is_repeated});
}

static int produce(struct submission *s);

static void on_submitted(struct view_submit *req, int status, enum verdict verdict)
{
    struct submission *s = req->data;
    struct conn *c = s->conn;
    bool undoes = s->command != NULL && s->command->body == CHAT_BODY(UNDO);
    if (undoes && status == 0 && verdict == VERDICT_OK && req->detail != 0) {
        status = s->chat != NULL ? produce(s) : WEIR_ECLOSED;
        if (status == 0) {
            return;
        }
    }
    if (c != NULL) {
        list_remove(&s->by_conn);
        c->n_sends--;
        conn_set_request_number(c, s->number);
    }
    if (s->chat != NULL) {
        list_remove(&s->link);
    }
    if (c != NULL && status == 0) {
        answer(c, s, verdict);
    } else if (c != NULL) {
        conn_error(c, status == WEIR_EUNKNOWN ? "unknown_outcome" : "unavailable", s->nonce,
                   "%s; sending it again with this nonce is safe", error_name(status));
    }
    if (c != NULL) {
        forward_continue(c);
    }
    free(s);
}

/* --- Sending --- */

static int produce(struct submission *s)
{
    s->submit = (struct view_submit){.data = s};
    return views_submit(s->chat->views, s->topic, s->key, s->record, s->len, &s->submit,
                        on_submitted);
}

static bool is_combined(const struct chat *chat, const ProtobufCMessage *record)
{
    return chat->combiner != NULL && record->descriptor == &weir__chat_record__descriptor &&
           combiner_takes(chat->combiner, (const Weir__ChatRecord *)record);
}

static int start(struct chat *chat, enum view_topic topic, const char *key,
                 const ProtobufCMessage *record, struct submission **ret_submission)
{
    struct submission *s = malloc(sizeof(*s) + protobuf_c_message_get_packed_size(record));
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    *s = (struct submission){.submit.data = s, .chat = chat, .topic = topic};
    s->len = protobuf_c_message_pack(record, s->record);
    memcpy(s->key, key, strnlen(key, sizeof(s->key) - 1));
    s->is_combined = is_combined(chat, record);
    int rv = s->is_combined ? combiner_submit(chat->combiner, (const Weir__ChatRecord *)record,
                                              &s->submit, on_submitted)
                            : produce(s);
    if (rv < 0) {
        free(s);
        return rv;
    }
    list_push_back(&chat->submissions, &s->link);
    *ret_submission = s;
    return 0;
}

void chat_submit(struct chat *chat, enum view_topic topic, const char *key,
                 const ProtobufCMessage *record)
{
    struct submission *s = NULL;
    (void)start(chat, topic, key, record, &s);
}

/* The records of a connection reach a room in the order of its requests. */
static void send_waiting_entries(struct conn *c, const char *room)
{
    LIST_FOREACH(it, &c->sends)
    {
        const struct submission *s = list_entry(it, struct submission, by_conn);
        if (s->is_combined && c->chat->combiner != NULL && strcmp(s->key, room) == 0) {
            combiner_flush(c->chat->combiner, room);
            return;
        }
    }
}

/* A change of preferences precedes the messages of all rooms. */
bool conn_submits_to(struct conn *c, uint32_t partition)
{
    const struct chat *chat = c->chat;
    bool is_found = false;
    LIST_FOREACH(it, &c->sends)
    {
        const struct submission *s = list_entry(it, struct submission, by_conn);
        if (s->topic == VIEW_CHAT && homes_partition(chat->node->homes, s->key) != partition) {
            continue;
        }
        if (s->is_combined && chat->combiner != NULL) {
            combiner_flush(chat->combiner, s->key);
        }
        is_found = true;
    }
    return is_found;
}

static bool is_message(const struct command *command)
{
    return command->body == CHAT_BODY(MESSAGE);
}

/* Messages count for each room. Other requests count apart, so messages never keep a ban out. */
static unsigned count_in_flight(struct conn *c, const struct request *r)
{
    unsigned n = 0;
    LIST_FOREACH(it, &c->sends)
    {
        const struct submission *s = list_entry(it, struct submission, by_conn);
        if (is_message(r->command)) {
            n += is_message(s->command) && strcmp(s->key, r->room) == 0;
        } else {
            n += !is_message(s->command);
        }
    }
    return n;
}

static bool refuse_as_busy(struct conn *c, const struct request *r, unsigned limit)
{
    conn_error(c, "busy", r->nonce, "too many messages in flight (limit %u); wait for an ack",
               limit);
    return false;
}

bool request_may_submit(struct conn *c, const struct request *r)
{
    bool is_of_team = is_message(r->command) && r->role >= ACCOUNT_VIP;
    unsigned limit = is_of_team ? CHAT_TEAM_MESSAGES : CHAT_SENDS_PER_CONN_MAX;
    if (is_message(r->command) && c->n_sends >= MESSAGES_IN_FLIGHT_MAX) {
        return refuse_as_busy(c, r, MESSAGES_IN_FLIGHT_MAX);
    }
    if (c->n_sends >= limit && count_in_flight(c, r) >= limit) {
        return refuse_as_busy(c, r, limit);
    }
    return true;
}

bool request_submit_to(struct conn *c, const struct request *r, enum view_topic topic,
                       const char *key, const ProtobufCMessage *record)
{
    struct submission *s = NULL;
    if (!request_may_submit(c, r)) {
        return false;
    }
    if (!is_combined(c->chat, record)) {
        send_waiting_entries(c, key);
    }
    int rv = start(c->chat, topic, key, record, &s);
    if (rv < 0) {
        conn_error(c, rv == WEIR_EBUSY ? "busy" : "unavailable", r->nonce, "not sent: %s",
                   error_name(rv));
        return false;
    }
    s->conn = c;
    s->number = conn_request_number(c);
    s->command = r->command;
    memcpy(s->nonce, r->nonce, strnlen(r->nonce, CHAT_NONCE_MAX));
    list_push_back(&c->sends, &s->by_conn);
    c->n_sends++;
    return true;
}

void request_submit(struct conn *c, struct request *r)
{
    Weir__RequestMark mark;
    r->draft.record.request = repeat_mark(c, r, &mark);
    (void)request_submit_to(c, r, VIEW_CHAT, r->room, &r->draft.record.base);
    r->draft.record.request = NULL;
}

struct conn *chat_submitter(struct chat *chat, const char *user, const char *nonce)
{
    for (struct conn *c = NULL; (c = conn_next_of(chat, user, c)) != NULL;) {
        LIST_FOREACH(it, &c->sends)
        {
            if (strcmp(list_entry(it, struct submission, by_conn)->nonce, nonce) == 0) {
                return c;
            }
        }
    }
    return NULL;
}

void conn_forget_submissions(struct conn *c)
{
    for (struct list *it = list_pop(&c->sends); it != NULL; it = list_pop(&c->sends)) {
        list_entry(it, struct submission, by_conn)->conn = NULL;
    }
    c->n_sends = 0;
}

void chat_forget_submissions(struct chat *chat)
{
    for (struct list *it = list_pop(&chat->submissions); it != NULL;
         it = list_pop(&chat->submissions)) {
        list_entry(it, struct submission, link)->chat = NULL;
    }
}
