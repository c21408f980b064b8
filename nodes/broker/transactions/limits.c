/* The limits of transactional ids. An idle id is deleted when it expires, or evicted earlier to
 * make room: Flink takes a new id for each checkpoint.
 *
 * Each user has two sets of finished ids (enum txn_use). Eviction takes the oldest ids of the
 * largest set. So such a job displaces no id that a quiet program has reused. */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "nodes/broker/groups/coordinator_priv.h"

#define LEVEL_2_IDS_MAX  50000U /* with more, 0.4 would refuse all new ids */
#define DELETION_RECORDS 1024U  /* in one batch */
/* Eviction starts this fraction of the limit early, so that new ids seldom wait for it. */
#define HEADROOM_FRACTION 100U
/* The newest ids of a set are never evicted: their producers may repeat a commit. */
#define KEPT_IDS 16U

/* --- Deleting --- */

/* Selects finished ids, the oldest first. */
struct selection {
    uint32_t n_max;
    int64_t before_ms;
    bool is_eviction; /* only ids of this set: */
    uint16_t user;
    enum txn_use use;
};

struct deletion {
    struct groups_write write;
    uint32_t n_evicted;
};

static void on_deleted(struct groups_write *write, int status)
{
    struct deletion *deletion = container_of(write, struct deletion, write);
    if (status == 0) { /* otherwise the next sweep retries */
        metric_add(write->part->coordinator->txns.evicted, deletion->n_evicted);
    }
    assert(write->part->txns.is_deleting);
    write->part->txns.is_deleting = false;
    free(deletion);
}

/* An id that becomes active meanwhile is written again as a whole, behind its tombstone. */
static void put_tombstones(struct groups_part *part, const struct selection *s,
                           struct groups_batch *batch)
{
    uint32_t n_selected = 0;
    LIST_FOREACH(it, &part->view.txns.finished)
    {
        const struct view_txn *known = list_entry(it, struct view_txn, order);
        const struct txn *t = &known->txn;
        assert(!txn_is_unfinished(t));
        if (known->time_ms >= s->before_ms || n_selected == s->n_max) {
            return;
        }
        if (s->is_eviction && (t->user != s->user || txn_use_of(t) != s->use)) {
            continue;
        }
        n_selected++;
        if (!part_txn_is_active(part, t->id)) {
            txn_put_tombstone(&batch->builder, batch->now_ms, t->id);
        }
    }
}

static void delete_ids(struct groups_part *part, const struct selection *s)
{
    struct groups_batch batch;
    assert(!part->txns.is_deleting);
    groups_batch_begin(&batch, part);
    put_tombstones(part, s, &batch);
    struct deletion *deletion = batch.builder.count > 0 ? malloc(sizeof(*deletion)) : NULL;
    if (deletion == NULL) {
        bytes_close(&batch.bytes);
        return;
    }
    deletion->n_evicted = s->is_eviction ? batch.builder.count : 0;
    part->txns.is_deleting = part_write(part, &deletion->write, &batch, on_deleted) == 0;
    if (!part->txns.is_deleting) {
        free(deletion);
    }
}

/* --- Eviction and expiry --- */

static uint32_t ids_max(const struct groups_part *part)
{
    const struct broker *b = part->coordinator->broker;
    uint32_t n = b->config->log_transaction_ids_max;
    return cluster_has_level(&b->cluster_view.cluster, 3) ? n : MIN(n, LEVEL_2_IDS_MAX);
}

static bool has_room_for_ids(const struct groups_part *part, size_t n_own, uint32_t more)
{
    return group_share_allows(n_own, txn_count(part), more, ids_max(part));
}

/* From the users whose share is nearly full. n_max 0: none. */
static struct selection select_evicted(const struct groups_part *part)
{
    const struct view_txns *all = &part->view.txns;
    uint32_t headroom = MIN(ids_max(part) / HEADROOM_FRACTION, DELETION_RECORDS);
    uint32_t largest = KEPT_IDS;
    struct selection s = {.before_ms = INT64_MAX, .is_eviction = true};
    if (has_room_for_ids(part, txn_count(part), headroom)) {
        return s; /* even if one user has all ids */
    }
    for (uint16_t user = 0; user < GROUP_USERS; user++) {
        for (enum txn_use use = TXN_USED_AT_MOST_ONCE; use < TXN_USES; use++) {
            uint32_t n = all->n_finished[user][use];
            if (n > largest && !has_room_for_ids(part, all->n_of_user[user], headroom)) {
                largest = n;
                s.user = user;
                s.use = use;
            }
        }
    }
    s.n_max = MIN(largest - KEPT_IDS, headroom);
    return s;
}

static void make_room(struct groups_part *part)
{
    if (part->txns.is_deleting) {
        return;
    }
    const struct selection s = select_evicted(part);
    if (s.n_max > 0) {
        delete_ids(part, &s);
    }
}

void part_txns_expire(struct groups_part *part)
{
    const struct broker *b = part->coordinator->broker;
    uint32_t retain_ms = b->config->log_transaction_id_retain_ms;
    int64_t now_ms = 0;
    if (part->txns.is_deleting || list_empty(&part->view.txns.finished)) {
        return;
    }
    if (clocks_passed(b, retain_ms, &now_ms)) {
        const struct selection expired = {.n_max = DELETION_RECORDS,
                                          .before_ms = now_ms - retain_ms};
        delete_ids(part, &expired);
    }
    make_room(part);
}

/* --- Admission --- */

int32_t txn_timeout_ms_max(const struct broker *b)
{
    int32_t ms = (int32_t)b->config->log_transaction_ms_max;
    if (!cluster_has_level(&b->cluster_view.cluster, 3)) {
        ms = MIN(ms, TXN_LEVEL_2_TIMEOUT_MS_MAX);
    }
    return ms;
}

bool part_txns_have_room(const struct groups_part *part, uint16_t user, size_t bytes)
{
    const struct group_view *v = &part->view;
    return group_share_allows(v->users[user].bytes, v->bytes, bytes, GROUP_VIEW_BYTES_MAX);
}

int part_txns_admit(struct groups_part *part, const struct txn_command *init, bool is_new)
{
    const struct broker *b = part->coordinator->broker;
    if (init->timeout_ms > (int32_t)b->config->log_transaction_ms_max) {
        return TXN_BAD_TIMEOUT;
    }
    if (init->timeout_ms > txn_timeout_ms_max(b)) {
        /* The refusal ends a producer, and a node that has just started may not know the level. */
        return part_is_new(part) ? WEIR_EUNAVAILABLE : TXN_NOT_FINALIZED;
    }
    if (!is_new) {
        return 0;
    }
    make_room(part);
    /* Active ids may be missing from the view yet. */
    if (part->txns.active.n >= ids_max(part) ||
        !has_room_for_ids(part, part->view.txns.n_of_user[init->user], 1)) {
        return part->txns.is_deleting ? WEIR_EBUSY : TXN_NO_ROOM;
    }
    return part_txns_have_room(part, init->user, sizeof(struct view_txn)) ? 0 : TXN_NO_ROOM;
}
