#include "log/transactions/scan.h"

#include <stdlib.h>

#include "base/grow.h"

void transaction_scan_close(struct transaction_scan *s)
{
    aborted_close(&s->aborted);
    open_table_close(&s->open);
    free(s->orphans);
    *s = (struct transaction_scan){0};
}

static bool is_settled(const void *entry)
{
    return (batch_attributes(entry) & BATCH_ATTRIBUTE_TRANSACTIONAL) == 0;
}

/* Those that open_table_fold is about to drop without their marker. */
static int note_orphans(struct transaction_scan *s, int64_t producer_id,
                        const struct entry_transaction *t)
{
    for (uint32_t i = 0; i < s->open.n; i++) {
        const struct open_transaction *open = &s->open.all[i];
        if (open->producer_id == producer_id ? open->serial >= t->serial : open->end > t->stable) {
            continue;
        }
        struct open_transaction *all =
            grow(s->orphans, s->n_orphans, &s->orphans_cap, sizeof(*all));
        if (all == NULL) {
            return WEIR_ENOMEM;
        }
        s->orphans = all;
        all[s->n_orphans++] = *open;
    }
    return 0;
}

int transaction_scan_add(struct transaction_scan *s, const void *entry, size_t len,
                         struct error *err)
{
    struct entry_transaction t;
    if (!entry_transaction_of(entry, len, &t) || (t.kind == ENTRY_RECORDS && is_settled(entry))) {
        return 0;
    }
    const struct aborted_range range = {batch_producer_of(entry).id, t.first,
                                        batch_base_offset(entry).v, t.stable};
    bool is_listed = s->lists_aborted && t.kind == ENTRY_ABORT;
    if (open_table_reserve(&s->open, 1) != 0 || note_orphans(s, range.producer_id, &t) != 0 ||
        (is_listed && aborted_reserve(&s->aborted, 1) != 0)) {
        return error_set(err, WEIR_ENOMEM, "no memory for the transactions");
    }
    if (is_listed) {
        aborted_insert(&s->aborted, &range);
    }
    open_table_fold(&s->open, entry, &t);
    return 0;
}

static bool is_among(const struct open_transaction *all, size_t n, int64_t producer_id,
                     uint64_t serial)
{
    for (size_t i = 0; i < n; i++) {
        if (all[i].producer_id == producer_id && all[i].serial == serial) {
            return true;
        }
    }
    return false;
}

enum scanned_entry transaction_scan_judge(const struct transaction_scan *s, const void *entry,
                                          size_t len)
{
    const int64_t producer_id = batch_producer_of(entry).id;
    struct entry_transaction t;
    if (!entry_transaction_of(entry, len, &t)) {
        return SCANNED_COMMITTED;
    }
    if (t.kind != ENTRY_RECORDS) {
        return SCANNED_MARKER;
    }
    if (is_settled(entry)) {
        return SCANNED_COMMITTED;
    }
    if (is_among(s->orphans, s->n_orphans, producer_id, t.serial)) {
        return SCANNED_ORPHAN;
    }
    if (is_among(s->open.all, s->open.n, producer_id, t.serial)) {
        return SCANNED_OPEN;
    }
    return aborted_covers(&s->aborted, producer_id, batch_base_offset(entry).v) ? SCANNED_ABORTED
                                                                                : SCANNED_COMMITTED;
}
