/* The trash. A recording in it stays stored like any other, so its replicas are repaired and backed
 * up. Only the queries for viewers omit it. */
#include "views/captions/priv.h"
#include "views/ladder/priv.h"
#include "views/origin/priv.h"
#include "views/recording/priv.h"

bool recording_in_trash(const struct recording *r)
{
    return !r->deleted && r->broadcast.trash.offset != 0;
}

int recording_apply_served(const struct recording *r, uint32_t rendition,
                           struct lifecycle_segment *s)
{
    int rc = recording_apply(r, rendition, s);
    if (rc != 0 || s->removed || !recording_in_trash(r)) {
        return rc;
    }
    rc = recording_in_clip(r, s->start_us);
    s->removed = rc != 1;
    return rc < 0 ? rc : 0;
}

/* --- The fold --- */

/* A finished export stays. One that is being made can't read the recording any more. */
static int stop_export(struct lifecycle_fold *f, struct recording *r)
{
    Weir__Task *task = NULL;
    int rc = recording_task(r, TASK_EXPORT, &task);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    f->outcome->discards = true;
    rc = recording_drop_export(r, f->record->offset);
    return rc == 0 ? recording_save(r) : rc;
}

static int put(struct lifecycle_fold *f, struct recording *r, const Weir__BroadcastTrash *m)
{
    struct lifecycle_trash *trash = &r->broadcast.trash;
    if (r->broadcast.ended_ms == 0) {
        return VERDICT_ORDER;
    }
    if (recording_in_trash(r) && (trash->by_staff || !m->by_staff)) {
        return VERDICT_EXISTS;
    }
    *trash = (struct lifecycle_trash){.offset = f->record->offset,
                                      .since_ms = f->record->append_ms,
                                      .until_ms = f->record->append_ms + m->keep_ms,
                                      .by_staff = m->by_staff};
    text_copy(trash->by, sizeof(trash->by), m->by);
    int rc = view_set(r->txn, KEY(recording_trash, r->channel, r->id), true);
    rc = rc == 0 ? stop_export(f, r) : rc;
    rc = rc == 0 ? ladder_cancel_task(r) : rc;
    rc = rc == 0 ? transcription_cancel_task(r) : rc;
    return rc == 0 ? recording_note_removal(f, r->id) : rc;
}

static int restore(struct recording *r, const Weir__BroadcastTrash *m)
{
    if (!recording_in_trash(r)) {
        return VERDICT_EXISTS;
    }
    if (r->broadcast.trash.by_staff && !m->by_staff) {
        return VERDICT_FENCED;
    }
    r->broadcast.trash = (struct lifecycle_trash){0};
    const int rc = view_delete(r->txn, KEY(recording_trash, r->channel, r->id));
    return rc == 0 ? transcription_resume(r) : rc;
}

int recording_fold_trash(struct lifecycle_fold *f, const Weir__BroadcastTrash *m)
{
    struct recording r;
    if (!text_is_word(m->by, 0, NAME_LEN_MAX)) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_of_record(f, m->broadcast_id, &r);
    if (rc != 0) {
        return rc;
    }
    if (r.deleted) {
        return VERDICT_NOT_FOUND;
    }
    rc = m->restore ? restore(&r, m) : put(f, &r, m);
    if (rc != 0) {
        return rc;
    }
    f->outcome->removed = true;
    rc = origins_on_trash(f, r.id, !m->restore);
    return rc == 0 ? lifecycle_put_broadcast(f->txn, f->name, &r.broadcast) : rc;
}

/* --- Query --- */

struct walk {
    lifecycle_listed_cb cb;
    void *data;
};

static int visit(void *data, const struct stored_key *kv)
{
    const struct walk *w = data;
    struct lifecycle_broadcast b;
    const char *channel = stored_text(kv, "channel");
    const uint64_t id = (uint64_t)stored_number(kv, "broadcast");
    int rc = lifecycle_read_broadcast(kv->txn, channel, id, &b);
    return rc == 0 ? w->cb(w->data, channel, &b) : rc;
}

int recordings_in_trash(struct views *views, const char *after_channel, uint64_t after_id,
                        bool only, lifecycle_listed_cb cb, void *data)
{
    struct walk w = {.cb = cb, .data = data};
    const struct table_key *after = KEY(recording_trash, after_channel, after_id);
    struct view_range range = {KEY_PREFIX(after, only ? 1 : 0), after, .skip_from = true};
    uint32_t first = 0, end = views_partitions(views, VIEW_LIFECYCLE);
    if (end == 0) {
        return WEIR_EUNAVAILABLE;
    }
    if (after_channel[0] != '\0' || only) {
        if (!name_valid(after_channel)) {
            return WEIR_EINVAL;
        }
        first = views_partition(views, VIEW_LIFECYCLE, after_channel);
    }
    if (only) {
        return lifecycle_scan(views, range, visit, &w);
    }
    int rc = 0;
    for (uint32_t i = first; rc == 0 && i < end; i++) {
        if (views_hold(views, VIEW_LIFECYCLE, i)) {
            rc = views_scan_range(views, VIEW_LIFECYCLE, i, range, visit, &w);
        }
        range.from = NULL;
    }
    return rc;
}
