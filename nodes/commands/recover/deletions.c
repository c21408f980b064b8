/* Keeps deleted keys deleted when a backup completes a compacted partition.
 *
 * Compaction removes a value, and later its tombstone. The log and the backup may be at different
 * steps of that, so one can have the value while the other has already lost the tombstone. */
#include <stdlib.h>

#include "log/keymap.h"
#include "log/records/entry.h"
#include "log/transactions/scan.h"
#include "nodes/commands/recover/recover.h"

#define KEYMAP_BYTES_MAX ((size_t)1 << 31U)

struct deletions {
    struct deletions *next;
    struct entry_filter filter;
    int64_t from, to;     /* the backup has these offsets */
    struct keymap known;  /* the backup's keys */
    struct keymap erased; /* its committed tombstones */
    struct keymap stated; /* those of the recovered log */
    struct transaction_scan transactions;
    struct bytes expanded;
};

/* --- A backup that is too old --- */

static int find_removal(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    const int64_t *from = data;
    struct entry_info info;
    const int rc = entry_parse(batch, len, &info, err);
    if (rc != 0) {
        return rc;
    }
    return entry_end(&info) > *from && info.batch.record_count < batch_offsets(&info.batch);
}

int recover_may_lack_tombstones(const struct survivors *s, const struct survivor_partition *p,
                                int64_t backup_end, int64_t backup_ms, struct error *err)
{
    return p->tombstones_ms > backup_ms ? survivors_read(s, p, find_removal, &backup_end, err) : 0;
}

/* --- Keys that the backup knows as deleted --- */

static int note_transactions(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct deletions *d = data;
    return transaction_scan_add(&d->transactions, batch, len, err);
}

static int note_keys(struct deletions *d, const uint8_t *batch, size_t len, struct keymap *map,
                     struct error *err)
{
    const enum scanned_entry kind = transaction_scan_judge(&d->transactions, batch, len);
    const bool takes_all = map == &d->known;
    struct batch_iter it;
    struct batch_record r;
    if (kind == SCANNED_MARKER || (kind != SCANNED_COMMITTED && !takes_all)) {
        return 0;
    }
    const int rc = batch_iter_expand(&it, batch, len, &d->expanded, err);
    while (rc == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        if (r.key_len >= 0 && (takes_all || r.value_len < 0) &&
            keymap_put(map, r.key, (size_t)r.key_len, r.offset.v) != 0) {
            return error_set(err, WEIR_ENOMEM, "no memory for the keys of the backup");
        }
    }
    return rc;
}

static int note_backup(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct deletions *d = data;
    const int rc = note_keys(d, batch, len, &d->known, err);
    return rc != 0 ? rc : note_keys(d, batch, len, &d->erased, err);
}

static int note_log(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct deletions *d = data;
    return note_keys(d, batch, len, &d->stated, err);
}

static bool stays(void *data, const struct batch_record *r)
{
    const struct deletions *d = data;
    const int64_t offset = r->offset.v;
    if (r->key_len < 0 || r->value_len < 0 || offset < d->from || offset >= d->to) {
        return true;
    }
    const size_t len = (size_t)r->key_len;
    if (keymap_get(&d->known, r->key, len) < 0) {
        return false; /* the backup has compacted the value and its tombstone */
    }
    const int64_t erased = keymap_get(&d->erased, r->key, len);
    return erased < offset || keymap_get(&d->stated, r->key, len) == erased;
}

int recover_drop_deleted(struct recovery *r, struct survivor_partition *p, int64_t from, int64_t to,
                         struct error *err)
{
    const struct survivors *s = r->survivors;
    struct deletions *d = malloc(sizeof(*d));
    if (d == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the keys of the backup");
    }
    *d = (struct deletions){.next = r->deletions,
                            .filter = {stays, d, &d->expanded, .keeps_codec = true},
                            .from = from,
                            .to = to,
                            .transactions = {.lists_aborted = true}};
    r->deletions = d;
    const uint64_t seeds[] = {env_random_u64(s->env), env_random_u64(s->env)};
    keymap_init(&d->known, KEYMAP_BYTES_MAX, seeds[0], seeds[1]);
    keymap_init(&d->erased, KEYMAP_BYTES_MAX, seeds[0], seeds[1]);
    keymap_init(&d->stated, KEYMAP_BYTES_MAX, seeds[0], seeds[1]);
    bytes_init(&d->expanded, BATCH_PLAIN_MAX);
    int rc = s->backup.read(s->backup.data, p, from, note_transactions, d, err);
    if (rc == 0) {
        rc = s->backup.read(s->backup.data, p, from, note_backup, d, err);
    }
    if (rc == 0) {
        rc = survivors_read(s, p, note_log, d, err);
    }
    if (rc == 0) {
        p->filter = &d->filter;
    }
    return rc;
}

void recover_free_deletions(struct recovery *r)
{
    while (r->deletions != NULL) {
        struct deletions *d = r->deletions;
        r->deletions = d->next;
        keymap_close(&d->known);
        keymap_close(&d->erased);
        keymap_close(&d->stated);
        transaction_scan_close(&d->transactions);
        bytes_close(&d->expanded);
        free(d);
    }
}
