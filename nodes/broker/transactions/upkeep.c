/* Expiry of unused transactional ids, and the metrics of transactions. */
#include <stdlib.h>
#include <sys/param.h>

#include "nodes/broker/groups/coordinator_priv.h"

#define EXPIRE_RECORDS 1024U /* in one batch */

/* --- Expiry --- */

static void on_expired(struct groups_write *write, int status)
{
    (void)status; /* the next sweep retries */
    write->part->txns.is_expiring = false;
    free(write);
}

/* An id that becomes active meanwhile is written again as a whole, behind its tombstone. */
static void put_expired(struct groups_part *part, struct groups_batch *batch, int64_t before_ms)
{
    LIST_FOREACH(it, &part->view.txns.finished)
    {
        const struct view_txn *known = list_entry(it, struct view_txn, order);
        if (known->time_ms >= before_ms || batch->builder.count == EXPIRE_RECORDS) {
            return;
        }
        if (!part_txn_is_active(part, known->txn.id)) {
            txn_put_tombstone(&batch->builder, batch->now_ms, known->txn.id);
        }
    }
}

void part_txns_expire(struct groups_part *part)
{
    const struct list *finished = &part->view.txns.finished;
    struct groups_batch batch;
    int64_t now_ms = 0;
    if (part->txns.is_expiring || list_empty(finished) ||
        !clocks_passed(part->coordinator->broker, TXN_EXPIRY_MS, &now_ms) ||
        list_entry(finished->next, struct view_txn, order)->time_ms >= now_ms - TXN_EXPIRY_MS) {
        return;
    }
    struct groups_write *write = malloc(sizeof(*write));
    if (write == NULL) {
        return;
    }
    groups_batch_begin(&batch, part);
    put_expired(part, &batch, now_ms - TXN_EXPIRY_MS);
    part->txns.is_expiring = part_write(part, write, &batch, on_expired) == 0;
    if (!part->txns.is_expiring) {
        free(write);
    }
}

/* --- Metrics --- */

void txn_metrics_init(struct txn_shard *shard, const char *labels)
{
    shard->open = metric_gauge("weir_broker_transactions_open", labels,
                               "Transactions of this coordinator that are open or lack markers.");
    shard->oldest = metric_gauge("weir_broker_transaction_oldest_seconds", labels,
                                 "Age of the oldest transaction that is open or lacks markers.");
    shard->committed = metric_counter("weir_broker_transactions_committed_total", labels,
                                      "Transactions that this coordinator has committed.");
    shard->aborted = metric_counter("weir_broker_transactions_aborted_total", labels,
                                    "Transactions that this coordinator has aborted.");
    shard->timed_out = metric_counter("weir_broker_transactions_timed_out_total", labels,
                                      "Transactions that were aborted after their timeout.");
}

void txn_metrics_update(struct broker *b)
{
    const struct coordinator *co = b->coordinator;
    int64_t n = 0, age_ms = 0;
    for (uint32_t i = 0; i < co->n_parts; i++) {
        const struct txn *oldest = part_oldest_txn(&co->parts[i]);
        if (oldest != NULL) {
            n += co->parts[i].txns.n_unfinished;
            age_ms = MAX(age_ms, clocks_now_ms(b) - oldest->started_ms);
        }
    }
    metric_set(co->txns.open, n);
    metric_set(co->txns.oldest, age_ms / 1000);
}
