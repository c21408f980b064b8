/* Reads the catalog, and writes notes and marks. */
#include <stdlib.h>
#include <string.h>

#include "clients/log/losses.h"
#include "proto/messages.h"
#include "proto/rules.pb-c.h"
#include "views/snapshot/priv.h"

static void on_notes(void *data, struct weir_consumer *c, const struct batch_record *records,
                     unsigned n, int64_t high_watermark)
{
    struct snapshots *s = data;
    (void)c;
    (void)high_watermark;
    for (unsigned i = 0; i < n; i++) {
        struct snapshot_note note;
        if (snapshot_note_decode(&records[i], &note) != 0) {
            log_warn("snapshot_note_ignored", "offset=%lld", (long long)records[i].offset.v);
            continue;
        }
        if (note.step == SNAPSHOT_HASHED) {
            compare_on_note(s, &note);
            continue;
        }
        if (snapshot_catalog_fold(&s->catalog, &note) != 0) {
            s->consumer_failed = true;
            s->current = false;
        }
        struct snapshot_partition *sp =
            snapshots_partition(s, note.snapshot.topic, note.snapshot.partition);
        if (sp != NULL) {
            attempt_on_note(sp, &note);
        }
    }
}

static void on_caught_up(void *data, struct weir_consumer *c, int64_t high_watermark)
{
    struct snapshots *s = data;
    (void)c;
    (void)high_watermark;
    s->current = !s->consumer_failed;
    snapshots_wake(s);
}

/* The catalog was trimmed past this reader. The next tick reads it from its start. */
static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    struct snapshots *s = data;
    (void)c;
    (void)status;
    log_debug("snapshot_catalog_failed", "error=\"%s\"", text);
    s->consumer_failed = true;
    s->current = false;
}

static void on_topic(struct weir_topic_req *req, int status, uint32_t n_partitions)
{
    struct snapshots *s = req->data;
    s->topic_asked = false;
    if (s->stopped) {
        free(s);
    } else if (status == 0 && n_partitions > 1) {
        s->n_partitions = n_partitions;
        snapshots_wake(s);
    }
}

static void close_consumer(struct snapshots *s)
{
    if (s->consumer != NULL) {
        weir_consumer_close(s->consumer);
        s->consumer = NULL;
    }
    s->consumer_failed = false;
}

void follow_tick(struct snapshots *s)
{
    const struct weir_consumer_events events = {
        .data = s, .records = on_notes, .failed = on_failed, .caught_up = on_caught_up};
    if (s->n_partitions == 0 && !s->topic_asked) {
        s->topic_asked = true;
        s->topic_req.data = s;
        weir_topic(s->views->client, SNAPSHOT_TOPIC, &s->topic_req, on_topic);
    }
    if (s->consumer_failed) {
        close_consumer(s);
    }
    if (s->n_partitions > 0 && s->consumer == NULL &&
        weir_consume(s->views->client, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG, WEIR_OFFSET_BEGIN, &events,
                     &s->consumer, NULL) == 0) {
        consumer_skip_losses(s->consumer); /* new snapshots replace those of lost notes */
    }
}

/* Frees `s`, at the latest when the client answers. */
void follow_stop(struct snapshots *s)
{
    close_consumer(s);
    s->stopped = true;
    if (!s->topic_asked) {
        free(s);
    }
}

static void on_produced(struct weir_produce *req, int status)
{
    (void)status;
    free(req);
}

/* Closes `value`. */
static void put(struct snapshots *s, const char *topic, uint32_t partition, const char *key,
                struct bytes *value)
{
    struct weir_produce *req = calloc(1, sizeof(*req));
    if (req == NULL || bytes_error(value) != 0 ||
        weir_produce(s->views->client, topic, partition, key, strlen(key), value->data, value->len,
                     req, on_produced) != 0) {
        free(req);
    }
    bytes_close(value);
}

void snapshots_put_note(struct snapshots *s, enum snapshot_step step, const struct snapshot *of)
{
    const struct snapshot_note note = {.step = step, .node = s->options.node_id, .snapshot = *of};
    char key[SNAPSHOT_KEY_SIZE];
    struct bytes value;
    bytes_init(&value, SNAPSHOT_NOTE_MAX);
    snapshot_note_encode(&note, key, &value);
    put(s, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG, key, &value);
}

void snapshots_put_mark(struct snapshots *s, const struct view_partition *p)
{
    Weir__ViewRules m = WEIR__VIEW_RULES__INIT;
    struct bytes value;
    m.level = p->rules;
    m.snapshot_writer = s->options.node_id;
    bytes_init(&value, SNAPSHOT_NOTE_MAX);
    message_pack(&value, &m.base);
    put(s, view_topic_names[p->topic], p->partition, VIEW_RULES_KEY, &value);
}
