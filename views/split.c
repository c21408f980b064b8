#include "views/split.h"

#include <assert.h>
#include <string.h>

#include "views/chat/tables.h"
#include "views/erasure/index.h"
#include "views/lifecycle/tables.h"
#include "views/lifecycle/task.h"
#include "views/priv.h"
#include "views/schema/catalog.h"
#include "views/schema/entry.h"
#include "views/schema/tables.h"
#include "views/schema/walk.h"

#define WRITE_BYTES (1u << 20)

struct split {
    struct views *from, *to;
    enum view_topic topic;
    uint32_t parent;
    size_t unwritten; /* bytes */
    struct error *err;
};

bool views_can_split(enum view_topic topic)
{
    return topic == VIEW_CHAT || topic == VIEW_LIFECYCLE;
}

/* An entry without parts is the partition's offset. */
static int put(struct split *s, uint32_t partition, const struct stored_key *kv)
{
    uint8_t key[VIEW_KEY_MAX];
    struct key_bytes k = {0};
    if (kv->parts != NULL) {
        bool fits = key_encode(kv->parts, &k);
        assert(fits); /* it was decoded from as many bytes */
    }
    view_prefix(key, s->topic, partition);
    memcpy(key + VIEW_PREFIX_SIZE, k.data, k.len);
    view_store_put(s->to->store, key, VIEW_PREFIX_SIZE + k.len, kv->value, kv->value_len);
    s->unwritten += k.len + kv->value_len;
    if (s->unwritten < WRITE_BYTES) {
        return 0;
    }
    s->unwritten = 0;
    return view_store_write(s->to->store, s->err);
}

static int put_in_all(struct split *s, const struct stored_key *kv)
{
    uint32_t step = views_partitions(s->from, s->topic);
    int rc = 0;
    for (uint32_t i = s->parent; rc == 0 && i < views_partitions(s->to, s->topic); i += step) {
        rc = put(s, i, kv);
    }
    return rc;
}

/* The name that chooses the entry's partition. */
static int find_owner(const struct stored_key *kv, char ret_name[NAME_LEN_MAX + 1])
{
    const struct view_table *table = kv->parts->table;
    if (table->split == SPLIT_WITH_USER) {
        return stored_name(kv, "user", ret_name) ? 0 : WEIR_ECORRUPT;
    }
    if (table->channel_of != NULL || key_find(kv->parts, "channel") != NULL) {
        return stored_channel(kv, ret_name);
    }
    for (const struct key_part *part = table->key; part->type != KEY_END; part++) {
        if (part->type == KEY_TEXT || part->type == KEY_TAIL) {
            return stored_name(kv, part->name, ret_name) ? 0 : WEIR_ECORRUPT;
        }
    }
    return WEIR_ECORRUPT;
}

static int put_with_owner(struct split *s, const struct stored_key *kv, const char *owner)
{
    const struct view_table *table = kv->parts->table;
    uint32_t partition = views_partition(s->to, s->topic, owner);
    /* A program can write a channel's records to another partition. Nobody reads those. */
    if (views_partition(s->from, s->topic, owner) != s->parent) {
        return 0;
    }
    /* The id of such a task depends on the partition counts. The bridge makes it again. */
    if (table == &lifecycle_tasks && stored_number(kv, "kind") == TASK_BRIDGE) {
        return 0;
    }
    /* The events of `lifecycle` move with their channel, and keep their numbers. */
    if (table == &chat_copies && stored_number(kv, "topic") == VIEW_LIFECYCLE &&
        stored_number(kv, "partition") == views_partition(s->from, VIEW_LIFECYCLE, owner)) {
        struct stored_key moved = *kv;
        moved.parts =
            KEY(chat_copies, owner, VIEW_LIFECYCLE, views_partition(s->to, VIEW_LIFECYCLE, owner));
        return put(s, partition, &moved);
    }
    return put(s, partition, kv);
}

static int move(void *data, const struct walked_entry *entry, struct error *err)
{
    struct split *s = data;
    const struct stored_key *kv = &entry->kv;
    if (kv->parts == NULL) {
        return error_set(err, WEIR_EVERSION,
                         "%s-%u can't be split: a key of kind 0x%02x belongs to no table",
                         view_topic_names[s->topic], s->parent, entry->first_byte);
    }
    /* An entry of this index goes with the entry that it refers to. */
    struct stored_key leader = *kv;
    struct decoded_key target;
    if (kv->parts->table == &engine_erasure_index &&
        erasure_index_target(s->topic, kv->parts, &target)) {
        leader.parts = &target.key;
    }
    const struct view_table *table = leader.parts->table;
    if (table->split == SPLIT_TO_ALL) {
        return put_in_all(s, kv);
    }
    /* The chat's events are for rooms anywhere, which know them by this partition's number. */
    if (table->split == SPLIT_TO_PARENT || (table == &engine_outbox && s->topic == VIEW_CHAT)) {
        return put(s, s->parent, kv);
    }
    char owner[NAME_LEN_MAX + 1];
    int rc = find_owner(&leader, owner);
    if (rc != 0 || owner[0] == '\0') {
        return error_set(err, rc != 0 ? rc : WEIR_ECORRUPT,
                         "%s-%u can't be split: an entry of %s names no channel",
                         view_topic_names[s->topic], s->parent, table->name);
    }
    return put_with_owner(s, kv, owner);
}

int views_split(struct views *from, struct views *to, enum view_topic topic, int64_t offset,
                struct error *err)
{
    uint8_t value[8];
    const struct stored_key offset_entry = {.value = value, .value_len = sizeof(value)};
    struct split s = {.from = from, .to = to, .topic = topic, .err = err};
    const struct schema_walk walk = {
        .store = from->store, .topic = topic, .visit = move, .data = &s};
    assert(views_can_split(topic));
    assert(views_partitions(to, topic) % views_partitions(from, topic) == 0);
    store_le64(value, (uint64_t)offset);
    int rc = 0;
    for (; rc == 0 && s.parent < views_partitions(from, topic); s.parent++) {
        rc = schema_walk(&walk, s.parent, err);
        rc = rc == 0 ? put_in_all(&s, &offset_entry) : rc;
    }
    rc = rc == 0 ? view_store_write(to->store, err) : rc;
    for (uint32_t i = 0; rc == 0 && i < views_partitions(to, topic); i++) {
        rc = view_partition_load(view_partition_get(to, topic, i), err);
    }
    return rc;
}
