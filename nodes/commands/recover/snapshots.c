/* The catalog of snapshots, their chunks and their source partitions end at different moments on a
 * survivor. Only snapshots that agree with the surviving records stay. */
#include <string.h>

#include "nodes/commands/recover/recover.h"
#include "views/snapshot/catalog.h"

/* NULL: the cluster has no such partition. */
static struct survivor_partition *find(const struct survivors *s, const char *topic,
                                       uint32_t partition)
{
    for (size_t i = 0; i < s->n_partitions; i++) {
        if (s->partitions[i].partition == partition && strcmp(s->partitions[i].topic, topic) == 0) {
            return &s->partitions[i];
        }
    }
    return NULL;
}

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
    const struct survivor_partition *p = find(s, SNAPSHOT_TOPIC, snapshot->chunk_partition);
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
        find(s, view_topic_names[snapshot->topic], snapshot->partition);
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

struct plan {
    const struct survivors *survivors;
    struct snapshot_catalog complete;  /* snapshots with all their chunks */
    struct snapshot_catalog in_source; /* those of them that the surviving log continues */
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

static void plan_partition(const struct plan *plan, enum view_topic topic,
                           struct survivor_partition *p)
{
    int64_t newest = snapshot_catalog_kept(&plan->complete, topic, p->partition)->newer.offset;
    int64_t usable = snapshot_catalog_kept(&plan->in_source, topic, p->partition)->newer.offset;
    bool has_base = p->folder != NULL && (p->start == 0 || usable > 0);
    if (has_base) {
        /* Nodes that fold across the hole would differ from those that load the snapshot. */
        if (p->missing > 0 && usable > p->first_missing) {
            p->start = usable;
        }
        return;
    }
    p->folder = NULL;
    p->missing = 0;
    p->has_snapshot_only = newest > p->end;
    p->start = p->has_snapshot_only ? newest : 0;
    p->end = p->has_snapshot_only ? newest : p->end;
}

int recover_plan_snapshots(struct survivors *s, struct error *err)
{
    struct plan plan = {.survivors = s};
    const struct survivor_partition *catalog = find(s, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG);
    int rc = catalog != NULL ? survivors_read(s, catalog, fold_notes, &plan, err) : 0;
    for (enum view_topic topic = 0; rc == 0 && topic < VIEW_TOPICS; topic++) {
        for (size_t i = 0; snapshot_is_for(topic) && i < s->n_partitions; i++) {
            if (s->partitions[i].number == 0 &&
                strcmp(s->partitions[i].topic, view_topic_names[topic]) == 0) {
                plan_partition(&plan, topic, &s->partitions[i]);
            }
        }
    }
    snapshot_catalog_close(&plan.complete);
    snapshot_catalog_close(&plan.in_source);
    return rc;
}
