#include "log/writer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "log/begin.h"
#include "log/partition_priv.h"
#include "log/records/entry.h"
#include "log/segment.h"

#define DIR_SIZE     1024
#define PATH_SIZE    (DIR_SIZE + 32)
#define WRITE_BYTES  (256U << 10) /* frames that are collected for one write */
#define BATCH_BYTES  (256U << 10) /* records that are collected for one batch */
#define MARK_NAME    "mark"
#define MARK_TMP     "mark.tmp"
#define BARRIER_SIZE 8

struct log_writer {
    struct env *env;
    char dir[DIR_SIZE];
    uint64_t segment_bytes;
    struct begin begin; /* first_index 0: no entry yet */
    struct meta meta;
    bool has_transactions;
    struct env_file *file; /* the open segment */
    uint64_t salt;
    bool has_client_times;    /* in the open segment */
    int64_t record_ms;        /* its newest timestamp */
    struct segment_close end; /* of the entries so far */
    struct bytes frames;      /* the last ones, not written yet */
    struct bytes batch;       /* records that follow the entries */
    struct batch_builder builder;
};

static const char *path_of(const struct log_writer *w, const char *name, char path[PATH_SIZE])
{
    (void)snprintf(path, PATH_SIZE, "%s/%s", w->dir, name);
    return path;
}

static int create(const struct log_writer *w, const char *name, struct env_file **ret_file,
                  struct error *err)
{
    char path[PATH_SIZE];
    return env_file_open(w->env, path_of(w, name, path),
                         ENV_OPEN_WRITE | ENV_OPEN_CREATE | ENV_OPEN_EXCL, ret_file, err);
}

/* --- Segments --- */

static int write_frames(struct log_writer *w, struct error *err)
{
    size_t len = w->frames.len;
    int rc = len > 0 ? env_file_pwrite(w->file, w->frames.data, len, w->end.end - len, err) : 0;
    bytes_reset(&w->frames);
    return rc;
}

static int start_segment(struct log_writer *w, struct error *err)
{
    uint8_t head[SEGMENT_HEADER_SIZE];
    char name[SEGMENT_NAME_SIZE];
    const struct segment_header header = {.first_index = LOG_INDEX(w->end.last_index.v + 1),
                                          .first_offset = w->end.next_offset,
                                          .salt = env_random_u64(w->env) | 1};
    w->salt = header.salt;
    w->end.end = SEGMENT_HEADER_SIZE;
    w->end.record_ms = w->record_ms = 0;
    w->has_client_times = false;
    segment_name(header.first_index.v, name);
    segment_header_encode(&header, head);
    int rc = create(w, name, &w->file, err);
    return rc == 0 ? env_file_pwrite(w->file, head, sizeof(head), 0, err) : rc;
}

static int end_segment(struct log_writer *w, bool has_successor, struct error *err)
{
    int rc = write_frames(w, err);
    if (rc == 0 && has_successor) {
        uint8_t record[SEGMENT_CLOSE_SIZE];
        segment_close_encode(&w->end, w->salt, record);
        rc = env_file_pwrite(w->file, record, sizeof(record), SEGMENT_CLOSE_AT, err);
    }
    rc = rc == 0 ? env_file_sync(w->file, err) : rc;
    env_file_close(w->file);
    w->file = NULL;
    return rc;
}

static int put_entry(struct log_writer *w, enum log_entry_type type, const void *payload,
                     uint32_t len, struct error *err)
{
    uint64_t size = frame_size(len);
    int rc = 0;
    if (w->file != NULL && w->end.end + size > w->segment_bytes) {
        rc = end_segment(w, true, err);
    }
    if (rc == 0 && w->file == NULL) {
        rc = start_segment(w, err);
    }
    if (rc != 0) {
        return rc;
    }
    uint8_t *at = bytes_reserve(&w->frames, size);
    if (at == NULL) {
        return error_set(err, bytes_error(&w->frames), "%s: no memory for an entry", w->dir);
    }
    const struct frame frame = {.len = len,
                                .type = type,
                                .term = w->meta.term,
                                .index = LOG_INDEX(w->end.last_index.v + 1),
                                .base_offset = w->end.next_offset};
    frame_write(at, &frame, payload);
    frame_seal(at, frame_seed(w->salt), w->end.last_index);
    w->frames.len += size;
    w->end.end += size;
    w->end.last_index = frame.index;
    return w->frames.len >= WRITE_BYTES ? write_frames(w, err) : 0;
}

/* Writes the configuration, unless the log has begun. A log that starts above offset 0 starts at
 * entry 2, like one that retention has shortened: a follower then gets its start from the
 * leader. */
static int begin_at(struct log_writer *w, int64_t offset, struct error *err)
{
    if (w->begin.first_index.v != 0) {
        return 0;
    }
    if (offset < w->end.next_offset.v) {
        w->end.next_offset = LOG_OFFSET(offset);
    }
    w->begin.first_index = LOG_INDEX(1);
    w->begin.first_offset = w->end.next_offset;
    if (w->begin.start_offset.v > 0) {
        w->begin.first_index = LOG_INDEX(2);
        w->begin.prev_term = w->meta.term;
        w->begin.config_index = LOG_INDEX(1);
    }
    w->end.last_index = LOG_INDEX(w->begin.first_index.v - 1);
    w->end.config_index = w->begin.first_index;
    return put_entry(w, LOG_ENTRY_CONFIG, w->meta.config, w->meta.config_len, err);
}

/* --- Batches --- */

static int put_batch(struct log_writer *w, const void *batch, uint32_t len, uint32_t offsets,
                     struct error *err)
{
    int rc = put_entry(w, LOG_ENTRY_BATCH, batch, len, err);
    w->end.next_offset.v += offsets;
    w->end.last_time_ms = MAX(w->end.last_time_ms, entry_append_ms(batch, len));
    w->record_ms = MAX(w->record_ms, entry_record_ms(batch));
    w->has_client_times |= entry_has_client_times(batch, len);
    w->end.record_ms = w->has_client_times ? MAX(w->record_ms, 1) : 0;
    return rc;
}

static int put_records(struct log_writer *w, struct error *err)
{
    uint32_t count = w->builder.count;
    if (count == 0) {
        return 0;
    }
    int size = batch_finish(&w->builder);
    w->builder.count = 0;
    if (size < 0) {
        return error_set(err, size, "%s: records at offset %" PRId64 ": %s", w->dir,
                         w->end.next_offset.v, error_name(size));
    }
    batch_stamp(w->batch.data, w->end.next_offset, w->meta.term, w->builder.base_timestamp_ms);
    return put_batch(w, w->batch.data, (uint32_t)size, count, err);
}

/* Makes `offset` the next one. Empty batches have the time of the records before them, or else
 * `time_ms`, so that searches by time and retention work as without them. */
static int advance(struct log_writer *w, int64_t offset, int64_t time_ms, struct error *err)
{
    int rc = begin_at(w, offset, err);
    rc = rc == 0 ? put_records(w, err) : rc;
    if (rc == 0 && offset < w->end.next_offset.v) {
        return error_set(err, WEIR_ERANGE, "%s: offset %" PRId64 " follows offset %" PRId64, w->dir,
                         offset, w->end.next_offset.v - 1);
    }
    while (rc == 0 && w->end.next_offset.v < offset) {
        uint8_t empty[BATCH_HEADER_SIZE];
        int64_t left = offset - w->end.next_offset.v;
        uint32_t offsets = left < BATCH_RECORDS_MAX ? (uint32_t)left : BATCH_RECORDS_MAX;
        batch_empty(empty, offsets);
        batch_stamp(empty, w->end.next_offset, w->meta.term,
                    w->end.last_time_ms > 0 ? w->end.last_time_ms : time_ms);
        rc = put_batch(w, empty, sizeof(empty), offsets, err);
    }
    return rc;
}

struct log_offset log_writer_next(const struct log_writer *w)
{
    return LOG_OFFSET(w->end.next_offset.v + w->builder.count);
}

int log_writer_batch(struct log_writer *w, const void *batch, size_t len, struct error *err)
{
    struct entry_info info;
    struct error why = {0};
    if (entry_check(batch, len, &info, &why) != 0) {
        return error_set(err, WEIR_ECORRUPT, "%s: %s", w->dir, why.text);
    }
    if (info.size != len || len > FRAME_PAYLOAD_MAX) {
        return error_set(err, WEIR_ECORRUPT, "%s: %zu bytes are not one batch", w->dir, len);
    }
    if (entry_end(&info) <= w->begin.start_offset.v) {
        return 0;
    }
    struct entry_transaction trailer;
    w->has_transactions |= entry_transaction_of(batch, len, &trailer);
    int rc = advance(w, info.batch.base_offset.v, info.append_ms, err);
    return rc == 0 ? put_batch(w, batch, info.size, batch_offsets(&info.batch), err) : rc;
}

int log_writer_record(struct log_writer *w, const struct batch_record *r, struct error *err)
{
    if (r->offset.v < w->begin.start_offset.v) {
        return 0;
    }
    bool continues = w->builder.count > 0 && r->offset.v == log_writer_next(w).v &&
                     r->timestamp_ms == w->builder.base_timestamp_ms && w->batch.len < BATCH_BYTES;
    if (!continues) {
        int rc = advance(w, r->offset.v, r->timestamp_ms, err);
        if (rc != 0) {
            return rc;
        }
        bytes_reset(&w->batch);
        batch_begin(&w->builder, &w->batch, r->timestamp_ms);
    }
    batch_add(&w->builder, r->timestamp_ms, r->key, r->key != NULL ? (size_t)r->key_len : 0,
              r->value, r->value != NULL ? (size_t)r->value_len : 0);
    return 0;
}

int log_writer_skip_to(struct log_writer *w, struct log_offset offset, struct error *err)
{
    return offset.v > log_writer_next(w).v ? advance(w, offset.v, env_wall_ms(w->env), err) : 0;
}

/* --- The folder --- */

int log_writer_open(struct env *env, const char *dir, const struct log_writer_options *options,
                    struct log_writer **ret_writer, struct error *err)
{
    if (strlen(dir) >= DIR_SIZE || options->config_len > META_CONFIG_MAX || options->start.v < 0) {
        return error_set(err, WEIR_EINVAL, "%.100s: the path, the members or the start is invalid",
                         dir);
    }
    int rc = env_dir_make(env, dir, err);
    if (rc != 0) {
        return rc;
    }
    struct log_writer *w = calloc(1, sizeof(*w));
    if (w == NULL) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", dir);
    }
    w->env = env;
    memcpy(w->dir, dir, strlen(dir) + 1);
    w->segment_bytes = options->segment_bytes;
    w->begin.start_offset = w->end.next_offset = options->start;
    w->meta.counter = 1;
    w->meta.term = w->meta.snapshot_term = options->term;
    w->meta.config_len = options->config_len;
    memcpy(w->meta.config, options->config, options->config_len);
    bytes_init(&w->frames, WRITE_BYTES + frame_size(FRAME_PAYLOAD_MAX));
    bytes_init(&w->batch, FRAME_PAYLOAD_MAX);
    *ret_writer = w;
    return 0;
}

static int write_file(const struct log_writer *w, const char *name, const void *data, size_t len,
                      struct error *err)
{
    struct env_file *file = NULL;
    int rc = create(w, name, &file, err);
    rc = rc == 0 && len > 0 ? env_file_pwrite(file, data, len, 0, err) : rc;
    rc = rc == 0 ? env_file_sync(file, err) : rc;
    env_file_close(file);
    return rc;
}

/* The snapshot at the last entry marks all entries as committed, so a node need not load them. */
static int write_meta(struct log_writer *w, struct error *err)
{
    uint8_t slots[META_FILE_SIZE] = {0};
    w->meta.snapshot_index = w->end.last_index;
    w->meta.snapshot_config_index = w->end.config_index;
    meta_encode(&w->meta, slots + meta_position(w->meta.counter));
    return write_file(w, "meta", slots, sizeof(slots), err);
}

static int write_begin(const struct log_writer *w, struct error *err)
{
    uint8_t copies[BEGIN_FILE_SIZE];
    begin_encode(&w->begin, copies);
    return write_file(w, BEGIN_NAME, copies, sizeof(copies), err);
}

static int write_mark(const struct log_writer *w, struct error *err)
{
    uint8_t data[MARK_SIZE];
    char from[PATH_SIZE];
    char to[PATH_SIZE];
    const struct mark mark = {
        .synced = w->end.last_index, .meta_counter = w->meta.counter, .clean_end = w->end.end};
    mark_encode(&mark, data);
    int rc = write_file(w, MARK_TMP, data, sizeof(data), err);
    rc = rc == 0 ? env_dir_sync(w->env, w->dir, err) : rc;
    if (rc == 0) {
        rc = env_rename(w->env, path_of(w, MARK_TMP, from), path_of(w, MARK_NAME, to), err);
    }
    return rc == 0 ? env_dir_sync(w->env, w->dir, err) : rc;
}

int log_writer_finish(struct log_writer *w, struct error *err)
{
    /* A second entry distinguishes an empty log from a group that is not founded yet. */
    static const uint8_t barrier[BARRIER_SIZE];
    int rc = advance(w, log_writer_next(w).v, 0, err);
    rc = rc == 0 ? put_entry(w, LOG_ENTRY_BARRIER, barrier, sizeof(barrier), err) : rc;
    rc = rc == 0 ? end_segment(w, false, err) : rc;
    rc = rc == 0 ? write_meta(w, err) : rc;
    if (rc == 0 && w->begin.first_index.v > 1) {
        rc = write_begin(w, err);
    }
    if (rc == 0 && w->has_transactions) {
        rc = write_file(w, TRANSACTIONAL_NAME, NULL, 0, err);
    }
    rc = rc == 0 ? write_mark(w, err) : rc;
    log_writer_abandon(w);
    return rc;
}

void log_writer_abandon(struct log_writer *w)
{
    if (w != NULL) {
        env_file_close(w->file);
        bytes_close(&w->frames);
        bytes_close(&w->batch);
        free(w);
    }
}

bool log_writer_has_finished(struct env *env, const char *dir)
{
    char path[PATH_SIZE];
    struct env_file *file = NULL;
    (void)snprintf(path, sizeof(path), "%s/" MARK_NAME, dir);
    int rc = env_file_open(env, path, ENV_OPEN_READ, &file, NULL);
    env_file_close(file);
    return rc == 0;
}
