#include "clients/backup/verify.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "views/snapshot/load.h"

#define CHUNKS_DONE 1

struct verify {
    struct backup *b;
    struct views *views;
    struct snapshot *snapshots; /* the confirmed ones, by partition and offset */
    size_t n_snapshots, snapshots_cap;
    verify_progress_cb progress;
    void *data;
    struct verify_result result;
    struct error *err;
    /* The partition that is being folded */
    enum view_topic topic;
    const struct backup_partition *p;
    const struct snapshot *next, *end; /* its snapshots that are ahead */
    const struct snapshot *loading;
    struct snapshot_loader *loader;
};

/* --- The catalog --- */

static int by_place(const void *a, const void *b)
{
    const struct snapshot *x = a, *y = b;
    if (x->topic != y->topic) {
        return x->topic < y->topic ? -1 : 1;
    }
    if (x->partition != y->partition) {
        return x->partition < y->partition ? -1 : 1;
    }
    return (x->offset > y->offset) - (x->offset < y->offset);
}

static void forget(struct verify *v, const struct snapshot *s)
{
    for (size_t i = v->n_snapshots; i-- > 0;) {
        if (by_place(&v->snapshots[i], s) == 0) {
            v->snapshots[i] = v->snapshots[--v->n_snapshots];
        }
    }
}

static bool is_usable(const struct verify *v, const struct snapshot *s)
{
    const struct backup_partition *p =
        backup_partition(v->b, view_topic_names[s->topic], s->partition);
    const struct backup_partition *chunks =
        backup_partition(v->b, SNAPSHOT_TOPIC, s->chunk_partition);
    return p != NULL && s->offset >= p->whole_from && s->offset <= p->end && chunks != NULL &&
           s->first_chunk >= chunks->whole_from && s->last_chunk < chunks->end;
}

static int take_notes(void *data, const struct batch_record *records, unsigned n)
{
    struct verify *v = data;
    for (unsigned i = 0; i < n; i++) {
        struct snapshot_note note;
        int rc = snapshot_note_decode(&records[i], &note);
        if (rc == WEIR_EVERSION) {
            return error_set(v->err, rc, "the backup has snapshots of a newer version of Weir");
        }
        if (rc == 0 && note.step == SNAPSHOT_DROPPED) {
            forget(v, &note.snapshot);
        }
        if (rc != 0 || note.step != SNAPSHOT_CONFIRMED || !is_usable(v, &note.snapshot)) {
            continue;
        }
        struct snapshot *at = grow(v->snapshots, v->n_snapshots, &v->snapshots_cap, sizeof(*at));
        if (at == NULL) {
            return error_set(v->err, WEIR_ENOMEM, "out of memory");
        }
        v->snapshots = at;
        at[v->n_snapshots++] = note.snapshot;
    }
    return 0;
}

static int read_catalog(struct verify *v)
{
    const struct backup_partition *p = backup_partition(v->b, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG);
    int rc = p != NULL ? backup_records(v->b, p, 0, take_notes, v, v->err) : 0;
    if (v->n_snapshots > 1) {
        qsort(v->snapshots, v->n_snapshots, sizeof(*v->snapshots), by_place);
    }
    return rc;
}

/* --- Snapshots --- */

static int take_chunks(void *data, const struct batch_record *records, unsigned n)
{
    struct verify *v = data;
    int rc = v->progress != NULL ? v->progress(v->data, &v->result) : 0;
    for (unsigned i = 0; rc == 0 && i < n; i++) {
        const struct batch_record *r = &records[i];
        if (snapshot_has_chunk(v->loading, r)) {
            rc = snapshot_load_chunk(v->loader, r->value, (size_t)r->value_len, v->err);
        }
        if (rc == 0 && r->offset.v >= v->loading->last_chunk) {
            return CHUNKS_DONE;
        }
    }
    return rc;
}

static int load(struct verify *v, const struct snapshot *s)
{
    int rc = snapshot_load_begin(v->views, s, &v->loader, v->err);
    if (rc != 0) {
        return rc;
    }
    v->loading = s;
    v->result.snapshots++;
    rc = backup_records(v->b, backup_partition(v->b, SNAPSHOT_TOPIC, s->chunk_partition),
                        s->first_chunk, take_chunks, v, v->err);
    if (rc < 0) {
        snapshot_load_abort(v->loader);
        return rc;
    }
    return snapshot_load_end(v->loader, v->err);
}

int verify_load_snapshot(struct backup *b, struct views *views, const struct snapshot *snapshot,
                         struct error *err)
{
    return load(&(struct verify){.b = b, .views = views, .err = err}, snapshot);
}

/* With each snapshot that the view has reached. */
static int compare(struct verify *v)
{
    int64_t offset = views_offset(v->views, v->topic, v->p->partition);
    for (; v->next < v->end && v->next->offset <= offset; v->next++) {
        uint8_t hash[SNAPSHOT_HASH_SIZE];
        int rc = views_hash(v->views, v->topic, v->p->partition, hash, v->err);
        if (rc != 0) {
            return rc;
        }
        if (memcmp(hash, v->next->hash, sizeof(hash)) != 0) {
            return error_set(v->err, WEIR_ECORRUPT,
                             "%s-%u: the records up to offset %" PRId64
                             " do not give the state of the snapshot there",
                             v->p->topic, v->p->partition, v->next->offset);
        }
        v->result.snapshots++;
    }
    return 0;
}

/* --- Records --- */

static int fold(void *data, const struct batch_record *records, unsigned n)
{
    struct verify *v = data;
    int rc = 0;
    for (unsigned at = 0; rc == 0 && at < n;) {
        unsigned end = at + 1;
        while (end < n && (v->next == v->end || records[end].offset.v < v->next->offset)) {
            end++;
        }
        rc = views_feed(v->views, v->topic, v->p->partition, records + at, end - at, v->err);
        if (rc == 0) {
            rc = compare(v);
        }
        at = end;
    }
    v->result.records += n;
    return rc == 0 ? v->progress(v->data, &v->result) : rc;
}

static void find_snapshots(struct verify *v)
{
    v->next = v->end = NULL;
    for (size_t i = 0; i < v->n_snapshots; i++) {
        const struct snapshot *s = &v->snapshots[i];
        if (s->topic == v->topic && s->partition == v->p->partition) {
            v->next = v->next != NULL ? v->next : s;
            v->end = s + 1;
        }
    }
}

static int verify_partition(struct verify *v)
{
    const struct snapshot *first = NULL;
    find_snapshots(v);
    if (v->p->whole_from > 0 && snapshot_is_for(v->topic)) {
        if (v->next == NULL) {
            return error_set(v->err, WEIR_ECORRUPT,
                             "%s-%u: the records begin at offset %" PRId64
                             ", and no snapshot covers the earlier ones",
                             v->p->topic, v->p->partition, v->p->whole_from);
        }
        first = v->next++;
    }
    int rc = first != NULL ? load(v, first) : 0;
    rc = rc == 0 ? compare(v) : rc; /* two nodes may have confirmed the same snapshot */
    if (rc == 0) {
        rc = backup_records(v->b, v->p, first != NULL ? first->offset : 0, fold, v, v->err);
    }
    if (rc == 0 && v->end != NULL && v->end - 1 != first) {
        rc = load(v, v->end - 1);
    }
    v->result.partitions_done++;
    return rc;
}

int verify_views(struct backup *b, const char *dir, verify_progress_cb progress,
                 verify_folded_cb folded, void *data, struct verify_result *ret_result,
                 struct error *err)
{
    struct verify v = {.b = b, .progress = progress, .data = data, .err = err};
    uint32_t partitions[VIEW_TOPICS] = {0};
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        const struct backup_partition *p = backup_partition(b, view_topic_names[t], 0);
        partitions[t] = p != NULL ? p->n_partitions : 0;
        v.result.partitions += partitions[t];
    }
    int rc = read_catalog(&v);
    if (rc == 0 && v.result.partitions > 0) {
        rc = views_open_detached(NULL, dir, partitions, &v.views, err);
    }
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        for (uint32_t i = 0; rc == 0 && i < partitions[t]; i++) {
            v.topic = (enum view_topic)t;
            v.p = backup_partition(b, view_topic_names[t], i);
            rc = verify_partition(&v);
        }
    }
    if (rc == 0 && v.views != NULL) {
        rc = folded(data, v.views, err);
    }
    if (v.views != NULL) {
        views_close(v.views, NULL, NULL);
    }
    free(v.snapshots);
    if (rc == 0) {
        *ret_result = v.result;
    }
    return rc;
}
