/* What a channel may keep, and the list of what was removed. */
#include "views/recording/priv.h"

int recording_limits_get(struct fold_txn *txn, const char *channel, Weir__ChannelLimits *ret_limits)
{
    Weir__ChannelLimits *stored = NULL;
    int rc = view_get(txn, KEY(recording_quotas, channel), &stored);
    *ret_limits = rc == 0 ? *stored : (Weir__ChannelLimits)WEIR__CHANNEL_LIMITS__INIT;
    return rc;
}

int recording_fold_limits(struct lifecycle_fold *f, const Weir__ChannelLimits *m)
{
    Weir__ChannelLimits l;
    int rc = recording_limits_get(f->txn, f->name, &l);
    l.retain_days = (m->which & LIMIT_DAYS) != 0 ? m->retain_days : l.retain_days;
    l.retain_mib = (m->which & LIMIT_MIB) != 0 ? m->retain_mib : l.retain_mib;
    l.quota_mib = (m->which & LIMIT_QUOTA) != 0 ? m->quota_mib : l.quota_mib;
    l.no_clips = (m->which & LIMIT_CLIPS) != 0 ? m->no_clips : l.no_clips;
    l.version++;
    return rc == 0 ? view_put(f->txn, KEY(recording_quotas, f->name), &l.base) : rc;
}

uint64_t recording_limit_bytes(const Weir__ChannelLimits *l, uint32_t site_quota_mib)
{
    uint64_t mib = l->quota_mib != 0 ? l->quota_mib : site_quota_mib;
    return (l->retain_mib != 0 && (mib == 0 || l->retain_mib < mib) ? l->retain_mib : mib) << 20;
}

int recording_limits(struct views *views, const char *channel, Weir__ChannelLimits *ret_limits)
{
    struct fold_txn *txn = NULL;
    weir__channel_limits__init(ret_limits);
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc == 0) {
        rc = recording_limits_get(txn, channel, ret_limits);
        views_read_end(txn);
    }
    return rc;
}

int recording_note_removal(struct lifecycle_fold *f, uint64_t broadcast)
{
    return view_set(f->txn, KEY(recording_removal_log, f->record->append_ms, broadcast, f->name),
                    true);
}

struct removals {
    recording_removal_cb cb;
    void *data;
};

static int visit_removal(void *data, const struct stored_key *kv)
{
    const struct removals *w = data;
    return w->cb(w->data, stored_number(kv, "ms"), stored_text(kv, "channel"),
                 (uint64_t)stored_number(kv, "broadcast"));
}

int recording_removals(struct views *views, uint32_t partition, int64_t from_ms,
                       recording_removal_cb cb, void *data)
{
    struct removals w = {cb, data};
    const struct view_range range = {.prefix = KEY(recording_removal_log),
                                     .from = KEY(recording_removal_log, from_ms)};
    return views_scan_range(views, VIEW_LIFECYCLE, partition, range, visit_removal, &w);
}
