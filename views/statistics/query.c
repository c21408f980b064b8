/* Reads the sums. Those of a running broadcast get the time since its last count added. */
#include "views/statistics/priv.h"

struct walk {
    const struct lifecycle_channel *live; /* may be NULL */
    statistics_broadcast_cb cb;
    void *data;
};

static int walk_one(void *data, const struct stored_key *kv)
{
    const struct walk *w = data;
    struct statistics_broadcast s;
    int rc = statistics_broadcast_decode(stored_number(kv, "offset"), kv->value, kv->value_len, &s);
    if (rc != 0) {
        return rc;
    }
    if (w->live != NULL && w->live->broadcast.id == s.id) {
        statistics_sums_add(&s.sums, s.counted_ms, statistics_active_ms(w->live), s.viewers);
    }
    return w->cb(w->data, &s);
}

int statistics_broadcasts(struct views *views, const char *channel, int64_t start_offset,
                          statistics_broadcast_cb cb, void *data)
{
    struct walk w = {lifecycle_live(views, channel), cb, data};
    const struct view_range range = {
        KEY(statistics_by_broadcast, channel),
        KEY(statistics_by_broadcast, channel, (uint64_t)start_offset - 1), .reverse = true};
    return start_offset > 0 ? lifecycle_scan(views, range, walk_one, &w) : 0;
}

static int add_running(struct fold_txn *txn, const struct lifecycle_channel *live, uint32_t month,
                       struct statistics_sums *sums)
{
    struct statistics_broadcast s;
    int rc = statistics_broadcast_get(txn, live->name, live->broadcast.start_offset, &s);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    const int64_t start_ms = statistics_month_start_ms(month);
    const int64_t end_ms = statistics_month_start_ms(month + 1);
    const int64_t active_ms = statistics_active_ms(live);
    statistics_sums_add(sums, s.counted_ms > start_ms ? s.counted_ms : start_ms,
                        active_ms < end_ms ? active_ms : end_ms, s.viewers);
    return 0;
}

int statistics_month(struct views *views, const char *channel, uint32_t month,
                     struct statistics_month *ret_month)
{
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    struct fold_txn *txn = NULL;
    struct statistics_month m;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = statistics_month_get(txn, channel, month, &m);
    if (rc == 0) {
        rc = view_read_number(txn, KEY(statistics_video_views, channel, month), &m.video_views);
        rc = rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    if (rc == 0 && live != NULL) {
        rc = add_running(txn, live, month, &m.sums);
    }
    views_read_end(txn);
    if (rc == 0) {
        *ret_month = m;
    }
    return rc;
}

uint32_t statistics_viewers_now(struct views *views, const char *channel)
{
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    struct fold_txn *txn = NULL;
    struct statistics_broadcast s;
    if (live == NULL || lifecycle_read_begin(views, channel, &txn) != 0) {
        return 0;
    }
    int rc = statistics_broadcast_get(txn, channel, live->broadcast.start_offset, &s);
    views_read_end(txn);
    return rc == 0 ? s.viewers : 0;
}
