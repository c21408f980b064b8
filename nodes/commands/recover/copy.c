/* Copies the surviving records into the new log. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/commands/recover/recover.h"
#include "proto/event_topics.h"
#include "proto/groups.pb-c.h"
#include "proto/lag.h"
#include "proto/messages.h"
#include "proto/rules.pb-c.h"
#include "views/snapshot/format.h"

#define VALUE_BYTES_MAX 4096
#define PRODUCER_KEY    "producer/"

_Static_assert(FOUNDING_OFFSET_GAP % LAG_JUMP == 0, "the gap must not count as lag");

struct copy {
    struct recovery *recovery;
    const struct survivors *survivors;
    const struct remains *transactions;
    struct log_writer *writer;
    struct ending_log log;
    int64_t now_ms;
    uint32_t level; /* of the fold rules */
};

typedef int (*record_cb)(struct copy *c, const struct batch_record *r, struct error *err);

static int each_record(struct copy *c, const uint8_t *batch, size_t len, record_cb cb,
                       struct error *err)
{
    struct batch_iter it;
    struct batch_record r;
    int rc = 0;
    if (batch_iter_init(&it, batch, len, NULL) != 0) {
        return 0; /* compressed, so not written by Weir */
    }
    while (rc == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        rc = cb(c, &r, err);
    }
    return rc;
}

/* A NULL message deletes the key. */
static int append(struct copy *c, const void *key, size_t key_len, const ProtobufCMessage *message,
                  struct error *err)
{
    struct batch_record r = {.offset = log_writer_next(c->writer),
                             .timestamp_ms = c->now_ms,
                             .key = key,
                             .key_len = (int32_t)key_len};
    struct bytes value;
    bytes_init(&value, VALUE_BYTES_MAX);
    if (message != NULL) {
        message_pack(&value, message);
        r.value = value.data;
        r.value_len = (int32_t)value.len;
    }
    int rc = bytes_error(&value);
    rc = rc == 0 ? log_writer_record(c->writer, &r, err) : error_set(err, rc, "out of memory");
    bytes_close(&value);
    return rc;
}

static int copy_batch(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct copy *c = data;
    return ending_log_add(&c->log, batch, len, err);
}

/* --- Topics of views --- */

static int note_level(struct copy *c, const struct batch_record *r, struct error *err)
{
    (void)err;
    if (r->key_len != (int32_t)strlen(VIEW_RULES_KEY) || r->value == NULL ||
        memcmp(r->key, VIEW_RULES_KEY, strlen(VIEW_RULES_KEY)) != 0) {
        return 0;
    }
    Weir__ViewRules *m = weir__view_rules__unpack(NULL, (size_t)r->value_len, r->value);
    if (m != NULL && m->level > c->level) {
        c->level = m->level;
    }
    weir__view_rules__free_unpacked(m, NULL);
    return 0;
}

static int copy_folded_batch(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    int rc = each_record(data, batch, len, note_level, err);
    return rc == 0 ? copy_batch(data, batch, len, err) : rc;
}

/* A view is current when it has folded the last offset, so that one needs a record. */
static int repeat_level(struct copy *c, const struct survivor_partition *p, struct error *err)
{
    Weir__ViewRules m = WEIR__VIEW_RULES__INIT;
    m.level = c->level;
    if (c->recovery->n_names > 0 && p->missing > 0 && p->missing_to > p->start) {
        m.given_up_from = MAX(p->first_missing, p->start);
        m.given_up_to = p->missing_to;
    }
    return append(c, VIEW_RULES_KEY, strlen(VIEW_RULES_KEY), &m.base, err);
}

static int copy_note(struct copy *c, const struct batch_record *r, struct error *err)
{
    return recover_keeps_note(c->survivors, r) ? log_writer_record(c->writer, r, err) : 0;
}

static int copy_notes(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    return each_record(data, batch, len, copy_note, err);
}

/* --- Named producers and transactions --- */

static int raise_epoch(struct copy *c, const struct batch_record *r, struct error *err)
{
    if (r->key_len < (int32_t)strlen(PRODUCER_KEY) ||
        memcmp(r->key, PRODUCER_KEY, strlen(PRODUCER_KEY)) != 0) {
        return 0;
    }
    if (r->value == NULL) {
        return append(c, r->key, (size_t)r->key_len, NULL, err);
    }
    Weir__GroupsRecord *m = weir__groups_record__unpack(NULL, (size_t)r->value_len, r->value);
    int rc = 0;
    if (m != NULL && m->body_case == WEIR__GROUPS_RECORD__BODY_PRODUCER) {
        coordinators_fence_name(m->producer);
        rc = append(c, r->key, (size_t)r->key_len, &m->base, err);
    }
    weir__groups_record__free_unpacked(m, NULL);
    return rc;
}

static int raise_epochs(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    return each_record(data, batch, len, raise_epoch, err);
}

static int append_record(void *data, struct batch_record record, struct error *err)
{
    const struct copy *c = data;
    record.offset = log_writer_next(c->writer);
    record.timestamp_ms = c->now_ms;
    return log_writer_record(c->writer, &record, err);
}

static int close_groups(struct copy *c, const struct survivor_partition *p, struct error *err)
{
    int rc = survivors_read(c->survivors, p, raise_epochs, c, err);
    if (rc != 0) {
        return rc;
    }
    return coordinators_close(remains_coordinators(c->transactions), p->partition, c->log.judge,
                              append_record, c, err);
}

/* --- Partitions --- */

/* A lost partition may have been as long as any other, also after earlier recoveries. */
static int64_t known_end(const struct survivors *s, const struct survivor_partition *p)
{
    int64_t end = p->end;
    for (size_t i = 0; p->folder == NULL && i < s->n_partitions; i++) {
        end = s->partitions[i].end > end ? s->partitions[i].end : end;
    }
    return end;
}

static bool is_catalog(const struct survivor_partition *p)
{
    return strcmp(p->topic, SNAPSHOT_TOPIC) == 0 && p->partition == SNAPSHOT_CATALOG;
}

/* Behind the unused offsets. */
static int close_partition(struct copy *c, const struct survivor_partition *p, struct error *err)
{
    const enum view_topic topic = recover_view_of(p);
    if (strcmp(p->topic, CONFIG_TOPIC_GROUPS) == 0) {
        return close_groups(c, p, err);
    }
    if (strcmp(p->topic, SNAPSHOT_TOPIC) == 0) {
        return recover_put_snapshots(c->recovery, p, c->writer, err);
    }
    if (topic == VIEW_TOPICS) {
        return 0;
    }
    if (p->view_offset == 0) {
        return repeat_level(c, p, err);
    }
    c->level = MAX(c->level, views_rules(c->recovery->views, topic, p->partition));
    int rc = topic == VIEW_PRIVATE ? recover_put_private(c->recovery, p, c->writer, err) : 0;
    return rc == 0 ? repeat_level(c, p, err) : rc;
}

static int write_partition(struct copy *c, const struct survivor_partition *p, struct error *err)
{
    const struct survivors *s = c->survivors;
    survivors_batch_cb copy = recover_view_of(p) != VIEW_TOPICS ? copy_folded_batch : copy_batch;
    if (is_catalog(p) && c->recovery->n_names == 0) {
        copy = copy_notes;
    }
    int rc = survivors_read(s, p, copy, c, err);
    /* The end of a topic of events says that all earlier events are stored. */
    if (rc == 0 && event_topic_source(p->topic) == NULL) {
        const int64_t used = MAX(known_end(s, p), recover_view_offset(c->recovery, p));
        rc = log_writer_skip_to(c->writer, LOG_OFFSET(used + FOUNDING_OFFSET_GAP), err);
    }
    if (rc == 0) {
        rc = close_partition(c, p, err);
    }
    return rc == 0 ? ending_log_finish(&c->log, err) : rc;
}

static int copy_partition(struct recovery *r, const struct survivor_partition *p,
                          struct founding *f, struct error *err)
{
    struct copy c = {.recovery = r,
                     .survivors = r->survivors,
                     .transactions = r->transactions,
                     .now_ms = env_wall_ms(r->survivors->env),
                     .level = VIEW_RULES_1};
    if (p->is_untouched) {
        return 0;
    }
    if (p->partition == 0 && r->n_names == 0) {
        printf("copying %s\n", p->topic);
        (void)fflush(stdout);
    }
    int rc = founding_partition(f, p->topic, p->partition, LOG_OFFSET(p->start), &c.writer, err);
    if (rc != 0) {
        return rc;
    }
    c.log = (struct ending_log){.writer = c.writer,
                                .judge = remains_judge(r->transactions),
                                .whole = remains_scan(r->transactions, p)};
    rc = founding_end_log(c.writer, write_partition(&c, p, err), err);
    ending_log_close(&c.log);
    return rc;
}

int recover_copy(struct recovery *r, struct founding *f, struct error *err)
{
    const struct survivors *s = r->survivors;
    const struct survivor_partition *catalog = recover_find(s, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < s->n_partitions; i++) {
        rc = &s->partitions[i] != catalog ? copy_partition(r, &s->partitions[i], f, err) : 0;
    }
    return rc == 0 && catalog != NULL ? copy_partition(r, catalog, f, err) : rc;
}
