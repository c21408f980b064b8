#include "views/split.h"

#include <assert.h>
#include <string.h>

#include "proto/chat.pb-c.h"
#include "views/lifecycle/task.h"
#include "views/priv.h"
#include "views/values.h"

#define WRITE_BYTES (1u << 20)
#define NUMBER_SIZE 8

/* Where a key goes. The first six follow a channel, and differ in where its name is. */
enum destination {
    TO_CHANNEL_IN_KEY,
    TO_CHANNEL_IN_VALUE,
    TO_CHANNEL_OF_USER,  /* behind a user's name in the key */
    TO_CHANNEL_OF_TASK,  /* in the key, behind the task's kind */
    TO_CHANNEL_OF_EVENT, /* the room of the ChatRecord in the value */
    TO_CHANNEL_OF_COPY,  /* in the key, before the outbox that the room has copied from */
    TO_PARENT,           /* the new partition that has the old one's number */
    TO_ALL,
};

struct key_kind {
    const char *letters; /* the key's first byte is one of them */
    const char *word;    /* that follows it; may be NULL */
    enum destination destination;
    size_t name_at; /* in the key or the value */
};

#define ENGINE "\xff"
/* The position behind the first byte and a word with its NUL. */
#define BEHIND(word) (1 + sizeof(word))

static const struct key_kind engine_kinds[] = {
    {ENGINE, "actor", TO_CHANNEL_IN_KEY, BEHIND("actor")},
    {ENGINE, "effect", TO_CHANNEL_IN_KEY, BEHIND("effect")},
    {ENGINE, "user", TO_CHANNEL_OF_USER, BEHIND("user") + 1},
    {ENGINE, "migrate", TO_ALL, 0}, /* the next key to read holds for any part of the keys */
    {ENGINE, "posted", TO_ALL, 0},
    {ENGINE, "rules", TO_ALL, 0},
    {0},
};

/* views/chat/chat.c */
static const struct key_kind chat_kinds[] = {
    {"abcdefgiklmnpqrstuvwxy", NULL, TO_CHANNEL_IN_KEY, 1},
    {"o", NULL, TO_CHANNEL_OF_COPY, 1},
    {"E", NULL, TO_CHANNEL_IN_KEY, 2 + NUMBER_SIZE},
    {"N", NULL, TO_ALL, 0}, /* a scan may begin too early */
    /* Its events are for rooms anywhere, which know them by this partition's number. */
    {ENGINE, "outbox", TO_PARENT, 0},
    {0},
};

/* views/lifecycle/priv.h, views/recording/priv.h */
static const struct key_kind lifecycle_kinds[] = {
    {"bcdehijklmnoprstu", NULL, TO_CHANNEL_IN_KEY, 1},
    {"CVW", NULL, TO_CHANNEL_IN_KEY, 1},       /* views/captions/priv.h */
    {"MS", NULL, TO_CHANNEL_IN_KEY, 1},        /* views/statistics/priv.h */
    {"afqvyzFGU", NULL, TO_CHANNEL_IN_KEY, 1}, /* views/follows/priv.h; a user is like a channel */
    {"OP", NULL, TO_CHANNEL_IN_KEY, 1},        /* views/upload/priv.h */
    {"L", NULL, TO_CHANNEL_IN_KEY, 1},         /* and so does the subject of a reservation */
    {"E", NULL, TO_CHANNEL_IN_KEY, 1 + NUMBER_SIZE},
    {"g", NULL, TO_CHANNEL_IN_KEY, 2 + 2 * NUMBER_SIZE},
    {"w", NULL, TO_CHANNEL_OF_TASK, 2 + NUMBER_SIZE},
    {"x", NULL, TO_CHANNEL_IN_VALUE, 2},
    {ENGINE, "outbox", TO_CHANNEL_OF_EVENT, 0},
    {0},
};

struct split {
    struct views *from, *to;
    enum view_topic topic;
    uint32_t parent;
    size_t unwritten; /* bytes */
    struct error *err;
};

struct entry {
    struct view_key key; /* without topic and partition */
    const uint8_t *value;
    size_t value_len;
};

bool views_can_split(enum view_topic topic)
{
    return topic == VIEW_CHAT || topic == VIEW_LIFECYCLE;
}

/* --- The channel of a key --- */

static const struct key_kind *find_in(const struct key_kind *kinds, const struct view_key *k)
{
    for (const struct key_kind *kind = kinds; kind->letters != NULL; kind++) {
        size_t n = kind->word != NULL ? strlen(kind->word) : 0;
        if (k->len > n && memchr(kind->letters, k->data[0], strlen(kind->letters)) != NULL &&
            (n == 0 || memcmp(k->data + 1, kind->word, n) == 0)) {
            return kind;
        }
    }
    return NULL;
}

static const struct key_kind *kind_of(enum view_topic topic, const struct view_key *k)
{
    const struct key_kind *kind = find_in(topic == VIEW_CHAT ? chat_kinds : lifecycle_kinds, k);
    return kind != NULL ? kind : find_in(engine_kinds, k);
}

/* It ends with a NUL, or with the data. */
static int take_name(const uint8_t *data, size_t len, size_t at, char ret_name[NAME_LEN_MAX + 1])
{
    size_t n = at < len ? strnlen((const char *)data + at, len - at) : 0;
    if (n == 0 || n > NAME_LEN_MAX) {
        return WEIR_ECORRUPT;
    }
    memcpy(ret_name, data + at, n);
    ret_name[n] = '\0';
    return 0;
}

static int take_room(const struct entry *e, char ret_room[NAME_LEN_MAX + 1])
{
    Weir__ChatRecord *r = weir__chat_record__unpack(NULL, e->value_len, e->value);
    if (r == NULL) {
        return WEIR_ECORRUPT;
    }
    int rc = take_name((const uint8_t *)r->room, strlen(r->room), 0, ret_room);
    weir__chat_record__free_unpacked(r, NULL);
    return rc;
}

static int take_channel(const struct key_kind *kind, const struct entry *e,
                        char ret_channel[NAME_LEN_MAX + 1])
{
    const struct view_key *k = &e->key;
    size_t at = kind->name_at;
    if (kind->destination == TO_CHANNEL_OF_EVENT) {
        return take_room(e, ret_channel);
    }
    if (kind->destination == TO_CHANNEL_IN_VALUE) {
        return take_name(e->value, e->value_len, at, ret_channel);
    }
    if (kind->destination == TO_CHANNEL_OF_USER && at < k->len) {
        at += strnlen((const char *)k->data + at, k->len - at) + 1;
    }
    return take_name(k->data, k->len, at, ret_channel);
}

/* --- Moving --- */

static int put(struct split *s, uint32_t partition, const struct entry *e)
{
    uint8_t key[VIEW_PREFIX_SIZE + sizeof(e->key.data)];
    view_prefix(key, s->topic, partition);
    memcpy(key + VIEW_PREFIX_SIZE, e->key.data, e->key.len);
    view_store_put(s->to->store, key, VIEW_PREFIX_SIZE + e->key.len, e->value, e->value_len);
    s->unwritten += e->key.len + e->value_len;
    if (s->unwritten < WRITE_BYTES) {
        return 0;
    }
    s->unwritten = 0;
    return view_store_write(s->to->store, s->err);
}

static int put_in_all(struct split *s, const struct entry *e)
{
    uint32_t step = views_partitions(s->from, s->topic);
    int rc = 0;
    for (uint32_t i = s->parent; rc == 0 && i < views_partitions(s->to, s->topic); i += step) {
        rc = put(s, i, e);
    }
    return rc;
}

/* The events of `lifecycle` move with their channel, and keep their numbers. */
static void follow_outbox(const struct split *s, const char *room, struct view_key *k)
{
    if (k->len != 1 + strlen(room) + 1 + 2 * (size_t)NUMBER_SIZE) {
        return;
    }
    uint8_t *partition = k->data + k->len - NUMBER_SIZE;
    if (load_be64(partition - NUMBER_SIZE) == VIEW_LIFECYCLE &&
        load_be64(partition) == views_partition(s->from, VIEW_LIFECYCLE, room)) {
        store_be64(partition, views_partition(s->to, VIEW_LIFECYCLE, room));
    }
}

/* The id of such a task depends on the partition counts. The bridge makes it again. */
static bool is_task_of_bridge(const struct key_kind *kind, const struct view_key *k)
{
    return kind->destination == TO_CHANNEL_OF_TASK &&
           load_be64(k->data + kind->name_at - NUMBER_SIZE) == TASK_BRIDGE;
}

static int refuse(const struct split *s, int rc, const struct entry *e)
{
    return error_set(s->err, rc, "%s-%u can't be split: a key of kind 0x%02x names no channel",
                     view_topic_names[s->topic], s->parent, e->key.data[0]);
}

static int move(struct split *s, struct entry *e)
{
    char channel[NAME_LEN_MAX + 1];
    const struct key_kind *kind = kind_of(s->topic, &e->key);
    if (kind == NULL) {
        return refuse(s, WEIR_EVERSION, e);
    }
    if (kind->destination == TO_ALL) {
        return put_in_all(s, e);
    }
    if (kind->destination == TO_PARENT) {
        return put(s, s->parent, e);
    }
    int rc = take_channel(kind, e, channel);
    if (rc != 0) {
        return refuse(s, rc, e);
    }
    /* A program can write a channel's records to another partition. Nobody reads those. */
    if (views_partition(s->from, s->topic, channel) != s->parent ||
        is_task_of_bridge(kind, &e->key)) {
        return 0;
    }
    if (kind->destination == TO_CHANNEL_OF_COPY) {
        follow_outbox(s, channel, &e->key);
    }
    return put(s, views_partition(s->to, s->topic, channel), e);
}

static int split_parent(struct split *s)
{
    uint8_t prefix[VIEW_PREFIX_SIZE];
    view_prefix(prefix, s->topic, s->parent);
    struct view_cursor *c = view_cursor_new_bulk(s->from->store, prefix, sizeof(prefix));
    if (c == NULL) {
        return error_set(s->err, WEIR_ENOMEM, "no memory for splitting a partition");
    }
    int rc = 0;
    view_cursor_seek(c, prefix, sizeof(prefix), false);
    for (; rc == 0 && view_cursor_valid(c); view_cursor_step(c, false)) {
        struct entry e;
        size_t len = 0;
        const uint8_t *key = view_cursor_key(c, &len);
        if (len > sizeof(prefix)) { /* else it has the offset */
            e.key.len = 0;
            view_key_bytes(&e.key, key + sizeof(prefix), len - sizeof(prefix));
            e.value = view_cursor_value(c, &e.value_len);
            rc = move(s, &e);
        }
    }
    rc = rc == 0 ? view_cursor_error(c, s->err) : rc;
    view_cursor_free(c);
    return rc;
}

int views_split(struct views *from, struct views *to, enum view_topic topic, int64_t offset,
                struct error *err)
{
    uint8_t value[8];
    const struct entry offset_entry = {.value = value, .value_len = sizeof(value)};
    struct split s = {.from = from, .to = to, .topic = topic, .err = err};
    assert(views_can_split(topic));
    assert(views_partitions(to, topic) % views_partitions(from, topic) == 0);
    store_le64(value, (uint64_t)offset);
    int rc = 0;
    for (; rc == 0 && s.parent < views_partitions(from, topic); s.parent++) {
        rc = split_parent(&s);
        rc = rc == 0 ? put_in_all(&s, &offset_entry) : rc;
    }
    rc = rc == 0 ? view_store_write(to->store, err) : rc;
    for (uint32_t i = 0; rc == 0 && i < views_partitions(to, topic); i++) {
        rc = view_partition_load(view_partition_get(to, topic, i), err);
    }
    return rc;
}
