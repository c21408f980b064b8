/* The snapshots of a restored cluster: for each partition, the two newest ones before T that the
 * backup has completely. A later one would bring back what the restore has undone. */
#include "nodes/commands/restore/restore.h"
#include "nodes/commands/restore/snapshot_log.h"

#define STOP 1 /* ends a walk over the backup */

struct writing {
    struct restore *restore;
    struct log_writer *writer;
    uint32_t partition;
    struct error *err;
};

/* --- Choosing --- */

static int note_base_offset(void *data, const uint8_t *batch, const struct entry_info *info)
{
    int64_t *base_offset = data;
    (void)batch;
    *base_offset = info->batch.base_offset.v;
    return STOP;
}

/* 1: the backup has its chunks, and the records that follow it. */
static int is_usable(struct restore *r, const struct snapshot *s, struct error *err)
{
    const struct backup_partition *source =
        backup_partition(r->backup, view_topic_names[s->topic], s->partition);
    const struct backup_partition *chunks =
        backup_partition(r->backup, SNAPSHOT_TOPIC, s->chunk_partition);
    int64_t start = 0;
    if (source == NULL || chunks == NULL || s->mark_ms > r->facts.time_ms) {
        return 0;
    }
    int rc = history_start(r, source, &start, err);
    if (rc != 0) {
        return rc;
    }
    if (s->last_chunk >= chunks->start && s->last_chunk < chunks->whole_from) {
        int64_t found = INT64_MAX; /* it may lie in a gap */
        rc = backup_batches(r->backup, chunks, s->last_chunk, note_base_offset, &found, err);
        if (rc < 0 || found > s->last_chunk) {
            return rc < 0 ? rc : 0;
        }
    }
    bool crosses_gap = s->first_chunk < chunks->whole_from && s->last_chunk >= chunks->whole_from;
    return s->offset >= start && s->offset <= source->end && s->first_chunk >= chunks->start &&
           s->last_chunk < chunks->end && !crosses_gap;
}

static int fold_note(struct history *h, const struct batch_record *record, struct error *err)
{
    struct restore *r = h->restore;
    struct snapshot_note note;
    int rc = snapshot_note_decode(record, &note);
    if (rc == WEIR_EVERSION) {
        return error_set(err, rc, "a newer program has written the snapshots; restore with it");
    }
    if (rc != 0) {
        return 0; /* the nodes skip it, too */
    }
    rc = note.step == SNAPSHOT_CONFIRMED ? is_usable(r, &note.snapshot, err) : 1;
    if (rc == 1 && snapshot_catalog_fold(&r->snapshots, &note) != 0) {
        return error_set(err, WEIR_ENOMEM, "no memory for the snapshots");
    }
    return rc < 0 ? rc : 0;
}

/* The notes are collected first, because is_usable reads the backup too. */
static int collect_notes(void *spool, const struct batch_record *records, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        history_spool(spool, &records[i]);
    }
    return 0;
}

int snapshots_choose(struct restore *r, struct error *err)
{
    const struct backup_partition *p =
        backup_partition(r->backup, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG);
    struct history h = {.restore = r};
    if (p == NULL) {
        return 0;
    }
    bytes_init(&h.kept, SIZE_MAX);
    int rc = backup_records(r->backup, p, p->start, collect_notes, &h.kept, err);
    if (rc == 0 && bytes_error(&h.kept) != 0) {
        rc = error_set(err, WEIR_ENOMEM, "no memory for the snapshots");
    }
    rc = rc == 0 ? history_each_kept(&h, &h.kept, fold_note, err) : rc;
    bytes_close(&h.kept);
    return rc;
}

/* --- Writing --- */

typedef int (*snapshot_cb)(const struct writing *w, const struct snapshot *snapshot,
                           const struct batch_record *record);

static int each_chosen(const struct writing *w, snapshot_cb cb, const struct batch_record *record)
{
    const struct snapshot_catalog *chosen = &w->restore->snapshots;
    int rc = 0;
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        for (uint32_t i = 0; rc == 0 && i < chosen->n_kept[t]; i++) {
            const struct snapshots_kept *kept = &chosen->kept[t][i];
            rc = kept->older.offset > 0 ? cb(w, &kept->older, record) : 0;
            rc = rc == 0 && kept->newer.offset > 0 ? cb(w, &kept->newer, record) : rc;
        }
    }
    return rc;
}

static int write_note(const struct writing *w, const struct snapshot *snapshot,
                      const struct batch_record *unused)
{
    const struct restore *r = w->restore;
    const struct snapshot_log log = {r->config, w->writer, r->info->newest_ms};
    (void)unused;
    return snapshot_log_put_note(&log, SNAPSHOT_CONFIRMED, snapshot, w->err);
}

static int write_own_chunk(const struct writing *w, const struct snapshot *snapshot,
                           const struct batch_record *record)
{
    bool is_own = snapshot->chunk_partition == w->partition && snapshot_has_chunk(snapshot, record);
    return is_own ? log_writer_record(w->writer, record, w->err) : 0;
}

static int write_chunks(void *data, const struct batch_record *records, unsigned n)
{
    const struct writing *w = data;
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < n; i++) {
        rc = each_chosen(w, write_own_chunk, &records[i]);
    }
    return rc;
}

int snapshots_restore(struct restore *r, const struct backup_partition *source, struct error *err)
{
    struct writing w = {.restore = r, .partition = source->partition, .err = err};
    const struct log_offset behind_gap = LOG_OFFSET(source->end + FOUNDING_OFFSET_GAP);
    bool is_catalog = source->partition == SNAPSHOT_CATALOG;
    restore_progress(r, source);
    int rc =
        founding_partition(r->founding, source->topic, source->partition,
                           is_catalog ? behind_gap : LOG_OFFSET(source->start), &w.writer, err);
    if (rc != 0) {
        return rc;
    }
    if (is_catalog) {
        rc = each_chosen(&w, write_note, NULL);
    } else {
        rc = backup_records(r->backup, source, source->start, write_chunks, &w, err);
        rc = rc == 0 ? log_writer_skip_to(w.writer, behind_gap, err) : rc;
        rc = rc == 0 ? partitions_write_snapshots(r, source, w.writer, err) : rc;
    }
    return founding_end_log(w.writer, rc, err);
}
