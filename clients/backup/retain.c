/* Retention. At each checkpoint, every partition gets a point: where its log could start at that
 * time, or a fresh copy if it is compacted. The oldest checkpoint within backup.keep_days is the
 * floor, and everything below its points is deleted. A partition keeps what the backup's cut needs,
 * also below the floor. */
#include <string.h>
#include <sys/param.h>

#include "clients/backup/writer_priv.h"
#include "views/snapshot/catalog.h"

#define CHECKPOINTS 14 /* within backup.keep_days */

/* --- Checkpoints --- */

struct checkpoint {
    struct writer *w;
    struct snapshot_catalog catalog;
    struct error *err;
};

struct catalog_reading {
    struct snapshot_catalog *catalog;
    struct error *err;
};

static int fold_notes(void *data, const uint8_t *batch, const struct entry_info *info)
{
    const struct catalog_reading *r = data;
    struct batch_iter it;
    struct batch_record record;
    struct snapshot_note note;
    if (batch_iter_init(&it, batch, info->size, NULL) != 0) {
        return 0;
    }
    while (batch_iter_next(&it, &record, NULL) == 1) {
        if (snapshot_note_decode(&record, &note) == 0 &&
            snapshot_catalog_fold(r->catalog, &note) != 0) {
            return writer_no_memory(r->err);
        }
    }
    return 0;
}

int retain_read_catalog(struct writer *w, struct snapshot_catalog *catalog, struct error *err)
{
    struct catalog_reading r = {catalog, err};
    const struct stream *notes = manifest_stream(&w->m, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG);
    if (notes == NULL) {
        return 0;
    }
    return copy_each_batch(w, notes, notes->log_start, notes->copied, fold_notes, &r, err);
}

/* True if the backup keeps its chunks, and has all records behind it. */
static bool is_usable(const struct manifest *m, const struct stream *s, const struct snapshot *snap)
{
    const struct stream *chunks = manifest_stream(m, SNAPSHOT_TOPIC, snap->chunk_partition);
    return snap->offset > s->p.whole_from && snap->offset <= s->p.end && chunks != NULL &&
           snap->first_chunk >= MAX(chunks->log_start, chunks->p.whole_from) &&
           snap->last_chunk < chunks->p.end;
}

/* The older of the two kept snapshots, else the newer one. NULL: there is none. */
static const struct snapshot *first_snapshot(const struct checkpoint *c, const struct stream *s)
{
    if (stream_view(s) == VIEW_TOPICS) {
        return NULL;
    }
    const struct snapshots_kept *kept =
        snapshot_catalog_kept(&c->catalog, (enum view_topic)stream_view(s), s->p.partition);
    if (is_usable(&c->w->m, s, &kept->older)) {
        return &kept->older;
    }
    return is_usable(&c->w->m, s, &kept->newer) ? &kept->newer : NULL;
}

/* A log that was trimmed before the first pass can be restored from its first snapshot on. */
static void find_oldest_time(const struct checkpoint *c)
{
    struct manifest *m = &c->w->m;
    m->oldest_ms = 0;
    for (size_t i = 0; i < m->n_streams; i++) {
        const struct stream *s = &m->streams[i];
        const struct snapshot *first = first_snapshot(c, s);
        if (s->p.start > 0 && stream_view(s) != VIEW_TOPICS) {
            int64_t from_ms = first != NULL ? MIN(first->mark_ms, m->newest_ms) : m->newest_ms;
            m->oldest_ms = MAX(m->oldest_ms, from_ms);
        }
    }
}

/* The mark of the older snapshot, even if the cluster does not trim. `ledger` is kept whole. */
static int64_t covered_below(const struct checkpoint *c, const struct stream *s)
{
    unsigned view = stream_view(s);
    if (view == VIEW_TOPICS || view == VIEW_LEDGER) {
        return 0;
    }
    const struct snapshot *older =
        &snapshot_catalog_kept(&c->catalog, (enum view_topic)view, s->p.partition)->older;
    return is_usable(&c->w->m, s, older) ? older->offset - 1 : 0;
}

/* A topic that is no longer compacted may still lack markers, or depend on a damaged copy. */
static bool is_copy_due(const struct writer *w, const struct stream *s)
{
    return s->p.compacted || s->needs_copy ||
           (s->points[0].copy.n > 0 && s->points[0].time_ms <= w->spoiled_ms);
}

/* Fills the newest point. Its copy replaces those that no cut has used. */
static int add_copy(struct writer *w, struct stream *s, struct error *err)
{
    struct point *point = &s->points[s->n_points - 1];
    if (!is_copy_due(w, s)) {
        return 0;
    }
    /* Transactions behind the cut may replace its records. */
    if (cut_binds(w, s) && w->m.uncut_ms == 0) {
        w->m.uncut_ms = point->time_ms;
    }
    int rc = copy_fresh(w, s, &point->copy, err);
    if (rc == 0 && s->served) {
        (void)cut_drop_waiting_copies(&w->m, s, point->time_ms);
        s->needs_copy = false;
    }
    return rc;
}

static int add_point(const struct checkpoint *c, struct stream *s)
{
    struct writer *w = c->w;
    struct point *point = stream_add_point(s);
    if (point == NULL) {
        return writer_no_memory(c->err);
    }
    point->time_ms = w->m.newest_ms;
    point->start = s->deleted ? s->p.end : s->p.start;
    /* The first pass has just copied the log, with the history that earlier times need. */
    if ((w->m.checkpoint_ms == 0 && !s->needs_copy) || !s->served) {
        return 0;
    }
    point->start = MIN(MAX(stream_start(s), covered_below(c, s)), s->p.end);
    if (cut_keeps_start(w, s)) {
        point->start = MIN(point->start, s->p.whole_from);
    }
    return add_copy(w, s, c->err);
}

void retain_request_checkpoint(struct writer *w)
{
    w->m.checkpoint_ms = MIN(w->m.checkpoint_ms, 1);
}

int retain_checkpoint(struct writer *w, bool forced, struct error *err)
{
    struct manifest *m = &w->m;
    struct checkpoint c = {.w = w, .err = err};
    if (m->newest_ms <= manifest_newest_point_ms(m) ||
        (!forced && m->checkpoint_ms != 0 &&
         m->newest_ms - m->checkpoint_ms < w->o.keep_ms / CHECKPOINTS)) {
        return 0;
    }
    int rc = retain_read_catalog(w, &c.catalog, err);
    if (m->checkpoint_ms == 0) {
        find_oldest_time(&c);
    }
    for (size_t i = 0; rc == 0 && i < m->n_streams; i++) {
        rc = add_point(&c, &m->streams[i]);
    }
    snapshot_catalog_close(&c.catalog);
    m->checkpoint_ms = m->newest_ms;
    return rc == 0 ? writer_commit(w, err) : rc;
}

/* --- Copies between checkpoints --- */

/* Each stream of that time has a point of it. */
static bool is_checkpoint(const struct manifest *m, int64_t time_ms)
{
    for (const struct stream *s = m->streams; s < m->streams + m->n_streams; s++) {
        size_t n = s->n_points;
        while (n > 0 && s->points[n - 1].time_ms > time_ms) {
            n--;
        }
        if (n > 0 && s->points[n - 1].time_ms != time_ms) {
            return false;
        }
    }
    return true;
}

static int add_own_point(struct writer *w, struct stream *s, struct error *err)
{
    struct point *point = stream_add_point(s);
    if (point == NULL) {
        return writer_no_memory(err);
    }
    *point = (struct point){.time_ms = w->m.newest_ms, .start = s->p.start};
    int rc = add_copy(w, s, err);
    if (s->n_points > 1 && point[-1].copy.n == 0 && !is_checkpoint(&w->m, point[-1].time_ms)) {
        point[-1] = *point;
        s->n_points--;
    }
    return rc;
}

int retain_needed_copies(struct writer *w, struct error *err)
{
    bool has_copied = false;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < w->m.n_streams; i++) {
        struct stream *s = &w->m.streams[i];
        if (s->served && s->needs_copy) {
            rc = add_own_point(w, s, err);
            has_copied = true;
        }
    }
    return rc == 0 && has_copied ? writer_commit(w, err) : rc;
}

/* --- Expiry --- */

/* The first stream is as old as the backup, so it has a point of each checkpoint. */
static int64_t floor_time(const struct writer *w)
{
    const struct stream *s = &w->m.streams[0];
    int64_t horizon_ms = MAX(writer_now_ms(w) - w->o.keep_ms, w->spoiled_ms + 1);
    int64_t floor_ms = s->points[0].time_ms;
    horizon_ms = MAX(horizon_ms, w->m.oldest_ms);
    for (size_t i = 1; i < s->n_points && floor_ms < horizon_ms; i++) {
        if (!s->p.has_transactions || is_checkpoint(&w->m, s->points[i].time_ms)) {
            floor_ms = s->points[i].time_ms;
        }
    }
    return floor_ms;
}

static bool is_past_deletion(const struct stream *s, const struct point *point)
{
    return s->deleted && point->start == s->p.end;
}

/* A stream's own floor stays before the points that wait for a cut. A deleted one gets no cut, and
 * leaves with its first point that needs no records. */
static int64_t floor_of(const struct manifest *m, const struct stream *s, int64_t floor_ms)
{
    int64_t held_ms = 0;
    bool is_held = false;
    for (size_t i = 0; i < s->n_points && s->points[i].time_ms <= floor_ms; i++) {
        const struct point *point = &s->points[i];
        is_held = cut_is_awaited(m, s, point) && !is_past_deletion(s, point);
        held_ms = is_held ? held_ms : point->time_ms;
    }
    return is_held ? held_ms : floor_ms;
}

static bool has_expired_points(const struct manifest *m, int64_t floor_ms)
{
    for (const struct stream *s = m->streams; s < m->streams + m->n_streams; s++) {
        if (s->n_points > 1 && s->points[0].time_ms < floor_of(m, s, floor_ms)) {
            return true;
        }
    }
    return false;
}

/* The first offset that the stream's own extents must have. */
static int64_t needed_from(const struct stream *s, int64_t floor_ms)
{
    if (s->n_points == 0 || s->points[0].time_ms > floor_ms) {
        return s->p.start;
    }
    if (is_past_deletion(s, &s->points[0])) {
        return s->copied; /* passes without a cut have copied records behind its end */
    }
    const struct extents *copy = &s->points[0].copy;
    return MAX(s->p.start, copy->n > 0 ? copy->at[copy->n - 1].to : s->points[0].start);
}

/* A point without a fresh copy still needs the one before it. */
static void drop_first_point(struct stream *s)
{
    struct extents *copy = &s->points[0].copy;
    struct point *next = &s->points[1];
    if (copy->n > 0 && next->copy.n == 0 && copy->at[copy->n - 1].to > next->start &&
        !is_past_deletion(s, next)) {
        next->copy = *copy;
    } else {
        extents_close(copy);
    }
    memmove(s->points, next, --s->n_points * sizeof(*s->points));
}

static void drop_below(struct stream *s, int64_t floor_ms)
{
    while (s->n_points > 1 && s->points[0].time_ms < floor_ms) {
        drop_first_point(s);
    }
    if (s->n_points > 0 && s->points[0].time_ms == floor_ms) {
        s->p.start = MAX(s->p.start, s->points[0].start);
        s->p.whole_from = MAX(s->p.whole_from, s->p.start);
    }
    size_t n = 0;
    while (n < s->extents.n && s->extents.at[n].to <= needed_from(s, floor_ms)) {
        n++;
    }
    extents_drop_first(&s->extents, n);
    s->n_settled -= MIN(n, s->n_settled);
}

/* Writes nothing but the manifest and its index, so it also works on a nearly full target. */
static int raise_floor(struct writer *w, int64_t floor_ms, struct error *err)
{
    struct manifest *m = &w->m;
    for (size_t i = 0; i < m->n_streams; i++) {
        drop_below(&m->streams[i], floor_of(m, &m->streams[i], floor_ms));
    }
    while (m->settings.n > 1 && m->settings.at[1].from <= floor_ms) {
        extents_drop_first(&m->settings, 1);
    }
    m->oldest_ms = floor_ms;
    if (m->gap_ms <= floor_ms) {
        m->gap_ms = 0;
    }
    int rc = writer_commit(w, err);
    return rc == 0 && m->n_shares != 0 ? overview_publish(w, err) : rc;
}

/* Stores the extent without its blocks below `from`. */
static int cut_extent(struct writer *w, struct extent *e, int64_t from, struct error *err)
{
    struct bytes bytes;
    struct block block = {0};
    struct cursor c;
    bytes_init(&bytes, FILE_BYTES_MAX);
    int rc = mend_load_extent(w, e, &bytes, err);
    cursor_init(&c, bytes.data, bytes.len);
    while (rc == 0 && block.to <= from) {
        if (block_next(&c, &block) != 0) {
            rc = files_refuse(w->o.target, files_data_name(e->file).text, WEIR_ECORRUPT, err);
        }
    }
    if (rc == 0 && block.from > e->from) {
        bytes_consume(&bytes, (size_t)(block.bytes - bytes.data));
        e->from = block.from;
        rc = writer_store(w, &bytes, e, err);
    }
    bytes_close(&bytes);
    return rc;
}

static int cut_stream(struct writer *w, struct stream *s, int64_t from, struct error *err)
{
    struct extent *e = s->extents.at;
    s->cut_to = from;
    if (s->extents.n == 0 || e->from >= from) {
        return 0;
    }
    int rc = e->lost ? WEIR_ECORRUPT : cut_extent(w, e, from, err);
    if (rc != WEIR_ECORRUPT && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    e->from = from;
    return copy_again(w, s, e, err);
}

/* Shared files may still hold dropped extents, and a first extent may begin below the floor. */
static int cut_all(struct writer *w, int64_t floor_ms, struct error *err)
{
    bool changed = false;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < w->m.n_streams; i++) {
        struct stream *s = &w->m.streams[i];
        const int64_t own_ms = floor_of(&w->m, s, floor_ms);
        int64_t from = needed_from(s, own_ms);
        if (from > s->cut_to) {
            changed = true;
            drop_below(s, own_ms);
            rc = cut_stream(w, s, from, err);
        }
    }
    return rc == 0 && changed ? merge_all(w, err) : rc;
}

int retain_expire(struct writer *w, struct error *err)
{
    if (w->m.n_streams == 0 || w->m.streams[0].n_points == 0) {
        return 0;
    }
    int64_t floor_ms = floor_time(w);
    int rc = has_expired_points(&w->m, floor_ms) ? raise_floor(w, floor_ms, err) : 0;
    return rc == 0 ? cut_all(w, floor_ms, err) : rc;
}
