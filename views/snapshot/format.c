#include "views/snapshot/format.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/messages.h"

#define PARTITIONS_MAX 1024

bool snapshot_is_for(enum view_topic topic)
{
    return topic < VIEW_TOPICS && topic != VIEW_PRIVATE;
}

static bool has_contents(enum snapshot_step step)
{
    return step == SNAPSHOT_WRITTEN || step == SNAPSHOT_CONFIRMED;
}

void snapshot_note_encode(const struct snapshot_note *note, char ret_key[SNAPSHOT_KEY_SIZE],
                          struct bytes *out)
{
    struct snapshot s = note->snapshot;
    Weir__SnapshotNote m = WEIR__SNAPSHOT_NOTE__INIT;
    m.version = SNAPSHOT_VERSION;
    m.step = (Weir__SnapshotNote__Step)note->step;
    m.node = note->node;
    m.topic = message_text(view_topic_names[s.topic]);
    m.partition = s.partition;
    m.offset = s.offset;
    if (has_contents(note->step)) {
        m.mark_ms = s.mark_ms;
        m.chunk_partition = s.chunk_partition;
        m.first_chunk = s.first_chunk;
        m.last_chunk = s.last_chunk;
        m.chunks = s.chunks;
        m.bytes = s.bytes;
        m.keys = s.keys;
    }
    if (has_contents(note->step) || note->step == SNAPSHOT_HASHED) {
        m.layout = s.layout;
        m.hash = (ProtobufCBinaryData){sizeof(s.hash), s.hash};
    }
    (void)snprintf(ret_key, SNAPSHOT_KEY_SIZE, "%s-%u", m.topic, s.partition);
    message_pack(out, &m.base);
}

enum view_topic view_topic_named(const char *name)
{
    unsigned topic = 0;
    while (topic < VIEW_TOPICS && strcmp(view_topic_names[topic], name) != 0) {
        topic++;
    }
    return (enum view_topic)topic;
}

static int read_hash(const Weir__SnapshotNote *m, struct snapshot *s)
{
    if (m->hash.len != sizeof(s->hash)) {
        return WEIR_EPROTO;
    }
    s->layout = m->layout;
    memcpy(s->hash, m->hash.data, sizeof(s->hash));
    return 0;
}

static int read_contents(const Weir__SnapshotNote *m, struct snapshot *s)
{
    if (m->chunk_partition == SNAPSHOT_CATALOG || m->first_chunk < 0 ||
        m->last_chunk < m->first_chunk || m->chunks == 0 || m->mark_ms < 0) {
        return WEIR_EPROTO;
    }
    s->mark_ms = m->mark_ms;
    s->chunk_partition = m->chunk_partition;
    s->first_chunk = m->first_chunk;
    s->last_chunk = m->last_chunk;
    s->chunks = m->chunks;
    s->bytes = m->bytes;
    s->keys = m->keys;
    return read_hash(m, s);
}

static int read_note(const Weir__SnapshotNote *m, struct snapshot_note *note)
{
    if (m->version > SNAPSHOT_VERSION) {
        return WEIR_EVERSION;
    }
    note->step = (enum snapshot_step)m->step;
    note->node = m->node;
    note->snapshot.topic = view_topic_named(m->topic);
    note->snapshot.partition = m->partition;
    note->snapshot.offset = m->offset;
    if (m->version == 0 || note->step < SNAPSHOT_WORKING || note->step > SNAPSHOT_HASHED ||
        note->snapshot.topic == VIEW_TOPICS || m->partition >= PARTITIONS_MAX || m->offset <= 0) {
        return WEIR_EPROTO;
    }
    if (note->step == SNAPSHOT_HASHED) {
        return read_hash(m, &note->snapshot);
    }
    if (!snapshot_is_for(note->snapshot.topic)) {
        return WEIR_EPROTO;
    }
    return has_contents(note->step) ? read_contents(m, &note->snapshot) : 0;
}

int snapshot_note_decode(const struct batch_record *record, struct snapshot_note *ret_note)
{
    if (record->value_len <= 0 || record->value_len > SNAPSHOT_NOTE_MAX) {
        return WEIR_EPROTO;
    }
    Weir__SnapshotNote *m =
        weir__snapshot_note__unpack(NULL, (size_t)record->value_len, record->value);
    if (m == NULL) {
        return WEIR_EPROTO;
    }
    *ret_note = (struct snapshot_note){.snapshot.note_offset = record->offset.v};
    int rc = read_note(m, ret_note);
    weir__snapshot_note__free_unpacked(m, NULL);
    return rc;
}

void snapshot_chunk_key(const struct snapshot *snapshot, char ret_key[SNAPSHOT_KEY_SIZE])
{
    (void)snprintf(ret_key, SNAPSHOT_KEY_SIZE, "%s-%u@%" PRId64, view_topic_names[snapshot->topic],
                   snapshot->partition, snapshot->offset);
}

bool snapshot_has_chunk(const struct snapshot *snapshot, const struct batch_record *record)
{
    char key[SNAPSHOT_KEY_SIZE];
    snapshot_chunk_key(snapshot, key);
    return record->offset.v >= snapshot->first_chunk && record->offset.v <= snapshot->last_chunk &&
           record->key_len == (int32_t)strlen(key) && memcmp(record->key, key, strlen(key)) == 0 &&
           record->value_len >= 0;
}
