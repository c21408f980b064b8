#include "log/transactions/open.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/fault.h"

#define HOLDS_MAX    32
#define ENCODED_SIZE 40U
#define NO_OFFSET    INT64_MAX

/* The last stable offset is at most `stable` until the high watermark reaches `until`. */
struct hold {
    int64_t stable, until;
};

struct stable_holds {
    struct hold all[HOLDS_MAX]; /* oldest first */
    uint32_t n;
};

void open_table_close(struct open_table *t)
{
    free(t->all);
    free(t->holds);
    *t = (struct open_table){0};
}

bool open_table_is_used(const struct open_table *t)
{
    return t->n > 0 || t->markers_end > 0 || (t->may_hide && !open_table_is_complete(t));
}

bool open_table_is_complete(const struct open_table *t)
{
    return t->unread_end == 0;
}

const struct open_transaction *open_table_find(const struct open_table *t, int64_t producer_id)
{
    for (uint32_t i = 0; i < t->n; i++) {
        if (t->all[i].producer_id == producer_id) {
            return &t->all[i];
        }
    }
    return NULL;
}

/* The lowest offset at which a transaction may be open. */
static int64_t oldest_offset(const struct open_table *t)
{
    int64_t first = t->n > 0 ? t->all[0].first : NO_OFFSET;
    return open_table_is_complete(t) ? first : MIN(first, t->unread_from);
}

/* --- The leader's rules --- */

static int check_join(const struct open_transaction *open, const struct batch_producer *b,
                      uint64_t serial)
{
    if (b->epoch < open->epoch || (serial != 0 && serial < open->serial)) {
        return WEIR_EFENCED;
    }
    if (b->epoch > open->epoch || serial > open->serial) {
        return serial == 0 ? WEIR_ENOTFOUND : WEIR_EBUSY;
    }
    /* The table of producers may have forgotten this one. */
    return b->sequence == open->next_sequence ? 0 : WEIR_ESEQUENCE;
}

int open_table_admit(const struct open_table *t, const struct batch_producer *b, uint64_t serial,
                     struct log_offset base, struct entry_transaction *ret_trailer)
{
    assert(open_table_is_complete(t));
    const struct open_transaction *open = open_table_find(t, b->id);
    if (open != NULL) {
        int rc = check_join(open, b, serial);
        if (rc == 0) {
            *ret_trailer = (struct entry_transaction){.serial = open->serial, .first = open->first};
        }
        return rc;
    }
    if (t->n >= OPEN_TRANSACTIONS_MAX) {
        return WEIR_EUNAVAILABLE;
    }
    if (serial == 0) {
        return WEIR_ENOTFOUND;
    }
    *ret_trailer = (struct entry_transaction){.serial = serial, .first = base.v};
    return 0;
}

bool open_table_end(const struct open_table *t, const struct marker *marker, struct log_offset base,
                    struct entry_transaction *ret_trailer)
{
    assert(open_table_is_complete(t));
    const struct open_transaction *open = open_table_find(t, marker->producer_id);
    if (open == NULL || open->serial != marker->serial) {
        return false;
    }
    uint32_t oldest_other = open == &t->all[0] ? 1 : 0;
    *ret_trailer = (struct entry_transaction){
        .kind = marker->commits ? ENTRY_COMMIT : ENTRY_ABORT,
        .fences = marker->epoch > open->epoch,
        .serial = open->serial,
        .first = open->first,
        .stable = oldest_other < t->n ? t->all[oldest_other].first : base.v + 1,
    };
    return true;
}

/* --- The last stable offset --- */

/* Without room, the newest hold lasts longer. */
static void add_hold(struct stable_holds *holds, struct hold hold)
{
    if (holds->n == HOLDS_MAX) {
        holds->n--;
        hold.stable = MIN(hold.stable, holds->all[holds->n].stable);
    }
    holds->all[holds->n++] = hold;
}

struct log_offset open_table_stable(const struct open_table *t, struct log_offset high_watermark)
{
    if (!open_table_is_used(t)) {
        return high_watermark;
    }
    int64_t stable = MIN(oldest_offset(t), high_watermark.v);
    for (uint32_t i = 0; t->holds != NULL && i < t->holds->n; i++) {
        const struct hold *hold = &t->holds->all[i];
        if (hold->until > high_watermark.v && !fault_on("txn_stable_early")) {
            stable = MIN(stable, hold->stable);
        }
    }
    return LOG_OFFSET(stable);
}

void open_table_commit(struct open_table *t, struct log_offset high_watermark)
{
    struct stable_holds *holds = t->holds;
    uint32_t n = 0;
    if (holds == NULL) {
        return;
    }
    while (n < holds->n && holds->all[n].until <= high_watermark.v) {
        n++;
    }
    holds->n -= n;
    memmove(holds->all, holds->all + n, holds->n * sizeof(holds->all[0]));
}

/* --- Folding --- */

int open_table_reserve(struct open_table *t, uint32_t n)
{
    if (t->holds == NULL) {
        t->holds = calloc(1, sizeof(*t->holds));
    }
    if (t->holds == NULL) {
        return WEIR_ENOMEM;
    }
    if (n <= t->cap - t->n) {
        return 0;
    }
    uint32_t cap = MAX(t->n + n, 2 * t->cap);
    struct open_transaction *all = realloc(t->all, cap * sizeof(*all));
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    t->all = all;
    t->cap = cap;
    return 0;
}

static void remove_open(struct open_table *t, const struct open_transaction *open)
{
    size_t i = (size_t)(open - t->all);
    assert(i < t->n);
    t->n--;
    memmove(&t->all[i], &t->all[i + 1], (t->n - i) * sizeof(*open));
}

static void insert_open(struct open_table *t, const struct open_transaction *open)
{
    assert(t->n < t->cap);
    uint32_t i = t->n++;
    for (; i > 0 && t->all[i - 1].first > open->first; i--) {
        t->all[i] = t->all[i - 1];
    }
    t->all[i] = *open;
}

static void fold_records(struct open_table *t, const void *entry,
                         const struct entry_transaction *trailer)
{
    struct batch_producer b = batch_producer_of(entry);
    const struct open_transaction *before = open_table_find(t, b.id);
    const struct open_transaction open = {
        .producer_id = b.id,
        .serial = trailer->serial,
        .first = trailer->first,
        .end = batch_base_offset(entry).v + b.records,
        .next_sequence = (int32_t)(((uint32_t)b.sequence + b.records) & (uint32_t)INT32_MAX),
        .epoch = b.epoch,
    };
    if (before != NULL && before->first == open.first) {
        t->all[before - t->all] = open;
        return;
    }
    if (before != NULL) {
        remove_open(t, before); /* its marker was unreadable, or is compacted */
    }
    insert_open(t, &open);
}

static void fold_marker(struct open_table *t, const void *entry,
                        const struct entry_transaction *trailer)
{
    const struct open_transaction *open = open_table_find(t, batch_producer_of(entry).id);
    int64_t oldest = oldest_offset(t);
    if (open != NULL && open->serial <= trailer->serial) {
        remove_open(t, open);
    }
    open_table_settle(t, LOG_OFFSET(trailer->stable));
    t->markers_end = batch_base_offset(entry).v + 1;
    if (oldest_offset(t) > oldest) {
        add_hold(t->holds, (struct hold){.stable = oldest, .until = t->markers_end});
    }
}

void open_table_fold(struct open_table *t, const void *entry,
                     const struct entry_transaction *trailer)
{
    if (trailer->kind != ENTRY_RECORDS) {
        fold_marker(t, entry, trailer);
    } else if ((batch_attributes(entry) & BATCH_ATTRIBUTE_TRANSACTIONAL) != 0) {
        fold_records(t, entry, trailer);
    }
}

void open_table_settle(struct open_table *t, struct log_offset offset)
{
    for (uint32_t i = 0; i < t->n && t->all[i].first < offset.v;) {
        if (t->all[i].end <= offset.v) {
            remove_open(t, &t->all[i]);
        } else {
            i++;
        }
    }
    if (t->unread_end <= offset.v) {
        t->unread_from = t->unread_end = 0;
    }
}

void open_table_skip(struct open_table *t, struct log_offset from, struct log_offset end)
{
    if (from.v >= end.v) {
        return;
    }
    if (open_table_is_complete(t)) {
        t->unread_from = from.v;
    }
    t->unread_end = end.v;
}

/* --- Encoding --- */

void open_table_encode(const struct open_table *t, struct bytes *out)
{
    assert(open_table_is_complete(t));
    bytes_put_le64(out, (uint64_t)t->markers_end);
    bytes_put_le32(out, t->n);
    bytes_put_le32(out, 0);
    for (uint32_t i = 0; i < t->n; i++) {
        const struct open_transaction *open = &t->all[i];
        assert(i == 0 || t->all[i - 1].first <= open->first);
        bytes_put_le64(out, (uint64_t)open->producer_id);
        bytes_put_le64(out, open->serial);
        bytes_put_le64(out, (uint64_t)open->first);
        bytes_put_le64(out, (uint64_t)open->end);
        bytes_put_le32(out, (uint32_t)open->next_sequence);
        bytes_put_le32(out, (uint16_t)open->epoch);
    }
}

static bool decode_open(struct open_table *t, struct cursor *c)
{
    struct open_transaction open = {0};
    open.producer_id = (int64_t)cursor_le64(c);
    open.serial = cursor_le64(c);
    open.first = (int64_t)cursor_le64(c);
    open.end = (int64_t)cursor_le64(c);
    open.next_sequence = (int32_t)cursor_le32(c);
    open.epoch = (int16_t)cursor_le16(c);
    int64_t first_min = t->n > 0 ? t->all[t->n - 1].first : 0;
    if (cursor_le16(c) != 0 || open.producer_id < 0 || open.serial == 0 || open.first < first_min ||
        open.end <= open.first || open.next_sequence < 0 || open.epoch < 0 ||
        open_table_find(t, open.producer_id) != NULL) {
        return false;
    }
    insert_open(t, &open);
    return true;
}

int open_table_decode(struct open_table *t, const void *data, size_t n, struct error *err)
{
    struct cursor c;
    cursor_init(&c, data, n);
    struct open_table fresh = {.markers_end = (int64_t)cursor_le64(&c)};
    uint32_t count = cursor_le32(&c), zero = cursor_le32(&c);
    bool is_good = cursor_ok(&c) && zero == 0 && fresh.markers_end >= 0 &&
                   cursor_left(&c) == (uint64_t)count * ENCODED_SIZE;
    if (is_good && open_table_reserve(&fresh, count) != 0) {
        open_table_close(&fresh);
        return error_set(err, WEIR_ENOMEM, "transactions: out of memory");
    }
    for (uint32_t i = 0; is_good && i < count; i++) {
        is_good = decode_open(&fresh, &c);
    }
    if (!is_good || !open_table_is_used(&fresh)) {
        open_table_close(&fresh);
        return error_set(err, WEIR_ECORRUPT, "transactions: malformed at byte %zu of %zu", c.pos,
                         n);
    }
    /* It does not say where the transactions of its markers began. */
    add_hold(fresh.holds, (struct hold){.stable = 0, .until = fresh.markers_end});
    open_table_close(t);
    *t = fresh;
    return 0;
}
