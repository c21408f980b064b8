/* The catalog of snapshots, their chunks and their source partitions end at different moments on a
 * survivor. Only snapshots that agree with the surviving records stay. Where the node's view has
 * more than the log, it becomes a new snapshot. */
#include <string.h>
#include <sys/param.h>

#include "nodes/commands/recover/recover.h"
#include "nodes/commands/restore/snapshot_log.h"

struct chunk_count {
    const struct snapshot *snapshot;
    uint32_t found;
};

static int count_chunks(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct chunk_count *c = data;
    struct batch_iter it;
    struct batch_record r;
    int rc = batch_iter_init(&it, batch, len, err);
    while (rc == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        c->found += snapshot_has_chunk(c->snapshot, &r);
    }
    return rc;
}

static bool has_chunks(const struct survivors *s, const struct snapshot_note *note)
{
    const struct snapshot *snapshot = &note->snapshot;
    if (note->step != SNAPSHOT_WRITTEN && note->step != SNAPSHOT_CONFIRMED) {
        return true;
    }
    const struct survivor_partition *p = recover_find(s, SNAPSHOT_TOPIC, snapshot->chunk_partition);
    if (p == NULL || p->folder == NULL || snapshot->first_chunk < p->start ||
        snapshot->last_chunk >= p->end) {
        return false;
    }
    struct chunk_count c = {.snapshot = snapshot};
    return p->missing == 0 || snapshot->last_chunk < p->first_missing ||
           (survivors_read(s, p, count_chunks, &c, NULL) == 0 && c.found == snapshot->chunks);
}

static bool is_in_source(const struct survivors *s, const struct snapshot *snapshot)
{
    const struct survivor_partition *p =
        recover_find(s, view_topic_names[snapshot->topic], snapshot->partition);
    return p != NULL && (p->folder != NULL || p->has_snapshot_only) &&
           snapshot->offset >= p->start && snapshot->offset <= p->end;
}

bool recover_keeps_note(const struct survivors *s, const struct batch_record *record)
{
    struct snapshot_note note;
    /* A log that has lost records gives other hashes. */
    return snapshot_note_decode(record, &note) == 0 && note.step != SNAPSHOT_HASHED &&
           is_in_source(s, &note.snapshot) && has_chunks(s, &note);
}

/* --- Planning --- */

struct plan {
    const struct recovery *recovery;
    const struct survivors *survivors;
    struct snapshot_catalog complete;  /* snapshots with all their chunks */
    struct snapshot_catalog in_source; /* those of them that the surviving log continues */
    bool renews_all;                   /* the operator has named a partition of the snapshots */
};

static int fold_notes(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct plan *plan = data;
    struct batch_iter it;
    struct batch_record r;
    int rc = batch_iter_init(&it, batch, len, err);
    while (rc == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        struct snapshot_note note;
        if (snapshot_note_decode(&r, &note) != 0 || !has_chunks(plan->survivors, &note)) {
            continue;
        }
        if (snapshot_catalog_fold(&plan->complete, &note) != 0 ||
            (is_in_source(plan->survivors, &note.snapshot) &&
             snapshot_catalog_fold(&plan->in_source, &note) != 0)) {
            rc = error_set(err, WEIR_ENOMEM, "no memory for the catalog of snapshots");
        }
    }
    return rc;
}

/* 0: this node's view can't become a snapshot. */
static int64_t usable_view(const struct plan *plan, const struct survivor_partition *p)
{
    const struct recovery *r = plan->recovery;
    const int64_t offset = recover_view_offset(r, p);
    if (offset == 0 || recover_find(r->survivors, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG + 1) == NULL) {
        return 0;
    }
    return views_rules(r->views, recover_view_of(p), p->partition) >= VIEW_RULES_9 ? offset : 0;
}

/* 0: the partition is empty. */
static void begin_at_snapshot(struct survivor_partition *p, int64_t offset)
{
    p->folder = NULL;
    p->missing = p->restored = 0;
    p->has_snapshot_only = offset > 0;
    p->start = offset;
    p->end = MAX(p->end, offset);
}

/* `usable` is the newest snapshot that the log continues. False: the view adds nothing. */
static bool plan_view(const struct plan *plan, struct survivor_partition *p, int64_t view,
                      int64_t usable)
{
    const bool has_base = p->folder != NULL && (p->start == 0 || usable > 0);
    const bool is_in_log = p->folder != NULL && view >= p->start && view <= p->end;
    const bool spans_hole = p->missing > 0 && view > p->first_missing;
    if (p->is_untouched) {
        return is_in_log && (!has_base || plan->renews_all);
    }
    if (!is_in_log && (!has_base || view > p->end)) {
        begin_at_snapshot(p, view);
        return true;
    }
    if (is_in_log && spans_hole) {
        p->start = MIN(view, p->missing_to);
        return true;
    }
    return is_in_log && (!has_base || plan->renews_all);
}

static void plan_partition(const struct plan *plan, enum view_topic topic,
                           struct survivor_partition *p)
{
    int64_t newest = snapshot_catalog_kept(&plan->complete, topic, p->partition)->newer.offset;
    int64_t usable = snapshot_catalog_kept(&plan->in_source, topic, p->partition)->newer.offset;
    int64_t view = usable_view(plan, p);
    if (view > 0 && view >= newest && plan_view(plan, p, view, usable)) {
        p->view_offset = view;
        return;
    }
    if (p->is_untouched) {
        return;
    }
    /* A cluster that stays keeps its catalog, and so also a snapshot that is ahead of the log. */
    bool is_overtaken = plan->recovery->n_names > 0 && newest > p->end;
    bool has_base = p->folder != NULL && (p->start == 0 || usable > 0);
    if (!has_base || is_overtaken) {
        begin_at_snapshot(p, newest > p->end ? newest : 0);
    } else if (p->missing > 0 && usable > p->first_missing) {
        /* Nodes that fold across the hole would differ from those that load the snapshot. */
        p->start = usable;
    }
}

static bool names_snapshots(const struct recovery *r)
{
    for (size_t i = 0; r->n_names > 0 && i < r->survivors->n_partitions; i++) {
        const struct survivor_partition *p = &r->survivors->partitions[i];
        if (!p->is_untouched && strcmp(p->topic, SNAPSHOT_TOPIC) == 0) {
            return true;
        }
    }
    return false;
}

int recover_plan_snapshots(const struct recovery *r, struct error *err)
{
    const struct survivors *s = r->survivors;
    struct plan plan = {.recovery = r, .survivors = s, .renews_all = names_snapshots(r)};
    const struct survivor_partition *catalog = recover_find(s, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG);
    int rc = catalog != NULL ? survivors_read(s, catalog, fold_notes, &plan, err) : 0;
    for (size_t i = 0; rc == 0 && i < s->n_partitions; i++) {
        const enum view_topic topic = recover_view_of(&s->partitions[i]);
        if (topic != VIEW_TOPICS && snapshot_is_for(topic)) {
            plan_partition(&plan, topic, &s->partitions[i]);
        }
    }
    snapshot_catalog_close(&plan.complete);
    snapshot_catalog_close(&plan.in_source);
    return rc;
}

/* --- New snapshots --- */

struct survivor_partition *recover_chunks_of(const struct survivors *s,
                                             const struct survivor_partition *p)
{
    if (p->view_offset == 0 || !snapshot_is_for(recover_view_of(p))) {
        return NULL;
    }
    const uint32_t n = recover_find(s, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG)->partitions - 1;
    return recover_find(s, SNAPSHOT_TOPIC, 1 + p->partition % n);
}

/* An earlier snapshot at the same offset may have lost its chunks. */
static int put_notes(const struct snapshot_log *log, const struct snapshot *snapshot,
                     struct error *err)
{
    int rc = snapshot_log_put_note(log, SNAPSHOT_DROPPED, snapshot, err);
    return rc == 0 ? snapshot_log_put_note(log, SNAPSHOT_CONFIRMED, snapshot, err) : rc;
}

int recover_put_snapshots(struct recovery *r, const struct survivor_partition *to,
                          struct log_writer *writer, struct error *err)
{
    const struct survivors *s = r->survivors;
    const struct snapshot_log log = {s->config, writer, env_wall_ms(s->env)};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < s->n_partitions; i++) {
        const struct survivor_partition *p = &s->partitions[i];
        const struct survivor_partition *chunks = recover_chunks_of(s, p);
        const struct snapshot place = {.topic = recover_view_of(p),
                                       .partition = p->partition,
                                       .mark_ms = log.time_ms,
                                       .chunk_partition = to->partition};
        if (chunks == to) {
            rc = snapshot_log_put_chunks(&log, r->views, &place, &r->taken, err);
        } else if (chunks != NULL && to->partition == SNAPSHOT_CATALOG) {
            rc = put_notes(
                &log, &snapshot_catalog_kept(&r->taken, place.topic, p->partition)->newer, err);
        }
    }
    return rc;
}
