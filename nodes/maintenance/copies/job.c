/* Completes one object of this node: scans it, reads it if due, and fetches missing parts.
 *
 *   scan -> read (a scrub, or it is suspect) -> fetch missing parts -> trusted
 *                                            -> surplus, and others have it: removed (a scrub)
 *
 * Objects are complete from their start to the last byte assigned to this node, including parts
 * assigned only to others. A file then has no gaps, and its size is enough to check it
 * (store/store.h). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "base/logging.h"
#include "base/system/damage_count.h"
#include "nodes/maintenance/copies/copies_priv.h"

#define RESERVE_US 10000u

static struct copies *copies_of(const struct job *j)
{
    return j->round->copies;
}

/* --- Parts of an object --- */

static struct job *job_new(struct round *r, const char *object, unsigned n_pieces)
{
    struct job *j = calloc(1, sizeof(*j));
    if (j == NULL || (j->pieces = calloc(n_pieces, sizeof(*j->pieces))) == NULL ||
        env_timer_init(r->copies->node->env, &j->timer) != 0) {
        free(j != NULL ? j->pieces : NULL);
        free(j);
        return NULL;
    }
    j->round = r;
    j->timer.data = j;
    j->group = r->group;
    memcpy(j->channel, r->channel, sizeof(j->channel));
    memcpy(j->object, object, strlen(object) + 1);
    return j;
}

void job_free(struct job *j)
{
    copies_of(j)->bytes_held -= j->bytes_held;
    env_timer_close(&j->timer);
    http_body_unref(j->body);
    free(j->pieces);
    free(j);
}

/* Adds former homes to the job's group. 0: the node is gone. */
static store_nodes node_bit(struct job *j, const char *name)
{
    struct store_group *group = &j->group;
    for (unsigned i = 0; i < group->n; i++) {
        if (strcmp(group->at[i]->name, name) == 0) {
            return (store_nodes)1 << i;
        }
    }
    const struct front_node *front = homes_front_named(copies_of(j)->node->homes, name);
    if (front == NULL || group->n == CONFIG_NODES_MAX) {
        return 0;
    }
    group->at[group->n] = &front->node;
    return (store_nodes)1 << group->n++;
}

static void place_piece(struct job *j, struct piece *p, const char *const *nodes, unsigned n)
{
    const struct round *r = j->round;
    for (unsigned i = 0; i < n; i++) {
        p->named |= node_bit(j, nodes[i]);
    }
    p->holders =
        store_place(&r->group, r->able, r->copies->config->media_replicas, j->object, nodes, n);
    p->wanted = (p->holders & r->self) != 0;
    const unsigned copies = MIN(r->copies->config->media_replicas, r->group.n);
    const store_nodes up = p->holders & (r->up | r->self);
    j->is_lacking |= p->wanted && n < copies && (unsigned)__builtin_popcount(up) < copies;
}

/* Every part up to the last one assigned to this node is wanted. */
static void want_prefix(struct job *j)
{
    uint64_t end = 0;
    for (unsigned i = 0; i < j->n_pieces; i++) {
        const struct piece *p = &j->pieces[i];
        end = p->wanted && p->position + p->size > end ? p->position + p->size : end;
    }
    j->surplus = end == 0;
    for (unsigned i = 0; i < j->n_pieces; i++) {
        struct piece *p = &j->pieces[i];
        p->wanted = p->position + p->size <= end;
    }
}

struct job *job_of_object(struct round *r, const struct lifecycle_object *o)
{
    struct job *j = job_new(r, o->name, 1);
    if (j == NULL) {
        return NULL;
    }
    const char *nodes[LIFECYCLE_NODES_MAX];
    for (unsigned i = 0; i < o->n_nodes; i++) {
        nodes[i] = o->nodes[i];
    }
    j->pieces[0] = (struct piece){.position = o->position,
                                  .size = (uint32_t)o->size,
                                  .has_crc = o->has_crc,
                                  .crc32c = o->crc32c};
    j->n_pieces = 1;
    place_piece(j, &j->pieces[0], nodes, o->n_nodes);
    want_prefix(j);
    return j;
}

struct job *job_of_segment(struct round *r, const struct lifecycle_segment *s, const char *object)
{
    struct job *j = job_new(r, object, s->n_parts);
    for (unsigned i = 0; j != NULL && i < s->n_parts; i++) {
        const struct lifecycle_part *part = &s->parts[i];
        const struct lifecycle_extent *x = &s->extents[part->extent];
        if (strcmp(x->object, object) != 0) {
            continue;
        }
        struct piece *p = &j->pieces[j->n_pieces++];
        *p = (struct piece){.position = part->position,
                            .size = part->size,
                            .has_crc = true,
                            .crc32c = part->crc32c};
        place_piece(j, p, x->nodes, x->n_nodes);
    }
    if (j != NULL) {
        want_prefix(j);
        j->grows = !s->complete;
    }
    return j;
}

/* --- Steps --- */

static void read_next(struct job *j);
static void fill_next(struct job *j);
static void compare_next(struct job *j);

static void job_end(struct env_timer *timer)
{
    round_job_done(timer->data);
}

/* Steps continue from the loop, never inside the call that started them. */
static void job_wait(struct job *j, uint64_t us, env_timer_cb cb)
{
    j->waits = true;
    env_timer_start(&j->timer, us, cb);
}

void job_pace(struct job *j, struct bandwidth *pace, uint32_t bytes, env_timer_cb cb)
{
    uint64_t now_ns = env_now_ns(copies_of(j)->node->env);
    job_wait(j, bandwidth_wait_ns(pace, now_ns) / 1000, cb);
    bandwidth_charge(pace, bytes, now_ns);
}

void job_end_later(struct job *j, bool failed)
{
    j->failed = j->failed || failed;
    job_wait(j, 0, job_end);
}

bool job_cancel(struct job *j)
{
    if (j->waits) {
        round_job_done(j);
        return true;
    }
    return false;
}

bool job_reserve(struct job *j, uint32_t bytes, env_timer_cb again)
{
    struct copies *c = copies_of(j);
    if (c->bytes_held > 0 && c->bytes_held + bytes > COPIES_BYTES_MAX) {
        job_wait(j, RESERVE_US, again);
        return false;
    }
    c->bytes_held += bytes;
    j->bytes_held = bytes;
    return true;
}

void job_release(struct job *j)
{
    copies_of(j)->bytes_held -= j->bytes_held;
    j->bytes_held = 0;
}

uint64_t piece_end(const struct piece *p)
{
    return p->position + p->size;
}

bool piece_good(const struct piece *p, const struct http_body *body)
{
    return body != NULL && body->len == p->size &&
           (!p->has_crc || crc32c(0, body->data, body->len) == p->crc32c);
}

static void on_trusted(void *data, int status)
{
    struct job *j = data;
    if (status != 0) {
        log_warn("copies_trust_failed", "object=%s error=" LOG_Q, j->object, error_name(status));
    }
    job_end_later(j, false);
}

/* A growing segment may be receiving a part that is not in the log yet, behind a gap. */
static void job_trust(struct job *j)
{
    bool suspect = j->scan.suspect || j->filled;
    int rc = 0;
    if (!suspect || j->failed || j->grows) {
        job_end_later(j, false);
    } else if ((rc = store_trust(copies_of(j)->node->store, j->object, on_trusted, j)) != 0) {
        on_trusted(j, rc);
    }
}

static void job_scanned(struct job *j)
{
    bool missing = false;
    for (unsigned i = 0; i < j->n_pieces; i++) {
        missing = missing || j->pieces[i].missing;
    }
    j->at = 0;
    if (missing) {
        fill_next(j);
    } else if (j->surplus) {
        compare_next(j);
    } else {
        job_trust(j);
    }
}

/* --- Scan and read --- */

static void on_scanned(struct store_scan *scan, int status)
{
    struct job *j = scan->data;
    bool scrub = j->round->kind == ROUND_SCRUB;
    if (copies_of(j)->stopping || (status != 0 && status != WEIR_ENOTFOUND)) {
        job_end_later(j, true);
        return;
    }
    if (j->round->kind == ROUND_HANDOVER && status == 0) {
        offer_next(j);
        return;
    }
    if (j->surplus && (!scrub || scan->size == 0)) {
        job_end_later(j, false);
        return;
    }
    for (unsigned i = 0; i < j->n_pieces; i++) {
        struct piece *p = &j->pieces[i];
        p->wanted = p->wanted || (scan->suspect && !j->surplus && piece_end(p) <= scan->size);
        p->missing = p->wanted && (piece_end(p) > scan->size || (scan->suspect && !p->has_crc));
        j->has_vanished |= p->missing && !scan->suspect && (p->named & j->round->self) != 0;
    }
    if (scrub || scan->suspect) {
        read_next(j);
    } else {
        job_scanned(j);
    }
}

static void on_read(void *data, int status, struct http_body *body)
{
    struct job *j = data;
    struct copies *c = copies_of(j);
    struct piece *p = &j->pieces[j->at++];
    job_release(j);
    if (c->stopping) {
        round_job_done(j);
        return;
    }
    metric_add(c->scrubbed_bytes, p->size);
    if (status != 0 && status != WEIR_EIO) {
        j->failed = true; /* it is being written, or memory is short: the next round retries */
    } else if (!piece_good(p, body)) {
        p->missing = p->wanted;
        if (!j->scan.suspect) {
            j->damaged = true;
            metric_add(c->bad, 1);
            damage_count(DAMAGED_MEDIA);
            log_warn("copies_bad", "object=%s position=%" PRIu64 " size=%u error=\"%s\"", j->object,
                     p->position, p->size, error_name(status != 0 ? status : WEIR_ECORRUPT));
        }
    }
    read_next(j);
}

static void read_now(struct env_timer *timer)
{
    struct job *j = timer->data;
    const struct piece *p = &j->pieces[j->at];
    if (!job_reserve(j, p->size, read_now)) {
        return;
    }
    j->waits = false;
    if (store_get_quiet(copies_of(j)->node->store, j->object, p->position, p->size, on_read, j,
                        NULL) != 0) {
        job_end_later(j, true);
    }
}

static void read_next(struct job *j)
{
    struct copies *c = copies_of(j);
    while (j->at < j->n_pieces &&
           (piece_end(&j->pieces[j->at]) > j->scan.size || !j->pieces[j->at].has_crc)) {
        j->at++;
    }
    if (j->at == j->n_pieces) {
        job_scanned(j);
        return;
    }
    uint32_t size = j->pieces[j->at].size;
    bool scrub = j->round->kind == ROUND_SCRUB;
    job_pace(j, scrub ? &j->round->read_pace : &c->repair_pace, size, read_now);
}

/* --- Fill --- */

static void on_put(void *data, int status)
{
    struct job *j = data;
    struct copies *c = copies_of(j);
    struct piece *p = &j->pieces[j->at++];
    http_body_unref(j->body);
    j->body = NULL;
    job_release(j);
    if (status == 0) {
        p->missing = false;
        j->filled = true;
        metric_add(c->made, 1);
        metric_add(c->made_bytes, p->size);
    }
    j->round->no_space = j->round->no_space || status == WEIR_ENOSPC;
    if (c->stopping) {
        round_job_done(j);
    } else {
        fill_next(j);
    }
}

static void on_fetched(void *data, int status, struct http_body *body)
{
    struct job *j = data;
    struct copies *c = copies_of(j);
    struct piece *p = &j->pieces[j->at];
    if (c->stopping) {
        round_job_done(j);
        return;
    }
    if (status != 0) {
        job_release(j);
        p->lost = status == WEIR_ENOTFOUND || status == WEIR_ECORRUPT;
        j->at++; /* a holder may be back in the next round */
        fill_next(j);
        return;
    }
    j->body = http_body_ref(body);
    int rc = store_put_quiet(c->node->store, j->object, p->position, j->body, on_put, j, NULL);
    if (rc != 0) {
        j->round->no_space = j->round->no_space || rc == WEIR_ENOSPC;
        job_end_later(j, true);
    }
}

int job_fetch(struct job *j, const struct piece *p, store_nodes nodes, const char *only,
              store_get_cb cb)
{
    const char *names[CONFIG_NODES_MAX];
    unsigned n = 0;
    for (uint32_t i = 0; i < j->group.n; i++) {
        if ((nodes >> i & 1) != 0) {
            names[n++] = j->group.at[i]->name;
        }
    }
    const struct store_range range = {.channel = j->channel,
                                      .object = j->object,
                                      .position = p->position,
                                      .size = p->size,
                                      .has_crc = p->has_crc,
                                      .crc32c = p->crc32c,
                                      .nodes = names,
                                      .n_nodes = n,
                                      .quiet = true,
                                      .only = only};
    return store_fetch(copies_of(j)->node->store_cluster, &range, cb, j, NULL);
}

static void on_marked(void *data, int status)
{
    struct job *j = data;
    const struct piece *p = &j->pieces[j->at];
    j->scan.suspect = status == 0;
    if (copies_of(j)->stopping || status != 0 ||
        job_fetch(j, p, p->named | p->holders, NULL, on_fetched) != 0) {
        job_end_later(j, true);
    }
}

/* Marks the object suspect before the first byte is written. After a crash, a partial file then
 * can't pass for a complete one. */
static void fill_now(struct env_timer *timer)
{
    struct job *j = timer->data;
    if (!job_reserve(j, j->pieces[j->at].size, fill_now)) {
        return;
    }
    j->waits = false;
    if (j->scan.suspect) {
        on_marked(j, 0);
    } else if (store_suspect(copies_of(j)->node->store, j->object, on_marked, j) != 0) {
        job_end_later(j, true);
    }
}

static void fill_next(struct job *j)
{
    struct copies *c = copies_of(j);
    bool all = true;
    for (unsigned i = 0; i < j->at && i < j->n_pieces; i++) {
        all = all && !j->pieces[i].missing;
    }
    while (j->at < j->n_pieces && !j->pieces[j->at].missing) {
        j->at++;
    }
    if (j->at < j->n_pieces) {
        job_pace(j, &c->repair_pace, j->pieces[j->at].size, fill_now);
    } else if (all) {
        job_trust(j);
    } else {
        job_end_later(j, false);
    }
}

/* --- Surplus replicas: removed once every holder has just delivered every byte --- */

static bool may_remove(const struct job *j)
{
    const struct copies *c = copies_of(j);
    const struct round *r = j->round;
    uint64_t steady_ns = env_now_ns(c->node->env) - r->share->since_ns;
    store_nodes able = r->share->able;
    unsigned n_able = (unsigned)__builtin_popcount(able);
    unsigned copies = c->config->media_replicas < n_able ? c->config->media_replicas : n_able;
    bool may = !j->grows && !j->failed && (able & r->self) != 0 && !round_is_stale(r) &&
               steady_ns >= c->config->media_lost_ms * 1000000ull;
    for (unsigned i = 0; i < j->n_pieces; i++) {
        const struct piece *p = &j->pieces[i];
        may = may && p->has_crc && (unsigned)__builtin_popcount(p->holders) >= copies;
    }
    return may;
}

static void on_compared(void *data, int status, struct http_body *body)
{
    struct job *j = data;
    (void)body;
    job_release(j);
    if (copies_of(j)->stopping || status != 0) {
        job_end_later(j, false);
        return;
    }
    j->at++;
    compare_next(j);
}

/* `at` counts pieces, and the holders of each. */
static void compare_now(struct env_timer *timer)
{
    struct job *j = timer->data;
    const struct piece *p = &j->pieces[j->at / CONFIG_NODES_MAX];
    if (!job_reserve(j, p->size, compare_now)) {
        return;
    }
    j->waits = false;
    const char *only = j->group.at[j->at % CONFIG_NODES_MAX]->name;
    if (job_fetch(j, p, p->holders, only, on_compared) != 0) {
        job_end_later(j, false);
    }
}

static void on_removed(void *data, int status)
{
    struct job *j = data;
    if (status == 0) {
        metric_add(copies_of(j)->removed, 1);
        log_info("copies_removed", "object=%s", j->object);
    } else {
        log_warn("copies_remove_failed", "object=%s error=" LOG_Q, j->object, error_name(status));
    }
    job_end_later(j, false);
}

static void job_remove(struct job *j)
{
    int rc = store_remove(copies_of(j)->node->store, j->object, on_removed, j);
    if (rc != 0) {
        on_removed(j, rc);
    }
}

static void compare_next(struct job *j)
{
    unsigned end = j->n_pieces * CONFIG_NODES_MAX;
    while (j->at < end &&
           (j->pieces[j->at / CONFIG_NODES_MAX].holders >> j->at % CONFIG_NODES_MAX & 1) == 0) {
        j->at++;
    }
    if (!may_remove(j)) {
        job_end_later(j, false);
    } else if (j->at < end) {
        uint32_t size = j->pieces[j->at / CONFIG_NODES_MAX].size;
        job_pace(j, &j->round->read_pace, size, compare_now);
    } else {
        job_remove(j);
    }
}

void job_start(struct job *j)
{
    j->scan.data = j;
    if (store_scan_start(copies_of(j)->node->store, j->object, &j->scan, on_scanned) != 0) {
        job_end_later(j, true);
    }
}
