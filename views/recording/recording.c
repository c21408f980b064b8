/* The stored state of a recording. */
#include <inttypes.h>
#include <stdio.h>

#include "views/ladder/priv.h"
#include "views/recording/priv.h"

enum {
    IN_BUCKET = 1,
    MOVED = 2,
    CONVERTED = 4,
    HAS_GAPS = 8,
    HAS_CUTS_AHEAD = 16,
    HAS_LADDER = 32
};

struct recording_actor recording_actor(uint64_t broadcast, const struct view_table *table)
{
    struct recording_actor a;
    (void)snprintf(a.name, sizeof(a.name), "%016" PRIx64 "%c", broadcast, table->tag[0]);
    return a;
}

void recording_span_put(struct bytes *b, const struct recording_span *span)
{
    for (unsigned i = 0; i < 2; i++) {
        const struct recording_point *p = i == 0 ? &span->from : &span->to;
        bytes_put_be64(b, (uint64_t)p->msn);
        bytes_put_be64(b, (uint64_t)p->us);
        bytes_put_be64(b, (uint64_t)p->position_us);
        bytes_put_be64(b, (uint64_t)p->byte);
    }
}

void recording_span_take(struct cursor *c, struct recording_span *ret_span)
{
    for (unsigned i = 0; i < 2; i++) {
        struct recording_point *p = i == 0 ? &ret_span->from : &ret_span->to;
        p->msn = (int64_t)cursor_be64(c);
        p->us = (int64_t)cursor_be64(c);
        p->position_us = (int64_t)cursor_be64(c);
        p->byte = (int64_t)cursor_be64(c);
    }
}

int recording_save(const struct recording *r)
{
    struct bytes b;
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    uint8_t flags = 0;
    if (r->in_bucket) {
        flags |= IN_BUCKET;
    }
    if (r->moved) {
        flags |= MOVED;
    }
    if (r->video_bytes > 0) {
        flags |= CONVERTED;
    }
    if (r->has_gaps) {
        flags |= HAS_GAPS;
    }
    if (r->n_ahead > 0) {
        flags |= HAS_CUTS_AHEAD;
    }
    if (r->ladder.exists) {
        flags |= HAS_LADDER;
    }
    bytes_put_u8(&b, flags);
    bytes_put_be64(&b, (uint64_t)r->version);
    bytes_put_be64(&b, (uint64_t)r->n_clips);
    bytes_put_be64(&b, (uint64_t)r->cut_bytes);
    bytes_put_be64(&b, (uint64_t)r->export_epoch);
    bytes_put_be64(&b, (uint64_t)r->index_bytes);
    if (r->video_bytes > 0) {
        bytes_put_be64(&b, (uint64_t)r->video_bytes);
    }
    if (r->n_ahead > 0) {
        recording_cuts_ahead_put(&b, r);
    }
    for (unsigned i = 0; i < r->n_cuts; i++) {
        recording_span_put(&b, &r->cuts[i]);
    }
    return view_put_bytes(r->txn, KEY(recording_edits, r->channel, r->id), &b);
}

static int decode(struct recording *r, struct cursor c)
{
    uint8_t flags = cursor_u8(&c);
    r->in_bucket = (flags & IN_BUCKET) != 0;
    r->moved = (flags & MOVED) != 0;
    r->version = (int64_t)cursor_be64(&c);
    r->n_clips = (int64_t)cursor_be64(&c);
    r->cut_bytes = (int64_t)cursor_be64(&c);
    r->export_epoch = (int64_t)cursor_be64(&c);
    r->index_bytes = (int64_t)cursor_be64(&c);
    r->video_bytes = (flags & CONVERTED) != 0 ? (int64_t)cursor_be64(&c) : 0;
    r->has_gaps = (flags & HAS_GAPS) != 0;
    r->ladder.exists = (flags & HAS_LADDER) != 0;
    int rc = (flags & HAS_CUTS_AHEAD) != 0 ? recording_cuts_ahead_take(&c, r) : 0;
    if (rc != 0) {
        return rc;
    }
    r->n_cuts = (unsigned)(cursor_left(&c) / RECORDING_SPAN_BYTES);
    r->cuts = fold_alloc(r->txn, (r->n_cuts + 1) * sizeof(*r->cuts));
    if (r->cuts == NULL) {
        return WEIR_ENOMEM;
    }
    for (unsigned i = 0; i < r->n_cuts; i++) {
        recording_span_take(&c, &r->cuts[i]);
    }
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

int recording_load(struct fold_txn *txn, const char *channel, uint64_t id, struct recording *r)
{
    struct cursor value;
    *r = (struct recording){.txn = txn, .channel = channel, .id = id};
    int rc = lifecycle_read_broadcast(txn, channel, id, &r->broadcast);
    r->deleted = rc == WEIR_ENOTFOUND;
    rc = rc == 0 || r->deleted ? view_read(txn, KEY(recording_edits, channel, id), &value) : rc;
    if (rc == WEIR_ENOTFOUND && !r->deleted) {
        return 0;
    }
    rc = rc == 0 ? decode(r, value) : rc;
    if (rc == 0 && r->ladder.exists) {
        rc = ladder_load(r);
    }
    return rc == 0 && r->has_gaps ? recording_load_gaps(r) : rc;
}

bool recording_has_moved(const struct recording *r, uint32_t rendition)
{
    return r->moved &&
           (rendition >= LIFECYCLE_RENDITIONS_MAX || (r->ladder.on_disks >> rendition & 1) == 0);
}

int recording_of_record(struct lifecycle_fold *f, uint64_t id, struct recording *ret)
{
    f->outcome->broadcast = id;
    int rc = recording_load(f->txn, f->name, id, ret);
    if (rc == 0 && lifecycle_is_unfinished_upload(&ret->broadcast)) {
        return VERDICT_NOT_FOUND;
    }
    return recording_verdict(rc);
}

int recording_removed(struct lifecycle_fold *f, struct recording *r)
{
    r->version = f->record->offset;
    f->outcome->removed = f->outcome->discards = true;
    int rc = r->in_bucket ? recording_request(r, TASK_BUCKET, true) : 0;
    rc = rc == 0 ? recording_note_removal(f, r->id) : rc;
    return rc == 0 ? recording_save(r) : rc;
}

int recording_open(struct views *views, const char *channel, uint64_t id, struct recording *r)
{
    *r = (struct recording){0};
    int rc = lifecycle_read_begin(views, channel, &r->txn);
    rc = rc == 0 ? recording_load(r->txn, channel, id, r) : rc;
    if (rc != 0) {
        recording_close(r);
    }
    return rc;
}

int recording_open_listed(struct views *views, const char *channel, uint64_t id,
                          struct recording *r)
{
    int rc = recording_open(views, channel, id, r);
    if (rc == 0 &&
        (r->deleted || recording_in_trash(r) || lifecycle_is_unfinished_upload(&r->broadcast))) {
        recording_close(r);
        return WEIR_ENOTFOUND;
    }
    return rc;
}

void recording_close(struct recording *r)
{
    if (r->txn != NULL) {
        views_read_end(r->txn);
    }
    r->txn = NULL;
    r->n_cuts = r->n_ahead = r->n_gaps = 0;
}

bool recording_supported(const struct views *views, const char *channel)
{
    return views_support(views, VIEW_LIFECYCLE, channel, VIEW_RULES_7);
}
