/* Counts a channel's subscriptions that run at a given time, without reading them: a tree of counts
 * by expiry time.
 *
 *   level   span of one count        key 'n' channel u8 level u64 expiry >> shift
 *   0       1 ms
 *   1       1.02 s
 *   2       17.5 min
 *   3       12.4 days; the root has as many of these as there are
 *
 * A change updates one count per level. The count after a moment is the sum of the later siblings
 * of the spans around it. These are at most 1023 counts a level, and few of the small spans
 * exist. */
#include <string.h>

#include "views/ledger/state.h"

#define LEVELS     4
#define LEVEL_BITS 10

static void count_key(struct view_key *k, const char *channel, unsigned level)
{
    view_key_begin(k, 'n', channel);
    view_key_u8(k, level);
}

/* Adds or subtracts 1; a count of 0 is not stored. */
static int count_add(struct fold_txn *txn, const char *channel, unsigned level, int64_t expires_ms,
                     int by)
{
    struct view_key k;
    const uint8_t *value = NULL;
    size_t len = 0;
    uint8_t n[8];
    count_key(&k, channel, level);
    view_key_number(&k, (int64_t)((uint64_t)expires_ms >> (level * LEVEL_BITS)));
    int rc = fold_read(txn, k.data, k.len, &value, &len);
    if ((rc != 0 && rc != WEIR_ENOTFOUND) || (rc == 0 && len != sizeof(n))) {
        return rc != 0 ? rc : WEIR_ECORRUPT;
    }
    uint64_t count = rc == 0 ? load_be64(value) : 0;
    if (by < 0 && count <= 1) {
        return count == 1 ? fold_delete(txn, k.data, k.len) : WEIR_ECORRUPT;
    }
    store_be64(n, by < 0 ? count - 1 : count + 1);
    return fold_put(txn, k.data, k.len, n, sizeof(n));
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
    int rc;
};

static int walk_count(void *data, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct count_walk *w = data;
    if (key_len < 8 || value_len != 8) {
        w->rc = WEIR_ECORRUPT;
        return 1;
    }
    if (load_be64(key + key_len - 8) > w->last) {
        return 1;
    }
    w->n += load_be64(value);
    return 0;
}

int ledger_count_after(struct fold_txn *txn, const char *channel, int64_t after_ms, uint64_t *ret_n)
{
    struct count_walk w = {0};
    uint64_t after = after_ms < 0 ? 0 : (uint64_t)after_ms;
    for (unsigned level = 0; level < LEVELS && w.rc == 0; level++) {
        struct view_key prefix, from;
        uint64_t span = after >> (level * LEVEL_BITS);
        w.last = level + 1 == LEVELS ? UINT64_MAX : span | ((1u << LEVEL_BITS) - 1);
        count_key(&prefix, channel, level);
        from = prefix;
        view_key_number(&from, (int64_t)(span + 1));
        int rc = fold_scan_from(txn, prefix.data, prefix.len, from.data, from.len, false,
                                walk_count, &w);
        w.rc = rc < 0 ? rc : w.rc;
    }
    *ret_n = w.n;
    return w.rc;
}
