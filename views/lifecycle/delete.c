/* Deletes a broadcast. The keys that list it are deleted first, so that it disappears at once. Its
 * segments follow, up to KEYS_MAX per record, because a record is folded in one loop iteration. The
 * sender repeats the record while the outcome reports more keys. Segments stay in the view until
 * the broadcast's last clip is deleted. Each table's row says when its entries go. */
#include <string.h>

#include "base/fault.h"
#include "proto/lifecycle.pb-c.h"
#include "views/captions/priv.h"
#include "views/ladder/priv.h"
#include "views/origin/priv.h"
#include "views/recording/details.h"
#include "views/recording/priv.h"
#include "views/schedule/priv.h"
#include "views/stage/recorded.h"
#include "views/statistics/priv.h"
#include "views/text.h"
#include "views/upload/priv.h"

#define KEYS_MAX      8192
#define VALUE_VERSION 1

/* Without clips, the sweep follows in the same record. It takes the limited tables. */
static int delete_at_once(const struct recording *r)
{
    int rc = 0;
    for (const struct view_table *const *t = lifecycle_tables; rc == 0 && *t != NULL; t++) {
        const struct deletion_rule *rule = &(*t)->with_broadcast;
        if (rule->time == DELETION_AT_ONCE && (!rule->is_limited || r->n_clips > 0)) {
            rc = view_delete_all(r->txn, KEY(**t, r->channel, r->id));
        }
    }
    return rc;
}

/* Deletes the rest, but at most KEYS_MAX entries of limited tables. 1: there are more. */
static int sweep(struct fold_txn *txn, const char *channel, uint64_t id)
{
    unsigned left = KEYS_MAX;
    bool has_more = false;
    int rc = 0;
    for (const struct view_table *const *t = lifecycle_tables; rc >= 0 && *t != NULL; t++) {
        if ((*t)->with_broadcast.is_limited) {
            rc = view_delete_some(txn, KEY(**t, channel, id), &left);
            has_more |= rc == 1;
        } else if ((*t)->with_broadcast.time == DELETION_AFTER_CLIPS) {
            rc = view_delete_all(txn, KEY(**t, channel, id));
        }
    }
    return rc < 0 ? rc : has_more;
}

static int put_deleted(struct fold_txn *txn, const char *channel, uint64_t id, bool more)
{
    struct bytes b;
    bytes_init(&b, 64);
    bytes_put_u8(&b, VALUE_VERSION);
    bytes_put_u8(&b, more);
    text_put(&b, channel);
    return view_put_bytes(txn, KEY(broadcast_deletions, id), &b);
}

static int deleted_decode(const uint8_t *value, size_t len, char ret_channel[NAME_LEN_MAX + 1],
                          bool *ret_more)
{
    struct cursor c;
    cursor_init(&c, value, len);
    uint8_t version = cursor_u8(&c);
    *ret_more = cursor_u8(&c) != 0;
    text_take(&c, ret_channel, NAME_LEN_MAX + 1);
    return cursor_ok(&c) && version == VALUE_VERSION ? 0 : WEIR_ECORRUPT;
}

int lifecycle_channel_of_deletion(const struct stored_key *kv, char ret_channel[NAME_LEN_MAX + 1])
{
    bool more = false;
    return deleted_decode(kv->value, kv->value_len, ret_channel, &more);
}

/* True when an earlier record deleted it and left some keys. */
static int is_partly_deleted(struct fold_txn *txn, const char *channel, uint64_t id)
{
    struct cursor value;
    char name[NAME_LEN_MAX + 1];
    bool more = false;
    int rc = view_read(txn, KEY(broadcast_deletions, id), &value);
    rc = rc == 0 ? deleted_decode(value.data, value.len, name, &more) : rc;
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? VERDICT_NOT_FOUND : rc;
    }
    return more && strcmp(name, channel) == 0 ? VERDICT_OK : VERDICT_NOT_FOUND;
}

int lifecycle_drop_segments(struct lifecycle_fold *f, uint64_t id)
{
    int rc = origins_on_drop(f, id);
    if (rc != 0) {
        return rc;
    }
    rc = sweep(f->txn, f->name, id);
    f->outcome->deleted = f->outcome->discards = true;
    f->outcome->more |= rc == 1;
    return rc < 0 ? rc : put_deleted(f->txn, f->name, id, rc == 1);
}

static int may_delete(struct lifecycle_fold *f, const struct lifecycle_broadcast *b,
                      const Weir__BroadcastDelete *m)
{
    Weir__ChannelLimits limits;
    if (lifecycle_is_unfinished_upload(b)) {
        return VERDICT_OK;
    }
    if (b->ended_ms == 0 || f->record->append_ms - b->ended_ms < m->min_age_ms) {
        return VERDICT_ORDER;
    }
    if (m->trash_offset != 0 && m->trash_offset != b->trash.offset &&
        fold_rules(f->txn) >= VIEW_RULES_9) {
        return VERDICT_FENCED;
    }
    if (m->limits_version == 0 || fold_rules(f->txn) < VIEW_RULES_7) {
        return VERDICT_OK;
    }
    int rc = recording_limits_get(f->txn, f->name, &limits);
    return rc == 0 && m->limits_version != limits.version + 1 ? VERDICT_FENCED : rc;
}

/* Removes everything but the segments. */
static int unlist(struct lifecycle_fold *f, struct recording *r)
{
    r->deleted = f->outcome->deleted = true;
    int rc = view_delete(f->txn, KEY(broadcast_order, f->name, r->broadcast.start_offset));
    rc = rc == 0 ? recording_details_on_delete(r, f->record->append_ms) : rc;
    rc = rc == 0 ? upload_source_on_delete(r) : rc;
    rc = rc == 0 ? delete_at_once(r) : rc;
    rc = rc == 0 ? ladder_cancel_task(r) : rc;
    rc = rc == 0 ? transcription_cancel_task(r) : rc;
    rc = rc == 0 ? recording_drop_pictures(r, 0, INT64_MAX) : rc;
    if (rc == 0 && lifecycle_is_upload(&r->broadcast)) {
        rc = upload_forget(f, r->id);
    }
    if (rc != 0 || fold_rules(f->txn) < VIEW_RULES_7) {
        return rc;
    }
    rc = event_link_on_delete(f->txn, f->name, &r->broadcast);
    if (rc != 0) {
        return rc;
    }
    rc = captions_on_delete(r);
    if (rc != 0) {
        return rc;
    }
    rc = recording_drop_export(r, f->record->offset);
    return rc == 0 ? recording_removed(f, r) : rc;
}

int lifecycle_fold_delete(struct lifecycle_fold *f, const Weir__BroadcastDelete *m)
{
    struct recording r;
    if (m->min_age_ms < 0) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_of_record(f, m->broadcast_id, &r);
    if (rc < 0 || fault_on("removal_ignored_here")) {
        return rc;
    }
    if (r.deleted) {
        rc = is_partly_deleted(f->txn, f->name, r.id);
    } else {
        rc = may_delete(f, &r.broadcast, m);
        rc = rc == 0 ? statistics_on_delete(f, &r.broadcast) : rc;
        rc = rc == 0 ? unlist(f, &r) : rc;
        const bool is_deliberate = !m->has_expired || r.broadcast.trash.offset != 0;
        if (rc == 0 && is_deliberate) {
            rc = copies_on_delete(f, r.id);
        }
        if (rc == 0 && is_deliberate) {
            rc = appearances_on_delete(&r);
        }
    }
    return rc == 0 && r.n_clips == 0 ? lifecycle_drop_segments(f, r.id) : rc;
}

/* --- Query --- */

struct deleted_walk {
    lifecycle_deleted_cb cb;
    void *data;
};

static int walk_deleted(void *data, const struct stored_key *kv)
{
    const struct deleted_walk *w = data;
    char channel[NAME_LEN_MAX + 1];
    bool more = false;
    int rc = deleted_decode(kv->value, kv->value_len, channel, &more);
    return rc == 0 ? w->cb(w->data, channel, (uint64_t)stored_number(kv, "broadcast"), more) : rc;
}

int lifecycle_deleted(struct views *views, uint32_t partition, uint64_t after,
                      lifecycle_deleted_cb cb, void *data)
{
    struct deleted_walk w = {cb, data};
    const struct view_range range = {KEY(broadcast_deletions), KEY(broadcast_deletions, after),
                                     .skip_from = true};
    return views_scan_range(views, VIEW_LIFECYCLE, partition, range, walk_deleted, &w);
}

struct listed_page {
    lifecycle_listed_cb cb;
    void *data;
};

static int page_one(void *data, const struct stored_key *kv)
{
    const struct listed_page *p = data;
    struct lifecycle_broadcast b;
    int rc = lifecycle_decode_broadcast(kv->value, kv->value_len, &b);
    return rc == 0 ? p->cb(p->data, stored_text(kv, "channel"), &b) : rc;
}

int lifecycle_listed(struct views *views, struct lifecycle_place *place, unsigned max,
                     lifecycle_listed_cb cb, void *data)
{
    struct lifecycle_page page = {place, max, page_one, &(struct listed_page){cb, data}};
    return lifecycle_page_scan_all(views, KEY(broadcast_summaries), &page);
}

int lifecycle_listed_of(struct views *views, const char *channel, struct lifecycle_place *place,
                        unsigned max, lifecycle_listed_cb cb, void *data)
{
    struct lifecycle_page page = {place, max, page_one, &(struct listed_page){cb, data}};
    place->partition = views_partition(views, VIEW_LIFECYCLE, channel);
    return lifecycle_page_scan(views, KEY(broadcast_summaries, channel), &page);
}
