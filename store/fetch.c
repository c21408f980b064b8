#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/logging.h"
#include "store/bucket.h"
#include "store/cluster_priv.h"

#define TIMEOUT_MS 1000 /* a healthy node answers in a few milliseconds */
/* Live video is also asked of the next node after this time, plus that for its bytes. */
#define HEDGE_US           100000
#define HEDGE_BYTES_PER_US 20

struct waiter {
    struct list link;
    store_get_cb cb;
    void *data;
};

/* The request to one candidate. */
struct attempt {
    struct fetch *fetch;
    unsigned peer;
    bool is_hedge;
    struct http_call *call;        /* to another node */
    struct store_request *request; /* on this one */
};

struct fetch {
    struct store_cluster *cluster;
    struct map_link link; /* in the cluster, while more readers may join */
    enum store_fetch_kind kind;
    struct list waiters;
    struct store_candidates candidates;
    struct env_defer defer;
    struct env_timer hedge; /* of live video */
    struct attempt attempts[CONFIG_NODES_MAX];
    bool is_holder[CONFIG_NODES_MAX]; /* of live video: the range names that candidate */
    unsigned n_running;
    bool bucket_running; /* it can't be cancelled */
    bool finished, once, has_timer;
    int status;
    struct http_body *body;
    uint64_t position, size;
    bool own_named;   /* this node should hold it */
    bool own_missing; /* and does not */
    bool own_damaged; /* it has other bytes there, or can't read them */
    bool has_crc, quiet;
    bool is_unanswered; /* by a node that is up */
    uint32_t crc32c;
    char object[STORE_OBJECT_NAME_MAX + 1];
};

static uint32_t fetch_hash(const struct store_range *range)
{
    return map_hash_text(range->object) ^ map_hash(&range->position, sizeof(range->position));
}

static enum store_priority priority_of(const struct fetch *f)
{
    return f->kind == FETCH_LIVE ? STORE_LIVE : STORE_BACKGROUND;
}

static void fetch_free(struct fetch *f)
{
    http_body_unref(f->body);
    free(f);
}

static void fetch_abandon_attempts(struct fetch *f)
{
    env_timer_stop(&f->hedge);
    for (struct attempt *a = f->attempts; a < f->attempts + f->candidates.next; a++) {
        if (a->call != NULL) {
            http_call_cancel(a->call);
        }
        if (a->request != NULL) {
            store_request_cancel(a->request);
        }
        *a = (struct attempt){0};
    }
}

static void fetch_finish(struct fetch *f)
{
    struct store_cluster *c = f->cluster;
    env_defer_cancel(&f->defer);
    env_timer_close(&f->hedge);
    map_remove(&c->fetches, &f->link);
    c->n_fetches[f->kind]--;
    f->finished = true;
    struct list waiters;
    list_init(&waiters);
    list_move_all(&waiters, &f->waiters);
    for (struct list *it; (it = list_pop(&waiters)) != NULL;) {
        struct waiter *w = list_entry(it, struct waiter, link);
        store_get_cb cb = w->cb;
        void *data = w->data;
        free(w);
        c->n_waiters[f->kind]--;
        cb(data, f->status, f->status == 0 ? f->body : NULL);
    }
    if (!f->bucket_running) {
        fetch_free(f);
    }
}

static void fetch_deferred(struct env_defer *defer)
{
    fetch_finish(defer->data);
}

static void fetch_finish_later(struct fetch *f, int status, struct http_body *body)
{
    fetch_abandon_attempts(f);
    f->status = status;
    f->body = body != NULL ? http_body_ref(body) : NULL;
    f->defer.data = f;
    env_defer(f->cluster->env, &f->defer, fetch_deferred);
}

static bool fetch_good(const struct fetch *f, const struct http_body *body)
{
    return body != NULL && body->len == f->size &&
           (!f->has_crc || crc32c(0, body->data, body->len) == f->crc32c);
}

/* --- Rewriting this node's damaged or missing replica --- */

struct repair {
    struct store *store;
    struct http_body *body;
    uint64_t position;
    char object[STORE_OBJECT_NAME_MAX + 1];
};

static void repair_free(struct repair *m)
{
    http_body_unref(m->body);
    free(m);
}

static void repair_put_done(void *data, int status)
{
    struct repair *m = data;
    log_event(status == 0 ? LOG_INFO : LOG_WARN, "store_copy_mended",
              "object=%s position=%" PRIu64 " size=%zu error=\"%s\"", m->object, m->position,
              m->body->len, status == 0 ? "" : error_name(status));
    repair_free(m);
}

static void repair_put(struct repair *m)
{
    if (store_put_quiet(m->store, m->object, m->position, m->body, repair_put_done, m, NULL) != 0) {
        repair_free(m); /* the next read retries */
    }
}

static void repair_checked(void *data, int status, struct http_body *body)
{
    struct repair *m = data;
    (void)body;
    if (status == 0) {
        repair_put(m);
    } else {
        repair_free(m);
    }
}

/* Writes only verified bytes, and never behind a gap: missing bytes must not read as zeros. */
static void fetch_repair(const struct fetch *f, struct http_body *body)
{
    struct store *store = f->cluster->local;
    struct repair *m = NULL;
    if (!f->has_crc || !(f->own_damaged || f->own_missing) || f->cluster->closing ||
        (m = calloc(1, sizeof(*m))) == NULL) {
        return;
    }
    m->store = store;
    m->body = http_body_ref(body);
    m->position = f->position;
    memcpy(m->object, f->object, sizeof(m->object));
    if (f->own_damaged || f->position == 0) {
        repair_put(m);
    } else if (store_get(store, f->object, f->position - 1, 1, repair_checked, m, NULL) != 0) {
        repair_free(m);
    }
}

static void fetch_next(struct fetch *f);

static void fetch_keep(const struct fetch *f, struct http_body *body)
{
    if (f->kind == FETCH_LIVE) {
        store_cache_keep_live(f->cluster->local, f->object, f->position, body);
    } else {
        store_cache_keep(f->cluster->local, f->object, f->position, body);
    }
}

static void fetch_answered(struct fetch *f, unsigned peer, int status, struct http_body *body)
{
    if (peer == 0 && f->own_named) {
        f->own_missing = status == WEIR_ENOTFOUND && f->kind != FETCH_LIVE;
        f->own_damaged = status == WEIR_EIO || (status == 0 && !fetch_good(f, body));
    }
    if (status == 0 && !fetch_good(f, body)) {
        log_warn("store_bad_copy", "node=%s object=%s position=%" PRIu64 " size=%" PRIu64,
                 store_peer_name(f->cluster, peer), f->object, f->position, f->size);
        status = WEIR_ECORRUPT;
    }
    if (status == 0) {
        if (!f->quiet && !f->once) {
            fetch_keep(f, body);
            fetch_repair(f, body);
        }
        fetch_finish_later(f, 0, body);
        return;
    }
    f->status = status;
    fetch_next(f);
}

static void bucket_get_done(void *data, int status, struct http_body *body)
{
    struct fetch *f = data;
    f->bucket_running = false;
    if (f->finished) {
        fetch_free(f);
        return;
    }
    fetch_answered(f, 0, status, body);
}

static void attempt_done(void *data, int status, struct http_body *body)
{
    struct attempt *a = data;
    struct fetch *f = a->fetch;
    a->call = NULL;
    a->request = NULL;
    f->n_running--;
    if (status == 0 && a->is_hedge) {
        retry_budget_reward(&f->cluster->traffic[STORE_LIVE].read_hedges);
    }
    fetch_answered(f, a->peer, status, body);
}

static void remote_get_done(void *data, int status, struct http_body *body)
{
    struct attempt *a = data;
    struct fetch *f = a->fetch;
    if (status < 0) {
        store_peer_failed(f->cluster, a->peer, priority_of(f), "get", status);
    }
    if (status < 0 || status == 503) {
        f->is_unanswered |= f->quiet && !store_peer_is_down(f->cluster, a->peer);
        f->is_unanswered |= f->is_holder[a - f->attempts] && status != -ECONNREFUSED;
    }
    bool found = status == 200 || status == 206;
    attempt_done(a, found ? 0 : WEIR_ENOTFOUND, body);
}

static int attempt_start(struct attempt *a)
{
    const struct fetch *f = a->fetch;
    struct store_cluster *c = f->cluster;
    if (a->peer == 0) {
        const struct store_access access = {
            .object = f->object, .position = f->position, .priority = priority_of(f)};
        return store_get_start(c->local, &access, f->size, attempt_done, a, &a->request, NULL);
    }
    char path[STORE_PATH_BYTES];
    (void)snprintf(path, sizeof(path), "/internal/store/%s?position=%" PRIu64 "&size=%" PRIu64 "%s",
                   f->object, f->position, f->size,
                   f->quiet ? "&disk=1" : store_priority_query(priority_of(f)));
    metric_add(c->remote_gets, 1);
    const struct store_call call = {.peer = a->peer,
                                    .priority = priority_of(f),
                                    .path = path,
                                    .size = f->size,
                                    .timeout_ms = TIMEOUT_MS};
    return store_call_peer(c, &call, remote_get_done, a, &a->call);
}

static bool fetch_from_bucket(struct fetch *f, const struct store_range *range)
{
    const struct s3_call get = {
        .verb = S3_GET, .name = f->object, .position = f->position, .size = f->size};
    f->bucket_running =
        f->kind == FETCH_BUCKET && bucket_ask(range->bucket, &get, bucket_get_done, f) == 0;
    return f->bucket_running;
}

static void on_hedge(struct env_timer *timer)
{
    struct fetch *f = timer->data;
    struct store_cluster *c = f->cluster;
    if (f->candidates.next == f->candidates.n) {
        return;
    }
    if (retry_budget_take(&c->traffic[STORE_LIVE].read_hedges, env_now_ns(c->env))) {
        fetch_next(f);
    } else {
        env_timer_start(timer, HEDGE_US, on_hedge);
    }
}

/* Without memory for its timer, it asks one node after the other. */
static void fetch_plan_hedge(struct fetch *f)
{
    struct store_cluster *c = f->cluster;
    if (f->kind != FETCH_LIVE) {
        return;
    }
    if (!f->has_timer && env_timer_init(c->env, &f->hedge) == 0) {
        f->has_timer = true;
        f->hedge.data = f;
        retry_budget_earn(&c->traffic[STORE_LIVE].read_hedges, 1);
    }
    if (f->has_timer) {
        env_timer_start(&f->hedge, HEDGE_US + f->size / HEDGE_BYTES_PER_US, on_hedge);
    }
}

static void fetch_next(struct fetch *f)
{
    while (f->candidates.next < f->candidates.n) {
        unsigned i = f->candidates.next++;
        f->attempts[i] = (struct attempt){
            .fetch = f, .peer = f->candidates.peer[i], .is_hedge = f->n_running > 0};
        int rc = attempt_start(&f->attempts[i]);
        if (rc == 0) {
            f->n_running++;
            fetch_plan_hedge(f);
            return;
        }
        f->status = rc;
        f->is_unanswered |= f->quiet || f->is_holder[i];
    }
    if (f->n_running > 0) {
        return;
    }
    int status = f->status == WEIR_ECORRUPT ? WEIR_ECORRUPT : WEIR_ENOTFOUND;
    fetch_finish_later(f, f->is_unanswered ? WEIR_EUNAVAILABLE : status, NULL);
}

static bool is_named(const struct store_range *range, const char *node)
{
    for (unsigned i = 0; i < range->n_nodes; i++) {
        if (strcmp(range->nodes[i], node) == 0) {
            return true;
        }
    }
    return false;
}

/* A former home does not write an object again. */
static bool should_hold(const struct store_cluster *c, const struct store_range *range)
{
    return is_named(range, c->self_name) && range->channel != NULL &&
           store_is_home(c, range->channel);
}

static struct fetch *fetch_find(struct store_cluster *c, const struct store_range *range,
                                enum store_fetch_kind kind)
{
    MAP_FIND(it, &c->fetches, fetch_hash(range))
    {
        struct fetch *f = container_of(it, struct fetch, link);
        if (!f->quiet && f->kind == kind && f->position == range->position &&
            f->size == range->size && f->has_crc == range->has_crc && f->crc32c == range->crc32c &&
            strcmp(f->object, range->object) == 0) {
            return f;
        }
    }
    return NULL;
}

static struct fetch *fetch_new(struct store_cluster *c, const struct store_range *range,
                               enum store_fetch_kind kind)
{
    struct fetch *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return NULL;
    }
    f->cluster = c;
    f->position = range->position;
    f->size = range->size;
    f->has_crc = range->has_crc;
    f->crc32c = range->crc32c;
    memcpy(f->object, range->object, strlen(range->object) + 1);
    list_init(&f->waiters);
    map_add(&c->fetches, &f->link, fetch_hash(range));
    f->own_named = should_hold(c, range);
    f->quiet = range->quiet;
    f->once = range->once;
    f->kind = kind;
    c->n_fetches[kind]++;
    f->candidates.priority = priority_of(f);
    store_homes_for_get(c, range, &f->candidates);
    for (unsigned i = 0; kind == FETCH_LIVE && i < f->candidates.n; i++) {
        f->is_holder[i] = is_named(range, store_peer_name(c, f->candidates.peer[i]));
    }
    return f;
}

static int fetch_check(const struct store_cluster *c, const struct store_range *range,
                       struct error *err)
{
    if (c->closing) {
        return error_set(err, WEIR_ECLOSED, "store: closing");
    }
    if (!store_object_valid(range->object) || range->size == 0) {
        return error_set(err, WEIR_EINVAL, "store: bad range");
    }
    if (range->size > STORE_PUT_MAX) {
        return error_set(err, WEIR_ETOOBIG, "object %s: %" PRIu64 " bytes", range->object,
                         range->size);
    }
    return 0;
}

static enum store_fetch_kind kind_of(const struct store_range *range, enum store_priority priority)
{
    if (range->bucket != NULL && range->n_nodes == 0) {
        return FETCH_BUCKET;
    }
    if (range->quiet) {
        return FETCH_REPAIR;
    }
    return priority == STORE_LIVE ? FETCH_LIVE : FETCH_RECORDING;
}

static int fetch_start(struct store_cluster *c, const struct store_range *range,
                       enum store_fetch_kind kind, store_get_cb cb, void *data, struct error *err)
{
    int rc = fetch_check(c, range, err);
    if (rc != 0) {
        return rc;
    }
    struct fetch *f = range->quiet ? NULL : fetch_find(c, range, kind);
    bool joined = f != NULL;
    if (c->n_waiters[kind] >= STORE_WAITERS_MAX ||
        (!joined && c->n_fetches[kind] >= STORE_FETCHES_MAX)) {
        return error_set(err, WEIR_EBUSY, "store: too many readers");
    }
    struct waiter *w = malloc(sizeof(*w));
    if (w != NULL && !joined) {
        f = fetch_new(c, range, kind);
    }
    if (w == NULL || f == NULL) {
        free(w);
        return error_set(err, WEIR_ENOMEM, "object %s: out of memory", range->object);
    }
    *w = (struct waiter){.cb = cb, .data = data};
    list_push_back(&f->waiters, &w->link);
    c->n_waiters[kind]++;
    if (joined) {
        metric_add(c->fetch_joined, 1);
        return 0;
    }
    struct http_body *cached =
        f->quiet ? NULL : store_cached(c->local, f->object, f->position, f->size);
    if (fetch_good(f, cached)) {
        fetch_finish_later(f, 0, cached);
    } else if (!fetch_from_bucket(f, range)) {
        fetch_next(f);
    }
    http_body_unref(cached);
    return 0;
}

int store_fetch(struct store_cluster *c, const struct store_range *range, store_get_cb cb,
                void *data, struct error *err)
{
    return fetch_start(c, range, kind_of(range, STORE_BACKGROUND), cb, data, err);
}

int store_fetch_live(struct store_cluster *c, const struct store_range *range, store_get_cb cb,
                     void *data, struct error *err)
{
    return fetch_start(c, range, kind_of(range, STORE_LIVE), cb, data, err);
}

static void fetch_cancel(struct fetch *f)
{
    fetch_abandon_attempts(f);
    f->status = WEIR_ECLOSED;
    fetch_finish(f);
}

/* Waiters may start new fetches while these are cancelled; callers must refuse them. */
void store_fetch_cancel_quiet(struct store_cluster *c)
{
    struct map_link *it = NULL;
    while ((it = map_next(&c->fetches, it)) != NULL) {
        struct fetch *f = container_of(it, struct fetch, link);
        if (f->quiet) {
            fetch_cancel(f);
            it = NULL; /* starts again: its waiters may have changed the map */
        }
    }
}

void store_fetch_close(struct store_cluster *c)
{
    while (c->fetches.n > 0) {
        fetch_cancel(container_of(map_next(&c->fetches, NULL), struct fetch, link));
    }
}
