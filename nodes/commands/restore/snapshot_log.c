#include "nodes/commands/restore/snapshot_log.h"

#include <string.h>
#include <sys/param.h>

#include "views/snapshot/pack.h"

#define CHUNK_BYTES_MAX (256U << 10U)

static int put_record(const struct snapshot_log *log, const char *key, const struct bytes *value,
                      struct error *err)
{
    const struct batch_record record = {.offset = log_writer_next(log->writer),
                                        .timestamp_ms = log->time_ms,
                                        .key = (const uint8_t *)key,
                                        .key_len = (int32_t)strlen(key),
                                        .value = value->data,
                                        .value_len = (int32_t)value->len};
    if (bytes_error(value) != 0) {
        return error_set(err, WEIR_ENOMEM, "no memory for a snapshot");
    }
    return log_writer_record(log->writer, &record, err);
}

static int put_chunks(const struct snapshot_log *log, struct snapshot_packer *packer,
                      struct error *err)
{
    char key[SNAPSHOT_KEY_SIZE];
    size_t bytes_max = MIN((size_t)log->config->log_batch_kib_max * 1024 / 2, CHUNK_BYTES_MAX);
    struct bytes chunk;
    snapshot_chunk_key(snapshot_packer_result(packer), key);
    bytes_init(&chunk, CHUNK_BYTES_MAX);
    int rc = 0;
    while (rc == 0 && (rc = snapshot_packer_next(packer, bytes_max, &chunk, err)) == 1) {
        rc = put_record(log, key, &chunk, err);
    }
    bytes_close(&chunk);
    return rc;
}

int snapshot_log_put_chunks(const struct snapshot_log *log, struct views *views,
                            const struct snapshot *place, struct snapshot_catalog *catalog,
                            struct error *err)
{
    int64_t first_chunk = log_writer_next(log->writer).v;
    struct snapshot_packer *packer = snapshot_packer_new(views, place->topic, place->partition);
    if (packer == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for a snapshot");
    }
    int rc = put_chunks(log, packer, err);
    struct snapshot_note note = {.step = SNAPSHOT_CONFIRMED,
                                 .snapshot = *snapshot_packer_result(packer)};
    snapshot_packer_free(packer);
    note.snapshot.mark_ms = place->mark_ms;
    note.snapshot.chunk_partition = place->chunk_partition;
    note.snapshot.first_chunk = first_chunk;
    note.snapshot.last_chunk = log_writer_next(log->writer).v - 1;
    if (rc == 0 && snapshot_catalog_fold(catalog, &note) != 0) {
        return error_set(err, WEIR_ENOMEM, "no memory for the snapshots");
    }
    return rc;
}

int snapshot_log_put_note(const struct snapshot_log *log, enum snapshot_step step,
                          const struct snapshot *snapshot, struct error *err)
{
    const struct snapshot_note note = {
        .step = step, .node = config_self(log->config)->id, .snapshot = *snapshot};
    char key[SNAPSHOT_KEY_SIZE];
    struct bytes value;
    bytes_init(&value, SNAPSHOT_NOTE_MAX);
    snapshot_note_encode(&note, key, &value);
    int rc = put_record(log, key, &value, err);
    bytes_close(&value);
    return rc;
}
