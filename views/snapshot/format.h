/* A snapshot is the state of one view partition behind a mark. The mark is a rules record
 * (views/rules.h) that names the writing node. So a program that knows no snapshots stops there.
 *
 * Snapshots are records of the topic `weir.snapshots`. The log gives them its checksums and copies.
 *
 *   partition 0, the catalog   key "TOPIC-PARTITION", value Weir__SnapshotNote (snapshot.proto)
 *   other partitions, chunks   key "TOPIC-PARTITION@OFFSET", value: le32 number from 0 | data
 *
 * The data of a snapshot's chunks, in order, is one zstd frame. It holds an entry for each key, in
 * ascending order, little endian:
 *
 *   at size field
 *    0  2   length of the key, k; without topic and partition (views/store.h)
 *    2  4   length of the value, v
 *    6  k   key
 *    .  v   value
 *
 * The first entry has the empty key; its value is the offset, le64. The note has the format's
 * version, and the hash of all entries. Any thread; no state. */
#ifndef VIEWS_SNAPSHOT_FORMAT_H
#define VIEWS_SNAPSHOT_FORMAT_H

#include "base/bytes.h"
#include "proto/snapshot.pb-c.h"
#include "views/views.h"

#define SNAPSHOT_TOPIC        "weir.snapshots"
#define SNAPSHOT_CATALOG      0 /* its partition */
#define SNAPSHOT_VERSION      1
#define SNAPSHOT_KEY_SIZE     64
#define SNAPSHOT_NOTE_MAX     512
#define SNAPSHOT_CHUNK_HEADER 4
#define SNAPSHOT_ENTRY_HEADER 6
#define SNAPSHOT_HASH_SIZE    32

enum snapshot_step {
    SNAPSHOT_WORKING = 1,
    SNAPSHOT_WRITTEN = 2,
    SNAPSHOT_CONFIRMED = 3,
    SNAPSHOT_DROPPED = 4,
    SNAPSHOT_HASHED = 5, /* only with the newest level of fold rules, from 16 on */
};

/* The members are those of Weir__SnapshotNote. */
struct snapshot {
    enum view_topic topic;
    uint32_t partition;
    int64_t offset; /* 0: there is no snapshot */
    int64_t mark_ms;
    uint32_t layout;
    uint32_t chunk_partition;
    int64_t first_chunk, last_chunk;
    uint32_t chunks;
    uint64_t bytes, keys;
    uint8_t hash[SNAPSHOT_HASH_SIZE];
    int64_t note_offset; /* of the catalog's record that this was read from */
};

struct snapshot_note {
    enum snapshot_step step;
    uint32_t node;
    struct snapshot snapshot;
};

/* Every view but `private`, whose topic is compacted. */
bool snapshot_is_for(enum view_topic topic);

/* Appends the value; errors stick in `out`. */
void snapshot_note_encode(const struct snapshot_note *note, char ret_key[SNAPSHOT_KEY_SIZE],
                          struct bytes *out);
/* WEIR_EPROTO: malformed, or out of memory. WEIR_EVERSION: of a newer program. */
int snapshot_note_decode(const struct batch_record *record, struct snapshot_note *ret_note);

void snapshot_chunk_key(const struct snapshot *snapshot, char ret_key[SNAPSHOT_KEY_SIZE]);
/* Chunks of other snapshots may lie between the first and the last one. */
bool snapshot_has_chunk(const struct snapshot *snapshot, const struct batch_record *record);

/* The view of a topic, as notes name it. VIEW_TOPICS: it has none. */
enum view_topic view_topic_named(const char *name);

#endif
