#include "views/recording/details.h"

#include "views/recording/priv.h"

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

int recording_fold_edit(struct lifecycle_fold *f, const Weir__RecordingEdit *m)
{
    struct recording r;
    if (m->which != DETAIL_DATE || m->details == NULL ||
        !recording_date_valid(m->details->date_ms, f->record->append_ms)) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_of_record(f, m->broadcast_id, &r);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (r.deleted || recording_in_trash(&r)) {
        return VERDICT_NOT_FOUND;
    }
    return recording_set_date(f, r.id, m->details->date_ms);
}
