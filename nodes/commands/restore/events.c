/* The topics of events (docs/internals/events.md). The end of such a partition says that all events
 * below it are stored. So it ends behind its last event that is still true, and the nodes write the
 * later ones from the restored source. */
#include <string.h>
#include <sys/param.h>

#include "nodes/commands/restore/restore.h"
#include "proto/event_topics.h"

#define STOP 1 /* ends a walk over the backup */

struct copy {
    struct restore *restore;
    const struct backup_partition *events;
    int64_t limit; /* the restored source is unchanged below it */
    struct log_writer *writer;
    struct error *err;
};

static int find_later(void *data, const uint8_t *batch, const struct entry_info *info)
{
    struct copy *c = data;
    (void)batch;
    if (info->batch.record_count == 0 || info->append_ms <= c->restore->facts.time_ms) {
        return 0;
    }
    c->limit = info->batch.base_offset.v;
    return STOP;
}

/* Partitions are backed up one after the other, so the events may be ahead of their source. */
static int find_limit(struct copy *c, const char *name)
{
    const struct restore *r = c->restore;
    const struct backup_partition *source = backup_partition(r->backup, name, c->events->partition);
    c->limit = source != NULL ? source->end : 0;
    bool is_whole =
        r->facts.time_ms == BACKUP_NEWEST || strcmp(name, view_topic_names[VIEW_LEDGER]) == 0;
    if (source == NULL || is_whole) {
        return 0;
    }
    int rc = backup_batches(r->backup, source, source->start, find_later, c, c->err);
    return rc == STOP ? 0 : rc;
}

static int copy_start_of(const struct copy *c, const uint8_t *batch, const struct entry_info *info)
{
    struct batch_iter it;
    struct batch_record record;
    int rc = batch_iter_init(&it, batch, info->batch.size, c->err);
    while (rc == 0 && batch_iter_next(&it, &record, NULL) == 1 && record.offset.v < c->limit) {
        rc = log_writer_record(c->writer, &record, c->err);
    }
    return rc;
}

/* The writer fills holes by itself, so no empty batch ends the log. */
static int copy_batch(void *data, const uint8_t *batch, const struct entry_info *info)
{
    const struct copy *c = data;
    restore_progress(c->restore, c->events);
    if (entry_end(info) > c->limit) {
        int rc = copy_start_of(c, batch, info);
        return rc == 0 ? STOP : rc;
    }
    return info->batch.record_count > 0 ? log_writer_batch(c->writer, batch, info->size, c->err)
                                        : 0;
}

int events_restore(struct restore *r, const char *name, const struct backup_partition *events,
                   struct error *err)
{
    struct copy c = {.restore = r, .events = events, .err = err};
    int rc = find_limit(&c, event_topic_source(name));
    int64_t start = MIN(events->whole_from, c.limit);
    if (rc == 0) {
        rc = founding_partition(r->founding, name, events->partition, LOG_OFFSET(start), &c.writer,
                                err);
    }
    if (rc != 0) {
        return rc;
    }
    if (start < c.limit) {
        rc = backup_batches(r->backup, events, start, copy_batch, &c, err);
    }
    return founding_end_log(c.writer, rc == STOP ? 0 : rc, err);
}

/* --- More partitions --- */

static int write_gap(struct restore *r, const char *name, uint32_t partition,
                     const struct batch_record *gap, struct error *err)
{
    struct log_writer *writer = NULL;
    int rc = founding_partition(r->founding, name, partition, gap->offset, &writer, err);
    return rc == 0 ? founding_end_log(writer, log_writer_record(writer, gap, err), err) : rc;
}

int events_split(struct restore *r, enum view_topic source, int64_t mark, struct error *err)
{
    const char *name = source == VIEW_CHAT ? EVENT_TOPIC_CHAT : EVENT_TOPIC_LIFECYCLE;
    struct former_topic topic;
    struct bytes json;
    if (!former_topic(r->former, name, &topic)) {
        return 0;
    }
    bytes_init(&json, EVENT_BYTES_MAX);
    event_json_gap(&json, 0, mark, r->last_ms);
    const struct batch_record gap = {.offset = LOG_OFFSET(mark),
                                     .timestamp_ms = r->last_ms,
                                     .key_len = -1,
                                     .value = json.data,
                                     .value_len = (int32_t)json.len};
    int rc = bytes_error(&json) == 0 ? founding_topic(r->founding, name, r->partitions, err)
                                     : error_set(err, WEIR_ENOMEM, "no memory for an event");
    for (uint32_t i = 0; rc == 0 && i < r->partitions; i++) {
        rc = write_gap(r, name, i, &gap, err);
    }
    bytes_close(&json);
    return rc;
}
