#include "nodes/chat/http/post.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "net/json/text.h"
#include "nodes/chat/link/remote.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/json/members.h"
#include "proto/calls/chat.pb-c.h"

#define UNATTENDED_REQUESTS_MAX  65536
#define UNATTENDED_PER_TOKEN_MAX 4 /* posts */
#define FAILURES_MAX             10
#define OVER_BUDGET_MS           1000
#define REPEAT_US                500000

struct post {
    struct chat *chat;
    struct list link;
    struct conn *conn;
    struct env_timer timer; /* an answer comes while its connection is in use */
    char token[ACCOUNT_SECRET_MAX];
    bool is_logged_in;
    json_t *requests;
    size_t next;    /* of `requests` */
    json_t *answer; /* to the last attempt; NULL: none */
    unsigned failures;
    post_cb done;
    void *data;
};

static void finish(struct post *p)
{
    list_remove(&p->link);
    remote_close_local(p->conn);
    env_timer_close(&p->timer);
    if (p->done != NULL) {
        p->done(p->data, p->answer);
    }
    json_decref(p->answer);
    json_decref(p->requests);
    sodium_memzero(p->token, sizeof(p->token));
    free(p);
}

static void attempt(struct env_timer *timer)
{
    struct post *p = timer->data;
    json_t *request = p->is_logged_in
                          ? json_incref(json_array_get(p->requests, p->next))
                          : JSON_OBJECT(JSON_TEXT("type", "auth"), JSON_TEXT("token", p->token));
    json_decref(p->answer);
    p->answer = NULL;
    if (request == NULL) {
        finish(p);
        return;
    }
    conn_request(p->conn, request);
    json_decref(request);
}

static bool is_error(const json_t *answer, const char *code)
{
    return strcmp(member_text(answer, "code"), code) == 0;
}

static bool has_no_result(const json_t *answer)
{
    return is_error(answer, "unavailable") || is_error(answer, "unknown_outcome") ||
           is_error(answer, "busy");
}

/* True when the request runs again later. */
static bool repeat(struct post *p)
{
    if (is_error(p->answer, "rate_limited")) {
        json_int_t wait_ms = json_integer_value(json_object_get(p->answer, "retry_ms"));
        env_timer_start(&p->timer, wait_ms > 0 ? (uint64_t)wait_ms * 1000 : REPEAT_US, attempt);
        return true;
    }
    if (has_no_result(p->answer) && ++p->failures < FAILURES_MAX) {
        env_timer_start(&p->timer, REPEAT_US, attempt);
        return true;
    }
    return false;
}

static void take_answer(struct env_timer *timer)
{
    struct post *p = timer->data;
    if (p->done == NULL && repeat(p)) {
        return;
    }
    if (p->is_logged_in) {
        p->next++;
    } else {
        p->is_logged_in = strcmp(member_text(p->answer, "type"), "authed") == 0;
    }
    if (p->answer == NULL || !p->is_logged_in || p->next == json_array_size(p->requests) ||
        p->failures >= FAILURES_MAX) {
        finish(p);
        return;
    }
    attempt(timer);
}

static void on_output(void *data, const struct bytes *json)
{
    struct post *p = data;
    json_t *output = json != NULL ? json_loadb((const char *)json->data, json->len, 0, NULL) : NULL;
    const char *type = member_text(output, "type");
    bool is_answer = output == NULL || strcmp(type, "authed") == 0 || strcmp(type, "ack") == 0 ||
                     strcmp(type, "error") == 0;
    if (!is_answer) {
        json_decref(output);
        return;
    }
    json_decref(p->answer);
    p->answer = output;
    env_timer_start(&p->timer, 0, take_answer);
}

/* Posts with `done` are limited by the requests that wait for them. */
bool post_has_place(struct chat *chat, const char *token, size_t n_requests)
{
    size_t n_of_token = 0;
    LIST_FOREACH(it, &chat->posts)
    {
        const struct post *p = list_entry(it, struct post, link);
        if (p->done == NULL) {
            n_requests += json_array_size(p->requests);
            n_of_token += strcmp(p->token, token) == 0;
        }
    }
    return !chat->stopping && n_requests <= UNATTENDED_REQUESTS_MAX &&
           n_of_token < UNATTENDED_PER_TOKEN_MAX;
}

int post_start(struct chat *chat, const struct post_order *order)
{
    if (chat->stopping) {
        return WEIR_ECLOSED;
    }
    if (order->done == NULL &&
        !post_has_place(chat, order->token, json_array_size(order->requests))) {
        return WEIR_EBUSY;
    }
    struct post *p = calloc(1, sizeof(*p));
    if (p == NULL || env_timer_init(chat->env, &p->timer) != 0) {
        free(p);
        return WEIR_ENOMEM;
    }
    p->conn = remote_open_local(chat, order->peer, on_output, p);
    if (p->conn == NULL) {
        env_timer_close(&p->timer);
        free(p);
        return WEIR_ENOMEM;
    }
    p->chat = chat;
    p->timer.data = p;
    p->requests = json_incref(order->requests);
    p->done = order->done;
    p->data = order->data;
    (void)str_shorten(p->token, sizeof(p->token), "%s", order->token);
    list_push_back(&chat->posts, &p->link);
    env_timer_start(&p->timer, 0, attempt);
    return 0;
}

/* --- The call --- */

static void reply(void *in, const json_t *answer)
{
    Weir__ChatSendReply m = WEIR__CHAT_SEND_REPLY__INIT;
    m.json = answer != NULL ? json_to_text(answer, JSON_COMPACT) : NULL;
    if (m.json == NULL) {
        call_fail(in, WEIR_EUNAVAILABLE);
        return;
    }
    call_reply(in, &m.base);
    free(m.json);
}

/* NULL: its JSON is no object, or out of memory. */
static json_t *requests_of(const Weir__ChatSendRequest *m)
{
    json_t *send = json_loads(m->json, 0, NULL);
    if (json_object_set_new(send, "type", json_string("send")) != 0 ||
        json_object_set_new(send, "room", json_string(m->room)) != 0) {
        json_decref(send);
        return NULL;
    }
    return JSON_LIST(JSON_TAKE(NULL, send));
}

/* A post has no connection that could rest, so it is refused instead (conn_charge). */
static bool refuse_over_budget(struct chat *chat, struct incoming *in, const char *peer)
{
    if (http_budget_left(&chat->history, http_budget_address(peer), env_now_ns(chat->env))) {
        return false;
    }
    json_t *error = JSON_OBJECT(JSON_TEXT("type", "error"), JSON_TEXT("code", "rate_limited"),
                                JSON_TEXT("message", "this address has used too much time"),
                                JSON_INT("retry_ms", OVER_BUDGET_MS));
    reply(in, error);
    json_decref(error);
    return true;
}

static void on_call(void *chat, struct incoming *in, const void *message)
{
    const Weir__ChatSendRequest *m = message;
    if (refuse_over_budget(chat, in, m->peer)) {
        return;
    }
    const struct post_order order = {m->token, m->peer, requests_of(m), reply, in};
    int rc = order.requests != NULL ? post_start(chat, &order) : WEIR_EINVAL;
    json_decref(order.requests);
    if (rc != 0) {
        call_fail(in, rc);
    }
}

void posts_start(struct chat *chat)
{
    list_init(&chat->posts);
    call_serve(chat->node, &weir__chat_send_request__descriptor, on_call, chat);
}

void posts_stop(struct chat *chat)
{
    LIST_FOREACH_SAFE(it, next, &chat->posts)
    {
        struct post *p = list_entry(it, struct post, link);
        json_decref(p->answer); /* it may be the log-in's */
        p->answer = NULL;
        finish(p);
    }
}
