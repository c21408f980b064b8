#include "net/transfer.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "net/transfer/effect.h"
#include "net/transfer/thread.h"

#define BODY_MAX       (1u << 20)
#define ANSWER_MAX     (256u << 10)
#define HEADER_MAX     12288 /* fits a session token of S3 */
#define TIMEOUT_MS     10000
#define PAUSE_FIRST_MS 100
#define PAUSE_MAX_MS   2000

struct transfer_lane {
    struct transfers *transfers;
    struct list link;
    struct list running, waiting;
    unsigned n_running, running_max, n_waiting, waiting_max;
    bool aborted;
};

struct transfers {
    struct env *env;
    struct list lanes;
    unsigned n_open;
    void (*freed)(void *data);
    void *freed_data;
    bool (*holds)(void *data); /* may be NULL */
    void *holds_data;
    struct transfer_thread http, smtp;
};

static struct transfer_thread *thread_of(const struct transfer *t)
{
    struct transfers *all = t->lane->transfers;
    return t->sender != NULL ? &all->smtp : &all->http;
}

static void on_smtp_ended(struct env_post *ended)
{
    struct transfers *all = ended->data;
    void (*cb)(void *data) = all->freed;
    void *data = all->freed_data;
    transfer_thread_join(&all->http);
    transfer_thread_join(&all->smtp);
    while (!list_empty(&all->lanes)) {
        free(list_entry(list_pop(&all->lanes), struct transfer_lane, link));
    }
    free(all);
    cb(data);
}

static void free_when_idle(struct transfers *all)
{
    if (all->freed != NULL && all->n_open == 0) {
        transfer_thread_stop(&all->http, NULL, NULL);
        transfer_thread_stop(&all->smtp, on_smtp_ended, all);
    }
}

static void drop_headers(struct transfer *t)
{
    for (struct curl_slist *header = t->headers; header != NULL; header = header->next) {
        sodium_memzero(header->data, strlen(header->data));
    }
    curl_slist_free_all(t->headers);
    t->headers = NULL;
}

void transfer_free(struct transfer *t)
{
    if (t == NULL) {
        return;
    }
    drop_headers(t);
    curl_slist_free_all(t->recipients);
    if (t->body.data != NULL) {
        sodium_memzero(t->body.data, t->body.len);
    }
    bytes_close(&t->body);
    bytes_close(&t->answer);
    if (t->budget != NULL) {
        atomic_fetch_sub(&t->budget->used, t->charged);
    }
    http_body_unref(t->shared_body);
    env_timer_close(&t->pause);
    free(t);
}

static void hand_over(struct env_timer *pause)
{
    struct transfer *t = pause->data;
    t->is_delayed = t->may_start != NULL && !atomic_load(&t->aborted) && !t->may_start(t);
    t->pausing = t->is_delayed;
    if (!t->is_delayed) {
        transfer_thread_add(thread_of(t), t);
    }
}

static void start_waiting(struct transfer_lane *lane)
{
    while (lane->n_running < lane->running_max && lane->n_waiting > 0) {
        struct transfer *t = list_entry(list_pop(&lane->waiting), struct transfer, link);
        lane->n_waiting--;
        lane->n_running++;
        list_push_back(&lane->running, &t->link);
        env_timer_stop(&t->pause);
        hand_over(&t->pause);
    }
}

/* Not after a timeout: the caller has waited long enough. */
static bool may_pass(const struct transfer *t)
{
    if (t->error == 0) {
        return t->status == 429 || t->status >= 500;
    }
    return t->error == WEIR_EUNAVAILABLE;
}

/* False: this was the last try. */
static bool plan_retry(struct transfer *t, uint32_t *ret_pause_ms)
{
    if (t->retries == NULL) {
        *ret_pause_ms = (uint32_t)backoff(PAUSE_FIRST_MS, t->failures, PAUSE_MAX_MS);
        return t->failures + 1 < t->tries && may_pass(t);
    }
    drop_headers(t);
    return !atomic_load(&t->aborted) && t->retries(t, ret_pause_ms);
}

static void complete(struct transfer *t)
{
    struct transfers *all = t->lane->transfers;
    if (t->cb != NULL) {
        t->cb(t);
    }
    transfer_free(t);
    all->n_open--;
    free_when_idle(all);
}

static void on_tried(struct env_post *post)
{
    struct transfer *t = post->data;
    struct transfer_lane *lane = t->lane;
    uint32_t pause_ms = 0;
    if (plan_retry(t, &pause_ms)) {
        t->failures++;
        t->pausing = true;
        env_timer_start(&t->pause, pause_ms * 1000ull, hand_over);
        return;
    }
    list_remove(&t->link);
    lane->n_running--;
    start_waiting(lane);
    complete(t);
}

static void on_waited_too_long(struct env_timer *pause)
{
    struct transfer *t = pause->data;
    list_remove(&t->link);
    t->lane->n_waiting--;
    t->error = WEIR_ETIMEOUT;
    (void)snprintf(t->reason, sizeof(t->reason), "too many requests wait for this service");
    complete(t);
}

struct transfer *transfer_new(struct transfer_lane *lane, size_t context_size)
{
    struct transfer *t = calloc(1, sizeof(*t) + context_size);
    if (t == NULL) {
        return NULL;
    }
    t->lane = lane;
    t->context = t + 1;
    t->timeout_ms = TIMEOUT_MS;
    t->done.data = t->pause.data = t;
    bytes_init(&t->body, BODY_MAX);
    bytes_init(&t->answer, ANSWER_MAX);
    return t;
}

static void append_line(struct transfer *t, void **list, const char *line)
{
    struct curl_slist *longer = NULL;
    if (strpbrk(line, "\r\n") == NULL) {
        longer = curl_slist_append(*list, line);
    }
    if (longer != NULL) {
        *list = longer;
    } else {
        t->incomplete = true;
    }
}

void transfer_header(struct transfer *t, const char *fmt, ...)
{
    char line[HEADER_MAX];
    va_list args;
    va_start(args, fmt);
    if (!str_vformat(line, sizeof(line), fmt, args)) {
        t->incomplete = true;
    }
    va_end(args);
    append_line(t, &t->headers, line);
    sodium_memzero(line, sizeof(line));
}

void transfer_mail(struct transfer *t, const char *from, const char *to)
{
    char line[HEADER_MAX];
    t->sender = from;
    if (to != NULL) {
        (void)snprintf(line, sizeof(line), "<%s>", to);
        append_line(t, &t->recipients, line);
    }
}

void transfers_hold_while(struct transfers *all, bool (*holds)(void *data), void *data)
{
    all->holds = holds;
    all->holds_data = data;
}

/* `prepare` may still write a body. */
static bool only_reads(const struct transfer *t)
{
    if (t->method != NULL) {
        return strcmp(t->method, "GET") == 0;
    }
    return t->body.len == 0 && t->shared_body == NULL && t->prepare == NULL &&
           t->recipients == NULL;
}

bool transfer_may_change(const struct transfer *t)
{
    return !t->changes_nothing && !only_reads(t);
}

static bool is_held(const struct transfer *t)
{
    const struct transfers *all = t->lane->transfers;
    return all->holds != NULL && transfer_may_change(t) && all->holds(all->holds_data);
}

static int admit(struct transfer *t)
{
    const struct transfer_lane *lane = t->lane;
    if (lane->aborted) {
        return WEIR_ECLOSED;
    }
    if (is_held(t)) {
        return WEIR_EUNAVAILABLE;
    }
    if (lane->n_running == lane->running_max && lane->n_waiting == lane->waiting_max) {
        return WEIR_EBUSY;
    }
    if (bytes_error(&t->body) != 0) {
        return bytes_error(&t->body);
    }
    return env_timer_init(lane->transfers->env, &t->pause);
}

int transfer_start(struct transfer *t, transfer_cb cb)
{
    if (t == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = admit(t);
    if (rc != 0) {
        transfer_free(t);
        return rc;
    }
    t->cb = cb;
    t->lane->transfers->n_open++;
    t->lane->n_waiting++;
    list_push_back(&t->lane->waiting, &t->link);
    if (t->queue_ms != 0) {
        env_timer_start(&t->pause, t->queue_ms * 1000ull, on_waited_too_long);
    }
    start_waiting(t->lane);
    return 0;
}

static void abort_one(struct transfer *t)
{
    atomic_store(&t->aborted, true);
    if (t->pausing) {
        env_timer_start(&t->pause, 0, hand_over);
    }
    transfer_thread_check_aborted(thread_of(t));
}

void transfer_cancel(struct transfer *t)
{
    if (t != NULL) {
        t->cb = NULL;
        abort_one(t);
    }
}

struct transfer_lane *transfer_lane_new(struct transfers *all, unsigned running_max,
                                        unsigned waiting_max)
{
    struct transfer_lane *lane = malloc(sizeof(*lane));
    if (lane != NULL) {
        *lane = (struct transfer_lane){
            .transfers = all, .running_max = running_max, .waiting_max = waiting_max};
        list_init(&lane->running);
        list_init(&lane->waiting);
        list_push_back(&all->lanes, &lane->link);
    }
    return lane;
}

void transfer_lane_abort(struct transfer_lane *lane)
{
    if (lane == NULL) {
        return;
    }
    lane->aborted = true;
    LIST_FOREACH(it, &lane->waiting)
    {
        abort_one(list_entry(it, struct transfer, link));
    }
    LIST_FOREACH(it, &lane->running)
    {
        abort_one(list_entry(it, struct transfer, link));
    }
}

void transfer_lane_resume(struct transfer_lane *lane)
{
    LIST_FOREACH(it, &lane->running)
    {
        struct transfer *t = list_entry(it, struct transfer, link);
        if (t->is_delayed) {
            env_timer_stop(&t->pause); /* an abort may have started it */
            hand_over(&t->pause);
        }
    }
}

int transfers_new(struct env *env, struct transfers **ret_transfers, struct error *err)
{
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return error_set(err, WEIR_ENOMEM, "transfers: libcurl does not start");
    }
    struct transfers *all = malloc(sizeof(*all));
    if (all == NULL) {
        return error_set(err, WEIR_ENOMEM, "transfers: out of memory");
    }
    *all = (struct transfers){.env = env};
    list_init(&all->lanes);
    bool has_http = transfer_thread_start(&all->http, env, on_tried);
    if (!has_http || !transfer_thread_start(&all->smtp, env, on_tried)) {
        if (has_http) {
            transfer_thread_stop(&all->http, NULL, NULL);
            transfer_thread_join(&all->http);
        }
        free(all);
        return error_set(err, WEIR_ENOMEM, "transfers: can't start a thread");
    }
    *ret_transfers = all;
    return 0;
}

void transfers_free(struct transfers *all, void (*cb)(void *data), void *data)
{
    LIST_FOREACH(it, &all->lanes)
    {
        transfer_lane_abort(list_entry(it, struct transfer_lane, link));
    }
    all->freed = cb;
    all->freed_data = data;
    free_when_idle(all);
}

/* --- Texts --- */

void transfer_form_add(struct bytes *out, const char *name, const char *value)
{
    bytes_printf(out, "%s%s=", out->len > 0 ? "&" : "", name);
    url_encode_bytes(out, value, "");
}

bool transfer_url_is_secure(const char *url)
{
    static const char *const local[] = {"http://127.0.0.1", "http://localhost", "http://[::1]"};
    for (size_t i = 0; i < sizeof(local) / sizeof(local[0]); i++) {
        size_t n = strlen(local[i]);
        if (strncmp(url, local[i], n) == 0 && strchr(":/", url[n]) != NULL) {
            return url[n + strcspn(url + n, "/@")] != '@'; /* else that was a user's name */
        }
    }
    return strncmp(url, "https://", strlen("https://")) == 0;
}
