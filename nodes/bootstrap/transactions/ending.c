#include "nodes/bootstrap/transactions/ending.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static int put(struct ending_log *log, const uint8_t *entry, size_t len, struct error *err)
{
    int rc = log_writer_batch(log->writer, entry, len, err);
    return rc == 0 ? transaction_scan_add(&log->written, entry, len, err) : rc;
}

static int put_marker(struct ending_log *log, const struct marker *marker, struct log_offset offset,
                      const struct entry_transaction *trailer, struct error *err)
{
    uint8_t entry[MARKER_ENTRY_SIZE];
    marker_encode(marker, entry);
    batch_stamp(entry, offset, LOG_TERM(0), log->last_ms);
    entry_set_transaction(entry, log->last_ms, trailer);
    return put(log, entry, sizeof(entry), err);
}

static int put_settled(struct ending_log *log, const uint8_t *entry, size_t len, bool commits,
                       struct error *err)
{
    uint8_t *copy = malloc(len);
    if (copy == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for a batch");
    }
    memcpy(copy, entry, len);
    int rc = put(log, copy, entry_settle(copy, len, commits), err);
    free(copy);
    return rc;
}

int ending_log_add(struct ending_log *log, const uint8_t *entry, size_t len, struct error *err)
{
    const struct batch_producer by = batch_producer_of(entry);
    const struct txn_judge *judge = &log->judge;
    struct entry_transaction t;
    log->last_ms = MAX(log->last_ms, entry_append_ms(entry, len));
    if (!entry_transaction_of(entry, len, &t)) {
        return put(log, entry, len, err);
    }
    if (t.kind == ENTRY_COMMIT && !judge->commits(judge->data, by.id, t.serial, true)) {
        const struct marker marker = {.producer_id = by.id, .epoch = by.epoch, .serial = t.serial};
        t.kind = ENTRY_ABORT;
        return put_marker(log, &marker, batch_base_offset(entry), &t, err);
    }
    if (transaction_scan_judge(log->whole, entry, len) == SCANNED_ORPHAN) {
        return put_settled(log, entry, len, judge->commits(judge->data, by.id, t.serial, false),
                           err);
    }
    return put(log, entry, len, err);
}

int ending_log_finish(struct ending_log *log, struct error *err)
{
    int rc = 0;
    while (rc == 0 && log->written.open.n > 0) {
        const struct open_transaction *open = &log->written.open.all[0];
        const struct log_offset offset = log_writer_next(log->writer);
        const struct marker marker = {
            .producer_id = open->producer_id,
            .epoch = open->epoch,
            .serial = open->serial,
            .commits = log->judge.commits(log->judge.data, open->producer_id, open->serial, false),
        };
        struct entry_transaction trailer = {0};
        (void)open_table_end(&log->written.open, &marker, offset, &trailer);
        rc = put_marker(log, &marker, offset, &trailer, err);
    }
    return rc;
}

void ending_log_close(struct ending_log *log)
{
    transaction_scan_close(&log->written);
}
