/* Writes one snapshot: the mark, then one chunk after the other, then the note. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "views/snapshot/priv.h"
#include "views/snapshot/step.h"

#define CHUNK_BYTES_MAX (256u << 10)

struct snapshot_write {
    struct snapshot_partition *sp; /* NULL: ended, and waits for the client's answer */
    enum { WRITE_MARKING, WRITE_PACKING, WRITE_PRODUCING } phase;
    uint64_t noted_ns;
    struct snapshot snapshot; /* the loop's copy; `packer` belongs to the step's thread */
    struct snapshot_packer *packer;
    struct snapshot_step_runner runner;
    size_t chunk_max;
    struct bytes chunk;
    int packed; /* result of snapshot_packer_next */
    struct error error;
    struct weir_produce produce;
};

void write_stop(struct snapshots *s)
{
    struct snapshot_write *w = s->write;
    if (w == NULL) {
        return;
    }
    s->write = NULL;
    step_runner_close(&w->runner);
    snapshot_packer_free(w->packer);
    bytes_close(&w->chunk);
    w->sp = NULL;
    if (w->phase != WRITE_PRODUCING) {
        free(w);
    }
}

static void fail(struct snapshot_write *w, const char *reason)
{
    const struct view_partition *p = w->sp->view;
    log_warn("snapshot_not_written", "topic=%s partition=%u reason=\"%s\"",
             view_topic_names[p->topic], p->partition, reason);
    write_stop(w->sp->s);
}

static void finish(struct snapshot_write *w)
{
    struct snapshots *s = w->sp->s;
    struct snapshot result = *snapshot_packer_result(w->packer);
    result.mark_ms = w->snapshot.mark_ms;
    result.chunk_partition = w->snapshot.chunk_partition;
    result.first_chunk = w->snapshot.first_chunk;
    result.last_chunk = w->snapshot.last_chunk;
    snapshots_put_note(s, SNAPSHOT_WRITTEN, &result);
    metric_add(s->metrics.written, 1);
    write_stop(s);
    snapshots_wake(s);
}

static void pack_next(struct snapshot_write *w);

static void on_produced(struct weir_produce *produce, int status)
{
    struct snapshot_write *w = produce->data;
    w->phase = WRITE_PACKING;
    if (w->sp == NULL) {
        free(w);
        return;
    }
    if (status != 0) {
        fail(w, error_name(status));
        return;
    }
    if (w->snapshot.chunks++ == 0) {
        w->snapshot.first_chunk = produce->offset;
    }
    w->snapshot.last_chunk = produce->offset;
    pack_next(w);
}

static void on_packed(void *data)
{
    struct snapshot_write *w = data;
    char key[SNAPSHOT_KEY_SIZE];
    if (w->packed < 0) {
        fail(w, w->error.text);
        return;
    }
    if (w->packed == 0) {
        finish(w);
        return;
    }
    snapshot_chunk_key(&w->snapshot, key);
    int rc = weir_produce(w->sp->s->views->client, SNAPSHOT_TOPIC, w->snapshot.chunk_partition, key,
                          strlen(key), w->chunk.data, w->chunk.len, &w->produce, on_produced);
    if (rc != 0) {
        fail(w, error_name(rc));
        return;
    }
    w->phase = WRITE_PRODUCING;
}

/* Off the loop. */
static void pack(void *data)
{
    struct snapshot_write *w = data;
    w->packed = snapshot_packer_next(w->packer, w->chunk_max, &w->chunk, &w->error);
}

static void pack_next(struct snapshot_write *w)
{
    w->phase = WRITE_PACKING;
    if (step_runner_start(&w->runner, pack, on_packed) != 0) {
        fail(w, "no thread");
    }
}

void write_on_mark(struct snapshot_partition *sp)
{
    struct snapshots *s = sp->s;
    struct snapshot_write *w = s->write;
    const struct view_partition *p = sp->view;
    if (w == NULL || w->sp != sp) {
        return;
    }
    bool is_own = sp->attempt.writer == s->options.node_id;
    if (w->phase == WRITE_MARKING && !is_own) {
        return; /* this node's mark follows, and replaces that one */
    }
    if (w->phase != WRITE_MARKING) {
        write_stop(s);
        return;
    }
    uint32_t record_max = weir_record_bytes_max(s->views->client);
    w->packer = snapshot_packer_new(s->views, p->topic, p->partition);
    if (w->packer == NULL || record_max <= 2 * SNAPSHOT_KEY_SIZE) {
        fail(w, w->packer == NULL ? "out of memory" : "no broker is known");
        return;
    }
    w->chunk_max = MIN(record_max - SNAPSHOT_KEY_SIZE, CHUNK_BYTES_MAX);
    w->snapshot = *snapshot_packer_result(w->packer);
    w->snapshot.mark_ms = sp->attempt.mark_ms;
    w->snapshot.chunk_partition = 1 + p->partition % (s->n_partitions - 1);
    w->noted_ns = env_now_ns(s->env);
    pack_next(w);
}

void write_begin(struct snapshot_partition *sp)
{
    struct snapshots *s = sp->s;
    struct snapshot_write *w = calloc(1, sizeof(*w));
    if (w == NULL || step_runner_init(s->env, &w->runner, w) != 0) {
        free(w);
        return;
    }
    w->sp = sp;
    w->phase = WRITE_MARKING;
    w->noted_ns = env_now_ns(s->env);
    w->produce.data = w;
    bytes_init(&w->chunk, CHUNK_BYTES_MAX);
    s->write = w;
    snapshots_put_mark(s, sp->view);
}

void write_tick(struct snapshots *s)
{
    struct snapshot_write *w = s->write;
    if (w == NULL) {
        return;
    }
    if (w->phase != WRITE_MARKING) {
        attempt_keep_alive(s, &w->snapshot, &w->noted_ns);
    } else if (env_now_ns(s->env) - w->noted_ns > s->abandon_ns) {
        fail(w, "its mark was not stored");
    }
}
