/* Topics without a view belong to outside programs. They keep their records and offsets, up to the
 * backup's end. */
#include <string.h>
#include <sys/param.h>

#include "clients/backup/transactions/check.h"
#include "nodes/commands/restore/restore.h"
#include "proto/event_topics.h"
#include "proto/groups.pb-c.h"
#include "proto/messages.h"

#define GROUP_RECORD_MAX    65536 /* holds an offset with the longest metadata */
#define METADATA_MAX_OF_0_4 4096  /* 0.4 ignores an offset with more */

struct copy {
    struct restore *restore;
    const struct backup_partition *source;
    struct log_writer *writer;
    struct ending_log log;
    struct error *err;
};

const struct backup_partition *topic_source(const struct restore *r, const char *name,
                                            uint32_t partition)
{
    char topic[BACKUP_TOPIC_SIZE];
    struct former_topic created = {0};
    (void)former_topic(r->former, name, &created);
    return backup_partition(r->backup, backup_topic_join(name, created.number, topic), partition);
}

bool topic_is_due(const struct restore *r, const struct backup_partition *source)
{
    char name[WEIR_TOPIC_NAME_SIZE];
    struct former_topic created = {0};
    uint32_t number = backup_topic_split(source->topic, name);
    (void)former_topic(r->former, name, &created);
    if (number != created.number || (number != 0 && source->partition >= created.partitions)) {
        return false;
    }
    return !founding_has(r->founding, name, source->partition);
}

static int copy_batch(void *data, const uint8_t *batch, const struct entry_info *info)
{
    struct copy *c = data;
    restore_progress(c->restore, c->source);
    return ending_log_add(&c->log, batch, info->size, c->err);
}

static int copy_batches(struct copy *c, int64_t start)
{
    struct backup *backup = c->restore->backup;
    const struct backup_partition *source = c->source;
    struct transaction_scan whole = {0};
    int rc = 0;
    c->log = (struct ending_log){
        .writer = c->writer, .judge = transactions_judge(c->restore, source), .whole = &whole};
    /* Holes can hide markers, and any topic may have been compacted once. */
    if (source->has_transactions) {
        rc = backup_scan_transactions(backup, source, start, &whole, c->err);
    }
    if (rc == 0) {
        rc = backup_batches(backup, source, start, copy_batch, c, c->err);
    }
    if (rc == 0) {
        rc = log_writer_skip_to(c->writer, LOG_OFFSET(source->end), c->err);
    }
    if (rc == 0) {
        rc = ending_log_finish(&c->log, c->err);
    }
    ending_log_close(&c->log);
    c->log.whole = NULL;
    transaction_scan_close(&whole);
    return rc;
}

/* Members of the original must join again: their positions may lie behind the backup's end. */
static void drop_members(Weir__GroupMembers *group)
{
    while (group->n_members > 0) {
        protobuf_c_message_free_unpacked(&group->members[--group->n_members]->base, NULL);
    }
}

/* The new cluster lacks its created topic or partition, and may give that number to another one. */
static bool lacks_topic(const struct copy *c, const Weir__GroupsRecord *m)
{
    struct former_topic created = {0};
    if (m->body_case != WEIR__GROUPS_RECORD__BODY_OFFSET || m->offset->topic_number == 0) {
        return false;
    }
    (void)former_topic(c->restore->former, m->offset->topic, &created);
    return created.number != m->offset->topic_number ||
           m->offset->partition >= created.partitions ||
           topic_source(c->restore, m->offset->topic, m->offset->partition) == NULL;
}

/* False: it is unchanged. */
static bool drop_long_metadata(const struct copy *c, Weir__GroupOffset *offset)
{
    if (c->restore->release >= RELEASE_0_5 || offset->metadata.len <= METADATA_MAX_OF_0_4) {
        return false;
    }
    offset->metadata.len = 0;
    return true;
}

/* In a backup of an older version, a group may have committed an offset that the
 * backup lacks. It would then skip new records, or fail. False: it is unchanged. */
static bool adjust(const struct copy *c, Weir__GroupsRecord *m)
{
    if (m->body_case == WEIR__GROUPS_RECORD__BODY_PRODUCER) {
        coordinators_fence_name(m->producer);
        return true;
    }
    if (m->body_case == WEIR__GROUPS_RECORD__BODY_MEMBERS) {
        drop_members(m->members);
        return true;
    }
    if (m->body_case != WEIR__GROUPS_RECORD__BODY_OFFSET) {
        return false;
    }
    bool has_changed = drop_long_metadata(c, m->offset);
    const struct backup_partition *read =
        topic_source(c->restore, m->offset->topic, m->offset->partition);
    if (read == NULL || m->offset->offset <= read->end) {
        return has_changed;
    }
    m->offset->offset = read->end;
    return true;
}

static int copy_group_record(const struct copy *c, const struct batch_record *record)
{
    Weir__GroupsRecord *m = NULL;
    struct batch_record written = *record;
    struct bytes value;
    bytes_init(&value, GROUP_RECORD_MAX);
    int rc = history_unpack(record, &weir__groups_record__descriptor, &m, c->err);
    if (m != NULL && (lacks_topic(c, m) || m->body_case == WEIR__GROUPS_RECORD__BODY_MEMBER)) {
        written.value = NULL;
        written.value_len = -1;
    } else if (m != NULL && adjust(c, m)) {
        message_pack(&value, &m->base);
        written.value = value.data;
        written.value_len = (int32_t)value.len;
    }
    if (bytes_error(&value) != 0) {
        rc = error_set(c->err, bytes_error(&value), "no memory for the offset of a group");
    }
    rc = rc == 0 ? log_writer_record(c->writer, &written, c->err) : rc;
    bytes_close(&value);
    weir__groups_record__free_unpacked(m, NULL);
    return rc;
}

static int copy_group_records(void *data, const struct batch_record *records, unsigned n)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < n; i++) {
        rc = copy_group_record(data, &records[i]);
    }
    return rc;
}

static int append_group_record(void *data, struct batch_record record, struct error *err)
{
    const struct copy *c = data;
    (void)err;
    record.offset = log_writer_next(c->writer);
    return copy_group_record(c, &record);
}

static int copy_groups(struct copy *c, int64_t start)
{
    struct restore *r = c->restore;
    int rc = backup_records(r->backup, c->source, start, copy_group_records, c, c->err);
    if (rc == 0) {
        rc = log_writer_skip_to(c->writer, LOG_OFFSET(c->source->end), c->err);
    }
    if (rc != 0) {
        return rc;
    }
    return coordinators_close(r->coordinators, c->source->partition,
                              transactions_judge(r, c->source), append_group_record, c, c->err);
}

/* Records that the log has deleted stay deleted, unless --exempt names their topic. */
static int64_t start_of(const struct restore *r, const char *name,
                        const struct backup_partition *source)
{
    char word[NAMES_TEXT_MAX + 1];
    if (exempt_topic_word(name, word) && names_have(&r->facts.exempt, word)) {
        return source->start;
    }
    return MIN(MAX(source->start, source->whole_from), source->end);
}

int topic_restore(struct restore *r, const struct backup_partition *source, struct error *err)
{
    struct copy c = {.restore = r, .source = source, .err = err};
    char name[WEIR_TOPIC_NAME_SIZE];
    (void)backup_topic_split(source->topic, name);
    if (event_topic_source(name) != NULL) {
        return events_restore(r, name, source, err);
    }
    const int64_t start = start_of(r, name, source);
    int rc =
        founding_partition(r->founding, name, source->partition, LOG_OFFSET(start), &c.writer, err);
    if (rc != 0) {
        return rc;
    }
    if (start >= source->whole_from) { /* only an earlier copy has the exempt records */
        transactions_choose_copy(r, source);
    }
    bool is_groups = strcmp(source->topic, CONFIG_TOPIC_GROUPS) == 0;
    rc = is_groups ? copy_groups(&c, start) : copy_batches(&c, start);
    backup_choose_time(r->backup, r->facts.time_ms);
    return founding_end_log(c.writer, rc, err);
}
