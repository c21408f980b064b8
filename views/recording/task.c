/* Tasks: long work on an ended recording.
 *
 *   request -> claim -> progress ... -> done
 *                ^---------------------- failed, or the lease has ended
 *
 * The offset of a claim is its epoch; steps of earlier epochs are rejected. A change of the recording
 * leaves a claim on the bucket in force, so that no upload overtakes the erasure. */
#include <inttypes.h>
#include <stdio.h>

#include "views/recording/priv.h"

#define RETRY_MS            1000
#define DOUBLINGS_MAX       9
#define EXPORT_FAILURES_MAX 6

static void task_key(struct view_key *k, enum task_kind kind, const struct recording *r)
{
    view_key_begin(k, 'w', "");
    view_key_number(k, kind);
    if (r != NULL) {
        view_key_text(k, r->channel);
        view_key_number(k, (int64_t)r->id);
    }
}

int recording_task(struct recording *r, enum task_kind kind, Weir__Task **ret_task)
{
    struct view_key k;
    task_key(&k, kind, r);
    int rc = value_get(r->txn, &k, &weir__task__descriptor, ret_task);
    return rc == 0 && (*ret_task)->broadcast_id == 0 ? WEIR_ENOTFOUND : rc;
}

/* NULL deletes it. */
static int task_put(const struct recording *r, enum task_kind kind, const Weir__Task *task)
{
    struct view_key k;
    task_key(&k, kind, r);
    return task != NULL ? value_put(r->txn, &k, &task->base) : fold_delete(r->txn, k.data, k.len);
}

int recording_request(struct recording *r, enum task_kind kind, bool erases)
{
    Weir__Task *t = NULL;
    int rc = recording_task(r, kind, &t);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    t->channel = message_text(r->channel);
    t->broadcast_id = r->id;
    t->erases |= erases;
    t->again |= erases && t->epoch != 0;
    t->failures = 0;
    t->due_ms = t->epoch != 0 ? t->due_ms : 0;
    return task_put(r, kind, t);
}

int recording_drop_export(struct recording *r, int64_t offset)
{
    Weir__Task *t = NULL;
    r->export_epoch = offset;
    r->index_bytes = 0;
    int rc = recording_drop_keys(r, 'h');
    rc = rc == 0 ? recording_task(r, TASK_EXPORT, &t) : rc;
    rc = rc == 0 ? task_put(r, TASK_EXPORT, NULL) : rc;
    rc = rc == 0 && !r->deleted ? recording_request(r, TASK_EXPORT, false) : rc;
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- Steps --- */

static int request(struct recording *r, const Weir__TaskStep *m)
{
    bool late_upload =
        m->kind == TASK_BUCKET && m->epoch != 0; /* of a node that has lost its claim */
    if (!late_upload && (m->kind == TASK_BUCKET ? r->in_bucket : r->index_bytes > 0)) {
        return VERDICT_EXISTS;
    }
    if (late_upload ? !r->in_bucket : r->deleted) {
        return VERDICT_NOT_FOUND;
    }
    if (!r->deleted && r->broadcast.ended_ms == 0) {
        return VERDICT_ORDER;
    }
    r->in_bucket |= m->kind == TASK_BUCKET;
    int rc = recording_request(r, m->kind, late_upload);
    return rc == 0 ? recording_save(r) : rc;
}

static int claim(struct lifecycle_fold *f, struct recording *r, enum task_kind kind, Weir__Task *t)
{
    t->epoch = f->record->offset;
    t->again = false;
    t->percent = 0;
    t->index_bytes = 0;
    if (kind != TASK_EXPORT) {
        return 0;
    }
    r->export_epoch = t->epoch;
    int rc = recording_drop_keys(r, 'h');
    return rc == 0 ? recording_save(r) : rc;
}

void recording_index_name(uint64_t broadcast, int64_t epoch, uint32_t piece,
                          char ret_name[LIFECYCLE_OBJECT_MAX + 1])
{
    (void)snprintf(ret_name, LIFECYCLE_OBJECT_MAX + 1,
                   "%016" PRIx64 "/export-%" PRId64 "-%" PRIu32 ".idx", broadcast, epoch, piece);
}

static int add_piece(const struct recording *r, Weir__Task *t, const Weir__TaskStep *m)
{
    char name[LIFECYCLE_OBJECT_MAX + 1];
    struct lifecycle_object o;
    struct view_key k;
    struct bytes b;
    if (m->kind != TASK_EXPORT || m->size > EXPORT_PIECE_BYTES ||
        !lifecycle_nodes_valid(m->n_nodes, m->nodes)) {
        return VERDICT_MALFORMED;
    }
    if ((int64_t)m->piece * EXPORT_PIECE_BYTES != t->index_bytes) {
        return VERDICT_ORDER;
    }
    t->index_bytes += m->size;
    recording_index_name(r->id, t->epoch, m->piece, name);
    lifecycle_object_set(&o, name, m->size, m->crc32c, m->n_nodes, m->nodes);
    recording_key(&k, 'h', r);
    view_key_number(&k, m->piece);
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    lifecycle_encode_object(&b, &o);
    return recording_put(r->txn, &k, &b);
}

static int finish(struct lifecycle_fold *f, struct recording *r, enum task_kind kind,
                  const Weir__Task *t)
{
    int rc = task_put(r, kind, NULL);
    if (kind == TASK_EXPORT) {
        r->index_bytes = t->index_bytes;
    } else if (rc == 0 && !r->moved) {
        r->moved = f->outcome->discards = true;
        r->broadcast.thumbnail.object.n_nodes = 0;
        rc = r->deleted ? 0 : lifecycle_put_broadcast(r->txn, r->channel, &r->broadcast);
    }
    return rc == 0 ? recording_save(r) : rc;
}

static void release(Weir__Task *t, const Weir__TaskStep *m, int64_t now_ms)
{
    t->epoch = 0;
    t->due_ms = 0;
    if (!t->again) {
        t->error = m->error;
        t->due_ms =
            now_ms + (RETRY_MS << (t->failures < DOUBLINGS_MAX ? t->failures : DOUBLINGS_MAX));
        t->failures++;
    }
    if (m->kind == TASK_EXPORT && (m->step == TASK_REFUSED || t->failures >= EXPORT_FAILURES_MAX)) {
        t->due_ms = TASK_NEVER;
    }
}

int recording_fold_task(struct lifecycle_fold *f, const Weir__TaskStep *m)
{
    struct recording r;
    Weir__Task *t = NULL;
    int64_t now_ms = f->record->append_ms;
    if (m->kind >= TASK_KINDS || m->step >= TASK_STEPS || m->percent > 100 ||
        !text_valid_within(m->error, TASK_ERROR_MAX)) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_of_record(f, m->broadcast_id, &r);
    if (rc != 0 || m->step == TASK_REQUEST) {
        return rc != 0 ? rc : request(&r, m);
    }
    rc = recording_verdict(recording_task(&r, m->kind, &t));
    if (rc != 0 ||
        (m->step == TASK_CLAIM ? now_ms < t->due_ms : t->epoch == 0 || m->epoch != t->epoch)) {
        return rc != 0 ? rc : VERDICT_FENCED;
    }
    t->due_ms = now_ms + TASK_LEASE_MS;
    if (m->step == TASK_CLAIM) {
        rc = claim(f, &r, m->kind, t);
    } else if (m->step == TASK_PROGRESS) {
        t->percent = m->percent;
        rc = m->size > 0 ? add_piece(&r, t, m) : 0;
    } else if (m->step == TASK_DONE && !t->again) {
        return finish(f, &r, m->kind, t);
    } else {
        release(t, m, now_ms);
    }
    return rc == 0 ? task_put(&r, m->kind, t) : rc;
}

/* --- Queries --- */

int recording_index_piece(struct recording *r, uint32_t piece, struct lifecycle_object *ret_object)
{
    struct view_key k;
    const uint8_t *value = NULL;
    size_t len = 0;
    recording_key(&k, 'h', r);
    view_key_number(&k, piece);
    int rc = fold_read(r->txn, k.data, k.len, &value, &len);
    return rc == 0 ? lifecycle_decode_object(value, len, ret_object) : rc;
}

struct tasks {
    struct fold_txn *txn;
    recording_task_cb cb;
    void *data;
};

static int visit_task(void *data, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t len)
{
    const struct tasks *w = data;
    Weir__Task *t = NULL;
    (void)key;
    (void)key_len;
    int rc = value_unpack(w->txn, value, len, &weir__task__descriptor, &t);
    return rc == 0 ? w->cb(w->data, t) : rc;
}

int recording_tasks(struct views *views, enum task_kind kind, recording_task_cb cb, void *data)
{
    struct tasks w = {.cb = cb, .data = data};
    struct view_key k;
    int rc = 0;
    task_key(&k, kind, NULL);
    for (uint32_t i = 0; rc == 0 && i < views_partitions(views, VIEW_LIFECYCLE); i++) {
        rc = views_read_begin(views, VIEW_LIFECYCLE, i, &w.txn);
        if (rc == 0) {
            rc = fold_scan(w.txn, k.data, k.len, false, visit_task, &w);
            views_read_end(w.txn);
        }
    }
    return rc;
}
