/* The pass of a share. It stores no records. It reads its partition of `lifecycle` only to learn
 * which channels have changed; media.c does the rest. */
#include <sys/param.h>

#include "clients/backup/writer_priv.h"
#include "views/views.h"

static int note_channels(void *w, const uint8_t *batch, const struct entry_info *info)
{
    struct batch_iter it;
    struct batch_record r;
    if (batch_iter_init(&it, batch, info->size, NULL) != 0) {
        media_note_all(w);
        return 0;
    }
    while (batch_iter_next(&it, &r, NULL) == 1) {
        if (r.key_len > 0) {
            media_note_channel(w, r.key, (size_t)r.key_len);
        }
    }
    return 0;
}

static int find_changes(struct writer *w, struct error *err)
{
    struct stream s = {.p.partition = w->m.share};
    struct source_range range = {.topic = s.p.topic, .partition = s.p.partition};
    (void)snprintf(s.p.topic, sizeof(s.p.topic), "%s", view_topic_names[VIEW_LIFECYCLE]);
    int rc = w->o.source->ops->bounds(w->o.source, &range, 1, err);
    if (rc == 0) {
        rc = stream_take_bounds(w, &s, &range, err);
    }
    if (rc != 0) {
        return rc;
    }
    const int64_t from = w->share.read_to;
    w->share.read_to = s.log_end;
    if (w->checked && from >= s.log_start) {
        rc = copy_each_batch(w, &s, from, s.log_end, note_channels, w, err);
        if (rc != WEIR_ERANGE) {
            return rc;
        }
    }
    media_note_all(w); /* trimming does not wait for a share */
    return 0;
}

int share_pass(struct writer *w, struct error *err)
{
    const struct summary *records = w->o.records;
    int rc = writer_load(w, records->cluster_id, err);
    const int64_t time_ms = MAX(writer_now_ms(w), w->m.newest_ms + 1);
    if (rc == 0) {
        rc = find_changes(w, err);
    }
    if (rc == 0) {
        rc = audit_records(w, err);
    }
    if (rc != 0) {
        return rc;
    }
    w->checked = true;
    w->m.newest_ms = w->progress.newest_ms = time_ms;
    w->m.oldest_ms = records->oldest_ms;
    w->m.checkpoint_ms = records->checkpoint_ms;
    return 0;
}

static int store_summary(struct writer *w, struct error *err)
{
    struct summary s = manifest_summary(&w->m);
    s.newest_ms = w->m.newest_ms;
    s.media_ms = w->m.media_ms;
    s.missing_files = w->progress.missing_media_files;
    idle_note_stored(w);
    w->share.summed_sequence = w->m.sequence;
    return summary_store(w->o.target, &s, err);
}

int share_run(struct writer *w, int64_t until_ms, struct error *err)
{
    int rc = media_run(w, until_ms, err);
    if (rc != 0 && media_is_incomplete(w)) {
        int stored = store_summary(w, err); /* it counts the missing files */
        return stored != 0 ? stored : rc;
    }
    if (rc == 0 && (w->m.sequence == w->share.summed_sequence || w->has_mended)) {
        rc = idle_skip_pass(w, err);
        if (rc == 0) {
            rc = writer_commit(w, err);
        }
    }
    return rc == 0 ? store_summary(w, err) : MIN(rc, 0);
}
