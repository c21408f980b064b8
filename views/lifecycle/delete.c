/* Deletes a broadcast. The keys that list it are deleted first, so that it disappears at once. Its
 * segments follow, up to KEYS_MAX per record, because a record is folded in one loop iteration. The
 * sender repeats the record while the outcome reports more keys. Segments stay in the view until
 * the broadcast's last clip is deleted.
 *
 *   'x' broadcast8    a deleted broadcast: u8 1, u8 more, channel */
#include <string.h>

#include "base/fault.h"
#include "proto/lifecycle.pb-c.h"
#include "views/captions/priv.h"
#include "views/recording/priv.h"
#include "views/statistics/priv.h"
#include "views/text.h"
#include "views/upload/priv.h"

#define KEYS_MAX      8192
#define VALUE_VERSION 1

/* Deletes up to KEYS_MAX keys. 1: there are more. */
static int sweep(struct fold_txn *txn, const char *channel, uint64_t id)
{
    static const char kinds[] = {'i', 'r', 'd', 's'};
    unsigned left = KEYS_MAX;
    int rc = 0;
    for (unsigned i = 0; i < sizeof(kinds) && rc == 0; i++) {
        struct view_key k = lifecycle_key_broadcast(kinds[i], channel, id);
        rc = value_delete_some(txn, &k, &left);
    }
    return rc;
}

static struct view_key deleted_key(uint64_t id)
{
    struct view_key k;
    view_key_init(&k, 'x');
    view_key_number(&k, (int64_t)id);
    return k;
}

static int put_deleted(struct fold_txn *txn, const char *channel, uint64_t id, bool more)
{
    struct view_key k = deleted_key(id);
    struct bytes b;
    bytes_init(&b, 64);
    bytes_put_u8(&b, VALUE_VERSION);
    bytes_put_u8(&b, more);
    text_put(&b, channel);
    return value_put_bytes(txn, &k, &b);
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

/* True when an earlier record deleted it and left some keys. */
static int is_partly_deleted(struct fold_txn *txn, const char *channel, uint64_t id)
{
    struct view_key k = deleted_key(id);
    const uint8_t *value = NULL;
    size_t len = 0;
    char name[NAME_LEN_MAX + 1];
    bool more = false;
    int rc = fold_read(txn, k.data, k.len, &value, &len);
    rc = rc == 0 ? deleted_decode(value, len, name, &more) : rc;
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? VERDICT_NOT_FOUND : rc;
    }
    return more && strcmp(name, channel) == 0 ? VERDICT_OK : VERDICT_NOT_FOUND;
}

int lifecycle_drop_segments(struct lifecycle_fold *f, uint64_t id)
{
    int rc = sweep(f->txn, f->name, id);
    f->outcome->deleted = f->outcome->discards = true;
    f->outcome->more = rc == 1;
    return rc < 0 ? rc : put_deleted(f->txn, f->name, id, f->outcome->more);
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
    struct view_key k = lifecycle_key_broadcast('n', f->name, (uint64_t)r->broadcast.start_offset);
    r->deleted = f->outcome->deleted = true;
    int rc = fold_delete(f->txn, k.data, k.len);
    for (const char *kind = r->n_clips > 0 ? "bjmi" : "bjm"; rc == 0 && *kind != '\0'; kind++) {
        rc = recording_drop_keys(r, *kind);
    }
    rc = rc == 0 ? recording_drop_pictures(r, 0, INT64_MAX) : rc;
    if (rc == 0 && lifecycle_is_upload(&r->broadcast)) {
        rc = upload_forget(f, r->id);
    }
    if (rc != 0 || fold_rules(f->txn) < VIEW_RULES_7) {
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
    int rc =
        kv->key_len == 9 ? deleted_decode(kv->value, kv->value_len, channel, &more) : WEIR_ECORRUPT;
    return rc == 0 ? w->cb(w->data, channel, load_be64(kv->key + 1), more) : rc;
}

int lifecycle_deleted(struct views *views, uint32_t partition, uint64_t after,
                      lifecycle_deleted_cb cb, void *data)
{
    struct deleted_walk w = {cb, data};
    if (after == UINT64_MAX) {
        return 0;
    }
    struct view_key from = deleted_key(after + 1);
    return views_scan(views, VIEW_LIFECYCLE, partition, &from, 1, false, walk_deleted, &w);
}

struct listed_page {
    struct lifecycle_place *place;
    unsigned left;
    lifecycle_listed_cb cb;
    void *data;
};

static int page_one(void *data, const struct stored_key *kv)
{
    struct listed_page *p = data;
    struct lifecycle_place *place = p->place;
    struct lifecycle_broadcast b;
    char channel[NAME_LEN_MAX + 1] = "";
    if (kv->key_len == place->key_len && memcmp(kv->key, place->key, kv->key_len) == 0) {
        return 0; /* the last page ended here */
    }
    if (p->left == 0) {
        return 1;
    }
    if (kv->key_len < 1 + 1 + 8 || kv->key_len - 10 > NAME_LEN_MAX) {
        return WEIR_ECORRUPT;
    }
    memcpy(channel, kv->key + 1, kv->key_len - 10);
    int rc = lifecycle_decode_broadcast(kv->value, kv->value_len, &b);
    rc = rc == 0 ? p->cb(p->data, channel, &b) : rc;
    if (rc == 0) {
        p->left--;
        place->key_len = (unsigned)kv->key_len;
        memcpy(place->key, kv->key, kv->key_len);
    }
    return rc;
}

int lifecycle_listed(struct views *views, struct lifecycle_place *place, unsigned max,
                     lifecycle_listed_cb cb, void *data)
{
    struct listed_page p = {place, max, cb, data};
    for (; place->partition < views_partitions(views, VIEW_LIFECYCLE); place->partition++) {
        struct fold_txn *txn = NULL;
        int rc = views_read_begin(views, VIEW_LIFECYCLE, place->partition, &txn);
        if (rc == 0) {
            size_t from_len = place->key_len > 0 ? place->key_len : 1;
            uint8_t from[sizeof(place->key)] = {'b'};
            memcpy(from, place->key_len > 0 ? place->key : from, from_len);
            rc = fold_scan_from(txn, "b", 1, from, from_len, false, page_one, &p);
            views_read_end(txn);
        }
        if (rc != 0) {
            return rc;
        }
        place->key_len = 0;
    }
    return 0;
}
