#include "nodes/chat/admission/repeat.h"

#include <ctype.h>
#include <stdlib.h>

#include "net/json/text.h"
#include "nodes/chat/link/remote.h"
#include "views/receipts/receipts.h"

/* A restarted program may use a shorter nonce again for an equal request. */
#define RANDOM_NONCE_BYTES 16
#define COUNTER_BYTES_MAX  7

/* VIEW_TOPICS: requests of this type have no receipts. */
static enum view_topic topic_of(const struct command *command)
{
    switch (command->body) {
    case CHAT_BODY(MESSAGE):
    case CHAT_BODY(VOTE):
    case CHAT_BODY(WATCH):
        return VIEW_TOPICS;
    case CHAT_BODY(_NOT_SET):
        return (command->needs & GIVES_ACCESS) != 0 ? VIEW_ACCOUNTS : VIEW_TOPICS;
    default:
        return (command->needs & WRITES_NOTHING) != 0 ? VIEW_TOPICS : VIEW_CHAT;
    }
}

/* Released programs count "7", "a1" or "?0", and begin again in each process or page. An equal
 * request with such a nonce is usually a new one, which must not be dropped. */
static bool is_counter(const char *nonce)
{
    const size_t digits = strspn(nonce + 1, "0123456789");
    const size_t len = strlen(nonce);
    return len <= COUNTER_BYTES_MAX && digits == len - 1 && isdigit((unsigned char)nonce[len - 1]);
}

Weir__RequestMark *repeat_mark(struct conn *c, const struct request *r, Weir__RequestMark *ret_mark)
{
    enum view_topic topic = topic_of(r->command);
    if (topic == VIEW_TOPICS || r->nonce[0] == '\0' || is_counter(r->nonce) ||
        !views_support(c->chat->views, topic, r->room, RECEIPT_RULES)) {
        return NULL;
    }
    char *request = json_to_text(r->json, JSON_COMPACT | JSON_SORT_KEYS);
    if (request == NULL) {
        return NULL;
    }
    weir__request_mark__init(ret_mark);
    ret_mark->user = c->user;
    ret_mark->nonce = receipt_hash((const char *const[]){r->nonce, NULL});
    ret_mark->digest = receipt_hash((const char *const[]){request, NULL});
    ret_mark->seconds = strlen(r->nonce) >= RANDOM_NONCE_BYTES ? RECEIPT_LONG_S : RECEIPT_SHORT_S;
    free(request);
    return ret_mark;
}

/* Another node may just have acknowledged a request that replaces the receipt. Only the clients of
 * this node can be paused without losing their order. */
static bool waits_for_view(struct conn *c, const struct request *r, enum view_topic topic)
{
    return r->view == VIEW_AS_IT_IS && c->irc == NULL && !conn_is_remote(c) &&
           request_delay(c, r, topic, r->room);
}

bool repeat_is_answered(struct conn *c, const struct request *r)
{
    struct chat *chat = c->chat;
    enum view_topic topic = topic_of(r->command);
    Weir__RequestMark mark;
    int64_t offset = -1;
    if (repeat_mark(c, r, &mark) == NULL ||
        receipt_find(chat->views, topic, r->room, &mark, env_wall_ms(chat->env), &offset) != 0) {
        return false;
    }
    if (chat_submitter(chat, c->user, r->nonce) != NULL) { /* that may replace the receipt */
        return false;
    }
    if (!waits_for_view(c, r, topic)) {
        conn_acknowledge(c, &(struct ack){topic, r->room, r->nonce, offset, .is_repeated = true});
    }
    return true;
}
