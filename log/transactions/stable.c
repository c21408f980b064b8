#include "log/transactions/stable.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/fault.h"
#include "log/transactions/outcomes.h"

const struct open_table *partition_transactions(const struct partition *p)
{
    return &p->state.now.transactions;
}

/* --- Offsets --- */

struct log_offset partition_stable_offset(const struct partition *p)
{
    struct log_offset committed = partition_high_watermark(p);
    if (fault_on("txn_reads_open")) {
        return committed;
    }
    int64_t least = MAX(p->state.stable, p->begin.start_offset.v);
    int64_t stable = open_table_stable(partition_transactions(p), committed).v;
    return LOG_OFFSET(MAX(stable, least));
}

struct log_offset partition_readable_end(const struct partition *p, bool reads_uncommitted)
{
    return reads_uncommitted ? partition_high_watermark(p) : partition_stable_offset(p);
}

/* A transaction whose marker is lost would stop the deletion of that very damage. */
struct log_offset partition_deletable_offset(const struct partition *p)
{
    const struct open_table *t = partition_transactions(p);
    if (open_table_is_complete(t) || !partition_damaged(p)) {
        return partition_stable_offset(p);
    }
    int64_t limit = p->high_watermark;
    for (uint32_t i = 0; i < t->n; i++) {
        if (t->all[i].end > t->unread_end) {
            limit = MIN(limit, t->all[i].first);
        }
    }
    return LOG_OFFSET(MAX(limit, p->begin.start_offset.v));
}

/* --- Reading --- */

static int find_aborted(struct partition *p, const struct fetching *fetch, struct log_offset from,
                        struct aborted_ranges *aborted, struct error *err)
{
    if (fetch->unsettled_end == 0 || fault_on("txn_aborted_visible")) {
        return 0;
    }
    return outcomes_find_aborted(p, from.v, fetch->unsettled_end, aborted, err);
}

static int fetch_stable(struct partition *p, struct fetching *fetch, struct aborted_ranges *aborted,
                        struct error *err)
{
    struct log_offset from = LOG_OFFSET(fetch->next);
    int rc = fetch_run(p, fetch, partition_stable_offset(p), err);
    if (rc == 0) {
        rc = find_aborted(p, fetch, from, aborted, err);
    }
    if (rc != 0) {
        fetch->out->len = fetch->start;
    }
    return rc;
}

int partition_fetch_stable(struct partition *p, enum fetch_form form, struct log_offset offset,
                           uint32_t bytes_max, struct bytes *out, struct aborted_ranges *aborted,
                           struct log_offset *ret_next, struct error *err)
{
    struct fetching fetch = {.form = form, .next = offset.v, .bytes_max = bytes_max, .out = out};
    int rc = fetch_stable(p, &fetch, aborted, err);
    if (rc == 0) {
        *ret_next = LOG_OFFSET(fetch.next);
    }
    return rc;
}

/* Rewrites entries or batches in place. Returns their new length. */
static size_t hide_transactions(uint8_t *data, size_t n, const struct aborted_ranges *aborted)
{
    struct entry_info info;
    size_t kept = 0;
    for (size_t at = 0; at < n && entry_parse(data + at, n - at, &info, NULL) == 0;
         at += info.size) {
        const struct batch_info *batch = &info.batch;
        size_t len = info.size;
        if ((batch->attributes & BATCH_ATTRIBUTE_TRANSACTIONAL) != 0) {
            bool is_hidden = (batch->attributes & BATCH_ATTRIBUTE_CONTROL) != 0 ||
                             aborted_covers(aborted, batch->producer_id, batch->base_offset.v);
            len = entry_settle(data + at, len, !is_hidden);
        }
        len = entry_drop_transaction(data + at, len);
        assert(len <= info.size);
        memmove(data + kept, data + at, len);
        kept += len;
    }
    return kept;
}

int partition_fetch_committed(struct partition *p, enum fetch_form form, struct log_offset offset,
                              uint32_t bytes_max, struct bytes *out, struct log_offset *ret_next,
                              struct error *err)
{
    struct fetching fetch = {.form = form, .next = offset.v, .bytes_max = bytes_max, .out = out};
    struct aborted_ranges aborted = {0};
    int rc = fetch_stable(p, &fetch, &aborted, err);
    if (rc == 0 && fetch.has_transactions) {
        out->len = fetch.start +
                   hide_transactions(out->data + fetch.start, out->len - fetch.start, &aborted);
    }
    if (rc == 0) {
        *ret_next = LOG_OFFSET(fetch.next);
    }
    aborted_close(&aborted);
    return rc;
}

/* --- Producers --- */

void partition_each_producer(const struct partition *p, partition_producer_cb cb, void *data)
{
    const struct producers *producers = partition_producers(p);
    const struct open_table *t = partition_transactions(p);
    for (uint32_t i = 0; i < producers->n; i++) {
        struct producer_summary last = producers_at(producers, i);
        const struct open_transaction *open = open_table_find(t, last.id);
        cb(data, &(struct partition_producer){last, open != NULL ? open->first : -1});
    }
    for (uint32_t i = 0; i < t->n; i++) {
        const struct open_transaction *open = &t->all[i];
        if (producers_unknown(producers, &(struct batch_producer){.id = open->producer_id})) {
            int32_t sequence = open->next_sequence > 0 ? open->next_sequence - 1 : INT32_MAX;
            struct producer_summary last = {open->producer_id, open->epoch, sequence, -1};
            cb(data, &(struct partition_producer){last, open->first});
        }
    }
}
