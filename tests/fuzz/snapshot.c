/* Notes and chunks of snapshots. The input is tried as a note, as a chunk, and compressed as a
 * chunk's entries, which gets it past zstd's own checks. */
#include <assert.h>
#include <stdlib.h>

#include <zstd.h>

#include "views/snapshot/catalog.h"
#include "views/snapshot/unpack.h"
#include "views/store.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_note(const uint8_t *data, size_t size)
{
    const struct batch_record record = {.value = data, .value_len = (int32_t)size};
    struct snapshot_catalog catalog = {0};
    struct snapshot_note note;
    if (snapshot_note_decode(&record, &note) == 0) {
        int rc = snapshot_catalog_fold(&catalog, &note);
        assert(rc == 0 && note.snapshot.topic < VIEW_TOPICS);
        assert(snapshot_is_for(note.snapshot.topic) || note.step == SNAPSHOT_HASHED);
        snapshot_catalog_close(&catalog);
    }
}

static void on_entry(void *data, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    (void)data;
    assert(key[0] == VIEW_CHAT && key_len > VIEW_PREFIX_SIZE && key_len <= VIEW_KEY_MAX);
    assert(value != NULL && value_len <= VIEW_VALUE_MAX);
}

static void try_chunk(const uint8_t *chunk, size_t size)
{
    const struct snapshot snapshot = {.topic = VIEW_CHAT, .offset = 1, .chunks = 1, .keys = 100};
    struct snapshot_unpacker *unpacker = snapshot_unpacker_new(&snapshot, on_entry, NULL);
    if (snapshot_unpacker_feed(unpacker, chunk, size, NULL) == 0) {
        int rc = snapshot_unpacker_end(unpacker, NULL);
        assert(rc == WEIR_ECORRUPT); /* no input has the hash of zeros */
    }
    snapshot_unpacker_free(unpacker);
}

static void try_entries(const uint8_t *data, size_t size)
{
    struct bytes entries;
    bytes_init(&entries, size + 64);
    bytes_put_le16(&entries, 0);
    bytes_put_le32(&entries, 8);
    bytes_put_le64(&entries, 1);
    bytes_put(&entries, data, size);
    size_t room = ZSTD_compressBound(entries.len);
    uint8_t *chunk = calloc(1, SNAPSHOT_CHUNK_HEADER + room);
    size_t len = ZSTD_compress(chunk + SNAPSHOT_CHUNK_HEADER, room, entries.data, entries.len, 1);
    try_chunk(chunk, SNAPSHOT_CHUNK_HEADER + len);
    free(chunk);
    bytes_close(&entries);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    try_note(data, size);
    try_chunk(data, size);
    try_entries(data, size);
    return 0;
}
