/* Hands over one object of a former home. Each home that should have a part must deliver it from
 * its disk, or gets it from this node. Then the object is removed here. */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "nodes/maintenance/copies/copies_priv.h"

#define PUT_TIMEOUT_MS   3000
#define PUT_BYTES_PER_MS 4096
#define ANSWER_MAX       1024
#define STORED           204

/* `at` counts pieces, and the homes of each. */
static const struct piece *piece_at(const struct job *j)
{
    return &j->pieces[j->at / CONFIG_NODES_MAX];
}

static const struct config_node *home_at(const struct job *j)
{
    return j->group.at[j->at % CONFIG_NODES_MAX];
}

static void piece_done(struct job *j, bool failed)
{
    job_release(j);
    if (failed || j->round->copies->stopping) {
        job_end_later(j, true);
        return;
    }
    j->at++;
    offer_next(j);
}

static void on_put(void *data, int status, struct http_body *body)
{
    struct job *j = data;
    (void)body;
    metric_add(j->round->copies->offered, status == STORED);
    piece_done(j, status != STORED);
}

static int put(struct job *j, struct http_body *body)
{
    const struct node *node = j->round->copies->node;
    struct http_call *call = NULL;
    char path[256];
    (void)snprintf(path, sizeof(path),
                   "/internal/store/%s?position=%" PRIu64 "&channel=%s&background=1", j->object,
                   piece_at(j)->position, j->channel);
    uint32_t timeout_ms = PUT_TIMEOUT_MS + (uint32_t)(body->len / PUT_BYTES_PER_MS);
    struct http_call_options options = node_request(node, home_at(j), path, timeout_ms, ANSWER_MAX);
    options.method = "PUT";
    options.body = body;
    return http_call(node->http_client, &options, on_put, j, &call, NULL);
}

static void on_read(void *data, int status, struct http_body *body)
{
    struct job *j = data;
    const struct piece *p = piece_at(j);
    if (j->round->copies->stopping || (status != 0 && status != WEIR_EIO)) {
        piece_done(j, true);
        return;
    }
    if (!piece_good(p, body) || (j->scan.suspect && !p->has_crc)) {
        piece_done(j, false); /* this node lacks it, too */
    } else if (put(j, body) != 0) {
        piece_done(j, true);
    }
}

static void on_asked(void *data, int status, struct http_body *body)
{
    struct job *j = data;
    const struct copies *c = j->round->copies;
    const struct piece *p = piece_at(j);
    (void)body;
    if (c->stopping || (status != WEIR_ENOTFOUND && status != WEIR_ECORRUPT)) {
        piece_done(j, status != 0);
    } else if (store_get_quiet(c->node->store, j->object, p->position, p->size, on_read, j, NULL) !=
               0) {
        piece_done(j, true);
    }
}

static void ask_now(struct env_timer *timer)
{
    struct job *j = timer->data;
    if (!job_reserve(j, piece_at(j)->size, ask_now)) {
        return;
    }
    j->waits = false;
    if (job_fetch(j, piece_at(j), 0, home_at(j)->name, on_asked) != 0) {
        piece_done(j, true);
    }
}

static bool may_remove(const struct job *j)
{
    const struct round *r = j->round;
    unsigned copies = MAX(MIN(r->copies->config->media_replicas, r->group.n), 1);
    uint64_t end = 0;
    for (unsigned i = 0; i < j->n_pieces; i++) {
        end = MAX(end, piece_end(&j->pieces[i]));
        if ((unsigned)__builtin_popcount(j->pieces[i].holders) < copies) {
            return false;
        }
    }
    bool awaits_record = j->grows && j->scan.size > end;
    return !awaits_record && !round_is_stale(r);
}

/* What stays is erased with its folder (sweep.c), which also works for a pack that fails. */
static void on_removed(void *data, int status)
{
    struct job *j = data;
    metric_add(j->round->copies->removed, status == 0);
    job_end_later(j, false);
}

static bool is_offered(const struct job *j)
{
    const struct piece *p = piece_at(j);
    return piece_end(p) <= j->scan.size && (p->holders >> j->at % CONFIG_NODES_MAX & 1) != 0;
}

void offer_next(struct job *j)
{
    struct copies *c = j->round->copies;
    unsigned end = j->n_pieces * CONFIG_NODES_MAX;
    while (j->at < end && !is_offered(j)) {
        j->at++;
    }
    if (j->at < end) {
        job_pace(j, &c->repair_pace, piece_at(j)->size, ask_now);
    } else if (!may_remove(j) || store_remove(c->node->store, j->object, on_removed, j) != 0) {
        job_end_later(j, true);
    }
}
