#include "nodes/bootstrap/transactions/coordinators.h"

#include <stdlib.h>
#include <sys/param.h>

#include "log/transactions/serials.h"
#include "nodes/broker/groups/view.h"
#include "proto/groups.pb-c.h"

/* More starts of a named producer, and more transactions, than the lost records can have held. */
#define EPOCH_GAP  1024U
#define SERIAL_GAP (UINT64_C(1) << 32U)

struct coordinators {
    uint32_t n;
    int64_t last_ms;
    struct serials commits;
    struct group_view views[];
};

static int no_memory(struct error *err)
{
    return error_set(err, WEIR_ENOMEM, "no memory for the groups and their transactions");
}

int coordinators_new(uint32_t partitions, struct coordinators **ret_all, struct error *err)
{
    struct coordinators *all = calloc(1, sizeof(*all) + partitions * sizeof(all->views[0]));
    if (all == NULL) {
        return no_memory(err);
    }
    for (; all->n < partitions; all->n++) {
        group_view_init(&all->views[all->n]);
        group_view_begin_run(&all->views[all->n]);
    }
    *ret_all = all;
    return 0;
}

void coordinators_free(struct coordinators *all)
{
    if (all == NULL) {
        return;
    }
    for (uint32_t i = 0; i < all->n; i++) {
        group_view_close(&all->views[i]);
    }
    serials_close(&all->commits);
    free(all);
}

int coordinators_fold(struct coordinators *all, uint32_t partition, const struct batch_record *r,
                      struct error *err)
{
    struct group_view *v = &all->views[partition];
    all->last_ms = MAX(all->last_ms, r->timestamp_ms);
    int rc = group_view_apply(v, r);
    if (rc == 0 && !list_empty(&v->txns.unfinished)) {
        const struct txn *newest =
            &list_entry(v->txns.unfinished.prev, struct view_txn, order)->txn;
        if (newest->phase == TXN_COMMITTING) {
            rc = serials_put(&all->commits, newest->marker.id, newest->serial);
        }
    }
    return rc == 0 ? 0 : no_memory(err);
}

const struct group_view *coordinators_view(const struct coordinators *all, uint32_t partition)
{
    return &all->views[partition];
}

uint64_t coordinators_last_commit(const struct coordinators *all, int64_t producer_id)
{
    return serials_get(&all->commits, producer_id);
}

void coordinators_fence_name(Weir__NamedProducer *producer)
{
    producer->epoch = MIN(producer->epoch, INT16_MAX - EPOCH_GAP) + EPOCH_GAP;
    producer->serial += SERIAL_GAP;
}

/* --- Closing records --- */

struct closing {
    struct group_view *view;
    struct txn_judge judge;
    int64_t time_ms;
    struct bytes batch;
    struct batch_builder builder;
    closing_record_cb cb;
    void *data;
};

static int pass_batch(struct closing *c, struct error *err)
{
    struct batch_iter it;
    struct batch_record r;
    if (batch_finish(&c->builder) < 0) {
        return no_memory(err);
    }
    int rc = batch_iter_init(&it, c->batch.data, c->batch.len, err);
    while (rc == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        rc = c->cb(c->data, r, err);
    }
    bytes_reset(&c->batch);
    return rc;
}

static bool takes_effect(const struct closing *c, const struct pending_offset *p)
{
    return c->judge.commits(c->judge.data, p->body->producer_id, p->body->serial, false) &&
           !pending_is_superseded(c->view, p);
}

/* In the order of the log, so the later of two commits wins. */
static int end_offsets(struct closing *c, struct pending_set *group, struct error *err)
{
    LIST_FOREACH(it, &group->offsets)
    {
        const struct pending_offset *p = list_entry(it, struct pending_offset, of_group);
        batch_begin(&c->builder, &c->batch, c->time_ms);
        if (takes_effect(c, p) && pending_put_commit(&c->builder, c->time_ms, p) != 0) {
            return no_memory(err);
        }
        pending_put_tombstone(&c->builder, c->time_ms, p);
        int rc = pass_batch(c, err);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* With KIP-890 each transaction uses an epoch, so no gap is wide enough. No producer ever has the
 * last epoch, and the next one that starts gets a new producer id. */
static int fence(struct closing *c, const struct txn *former, struct error *err)
{
    struct txn t;
    txn_blank(&t, former->id);
    t.producer = (struct txn_producer){former->producer.id, TXN_EPOCH_MAX + 1};
    t.serial = former->serial + SERIAL_GAP;
    t.owner = former->owner;
    /* 0.4 may run the restored data. The next producer sets its own timeout. */
    t.timeout_ms = MIN(former->timeout_ms, TXN_LEVEL_2_TIMEOUT_MS_MAX);
    t.user = former->user;
    batch_begin(&c->builder, &c->batch, c->time_ms);
    return txn_put(&c->builder, c->time_ms, &t) == 0 ? pass_batch(c, err) : no_memory(err);
}

int coordinators_close(struct coordinators *all, uint32_t partition, struct txn_judge judge,
                       closing_record_cb cb, void *data, struct error *err)
{
    struct group_view *v = &all->views[partition];
    struct closing c = {.view = v, .judge = judge, .time_ms = all->last_ms, .cb = cb, .data = data};
    const struct map *groups = &v->pending.groups, *ids = &v->txns.by_id;
    int rc = 0;
    bytes_init(&c.batch, SIZE_MAX);
    for (struct map_link *it = map_next(groups, NULL); rc == 0 && it != NULL;
         it = map_next(groups, it)) {
        rc = end_offsets(&c, container_of(it, struct pending_set, link), err);
    }
    for (struct map_link *it = map_next(ids, NULL); rc == 0 && it != NULL; it = map_next(ids, it)) {
        rc = fence(&c, &container_of(it, struct view_txn, link)->txn, err);
    }
    bytes_close(&c.batch);
    return rc;
}
