/* Counts a channel's subscriptions that run at a given time, without reading them: a tree of counts
 * by expiry time.
 *
 *   level   span of one count
 *   0       1 ms
 *   1       1.02 s
 *   2       17.5 min
 *   3       12.4 days; the root has as many of these as there are
 *
 * A change updates one count per level. The count after a moment is the sum of the later siblings
 * of the spans around it. These are at most 1023 counts a level, and few of the small spans
 * exist. */

#include "views/ledger/state.h"

#define LEVELS     4
#define LEVEL_BITS 10

/* Adds or subtracts 1; a count of 0 is not stored. */
static int count_add(struct fold_txn *txn, const char *channel, unsigned level, int64_t expires_ms,
                     int by)
{
    uint64_t span = (uint64_t)expires_ms >> (level * LEVEL_BITS);
    const struct table_key *key = KEY(ledger_expiry_counts, channel, level, span);
    int64_t count = -1;
    int rc = view_get_number(txn, key, &count);
    if (rc != 0) {
        return rc;
    }
    if (by < 0 && count <= 1) {
        return count == 1 ? view_delete(txn, key) : WEIR_ECORRUPT;
    }
    return view_put_number(txn, key, count < 0 ? 1 : count + by);
}

int ledger_count_move(struct fold_txn *txn, const char *channel, int64_t old_ms, int64_t new_ms)
{
    int rc = 0;
    for (unsigned level = 0; level < LEVELS && rc == 0 && old_ms != new_ms; level++) {
        rc = old_ms >= 0 ? count_add(txn, channel, level, old_ms, -1) : 0;
        if (rc == 0 && new_ms >= 0) {
            rc = count_add(txn, channel, level, new_ms, 1);
        }
    }
    return rc;
}

struct count_walk {
    uint64_t last; /* span */
    uint64_t n;
};

static int walk_count(void *data, const struct stored_key *kv)
{
    struct count_walk *w = data;
    if (kv->value_len != 8) {
        return WEIR_ECORRUPT;
    }
    if ((uint64_t)stored_number(kv, "span") > w->last) {
        return 1;
    }
    w->n += load_be64(kv->value);
    return 0;
}

int ledger_count_after(struct fold_txn *txn, const char *channel, int64_t after_ms, uint64_t *ret_n)
{
    struct count_walk w = {0};
    uint64_t after = after_ms < 0 ? 0 : (uint64_t)after_ms;
    for (unsigned level = 0; level < LEVELS; level++) {
        uint64_t span = after >> (level * LEVEL_BITS);
        w.last = level + 1 == LEVELS ? UINT64_MAX : span | ((1u << LEVEL_BITS) - 1);
        const struct view_range later = {KEY(ledger_expiry_counts, channel, level),
                                         .from =
                                             KEY(ledger_expiry_counts, channel, level, span + 1)};
        int rc = view_scan_range(txn, later, walk_count, &w);
        if (rc < 0) {
            return rc;
        }
    }
    *ret_n = w.n;
    return 0;
}
