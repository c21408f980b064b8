#include "nodes/transcode/commit.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/metrics.h"
#include "views/lifecycle/lifecycle.h"
#include "views/record.h"

METRIC_STATIC(histogram, commit_time, "weir_transcode_commit_us",
              "Time from a part's last byte until this node lists it, in seconds.");

/* A put that found too few nodes is retried: another worker would lose all progress, and meet the
 * same slow nodes. */
#define STORE_TRIES 4
#define AGAIN_US    250000
/* Within these tries, the controller gives the partition homes with space. */
#define NO_SPACE_TRIES 16

struct commit {
    struct list link; /* in its lane, until the record is sent */
    struct commits *commits;
    size_t bytes;
    uint64_t started_ns;
    bool stored, waits;            /* waits: for another try to store */
    Weir__LifecycleRecord *record; /* owned */
    struct http_body *body;        /* until it is stored */
    uint64_t position;
    unsigned n_unavailable, n_without_space; /* failed tries */
    char object[COMMIT_OBJECT_MAX];
    /* To detect after a lost acknowledgement that the record was folded. */
    uint32_t rendition, part;
    uint64_t msn;
    bool is_part, is_start;
    struct view_submit submit;
};

struct commits {
    struct node *node;
    char *channel;
    int64_t worker_epoch;
    struct commits_events events;
    struct list lanes[COMMIT_LANES];
    size_t bytes;
    unsigned in_flight; /* stores and submits without an answer yet */
    unsigned n;
    bool freed, again_set, has_lacked_space;
    struct env_timer again;
    struct metric *parts;
};

int commits_new(struct node *node, const char *channel, int64_t worker_epoch,
                const struct commits_events *events, struct commits **ret_commits)
{
    struct commits *c = calloc(1, sizeof(*c));
    if (c == NULL || (c->channel = strdup(channel)) == NULL ||
        env_timer_init(node->env, &c->again) != 0) {
        free(c != NULL ? c->channel : NULL);
        free(c);
        return WEIR_ENOMEM;
    }
    c->again.data = c;
    c->node = node;
    c->worker_epoch = worker_epoch;
    c->events = *events;
    for (unsigned i = 0; i < COMMIT_LANES; i++) {
        list_init(&c->lanes[i]);
    }
    c->parts = commit_parts_metric();
    *ret_commits = c;
    return 0;
}

static void commit_free(struct commit *m)
{
    if (m->record != NULL) {
        weir__lifecycle_record__free_unpacked(m->record, NULL);
    }
    http_body_unref(m->body);
    free(m);
}

static void commits_release(struct commits *c)
{
    if (c->freed && c->in_flight == 0) {
        free(c->channel);
        free(c);
    }
}

void commits_free(struct commits *c)
{
    if (c == NULL) {
        return;
    }
    c->freed = true;
    env_timer_close(&c->again);
    for (unsigned i = 0; i < COMMIT_LANES; i++) {
        /* Those being stored free themselves. */
        LIST_FOREACH_SAFE(it, next, &c->lanes[i])
        {
            struct commit *m = list_entry(it, struct commit, link);
            list_remove(it);
            if (m->stored || m->waits) {
                commit_free(m);
            }
        }
    }
    commits_release(c);
}

size_t commits_bytes(const struct commits *c)
{
    return c->bytes;
}

bool commits_idle(const struct commits *c)
{
    return c->n == 0;
}

static void fail(struct commits *c, int status, const char *text)
{
    if (!c->freed) {
        c->events.failed(c->events.data, status, text);
    }
}

/* --- The record --- */

/* True when this record counted at an earlier offset. A produce may be stored twice; the second
 * copy is out of order. */
static bool folded_before(const struct commit *m)
{
    const struct commits *c = m->commits;
    const struct lifecycle_channel *channel = lifecycle_live(c->node->views, c->channel);
    const struct lifecycle_rendition *r =
        channel != NULL ? lifecycle_rendition_by_id(channel, m->rendition) : NULL;
    if (r == NULL || channel->worker_epoch != c->worker_epoch ||
        r->worker_epoch != c->worker_epoch) {
        return false;
    }
    bool behind = r->next_msn > m->msn || (r->next_msn == m->msn && r->next_part > m->part);
    return m->is_start || (m->is_part && behind);
}

static void on_folded(struct view_submit *submit, int status, enum verdict verdict)
{
    struct commit *m = submit->data;
    struct commits *c = m->commits;
    c->in_flight--;
    c->n--;
    c->bytes -= m->bytes;
    if (c->freed) {
        commit_free(m);
        commits_release(c);
        return;
    }
    if (m->record->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DIVIDE && status == 0) {
        commit_free(m);
        /* A duplicate is the second copy of this record. A fenced worker fails at its next part. */
        c->events.divided(c->events.data, verdict == VERDICT_OK || verdict == VERDICT_DUPLICATE);
        return;
    }
    bool done = (status == 0 && verdict == VERDICT_OK) || folded_before(m);
    if (done && m->is_part) {
        metric_add(c->parts, 1);
        metric_observe_us(commit_time, (env_now_ns(c->node->env) - m->started_ns) / 1000);
    }
    commit_free(m);
    if (done) {
        c->events.done(c->events.data);
    } else if (status != 0) {
        fail(c, status, error_name(status));
    } else {
        fail(c, verdict == VERDICT_FENCED ? WEIR_EFENCED : WEIR_EPROTO, verdict_name(verdict));
    }
}

static int submit(struct commits *c, struct commit *m)
{
    m->submit.data = m;
    int rc = views_submit_message(c->node->views, VIEW_LIFECYCLE, c->channel, &m->record->base,
                                  &m->submit, on_folded);
    if (rc == 0) {
        list_remove(&m->link);
        c->in_flight++;
    }
    return rc;
}

/* Sends the records that are ready. */
static void advance(struct commits *c, unsigned lane)
{
    while (!list_empty(&c->lanes[lane])) {
        struct commit *m = list_entry(c->lanes[lane].next, struct commit, link);
        if (!m->stored) {
            return;
        }
        int rc = submit(c, m);
        if (rc < 0) {
            fail(c, rc, error_name(rc));
            return;
        }
    }
}

/* --- Stored bytes --- */

static int set_nodes(struct commit *m, const char *const *nodes, unsigned n)
{
    char **copy = calloc(n, sizeof(*copy));
    if (copy == NULL) {
        return WEIR_ENOMEM;
    }
    /* The record owns these from here on and frees them. */
    switch (m->record->body_case) {
    case WEIR__LIFECYCLE_RECORD__BODY_RENDITION_START:
        m->record->rendition_start->init_nodes = copy;
        m->record->rendition_start->n_init_nodes = n;
        break;
    case WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED:
        m->record->part_committed->nodes = copy;
        m->record->part_committed->n_nodes = n;
        break;
    default:
        m->record->thumbnail->nodes = copy;
        m->record->thumbnail->n_nodes = n;
    }
    for (unsigned i = 0; i < n; i++) {
        copy[i] = strdup(nodes[i]);
        if (copy[i] == NULL) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

static unsigned lane_of(const struct commit *m)
{
    return m->is_part || m->is_start ? m->rendition : COMMIT_THUMBNAILS;
}

static void on_stored(void *data, int status, const char *const *nodes, unsigned n);

static int store(struct commit *m, struct error *err)
{
    struct commits *c = m->commits;
    int rc = store_replicate(c->node->store_cluster, c->channel, m->object, m->position, m->body,
                             on_stored, m, err);
    c->in_flight += rc == 0;
    return rc;
}

static void on_again(struct env_timer *timer)
{
    struct commits *c = timer->data;
    c->again_set = false;
    for (unsigned lane = 0; lane < COMMIT_LANES; lane++) {
        LIST_FOREACH(it, &c->lanes[lane])
        {
            struct commit *m = list_entry(it, struct commit, link);
            struct error err = {0};
            int rc = m->waits ? store(m, &err) : 0;
            if (rc < 0) {
                fail(c, rc, err.text);
                return;
            }
            m->waits = false;
        }
    }
}

static void store_again(struct commit *m)
{
    struct commits *c = m->commits;
    m->waits = true;
    if (!c->again_set) {
        c->again_set = true;
        env_timer_start(&c->again, AGAIN_US, on_again);
    }
}

static void on_stored(void *data, int status, const char *const *nodes, unsigned n)
{
    struct commit *m = data;
    struct commits *c = m->commits;
    c->in_flight--;
    if (c->freed) {
        commit_free(m);
        commits_release(c);
        return;
    }
    if (status == WEIR_ENOSPC && !c->has_lacked_space) {
        c->has_lacked_space = true;
        c->events.lacks_space(c->events.data);
    }
    if ((status == WEIR_EUNAVAILABLE && ++m->n_unavailable < STORE_TRIES) ||
        (status == WEIR_ENOSPC && ++m->n_without_space < NO_SPACE_TRIES)) {
        store_again(m);
        return;
    }
    m->stored = true;
    http_body_unref(m->body);
    m->body = NULL;
    int rc = status < 0 ? status : set_nodes(m, nodes, n);
    if (rc < 0) {
        fail(c, rc, "storing");
        return;
    }
    advance(c, lane_of(m));
}

/* Packs and unpacks: a copy that owns all it points to. */
static Weir__LifecycleRecord *record_copy(const struct commits *c, const ProtobufCMessage *message)
{
    Weir__LifecycleRecord *copy = NULL;
    char key[RECORD_KEY_MAX];
    struct bytes packed;
    bytes_init(&packed, RECORD_BYTES_MAX);
    record_pack(VIEW_LIFECYCLE, c->channel, message, &packed, key);
    if (bytes_error(&packed) == 0) {
        copy = weir__lifecycle_record__unpack(NULL, packed.len, packed.data);
    }
    bytes_close(&packed);
    return copy;
}

static void describe(struct commit *m)
{
    const Weir__LifecycleRecord *r = m->record;
    m->is_start = r->body_case == WEIR__LIFECYCLE_RECORD__BODY_RENDITION_START;
    m->is_part = r->body_case == WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED;
    if (m->is_start) {
        m->rendition = r->rendition_start->rendition;
    } else if (m->is_part) {
        m->rendition = r->part_committed->rendition;
        m->msn = r->part_committed->msn;
        m->part = r->part_committed->part;
    }
}

int commits_add(struct commits *c, unsigned lane, const char *object, uint64_t position,
                struct http_body *body, const ProtobufCMessage *message, struct error *err)
{
    struct commit *m = calloc(1, sizeof(*m));
    size_t len = body != NULL ? body->len : 0;
    if (m == NULL) {
        http_body_unref(body);
        return error_set(err, WEIR_ENOMEM, "commit of %zu bytes", len);
    }
    m->commits = c;
    m->bytes = len;
    m->started_ns = env_now_ns(c->node->env);
    m->record = record_copy(c, message);
    m->body = body;
    m->position = position;
    (void)snprintf(m->object, sizeof(m->object), "%s", object);
    if (m->record == NULL || m->body == NULL) {
        commit_free(m);
        return error_set(err, WEIR_ENOMEM, "commit of %zu bytes", len);
    }
    describe(m);
    int rc = store(m, err);
    if (rc < 0) {
        commit_free(m);
        return rc;
    }
    c->n++;
    c->bytes += len;
    list_push_back(&c->lanes[lane], &m->link);
    return 0;
}

int commits_divide(struct commits *c, uint64_t new_broadcast)
{
    Weir__BroadcastDivide divide = WEIR__BROADCAST_DIVIDE__INIT;
    assert(commits_idle(c));
    struct commit *m = calloc(1, sizeof(*m));
    if (m == NULL) {
        return WEIR_ENOMEM;
    }
    divide.worker_epoch = c->worker_epoch;
    divide.broadcast_id = new_broadcast;
    list_init(&m->link);
    m->commits = c;
    m->record = record_copy(c, &divide.base);
    int rc = m->record != NULL ? submit(c, m) : WEIR_ENOMEM;
    if (rc != 0) {
        commit_free(m);
        return rc;
    }
    c->n++;
    return 0;
}

struct metric *commit_parts_metric(void)
{
    return metric_counter("weir_transcode_parts_total", "", "Parts committed by this node.");
}
