/* Replicas of objects on several nodes: puts (replicate); reads (fetch) are in fetch.c. Both
 * go through a list of candidate nodes. Nodes without a recent failure come first, and silent ones
 * are skipped quickly. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "config/config.h"
#include "store/cluster_priv.h"

/* Timeout of a call, plus a second for each 4 MB; a healthy node answers in a few milliseconds. */
#define CALL_TIMEOUT_MS   1000
#define CALL_BYTES_PER_MS 4096
/* After this time without an answer, a put is also sent to the next node: a paused or cut-off node
 * must not delay the stream. */
#define HEDGE_US 200000
/* For this long, a failed node is chosen last. */
#define FAILED_NS      3000000000u
#define REPLICATES_MAX 4096

const char *store_peer_name(const struct store_cluster *c, unsigned peer)
{
    return peer == 0 ? c->self_name : c->peers[peer].node->name;
}

void store_peer_failed(struct store_cluster *c, unsigned peer, const char *what, int status)
{
    uint64_t now = env_now_ns(c->env);
    if (now >= c->peers[peer].failed_until_ns) {
        log_warn("store_node_failed", "node=%s what=%s status=%d", store_peer_name(c, peer), what,
                 status);
    }
    metric_add(c->failures, 1);
    c->peers[peer].failed_until_ns = now + FAILED_NS;
}

int store_cluster_new(struct env *env, struct store *local, struct http_client *http,
                      const struct config *config, struct store_cluster **ret_cluster,
                      struct error *err)
{
    struct store_cluster *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "store cluster: out of memory");
    }
    c->env = env;
    c->local = local;
    c->http = http;
    c->self_name = config_self(config)->name;
    c->config = config;
    c->n_peers = 1;
    list_init(&c->replicates);
    c->hedges = metric_counter("weir_store_hedges_total", "",
                               "Parts also sent to another node because one was slow.");
    c->failures =
        metric_counter("weir_store_node_failures_total", "", "Failed requests to other nodes.");
    c->remote_gets = metric_counter("weir_store_remote_gets_total", "", "Reads from other nodes.");
    c->fetch_joined = metric_counter("weir_store_fetch_joined_total", "",
                                     "Reads that shared another reader's request.");
    *ret_cluster = c;
    return 0;
}

int store_call_peer(struct store_cluster *c, unsigned peer, const char *method, const char *path,
                    struct http_body *body, size_t response_max, http_call_cb cb, void *data,
                    struct http_call **ret_call)
{
    const struct config_address *at = config_internal(c->config, c->peers[peer].node);
    size_t bytes = body != NULL ? body->len : response_max;
    const struct http_call_options options = {.method = method,
                                              .host = at->host,
                                              .port = at->port,
                                              .path = path,
                                              .secret = c->config->secret,
                                              .body = body,
                                              .timeout_ms = CALL_TIMEOUT_MS +
                                                            (uint32_t)(bytes / CALL_BYTES_PER_MS),
                                              .response_max = response_max};
    return http_call(c->http, &options, cb, data, ret_call, NULL);
}

/* --- Replicate --- */

struct attempt {
    struct replicate *owner;
    unsigned peer;
    struct http_call *call; /* NULL for the local put */
    bool running, stored;
    uint64_t started_ns;
};

struct replicate {
    struct store_cluster *cluster;
    struct list link;
    struct env_timer hedge;
    struct env_defer defer;
    struct store_candidates candidates;
    struct attempt attempts[CONFIG_NODES_MAX]; /* by candidate */
    unsigned n_stored, n_wanted;
    bool local_running; /* its callback is still to come */
    bool finished;      /* answered; waits only for the local put */
    bool decided;       /* the answer is scheduled */
    bool no_space;
    int status;
    struct http_body *bytes;
    uint64_t position;
    store_replicate_cb cb;
    void *data;
    char object[STORE_OBJECT_NAME_MAX + 1];
    char channel[CONFIG_NAME_MAX];
};

static void replicate_free(struct replicate *r)
{
    http_body_unref(r->bytes);
    free(r);
}

/* Others were faster, and the call is cancelled. A node that let the hedge fire is slow; one that
 * was asked just now is not (half of it, since a timer counts from the loop's cached time). */
static void attempt_overtaken(struct replicate *r, const struct attempt *a)
{
    if (env_now_ns(r->cluster->env) - a->started_ns >= HEDGE_US * 1000u / 2) {
        store_peer_failed(r->cluster, a->peer, "slow", WEIR_ETIMEOUT);
    }
}

/* Cancels everything but the local put, which can't be cancelled. */
static void replicate_finish(struct replicate *r, int status)
{
    struct store_cluster *c = r->cluster;
    env_timer_close(&r->hedge);
    env_defer_cancel(&r->defer);
    list_remove(&r->link);
    c->n_replicates--;
    r->finished = true;
    const char *nodes[STORE_NODES_MAX];
    unsigned n = 0;
    for (unsigned i = 0; i < r->candidates.next; i++) {
        struct attempt *a = &r->attempts[i];
        if (a->running && a->call != NULL) {
            http_call_cancel(a->call);
            attempt_overtaken(r, a);
        }
        if (a->stored && n < STORE_NODES_MAX) {
            nodes[n++] = store_peer_name(c, a->peer);
        }
    }
    store_replicate_cb cb = r->cb;
    void *data = r->data;
    if (!r->local_running) {
        replicate_free(r);
    }
    cb(data, status, nodes, status == 0 ? n : 0);
}

static void replicate_deferred(struct env_defer *defer)
{
    struct replicate *r = defer->data;
    replicate_finish(r, r->status);
}

static void replicate_finish_later(struct replicate *r, int status)
{
    r->decided = true;
    r->status = status;
    r->defer.data = r;
    env_defer(r->cluster->env, &r->defer, replicate_deferred);
}

static unsigned replicate_running(const struct replicate *r)
{
    unsigned n = 0;
    for (unsigned i = 0; i < r->candidates.next; i++) {
        n += r->attempts[i].running ? 1 : 0;
    }
    return n;
}

static bool replicate_start_next(struct replicate *r);

/* Called after an attempt ends: finishes, or starts another candidate. */
static void replicate_check(struct replicate *r)
{
    if (r->n_stored >= r->n_wanted) {
        replicate_finish_later(r, 0);
        return;
    }
    while (r->n_stored + replicate_running(r) < r->n_wanted) {
        if (!replicate_start_next(r)) {
            break;
        }
    }
    if (replicate_running(r) == 0) {
        replicate_finish_later(r, r->no_space ? WEIR_ENOSPC : WEIR_EUNAVAILABLE);
    }
}

static void attempt_done(struct attempt *a, int status)
{
    struct replicate *r = a->owner;
    a->running = false;
    a->call = NULL;
    if (status == 0) {
        a->stored = true;
        r->n_stored++;
    } else {
        r->no_space = r->no_space || status == WEIR_ENOSPC;
        store_peer_failed(r->cluster, a->peer, "put", status);
    }
    replicate_check(r);
}

static void local_put_done(void *data, int status)
{
    struct attempt *a = data;
    struct replicate *r = a->owner;
    r->local_running = false;
    if (r->finished) {
        replicate_free(r);
        return;
    }
    attempt_done(a, status);
}

/* nodes/edge answers 507 when its disk is full. */
static int put_status(int http_status)
{
    if (http_status >= 200 && http_status < 300) {
        return 0;
    }
    if (http_status == 507) {
        return WEIR_ENOSPC;
    }
    return http_status < 0 ? http_status : WEIR_EUNAVAILABLE;
}

static void remote_put_done(void *data, int status, struct http_body *body)
{
    (void)body;
    attempt_done(data, put_status(status));
}

static int attempt_start(struct replicate *r, struct attempt *a)
{
    struct store_cluster *c = r->cluster;
    if (a->peer == 0) {
        int rc = store_put(c->local, r->object, r->position, r->bytes, local_put_done, a, NULL);
        r->local_running = rc == 0;
        return rc;
    }
    char path[STORE_PATH_BYTES];
    (void)snprintf(path, sizeof(path), "/internal/store/%s?position=%" PRIu64 "&channel=%s",
                   r->object, r->position, r->channel);
    return store_call_peer(c, a->peer, "PUT", path, r->bytes, STORE_ERROR_BODY_MAX, remote_put_done,
                           a, &a->call);
}

/* False: no candidate is left. An immediate failure counts as tried. */
static bool replicate_start_next(struct replicate *r)
{
    if (r->candidates.next == r->candidates.n) {
        return false;
    }
    struct attempt *a = &r->attempts[r->candidates.next];
    a->owner = r;
    a->peer = r->candidates.peer[r->candidates.next++];
    a->started_ns = env_now_ns(r->cluster->env);
    int rc = attempt_start(r, a);
    a->running = rc == 0;
    if (rc != 0) {
        r->no_space = r->no_space || rc == WEIR_ENOSPC;
        store_peer_failed(r->cluster, a->peer, "put", rc);
    }
    return true;
}

static void replicate_hedge(struct env_timer *timer)
{
    struct replicate *r = timer->data;
    if (!r->decided && replicate_start_next(r)) {
        metric_add(r->cluster->hedges, 1);
        env_timer_start(&r->hedge, HEDGE_US, replicate_hedge);
    }
}

int store_replicate(struct store_cluster *c, const char *channel, const char *object,
                    uint64_t position, struct http_body *bytes, store_replicate_cb cb, void *data,
                    struct error *err)
{
    if (c->closing) {
        return error_set(err, WEIR_ECLOSED, "store: closing");
    }
    if (!store_object_valid(object) || bytes->len == 0) {
        return error_set(err, WEIR_EINVAL, "store: bad object name or empty put");
    }
    if (bytes->len > STORE_PUT_MAX) {
        return error_set(err, WEIR_ETOOBIG, "object %s: %zu bytes", object, bytes->len);
    }
    if (c->n_replicates >= REPLICATES_MAX) {
        return error_set(err, WEIR_EBUSY, "store: too many puts");
    }
    struct replicate *r = calloc(1, sizeof(*r));
    if (r == NULL || env_timer_init(c->env, &r->hedge) != 0) {
        free(r);
        return error_set(err, WEIR_ENOMEM, "object %s: out of memory", object);
    }
    r->cluster = c;
    r->hedge.data = r;
    r->bytes = http_body_ref(bytes);
    r->position = position;
    r->cb = cb;
    r->data = data;
    memcpy(r->object, object, strlen(object) + 1);
    list_push_back(&c->replicates, &r->link);
    c->n_replicates++;
    (void)snprintf(r->channel, sizeof(r->channel), "%s", channel);
    r->n_wanted = store_homes_for_put(c, channel, object, &r->candidates);
    env_timer_start(&r->hedge, HEDGE_US, replicate_hedge);
    replicate_check(r);
    return 0;
}

/* --- The end --- */

void store_cluster_free(struct store_cluster *c)
{
    if (c == NULL) {
        return;
    }
    c->closing = true;
    while (!list_empty(&c->replicates)) {
        replicate_finish(list_entry(c->replicates.next, struct replicate, link), WEIR_ECLOSED);
    }
    store_fetch_close(c);
    free(c);
}
