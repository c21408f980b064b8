/* The metrics of transactions. */
#include <sys/param.h>

#include "nodes/broker/groups/coordinator_priv.h"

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
    shard->ids = metric_gauge("weir_broker_transactional_ids", labels,
                              "Transactional ids of this coordinator.");
    shard->ids_fill =
        metric_gauge("weir_broker_transactional_ids_fill_percent", labels,
                     "Use of log.transaction_ids_max in this coordinator's fullest partition.");
    shard->names_fill = metric_gauge(
        "weir_broker_named_producers_fill_percent", labels,
        "Use of the limit on named producers in this coordinator's fullest partition.");
    shard->evicted = metric_counter("weir_broker_transactional_ids_evicted_total", labels,
                                    "Idle transactional ids that were deleted to make room.");
}

static void update_fill(const struct coordinator *co)
{
    size_t n_ids = 0, most_ids = 0, most_names = 0;
    for (uint32_t i = 0; i < co->n_parts; i++) {
        const struct groups_part *part = &co->parts[i];
        if (part->txns.is_loaded) {
            n_ids += txn_count(part);
            most_ids = MAX(most_ids, txn_count(part));
            most_names = MAX(most_names, part->view.producers.n);
        }
    }
    metric_set(co->txns.ids, (int64_t)n_ids);
    metric_set(co->txns.ids_fill,
               (int64_t)(100 * most_ids / co->broker->config->log_transaction_ids_max));
    metric_set(co->txns.names_fill, (int64_t)(100 * most_names / GROUP_PRODUCERS_MAX));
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
    update_fill(co);
}
