#include "nodes/upstream/forward/outbound.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/map.h"
#include "base/metrics.h"
#include "base/system/map_key.h"
#include "base/system/retry_budget.h"
#include "base/timing/timing.h"
#include "nodes/upstream/health.h"
#include "nodes/upstream/links/progress.h"

/* Silence is counted in ticks, so a pause of this process is not taken for one of the hop. */
#define TICK_US     100000
#define PROBE_TICKS 4
/* A node often gets only one stream from a home. The pause between its parts needs no probe. */
#define HOME_PROBE_TICKS  6
#define HOME_ANSWER_TICKS 5 /* after the probe; relays use TIMING_RELAY_PROBE */
/* Of silence, after which a request ends unless a working hop can take it. */
#define GIVE_UP_TICKS 33
/* A second probe gets another connection. The first stays open, because the hop may be slow. */
#define PROBES_MAX       2
#define PROBE_TIMEOUT_MS 3000
#define PROBE_PATH       "/healthz"
#define PROBE_MAX        4096
#define TRIES_MAX        8
#define MISDIRECTED      421
/* A later 503 ends a blocking request for which the encoder has sent nothing. */
#define REFUSAL_NS   2000000000u
#define SUSPECTS_MAX 3
#define STALL_TICKS  (PROGRESS_SILENCE_MS * 1000 / TICK_US)
/* Keys share these budgets by their hash, so one channel that all nodes refuse stops few others. */
#define BUDGETS 16

/* HTTP/1.1 needs a connection for each waiting request. */
static const struct http_client_limits client_limits = {.conns = 16384, .opening = 32, .idle = 256};

METRIC_STATIC_ARRAY(counter, fetches, "weir_relay_fetches_total",
                    "Requests that the cache has sent upstream.", [UPSTREAM_NODE] = "to=\"node\"",
                    [UPSTREAM_RELAY] = "to=\"relay\"", [UPSTREAM_SIBLING] = "to=\"sibling\"");
METRIC_STATIC(counter, retries, "weir_relay_retries_total",
              "Requests that were repeated after a hop had failed.");

struct probe {
    struct watch *watch;
    struct http_call *call; /* NULL: not open */
};

/* A hop with open requests. */
struct watch {
    struct map_link link;
    struct upstream_hop hop;
    struct list requests;
    struct probe probes[PROBES_MAX];
    unsigned quiet_ticks;
    bool has_answered; /* since it was last found silent */
};

struct outbounds {
    struct env *env;
    struct upstream *upstream;
    struct map watches;
    struct list delayed; /* until the next tick */
    struct env_timer timer;
    bool is_ticking;
    outbound_answer_cb on_answer; /* NULL: none */
    void *answer_data;
    struct retry_budget live_budgets[BUDGETS], other_budget; /* for requests that a node refuses */
};

struct outbound {
    struct outbounds *all;
    struct list link;       /* in its watch, or delayed */
    struct watch *watch;    /* NULL: delayed */
    struct http_call *call; /* the same */
    struct outbound_request request;
    const struct outbound_events *events;
    void *data;
    uint64_t sent_ns;
    unsigned n_tries;
    /* Nodes that have answered it with 503; NULL: none. */
    struct upstream_hop *suspects;
    unsigned n_suspects;
    unsigned silent_ticks;  /* in a row, at all its hops */
    unsigned stalled_ticks; /* since it was sent, or has received bytes */
    bool is_committed, is_paused;
    char texts[];
};

static void on_tick(struct env_timer *timer);
static void send_to(struct outbound *o, const struct upstream_hop *hop);

static void keep_ticking(struct outbounds *all)
{
    if (!all->is_ticking) {
        all->is_ticking = true;
        env_timer_start_aligned(&all->timer, TICK_US, on_tick);
    }
}

/* NULL: out of memory. */
static struct watch *watch_get(struct outbounds *all, const struct upstream_hop *hop)
{
    struct watch *w = MAP_GET_KEY(&all->watches, hop->id, struct watch, hop.id);
    if (w != NULL) {
        return w;
    }
    w = calloc(1, sizeof(*w));
    if (w != NULL) {
        w->hop = *hop;
        list_init(&w->requests);
        map_add(&all->watches, &w->link, map_hash(&hop->id, sizeof(hop->id)));
        http_client_limit(hop->client, &client_limits);
    }
    return w;
}

static void watch_free(struct outbounds *all, struct watch *w)
{
    for (unsigned i = 0; i < PROBES_MAX; i++) {
        if (w->probes[i].call != NULL) {
            http_call_cancel(w->probes[i].call);
        }
    }
    map_remove(&all->watches, &w->link);
    free(w);
}

static void watch_note_answer(struct watch *w)
{
    w->quiet_ticks = 0;
    w->has_answered = true;
}

static void report_failure(struct outbounds *all, const struct upstream_hop *hop)
{
    http_client_drop_idle(hop->client, hop->at.host, hop->at.port);
    upstream_failed(all->upstream, hop);
}

/* --- Tries --- */

static void end_try(struct outbound *o)
{
    if (o->call != NULL) {
        http_call_cancel(o->call);
    }
    o->call = NULL;
    o->watch = NULL;
    list_remove(&o->link);
}

static void finish(struct outbound *o, int status)
{
    const struct outbound_events *events = o->events;
    void *data = o->data;
    outbound_cancel(o);
    events->done(data, status);
}

static bool is_repeatable(const struct outbound *o, bool is_sent)
{
    return !o->is_committed && o->n_tries < TRIES_MAX &&
           (!is_sent || http_method_is_safe(o->request.method));
}

static void move_to(struct outbound *o, const struct upstream_hop *hop)
{
    end_try(o);
    metric_add(retries, 1);
    send_to(o, hop);
}

/* False: there is no other hop, and the request is unchanged. */
static bool move_to_other_hop(struct outbound *o)
{
    struct upstream_hop hop;
    if (upstream_choose(o->all->upstream, o->request.key, &hop) != 0 ||
        hop.id == o->watch->hop.id) {
        return false;
    }
    move_to(o, &hop);
    return true;
}

static void delay(struct outbound *o)
{
    end_try(o);
    list_push_back(&o->all->delayed, &o->link);
    keep_ticking(o->all);
}

/* For a forwarded request, a 503 is the endpoint's own answer unless the node is stopping. */
static bool is_refusal(const struct outbound *o, const struct http_head *head)
{
    if (head->status != 503 || http_head_field(head, OUTBOUND_PASSED_ON_HEADER) != NULL) {
        return false;
    }
    if (!head->keep_alive) {
        return true;
    }
    return o->request.is_fetch && env_now_ns(o->all->env) - o->sent_ns < REFUSAL_NS;
}

/* It has done nothing, so any request may be repeated. */
static void leave_former_home(struct outbound *o)
{
    upstream_failed(o->all->upstream, &o->watch->hop);
    if (o->n_tries >= TRIES_MAX || !move_to_other_hop(o)) {
        delay(o);
    }
}

static struct retry_budget *budget_of(const struct outbound *o)
{
    if (!o->request.is_live || o->request.key == NULL) {
        return &o->all->other_budget;
    }
    return &o->all->live_budgets[map_hash_text(o->request.key) % BUDGETS];
}

/* Leaving a failed hop for one that works adds no load. */
static bool may_repeat_at(struct outbound *o, const struct upstream_hop *hop)
{
    const struct upstream *u = o->all->upstream;
    return (health_failed_ns(u, o->watch->hop.id) != 0 && health_failed_ns(u, hop->id) == 0) ||
           retry_budget_take(budget_of(o), env_now_ns(o->all->env));
}

/* A node's 503 may be about the object. The node has failed only if another one serves it. False:
 * there is no other node, and the request is unchanged. */
static bool ask_other_node(struct outbound *o)
{
    struct upstream_hop hop;
    if (o->suspects == NULL) {
        o->suspects = malloc(SUSPECTS_MAX * sizeof(*o->suspects));
    }
    if (o->suspects == NULL || o->n_suspects == SUSPECTS_MAX || !is_repeatable(o, true)) {
        return false;
    }
    o->suspects[o->n_suspects++] = o->watch->hop;
    if (upstream_choose_other_node(o->all->upstream, o->request.key, o->suspects, o->n_suspects,
                                   &hop) != 0 ||
        !may_repeat_at(o, &hop)) {
        return false;
    }
    move_to(o, &hop);
    return true;
}

/* False: the answer stands. */
static bool move_after_refusal(struct outbound *o, const struct http_head *head)
{
    if (o->watch->hop.kind == UPSTREAM_NODE && head->keep_alive) {
        return ask_other_node(o);
    }
    upstream_failed(o->all->upstream, &o->watch->hop);
    return is_repeatable(o, true) && move_to_other_hop(o);
}

static void report_suspects(struct outbound *o)
{
    if (o->n_suspects > 0) {
        retry_budget_reward(budget_of(o));
    }
    while (o->n_suspects > 0) {
        const struct upstream_hop *suspect = &o->suspects[--o->n_suspects];
        if (suspect->id != o->watch->hop.id) {
            upstream_failed(o->all->upstream, suspect);
        }
    }
}

static void on_head(void *data, const struct http_head *head)
{
    struct outbound *o = data;
    watch_note_answer(o->watch);
    if (head->status == MISDIRECTED && o->watch->hop.is_home) {
        leave_former_home(o);
        return;
    }
    if (is_refusal(o, head) && move_after_refusal(o, head)) {
        return;
    }
    if (head->status < 500) {
        report_suspects(o);
    }
    if (o->all->on_answer != NULL) {
        o->all->on_answer(o->all->answer_data, &o->request);
    }
    o->events->head(o->data, head);
}

static void on_body(void *data, const uint8_t *bytes, size_t n)
{
    struct outbound *o = data;
    watch_note_answer(o->watch);
    o->stalled_ticks = 0;
    o->events->body(o->data, bytes, n);
}

static void on_done(void *data, int status, bool is_sent)
{
    struct outbound *o = data;
    o->call = NULL;
    /* One slow answer says nothing about the hop. */
    if (status >= 0 || (status == WEIR_ETIMEOUT && is_sent)) {
        finish(o, status);
        return;
    }
    /* A node also breaks off a download after a cut. */
    if (!o->is_committed) {
        report_failure(o->all, &o->watch->hop);
    }
    if (!is_repeatable(o, is_sent) || status == WEIR_ETIMEOUT) {
        finish(o, status);
    } else if (!move_to_other_hop(o)) {
        delay(o);
    }
}

static void on_upgraded(void *data, int status, struct env_stream *stream, const uint8_t *early,
                        size_t n_early)
{
    struct outbound *o = data;
    http_dial_cb cb = o->events->upgraded;
    void *cb_data = o->data;
    o->call = NULL;
    outbound_cancel(o);
    cb(cb_data, status, stream, early, n_early);
}

static int start_call(struct outbound *o, const struct upstream_hop *hop)
{
    static const struct http_call_events plain = {on_head, on_body, on_done, NULL};
    static const struct http_call_events upgrading = {on_head, on_body, on_done, on_upgraded};
    struct http_call_options options =
        upstream_request(hop, o->request.target, o->request.timeout_ms, 0);
    struct bytes headers;
    bytes_init(&headers, HTTP_HEAD_MAX + UPSTREAM_HEADERS_MAX);
    if (!o->request.has_token) {
        bytes_put(&headers, hop->headers, strlen(hop->headers));
    }
    bytes_put(&headers, o->request.headers, strlen(o->request.headers) + 1);
    options.method = o->request.method;
    options.headers = (const char *)headers.data;
    options.body = o->request.body;
    int rc = bytes_error(&headers);
    if (rc == 0) {
        rc = http_call_streamed(hop->client, &options, o->request.kind,
                                o->events->upgraded != NULL ? &upgrading : &plain, o, &o->call);
    }
    bytes_close(&headers);
    return rc;
}

static void send_to(struct outbound *o, const struct upstream_hop *hop)
{
    struct watch *w = watch_get(o->all, hop);
    o->n_tries++;
    if (w == NULL || start_call(o, hop) != 0) {
        delay(o);
        return;
    }
    if (list_empty(&w->requests)) {
        w->quiet_ticks = 0;
    }
    o->watch = w;
    o->stalled_ticks = 0;
    o->sent_ns = env_now_ns(o->all->env);
    list_push_back(&w->requests, &o->link);
    metric_add(fetches[hop->kind], o->request.is_fetch);
    keep_ticking(o->all);
}

static void send_to_next_hop(struct outbound *o)
{
    struct upstream_hop hop;
    if (upstream_choose(o->all->upstream, o->request.key, &hop) == 0) {
        send_to(o, &hop);
    } else {
        o->n_tries++;
        delay(o);
    }
}

/* --- Silence --- */

static unsigned ticks_before_probe(const struct watch *w)
{
    return w->hop.is_home ? HOME_PROBE_TICKS : PROBE_TICKS;
}

/* After so many, the hop counts as silent. */
static unsigned ticks_before_leaving(const struct watch *w)
{
    const unsigned relay_ticks = (unsigned)(timing_us(TIMING_RELAY_PROBE) / TICK_US);
    return ticks_before_probe(w) + (w->hop.is_home ? HOME_ANSWER_TICKS : relay_ticks);
}

static void on_probe(void *data, int status, struct http_body *body)
{
    struct probe *p = data;
    (void)body;
    p->call = NULL;
    if (status >= 0) {
        watch_note_answer(p->watch);
    }
}

static void probe(struct watch *w)
{
    const uint32_t timeout_ms = MAX(PROBE_TIMEOUT_MS, timing_ms(TIMING_RELAY_PROBE));
    struct http_call_options options = upstream_request(&w->hop, PROBE_PATH, timeout_ms, PROBE_MAX);
    options.headers = NULL; /* with a stamp, the answer might wait */
    for (struct probe *p = w->probes; p < w->probes + PROBES_MAX; p++) {
        if (p->call == NULL) {
            p->watch = w;
            (void)http_call(w->hop.client, &options, on_probe, p, &p->call, NULL);
            return;
        }
    }
}

static bool has_working_hop(const struct outbound *o)
{
    struct upstream_hop hop;
    return upstream_choose(o->all->upstream, o->request.key, &hop) == 0 &&
           health_failed_ns(o->all->upstream, hop.id) == 0;
}

/* Closing the connection of a change keeps the hop from starting it later (net/http/conn.c). */
static void move_or_give_up(struct outbound *o)
{
    bool is_sent = http_call_is_sent(o->call);
    bool has_time = o->silent_ticks < GIVE_UP_TICKS;
    if (is_repeatable(o, is_sent) && (has_time || has_working_hop(o))) {
        (void)move_to_other_hop(o);
        return;
    }
    if (has_time || o->is_paused) {
        return;
    }
    bool may_have_run = is_sent && !http_method_is_safe(o->request.method);
    finish(o, may_have_run ? WEIR_EUNKNOWN : WEIR_ETIMEOUT);
}

/* The end of one request may cancel or start others. */
static void leave_silent_hop(struct outbounds *all, struct watch *w)
{
    struct list waiting;
    report_failure(all, &w->hop);
    list_init(&waiting);
    list_move_all(&waiting, &w->requests);
    while (!list_empty(&waiting)) {
        struct outbound *o = list_entry(list_pop(&waiting), struct outbound, link);
        list_push_back(&w->requests, &o->link);
        if (w->has_answered) {
            o->silent_ticks = 0;
        }
        o->silent_ticks += ticks_before_leaving(w);
        move_or_give_up(o);
    }
    w->quiet_ticks = 0;
    w->has_answered = false;
}

/* Returns a silent hop, or NULL. Leaving it adds watches, which a loop over them must not do. */
static struct watch *find_silent(const struct outbounds *all)
{
    MAP_FOREACH(it, &all->watches)
    {
        struct watch *w = container_of(it, struct watch, link);
        if (w->quiet_ticks >= ticks_before_leaving(w)) {
            return w;
        }
    }
    return NULL;
}

/* --- Hops that answer, but send no live video --- */

/* Those that have a better hop by now are sent there with the delayed ones. */
static void check_stalled(struct outbounds *all, struct watch *w)
{
    const bool has_failed = health_failed_ns(all->upstream, w->hop.id) != 0;
    LIST_FOREACH_SAFE(it, next, &w->requests)
    {
        struct outbound *o = list_entry(it, struct outbound, link);
        if (!o->request.is_live || ++o->stalled_ticks < STALL_TICKS || !is_repeatable(o, true)) {
            continue;
        }
        if (has_failed && has_working_hop(o)) {
            delay(o);
        } else if (o->request.key != NULL) {
            progress_check(all->upstream, &w->hop, o->request.key);
        }
    }
}

static void on_tick(struct env_timer *timer)
{
    struct outbounds *all = timer->data;
    struct list due;
    all->is_ticking = false;
    MAP_FOREACH(it, &all->watches)
    {
        struct watch *w = container_of(it, struct watch, link);
        check_stalled(all, w);
        if (list_empty(&w->requests)) {
            watch_free(all, w);
        } else if (++w->quiet_ticks == ticks_before_probe(w)) {
            probe(w);
        }
    }
    for (struct watch *w; (w = find_silent(all)) != NULL;) {
        leave_silent_hop(all, w);
    }
    list_init(&due);
    list_move_all(&due, &all->delayed);
    while (!list_empty(&due)) {
        struct outbound *o = list_entry(list_pop(&due), struct outbound, link);
        if (o->n_tries < TRIES_MAX) {
            metric_add(retries, 1);
            send_to_next_hop(o);
        } else {
            finish(o, WEIR_EUNAVAILABLE);
        }
    }
    if (all->watches.n > 0) {
        keep_ticking(all);
    }
}

/* --- Interface --- */

struct outbounds *outbounds_new(struct env *env, struct upstream *upstream)
{
    struct outbounds *all = calloc(1, sizeof(*all));
    if (all == NULL || env_timer_init(env, &all->timer) != 0) {
        free(all);
        return NULL;
    }
    all->env = env;
    all->upstream = upstream;
    all->timer.data = all;
    list_init(&all->delayed);
    return all;
}

void outbounds_on_answer(struct outbounds *all, outbound_answer_cb cb, void *data)
{
    all->on_answer = cb;
    all->answer_data = data;
}

void outbounds_free(struct outbounds *all)
{
    if (all == NULL) {
        return;
    }
    MAP_FOREACH(it, &all->watches)
    {
        watch_free(all, container_of(it, struct watch, link));
    }
    env_timer_close(&all->timer);
    free(all);
}

static const char *copy_text(char **at, const char *text)
{
    char *copy = *at;
    *at = stpcpy(copy, text) + 1;
    return copy;
}

struct outbound *outbound_start(struct outbounds *all, const struct outbound_request *request,
                                const struct outbound_events *events, void *data)
{
    const char *key = request->key != NULL ? request->key : "";
    size_t size = strlen(key) + strlen(request->method) + strlen(request->target) +
                  strlen(request->headers) + 4;
    struct outbound *o = malloc(sizeof(*o) + size);
    if (o == NULL) {
        return NULL;
    }
    *o = (struct outbound){.all = all, .request = *request, .events = events, .data = data};
    char *at = o->texts;
    o->request.key = request->key != NULL ? copy_text(&at, key) : NULL;
    o->request.method = copy_text(&at, request->method);
    o->request.target = copy_text(&at, request->target);
    o->request.headers = copy_text(&at, request->headers);
    o->request.body = request->body != NULL ? http_body_ref(request->body) : NULL;
    list_init(&o->link);
    retry_budget_earn(budget_of(o), 1);
    send_to_next_hop(o);
    return o;
}

void outbound_cancel(struct outbound *o)
{
    end_try(o);
    http_body_unref(o->request.body);
    free(o->suspects);
    free(o);
}

bool outbound_is_at_parent(const struct outbound *o)
{
    return o->watch->hop.kind == UPSTREAM_RELAY;
}

void outbound_commit(struct outbound *o)
{
    o->is_committed = true;
}

void outbound_pause(struct outbound *o)
{
    o->is_paused = true;
    http_call_pause(o->call);
}

void outbound_resume(struct outbound *o)
{
    o->is_paused = false;
    http_call_resume(o->call);
}
