#include "model.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "compress.h"

#define VALUE_MAX  (1u << 20)
#define FILE_BYTES 100

const char *const model_topics[MODEL_TOPICS] = {"chat", "ledger", "private", "lifecycle"};
struct model model;

static uint8_t value[VALUE_MAX];

/* --- The log --- */

static void append(struct model_log *log, const char *key, uint32_t size)
{
    assert_true(log->end < MODEL_RECORDS && size <= VALUE_MAX);
    struct model_record *r = &log->records[log->end++];
    *r = (struct model_record){.ms = model.now_ms, .size = size};
    (void)snprintf(r->key, sizeof(r->key), "%s", key);
}

void model_append(enum model_topic topic, const char *key, uint32_t size)
{
    append(&model.logs[topic], key, size);
}

static struct model_log *log_of(const struct source_range *range)
{
    const char *topic = range->topic;
    unsigned i = 0;
    if (backup_topic_split(topic, NULL) != 0) {
        return &model.logs[CHAT];
    }
    while (i + 1 < MODEL_TOPICS && strcmp(model_topics[i], topic) != 0) {
        i++;
    }
    assert_string_equal(model_topics[i], topic);
    return i == LIFECYCLE && range->partition == 1 ? &model.second_lifecycle : &model.logs[i];
}

static int64_t now_ms(struct source *s)
{
    (void)s;
    return model.now_ms;
}

static int describe(struct source *s, struct source_cluster *ret_cluster, struct error *err)
{
    (void)s;
    if (model.is_cut_off) {
        return error_set(err, WEIR_EUNAVAILABLE, "no broker can be reached");
    }
    model.now_ms += 2 * model.travel_ms;
    *ret_cluster =
        (struct source_cluster){.id = model.cluster_id,
                                .time_ms = model.now_ms - model.travel_ms - model.ahead_ms,
                                .created = model.created,
                                .n_created = model.n_created,
                                .last_number = model.last_number};
    for (unsigned i = 0; i < MODEL_TOPICS; i++) {
        if (model.hidden_topic != model_topics[i]) {
            struct source_topic *topic = &ret_cluster->topics[ret_cluster->n_topics++];
            *topic = (struct source_topic){.partitions = 1, .compacted = i == PRIVATE};
            topic->partitions += i == LIFECYCLE && model.divides;
            (void)snprintf(topic->name, sizeof(topic->name), "%s", model_topics[i]);
        }
    }
    return 0;
}

static bool has_leader(const struct source_range *range)
{
    return model.leaderless_topic == NULL || range->partition != 0 ||
           strcmp(range->topic, model.leaderless_topic) != 0;
}

static int bounds(struct source *s, struct source_range *ranges, size_t n, struct error *err)
{
    (void)s;
    (void)err;
    for (size_t i = 0; i < n; i++) {
        ranges[i].start = log_of(&ranges[i])->start;
        ranges[i].end = log_of(&ranges[i])->end;
        ranges[i].status = has_leader(&ranges[i]) ? 0 : WEIR_ETIMEOUT;
        if (backup_topic_split(ranges[i].topic, NULL) != 0) {
            ranges[i].start += model.created_start;
            ranges[i].status = model.created_are_deleted ? WEIR_ERANGE : ranges[i].status;
        }
    }
    if (model.trims && strstr(model.report, "\"started_age_ms\":0,") == NULL) {
        model.logs[CHAT].start++;
    }
    return 0;
}

static void put_client_entry(int64_t offset, const struct model_record *r, struct bytes *out)
{
    struct batch_builder builder;
    struct bytes batch;
    bytes_init(&batch, SIZE_MAX);
    batch_begin(&builder, &batch, model.client_ms);
    batch_add(&builder, model.client_ms, r->key, strlen(r->key), value, r->size);
    assert_true(batch_finish(&builder) > 0);
    compress_batch((enum encoder)(1 + offset % (ENCODERS - 1)), &batch);
    assert_non_null(bytes_reserve(&batch, ENTRY_TRAILER_SIZE));
    entry_stamp(batch.data,
                &(struct entry_stamp){LOG_OFFSET(offset), LOG_TERM(1), r->ms, model.client_ms});
    bytes_put(out, batch.data, batch.len + ENTRY_TRAILER_SIZE);
    bytes_close(&batch);
}

static bool created_lacks(int64_t offset)
{
    if (model.expiries > 0) {
        model.expiries--;
        model.created_start++;
    }
    if (model.reads_to_deletion > 0 && --model.reads_to_deletion == 0) {
        model.created_are_deleted = true;
    }
    return model.created_are_deleted || offset < model.created_start;
}

static int read_batches(struct source *s, const struct source_range *range, struct bytes *out,
                        struct error *err)
{
    const struct model_log *log = log_of(range);
    assert_true(has_leader(range));
    model.now_ms += model.read_ms;
    s->lost_to =
        range->start >= log->lost_start && range->start < log->lost_end ? log->lost_end : 0;
    if (s->lost_to != 0) {
        return error_set(err, WEIR_ECORRUPT, "%s has lost records", range->topic);
    }
    if (model.trims && range->start < log->start) {
        return error_set(err, WEIR_ERANGE, "trimmed");
    }
    if (backup_topic_split(range->topic, NULL) != 0 && created_lacks(range->start)) {
        return error_set(err, WEIR_ERANGE, "deleted");
    }
    assert_true(range->start >= log->start && range->start < range->end && range->end <= log->end);
    bytes_reset(out);
    if (range->start >= log->packed_start && range->start < log->packed_end) {
        uint8_t blank[BATCH_HEADER_SIZE];
        batch_empty(blank, (uint32_t)(log->packed_end - range->start));
        batch_stamp(blank, LOG_OFFSET(range->start), LOG_TERM(1),
                    log->records[log->packed_end - 1].ms);
        bytes_put(out, blank, sizeof(blank));
        return bytes_error(out);
    }
    for (int64_t i = range->start; i < range->end && out->len < SOURCE_READ_BYTES; i++) {
        const struct model_record *r = &log->records[i];
        struct batch_builder builder;
        size_t at = out->len;
        if (i >= log->lost_start && i < log->lost_end) {
            break;
        }
        memset(value, (uint8_t)i, r->size);
        if (model.client_ms != 0) {
            put_client_entry(i, r, out);
            continue;
        }
        batch_begin(&builder, out, r->ms);
        batch_add(&builder, r->ms, r->key, strlen(r->key), value, r->size);
        if (batch_finish(&builder) < 0) {
            return error_set(err, WEIR_ENOMEM, "out of memory");
        }
        batch_stamp(out->data + at, LOG_OFFSET(i), LOG_TERM(1), r->ms);
    }
    return 0;
}

/* --- The API --- */

static const char *const channels[] = {"mara", "teo"}; /* by partition */

static unsigned partition_of(unsigned id)
{
    return model.divides ? id - 1 : 0;
}

void model_record(unsigned id, uint64_t files, int64_t stamp)
{
    model.recordings[id - 1].files = files;
    model.recordings[id - 1].stamp = stamp;
    const struct source_range range = {.topic = "lifecycle", .partition = partition_of(id)};
    append(log_of(&range), channels[range.partition], 1);
}

static void list_recordings(unsigned partition, struct bytes *out)
{
    const char *comma = "";
    for (unsigned id = 1; id <= 2; id++) {
        const struct model_recording *r = &model.recordings[id - 1];
        if (r->files != 0 && partition_of(id) == partition) {
            bytes_printf(out, "%s{\"channel\":\"%s\",\"id\":\"%016x\",\"stamp\":%" PRId64 "}",
                         comma, channels[partition], id, r->stamp);
            comma = ",";
        }
    }
}

/* Each file has two ranges. The query is the number of its recording and of itself. */
static void list_files(unsigned id, struct bytes *out)
{
    const char *comma = "";
    for (unsigned i = 0; i < 2 * MODEL_FILES; i++) {
        if ((model.recordings[id - 1].files >> (i / 2) & 1) != 0) {
            bytes_printf(out,
                         "%s{\"object\":\"%016x/%u.m4s\",\"position\":%u,\"size\":%u,"
                         "\"query\":\"%u\"}",
                         comma, id, i / 2, i % 2 * FILE_BYTES / 2, FILE_BYTES / 2,
                         id * MODEL_FILES + i / 2);
            comma = ",";
        }
    }
}

static int fetch(unsigned number, struct bytes *out, struct error *err)
{
    const struct model_recording *r = &model.recordings[number / MODEL_FILES - 1];
    if (((r->files & ~r->unreadable) >> (number % MODEL_FILES) & 1) == 0) {
        return error_set(err, WEIR_EUNAVAILABLE, "no node has it");
    }
    model.now_ms += model.fetch_ms / 2;
    model.fetches++;
    memset(value, (uint8_t)number, FILE_BYTES / 2);
    bytes_put(out, value, FILE_BYTES / 2);
    return 0;
}

static void list_homes(unsigned node, struct bytes *out)
{
    const char *comma = "";
    for (unsigned p = 0; p < 2; p++) {
        if (model.ranks[node - 1][p] >= 0) {
            bytes_printf(out, "%s{\"partition\":%u,\"node\":%u,\"at\":\"node:%u\",\"rank\":%d}",
                         comma, p, node, node, model.ranks[node - 1][p]);
            comma = ",";
        }
    }
}

static void list(const char *path, struct bytes *out)
{
    const char *last = strrchr(path, '/') + 1;
    bool has_next = strcmp(last, "recordings?after=0000000000") == 0;
    bytes_printf(out, "{\"next\":%s,\"rows\":[", has_next ? "\"0000000100\"" : "null");
    if (strstr(last, "media-homes") != NULL) {
        list_homes((unsigned)strtoul(strchr(last, '=') + 1, NULL, 10), out);
    } else if (last[0] == '0') {
        list_files((unsigned)strtoul(last, NULL, 16), out);
    } else {
        list_recordings(strcmp(last, "teo") == 0 || strstr(last, "=0000000100") != NULL, out);
    }
    bytes_printf(out, "]}");
}

static int ask(struct source *s, const char *method, const char *path, const char *json,
               struct bytes *out, struct error *err)
{
    int rc = 0;
    (void)s;
    bytes_reset(out);
    if (strcmp(method, "PUT") == 0) {
        (void)snprintf(model.report, sizeof(model.report), "%s", json);
    } else if (strstr(path, "/recorded?") != NULL) {
        rc = fetch((unsigned)strtoul(strchr(path, '?') + 1, NULL, 10), out, err);
    } else {
        list(path, out);
    }
    return bytes_error(out) != 0 ? error_set(err, WEIR_ENOMEM, "out of memory") : rc;
}

/* --- The writer --- */

static const struct source_ops ops = {
    .now_ms = now_ms, .describe = describe, .bounds = bounds, .read = read_batches, .ask = ask};

int model_setup(void **state)
{
    (void)state;
    memset(&model, 0, sizeof(model));
    model.source.ops = &ops;
    model.env = fault_env_new(1);
    model.location = "/backup";
    model.now_ms = MODEL_START_MS;
    model.cluster_id = 7;
    backup_key_make(model.env, &model.key);
    return 0;
}

int model_teardown(void **state)
{
    (void)state;
    model_stop();
    fault_env_free(model.env);
    return 0;
}

static void on_progress(void *data, const struct writer_progress *progress)
{
    (void)data;
    assert_true(progress->partitions_done <= progress->partitions);
}

static void on_warning(void *data, const char *text)
{
    (void)data;
    (void)snprintf(model.warning, sizeof(model.warning), "%s", text);
}

struct writer_options model_options(struct target *target)
{
    return (struct writer_options){.env = model.env,
                                   .target = target,
                                   .source = &model.source,
                                   .public_key = model.key.public_key,
                                   .config_path = MODEL_CONFIG,
                                   .keep_ms = 14 * DAY_MS,
                                   .media = model.media,
                                   .divides = model.divides,
                                   .interval_ms = model.interval_ms,
                                   .repair = model.repair,
                                   .progress = on_progress,
                                   .warn = on_warning};
}

static int start(void)
{
    const struct target_options target = {.location = model.location, .env = model.env};
    int rc = model.target == NULL ? target_open(&target, &model.target, &model.err) : 0;
    const struct writer_options options = model_options(model.target);
    return rc == 0 && model.writer == NULL ? writer_new(&options, &model.writer, &model.err) : rc;
}

int model_try_pass(void)
{
    int rc = start();
    if (rc == 0) {
        rc = writer_pass(model.writer, &model.err);
    }
    if (rc == 0) {
        rc = writer_media(model.writer, INT64_MAX, &model.err);
    }
    return rc == 0 ? writer_check_complete(model.writer, &model.err) : rc;
}

void model_pass(int64_t after_ms)
{
    model.now_ms += after_ms;
    if (model_try_pass() != 0) {
        fail_msg("%s", model.err.text);
    }
}

void model_stop(void)
{
    writer_free(model.writer);
    target_close(model.target);
    model.writer = NULL;
    model.target = NULL;
}

/* --- The reader --- */

int model_try_open(struct backup **ret_backup)
{
    const struct target_options target = {.location = model.location, .env = model.env};
    return backup_open(&target, &model.key, ret_backup, &model.err);
}

struct backup *model_open(void)
{
    struct backup *b = NULL;
    if (model_try_open(&b) != 0) {
        fail_msg("%s", model.err.text);
    }
    return b;
}

struct comparison {
    const struct model_log *log;
    int64_t n, next;
};

static int compare(void *data, const struct batch_record *records, unsigned n)
{
    struct comparison *c = data;
    for (const struct batch_record *r = records; r < records + n; r++) {
        assert_in_range(r->offset.v, c->next, c->log->end - 1);
        const struct model_record *expected = &c->log->records[r->offset.v];
        assert_int_equal(r->timestamp_ms, model.client_ms != 0 ? model.client_ms : expected->ms);
        assert_int_equal(r->key_len, strlen(expected->key));
        assert_memory_equal(r->key, expected->key, strlen(expected->key));
        assert_int_equal(r->value_len, expected->size);
        assert_int_equal(r->value[r->value_len - 1], (uint8_t)r->offset.v);
        c->next = r->offset.v + 1;
        c->n++;
    }
    return 0;
}

int64_t model_check(struct backup *b, enum model_topic topic)
{
    const struct backup_partition *p = backup_partition(b, model_topics[topic], 0);
    struct comparison c = {.log = &model.logs[topic]};
    if (backup_records(b, p, 0, compare, &c, &model.err) != 0) {
        fail_msg("%s", model.err.text);
    }
    if (c.n > 0) {
        assert_int_equal(c.next, p->end);
    }
    if (!p->compacted && p->whole_from == p->start) {
        assert_int_equal(c.n, p->end - p->start);
    }
    return c.n;
}

void model_check_all(void)
{
    struct backup *b = model_open();
    if (backup_check_files(b, NULL, NULL, &model.err) != 0) {
        fail_msg("%s", model.err.text);
    }
    for (enum model_topic t = 0; t < MODEL_TOPICS; t++) {
        const struct backup_partition *p = backup_partition(b, model_topics[t], 0);
        assert_true(p->whole_from <= model.logs[t].start);
        assert_int_equal(p->end, model.logs[t].end);
        (void)model_check(b, t);
    }
    backup_close(b);
}

struct media_check {
    struct backup *b;
    unsigned id;
    uint64_t files;
};

static int check_media(void *data, const struct media_file *media)
{
    struct media_check *c = data;
    unsigned number = (unsigned)strtoul(strchr(media->object, '/') + 1, NULL, 10);
    struct bytes contents;
    if (!media_belongs_to(media->object, c->id)) {
        return 0;
    }
    bytes_init(&contents, VALUE_MAX);
    assert_int_equal(backup_media_get(c->b, media->object, &contents, &model.err), 0);
    memset(value, (uint8_t)(c->id * MODEL_FILES + number), FILE_BYTES);
    assert_int_equal(contents.len, FILE_BYTES);
    assert_memory_equal(contents.data, value, FILE_BYTES);
    bytes_close(&contents);
    c->files |= 1ull << number;
    return 0;
}

uint64_t model_media(unsigned id)
{
    struct backup *b = model_open();
    struct media_check c = {.id = id};
    assert_int_equal(backup_media_of(b, partition_of(id), &c.b, &model.err), 0);
    assert_int_equal(backup_media_each(c.b, check_media, &c, &model.err), 0);
    backup_close(b);
    return c.files;
}

static struct model_files files;

static int add_file(void *folder, const char *name)
{
    size_t size = 0;
    assert_true(files.n < sizeof(files.paths) / sizeof(files.paths[0]));
    char *path = files.paths[files.n++];
    (void)snprintf(path, sizeof(files.paths[0]), "%.40s/%.80s", (const char *)folder, name);
    (void)fault_env_data(model.env, path, &size);
    files.bytes += size;
    return 0;
}

const struct model_files *model_files(const char *folder)
{
    char path[40];
    (void)snprintf(path, sizeof(path), "/backup%s", folder);
    files.n = 0;
    files.bytes = 0;
    assert_int_equal(env_dir_list(model.env, path, add_file, path, NULL), 0);
    return &files;
}
