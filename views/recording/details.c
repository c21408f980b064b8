#include "views/recording/details.h"

#include <sys/param.h>

#include "views/recording/priv.h"
#include "views/statistics/priv.h"

#define LATE_COVER_MS 60000 /* a lease of 10 s, and 30 s for a record */

#define AHEAD_MS_MAX (INT64_C(36) * 3600 * 1000)

bool recording_date_valid(int64_t date_ms, int64_t now_ms)
{
    return date_ms >= DETAILS_DATE_MS_MIN && date_ms - AHEAD_MS_MAX <= now_ms;
}

int64_t recording_date_ms(struct views *views, const char *channel, uint64_t id)
{
    struct fold_txn *txn = NULL;
    Weir__RecordingDetails *details = NULL;
    if (lifecycle_read_begin(views, channel, &txn) != 0) {
        return 0;
    }
    const int rc = view_get(txn, KEY(recording_details, channel, id), &details);
    const int64_t date_ms = rc == 0 ? details->date_ms : 0;
    views_read_end(txn);
    return date_ms;
}

int64_t recording_shown_ms(struct views *views, const char *channel,
                           const struct lifecycle_broadcast *broadcast)
{
    const int64_t date_ms = recording_date_ms(views, channel, broadcast->id);
    return date_ms != 0 ? date_ms : broadcast->started_ms;
}

int recording_details_get(const struct recording *r, Weir__RecordingDetails **ret_details)
{
    return view_get(r->txn, KEY(recording_details, r->channel, r->id), ret_details);
}

int recording_views(const struct recording *r, uint64_t *ret_views)
{
    int64_t n = 0;
    int rc = view_get_number(r->txn, KEY(recording_view_counts, r->channel, r->id), &n);
    if (rc == 0) {
        *ret_views = (uint64_t)MAX(n, 0);
    }
    return rc;
}

/* --- The fold --- */

int recording_set_date(struct lifecycle_fold *f, uint64_t id, int64_t date_ms)
{
    Weir__RecordingDetails *details = NULL;
    const struct table_key *key = KEY(recording_details, f->name, id);
    int rc = view_get(f->txn, key, &details);
    if (rc != 0 || details->date_ms == date_ms) {
        return rc;
    }
    details->date_ms = date_ms;
    return view_put(f->txn, key, &details->base);
}

bool recording_edit_valid(const Weir__RecordingEdit *m, int64_t now_ms)
{
    const uint32_t known = DETAIL_DATE | DETAIL_DESCRIPTION | DETAIL_THUMBNAIL | DETAIL_CHAPTERS;
    const Weir__RecordingDetails *d = m->details;
    return m->which != 0 && (m->which & ~known) == 0 && d != NULL &&
           recording_date_valid(d->date_ms, now_ms) &&
           text_lines_valid(d->description, DETAILS_DESCRIPTION_MAX) && d->frame_ms >= 0 &&
           d->frame_ms <= RECORDING_MS_MAX;
}

int recording_store_details(struct lifecycle_fold *f, uint64_t id, const Weir__RecordingEdit *m)
{
    Weir__RecordingDetails *details = NULL;
    const struct table_key *key = KEY(recording_details, f->name, id);
    int rc = view_get(f->txn, key, &details);
    if (rc != 0) {
        return rc;
    }
    if ((m->which & DETAIL_DATE) != 0) {
        details->date_ms = m->details->date_ms;
    }
    if ((m->which & DETAIL_DESCRIPTION) != 0) {
        details->description = m->details->description;
    }
    if ((m->which & DETAIL_THUMBNAIL) != 0) {
        details->has_frame = m->details->has_frame;
        details->frame_ms = m->details->frame_ms;
        details->image = m->details->image;
    }
    return view_put(f->txn, key, &details->base);
}

int recording_fold_edit(struct lifecycle_fold *f, const Weir__RecordingEdit *m)
{
    struct recording r;
    if (!recording_edit_valid(m, f->record->append_ms)) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_of_record(f, m->broadcast_id, &r);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (r.deleted || recording_in_trash(&r)) {
        return VERDICT_NOT_FOUND;
    }
    if ((m->which & DETAIL_CHAPTERS) != 0) {
        rc = recording_replace_chapters(f, &r, m);
    }
    f->outcome->changed_track = (m->which & (DETAIL_CHAPTERS | DETAIL_THUMBNAIL)) != 0;
    return rc == VERDICT_OK ? recording_store_details(f, r.id, m) : rc;
}

/* A conversion may have named its cover, and be storing it now. It is then cancelled, and can't
 * erase the image itself. So the job waits until its lease and its last record have timed out. */
int recording_details_on_delete(const struct recording *r, int64_t now_ms)
{
    Weir__RecordingDetails *details = NULL;
    Weir__Task *task = NULL;
    int rc = recording_details_get(r, &details);
    if (rc != 0 || details->image == 0) {
        return rc;
    }
    rc = task_get(r->txn, TASK_ERASE_THUMBNAIL, r->channel, r->id, &task);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if (lifecycle_is_unfinished_upload(&r->broadcast)) {
        task->due_ms = now_ms + LATE_COVER_MS;
    }
    return task_put(r->txn, TASK_ERASE_THUMBNAIL, task);
}

static int add_to_count(struct fold_txn *txn, const struct table_key *key, int64_t more)
{
    int64_t n = 0;
    int rc = view_get_number(txn, key, &n);
    if (rc != 0) {
        return rc;
    }
    return view_put_number(txn, key, MAX(n, 0) + more);
}

/* A late record leaves nothing behind of a deleted recording or channel. */
int recording_fold_views(struct lifecycle_fold *f, const Weir__RecordingViews *m)
{
    int64_t sum = 0;
    if (m->n_broadcasts != m->n_views || m->n_views > DETAILS_COUNTED_MAX) {
        return VERDICT_MALFORMED;
    }
    for (size_t i = 0; i < m->n_views; i++) {
        const uint64_t id = m->broadcasts[i];
        int rc = view_find(f->txn, KEY(broadcast_summaries, f->name, id));
        if (rc == 0 && m->views[i] > 0) {
            sum += m->views[i];
            rc = add_to_count(f->txn, KEY(recording_view_counts, f->name, id), m->views[i]);
        }
        if (rc != 0 && rc != WEIR_ENOTFOUND) {
            return rc;
        }
    }
    if (sum == 0) {
        return VERDICT_NOT_FOUND;
    }
    const uint32_t month = statistics_month_of(f->record->append_ms);
    return add_to_count(f->txn, KEY(statistics_video_views, f->name, month), sum);
}
