/* Checks one written snapshot. First the hash of this node's pinned state must equal that of the
 * note. Then the chunks in the log must give that hash too. */
#include <stdlib.h>
#include <string.h>

#include "views/snapshot/fetch.h"
#include "views/snapshot/priv.h"
#include "views/snapshot/step.h"
#include "views/snapshot/unpack.h"

#define QUEUE_PAUSE_BYTES (1u << 20)
#define QUEUE_BYTES_MAX   (32u << 20) /* above that, the rest of one batch */

struct snapshot_check {
    struct snapshot_partition *sp;
    uint64_t noted_ns;
    struct snapshot_step_runner runner;
    struct snapshot_fetch fetch;
    bool fetched;
    struct bytes queue; /* chunks, each behind its le32 length */
    /* The step's thread uses these */
    struct snapshot_packer *state;
    struct snapshot_unpacker *unpacker;
    struct bytes unpacking;
    int result;
    struct error error;
};

void check_stop(struct snapshots *s)
{
    struct snapshot_check *c = s->check;
    if (c == NULL) {
        return;
    }
    s->check = NULL;
    step_runner_close(&c->runner);
    snapshot_fetch_stop(&c->fetch);
    snapshot_packer_free(c->state);
    snapshot_unpacker_free(c->unpacker);
    bytes_close(&c->queue);
    bytes_close(&c->unpacking);
    free(c);
}

/* `error` NULL: the snapshot is right. */
static void finish(struct snapshot_check *c, const struct error *error)
{
    struct snapshots *s = c->sp->s;
    const struct snapshot *snapshot = &c->fetch.snapshot;
    const char *topic = view_topic_names[snapshot->topic];
    if (error == NULL) {
        snapshots_put_note(s, SNAPSHOT_CONFIRMED, snapshot);
        metric_add(s->metrics.confirmed, 1);
        log_info("snapshot_confirmed", "topic=%s partition=%u offset=%lld keys=%llu bytes=%llu",
                 topic, snapshot->partition, (long long)snapshot->offset,
                 (unsigned long long)snapshot->keys, (unsigned long long)snapshot->bytes);
    } else if (error->code == WEIR_ECORRUPT) {
        metric_add(s->metrics.different, 1);
        log_error("snapshot_differs", "topic=%s partition=%u offset=%lld reason=\"%s\"", topic,
                  snapshot->partition, (long long)snapshot->offset, error->text);
    } else {
        log_warn("snapshot_not_checked", "topic=%s partition=%u reason=\"%s\"", topic,
                 snapshot->partition, error->text);
    }
    check_stop(s);
    snapshots_wake(s);
}

static void start_step(struct snapshot_check *c, void (*run)(void *data), void (*done)(void *data))
{
    if (step_runner_start(&c->runner, run, done) != 0) {
        error_set(&c->error, WEIR_ENOMEM, "no thread");
        finish(c, &c->error);
    }
}

/* --- The chunks --- */

/* Off the loop. */
static void unpack(void *data)
{
    struct snapshot_check *c = data;
    c->result = 0;
    for (size_t at = 0; at < c->unpacking.len && c->result == 0;) {
        size_t len = load_le32(c->unpacking.data + at);
        c->result = snapshot_unpacker_feed(c->unpacker, c->unpacking.data + at + 4, len, &c->error);
        at += 4 + len;
    }
}

/* Runs after each step, and when there are news while no step runs. */
static void unpack_more(void *data)
{
    struct snapshot_check *c = data;
    if (c->result != 0) {
        finish(c, &c->error);
    } else if (c->queue.len > 0) {
        struct bytes empty = c->unpacking;
        bytes_reset(&empty);
        c->unpacking = c->queue;
        c->queue = empty;
        if (c->fetch.consumer != NULL) {
            weir_consumer_resume(c->fetch.consumer);
        }
        start_step(c, unpack, unpack_more);
    } else if (c->fetched) {
        finish(c, snapshot_unpacker_end(c->unpacker, &c->error) == 0 ? NULL : &c->error);
    }
}

static int on_chunk(void *data, const uint8_t *chunk, size_t len, struct error *err)
{
    struct snapshot_check *c = data;
    bytes_put_le32(&c->queue, (uint32_t)len);
    bytes_put(&c->queue, chunk, len);
    if (bytes_error(&c->queue) != 0) {
        return error_set(err, WEIR_ENOMEM, "no memory for its chunks");
    }
    if (c->queue.len >= QUEUE_PAUSE_BYTES) {
        weir_consumer_pause(c->fetch.consumer);
        snapshots_wake(c->sp->s); /* check_tick starts the step */
    }
    return 0;
}

static void on_fetched(void *data, const struct error *error)
{
    struct snapshot_check *c = data;
    c->fetched = true;
    if (error != NULL) {
        finish(c, error);
    } else if (!c->runner.running) {
        unpack_more(c);
    }
}

/* --- This node's state --- */

/* Off the loop. */
static void hash(void *data)
{
    struct snapshot_check *c = data;
    c->result = snapshot_packer_hash(c->state, &c->error);
}

static int compare_and_fetch(struct snapshot_check *c)
{
    const struct snapshot *own = snapshot_packer_result(c->state);
    const struct snapshot *written = &c->fetch.snapshot;
    if (memcmp(own->hash, written->hash, sizeof(own->hash)) != 0 ||
        own->layout != written->layout) {
        return error_set(&c->error, WEIR_ECORRUPT,
                         "this node has another state than the writer: run weir replay --verify");
    }
    snapshot_packer_free(c->state);
    c->state = NULL;
    c->unpacker = snapshot_unpacker_new(written, NULL, NULL);
    if (c->unpacker == NULL) {
        return error_set(&c->error, WEIR_ENOMEM, "out of memory");
    }
    return snapshot_fetch_start(&c->fetch, c->sp->s->views->client, &c->error);
}

static void on_hashed(void *data)
{
    struct snapshot_check *c = data;
    if (c->result > 0) {
        start_step(c, hash, on_hashed);
    } else if (c->result < 0 || compare_and_fetch(c) != 0) {
        finish(c, &c->error);
    }
}

void check_begin(struct snapshot_partition *sp)
{
    struct snapshots *s = sp->s;
    struct snapshot_check *c = calloc(1, sizeof(*c));
    if (c == NULL || step_runner_init(s->env, &c->runner, c) != 0) {
        free(c);
        return;
    }
    c->sp = sp;
    c->noted_ns = env_now_ns(s->env);
    c->fetch = (struct snapshot_fetch){
        .data = c, .chunk = on_chunk, .done = on_fetched, .snapshot = sp->attempt.written};
    c->state = sp->attempt.state;
    sp->attempt.state = NULL;
    bytes_init(&c->queue, QUEUE_BYTES_MAX);
    bytes_init(&c->unpacking, QUEUE_BYTES_MAX);
    s->check = c;
    start_step(c, hash, on_hashed);
}

void check_tick(struct snapshots *s)
{
    struct snapshot_check *c = s->check;
    if (c == NULL) {
        return;
    }
    int64_t offset = c->fetch.snapshot.offset;
    bool is_needed =
        c->sp->attempt.offset == offset && snapshots_kept_of(c->sp)->newer.offset < offset;
    if (!is_needed) {
        if (!c->runner.running || c->runner.finished) { /* the loop must not wait for the step */
            check_stop(s);
        }
        return;
    }
    attempt_keep_alive(s, &c->fetch.snapshot, &c->noted_ns);
    if (!c->runner.running) {
        unpack_more(c);
    }
}
