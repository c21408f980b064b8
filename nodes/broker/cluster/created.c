#include "nodes/broker/cluster/created.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "nodes/broker/cluster/cluster.h"
#include "proto/allocator.h"
#include "proto/messages.h"

#define PREFIX_MASK     (UINT32_MAX >> GROUP_PARTITION_BITS)
#define FOLDER_NAME_MAX 200

static_assert(TOPIC_PARTITIONS_MAX == 1U << GROUP_PARTITION_BITS, "each has a group id");
static_assert((PREFIX_MASK + 1) % CREATED_SLOTS == 0, "a group id gives the slot");

/* --- Memory --- */

struct created_topic *created_topic_share(struct created_topic *t)
{
    if (t != NULL) {
        atomic_fetch_add(&t->n_users, 1);
    }
    return t;
}

void created_topic_release(struct created_topic *t)
{
    if (t != NULL && atomic_fetch_sub(&t->n_users, 1) == 1) {
        free(t);
    }
}

void created_close(struct created *created)
{
    for (uint32_t i = 0; i < created->n_slots; i++) {
        created_topic_release(created->slots[i].topic);
    }
    free(created->slots);
    refusals_close(&created->refusals);
    *created = (struct created){0};
}

int created_copy(struct created *to, const struct created *from)
{
    struct created_slot *slots = calloc(from->n_slots + 1, sizeof(*slots));
    struct refusals refusals;
    if (slots == NULL || refusals_copy(&from->refusals, &refusals) != 0) {
        free(slots);
        return WEIR_ENOMEM;
    }
    for (uint32_t i = 0; i < from->n_slots; i++) {
        slots[i] = from->slots[i];
        (void)created_topic_share(slots[i].topic);
    }
    created_close(to);
    *to = *from;
    to->slots = slots;
    to->refusals = refusals;
    return 0;
}

/* --- Queries --- */

static uint32_t hash_of(const char *name)
{
    return crc32c(0, name, strlen(name));
}

static const struct created_slot *slot_of(const struct created *created, uint32_t number)
{
    static const struct created_slot unused;
    uint32_t at = number % CREATED_SLOTS;
    return at < created->n_slots ? &created->slots[at] : &unused;
}

const struct created_slot *created_named(const struct created *created, const char *name)
{
    uint32_t hash = hash_of(name);
    for (uint32_t i = 0; i < created->n_slots; i++) {
        const struct created_slot *s = &created->slots[i];
        if (s->name_hash == hash && s->topic != NULL && strcmp(s->topic->name, name) == 0) {
            return s;
        }
    }
    return NULL;
}

const struct created_slot *created_numbered(const struct created *created, uint32_t number)
{
    const struct created_slot *s = slot_of(created, number);
    return s->number == number && s->topic != NULL ? s : NULL;
}

bool cluster_topic_is_deleted(const struct cluster *c, uint32_t number)
{
    const struct created_slot *s = slot_of(&c->created, number);
    return number != 0 && (s->number > number || (s->number == number && s->topic == NULL));
}

/* --- Groups and folders --- */

uint32_t created_group_id(uint32_t number, uint32_t partition)
{
    return number << GROUP_PARTITION_BITS | partition;
}

uint32_t configured_group_id(const char *name, uint32_t partition)
{
    return hash_of(name) << GROUP_PARTITION_BITS | partition;
}

/* By a log.topic line, also a former one, or by the brokers (report.h, history.h). */
static bool is_reserved(const struct cluster *c, uint32_t prefix)
{
    bool reserved = prefix == 0 || prefix == PREFIX_MASK;
    for (unsigned i = 0; i < c->n_topics && !reserved; i++) {
        reserved = (hash_of(c->topics[i].name) & PREFIX_MASK) == prefix;
    }
    for (unsigned i = 0; i < c->config->n_topics && !reserved; i++) {
        reserved = (hash_of(c->config->topics[i].name) & PREFIX_MASK) == prefix;
    }
    return reserved;
}

bool cluster_group_is_deleted(const struct cluster *c, uint32_t group_id)
{
    uint32_t prefix = group_id >> GROUP_PARTITION_BITS;
    const struct created_slot *s = slot_of(&c->created, prefix);
    bool exists = s->topic != NULL && (s->number & PREFIX_MASK) == prefix;
    return !exists && s->number >= prefix && !is_reserved(c, prefix);
}

uint32_t created_next_number(const struct cluster *c, uint32_t after)
{
    uint32_t number = after + 1;
    while (number != 0 &&
           (slot_of(&c->created, number)->topic != NULL || is_reserved(c, number & PREFIX_MASK))) {
        number++;
    }
    return number;
}

bool created_has_groups_of(const struct created *created, const char *name)
{
    uint32_t prefix = hash_of(name) & PREFIX_MASK;
    const struct created_slot *s = slot_of(created, prefix);
    return s->topic != NULL && (s->number & PREFIX_MASK) == prefix;
}

const char *created_folder(const char *name, uint32_t number, uint32_t partition,
                           char ret_folder[CREATED_FOLDER_MAX])
{
    (void)snprintf(ret_folder, CREATED_FOLDER_MAX, "%.*s@%u-%u", FOLDER_NAME_MAX, name, number,
                   partition);
    return ret_folder;
}

/* Decimal digits up to `end`; returns what follows that. NULL: something else. */
static const char *take_number(const char *text, char end, uint32_t *ret_number)
{
    char *behind = NULL;
    if (text[0] < '0' || text[0] > '9') {
        return NULL;
    }
    unsigned long long number = strtoull(text, &behind, 10);
    *ret_number = (uint32_t)number;
    return number <= UINT32_MAX && *behind == end ? behind + 1 : NULL;
}

bool created_folder_parse(const char *folder, uint32_t *ret_number, uint32_t *ret_partition)
{
    const char *at = strchr(folder, '@');
    at = at != NULL ? take_number(at + 1, '-', ret_number) : NULL;
    return at != NULL && take_number(at, '\0', ret_partition) != NULL && *ret_number != 0;
}

/* --- Settings --- */

/* Among a record's settings, without a value: struct topic_settings.converts. */
#define CONVERTS_MARK "weir.converts"

size_t settings_to_message(const struct topic_settings *s, bool given, struct settings_message *m)
{
    size_t n = 0;
    for (unsigned id = 0; id < TOPIC_SETTINGS; id++) {
        if (topic_setting_is_given(s, id) == given) {
            weir__topic_setting__init(&m->items[n]);
            m->items[n].name = message_text(topic_setting_table[id].name);
            m->items[n].value = message_text(topic_setting_text(s, id, m->texts[n]));
            m->items[n].inherited = topic_setting_is_inherited(s, id);
            m->list[n] = &m->items[n];
            n++;
        }
    }
    return n;
}

void settings_from_message(struct topic_settings *s, Weir__TopicSetting *const *list, size_t n)
{
    topic_settings_init(s);
    for (size_t i = 0; i < n; i++) {
        struct topic_setting_change change = {.name = list[i]->name, .value = list[i]->value};
        (void)topic_settings_change(s, &change, NULL);
        s->converts |= strcmp(change.name, CONVERTS_MARK) == 0;
        int id = list[i]->inherited ? topic_setting_find(change.name) : -1;
        if (id >= 0) {
            s->inherited |= s->given & (UINT64_C(1) << (unsigned)id);
        }
    }
}

/* --- The fold --- */

/* Its placements leave the table, so that the others stay dense. */
static void remove_topic(struct cluster *c, struct created_slot *slot)
{
    if (slot->topic == NULL) {
        return;
    }
    uint32_t n = slot->topic->partitions, end = slot->first + n;
    memmove(&c->placements[slot->first], &c->placements[end],
            (c->n_placements - end) * sizeof(*c->placements));
    c->n_placements -= n;
    for (uint32_t i = 0; i < c->created.n_slots; i++) {
        struct created_slot *other = &c->created.slots[i];
        other->first -= other->topic != NULL && other->first >= end ? n : 0;
    }
    c->created.n_topics--;
    c->created.n_partitions -= n;
    created_topic_release(slot->topic);
    slot->topic = NULL;
}

static bool make_room(struct cluster *c, uint32_t slot, size_t partitions)
{
    struct created *created = &c->created;
    if (slot >= created->n_slots) {
        struct created_slot *more = realloc(created->slots, (slot + 1) * sizeof(*more));
        if (more == NULL) {
            return false;
        }
        memset(&more[created->n_slots], 0, (slot + 1 - created->n_slots) * sizeof(*more));
        created->slots = more;
        created->n_slots = slot + 1;
    }
    return cluster_reserve(c, c->n_placements + (uint32_t)partitions) == 0;
}

static bool is_valid(const struct cluster *c, const Weir__MetaCreatedTopic *m)
{
    const struct created_slot *was = slot_of(&c->created, m->number);
    struct cluster_placement p;
    if (m->number == 0 || m->number < was->number) {
        return false;
    }
    if (m->name[0] == '\0') {
        return m->n_partitions == 0;
    }
    bool good = topic_name_check(m->name, NULL) == 0 && m->id.len == TOPIC_ID_SIZE &&
                m->n_partitions > 0 && m->n_partitions <= TOPIC_PARTITIONS_MAX;
    for (size_t i = 0; good && i < m->n_partitions; i++) {
        good = cluster_placement_take(&p, m->partitions[i]);
    }
    if (good && m->number == was->number) {
        good = was->topic != NULL && strcmp(was->topic->name, m->name) == 0 &&
               memcmp(was->topic->id, m->id.data, TOPIC_ID_SIZE) == 0 &&
               m->n_partitions >= was->topic->partitions;
    }
    return good;
}

static struct created_topic *topic_new(const Weir__MetaCreatedTopic *m)
{
    struct created_topic *t = calloc(1, sizeof(*t));
    if (t != NULL) {
        atomic_init(&t->n_users, 1);
        t->number = m->number;
        t->partitions = (uint32_t)m->n_partitions;
        (void)snprintf(t->name, sizeof(t->name), "%s", m->name);
        memcpy(t->id, m->id.data, TOPIC_ID_SIZE);
        settings_from_message(&t->settings, m->settings, m->n_settings);
    }
    return t;
}

static void set_topic(struct cluster *c, struct created_slot *slot, struct created_topic *t)
{
    if (slot->topic != NULL && slot->number == t->number &&
        slot->topic->partitions == t->partitions) {
        created_topic_release(slot->topic);
        slot->topic = t;
        return;
    }
    remove_topic(c, slot);
    /* Compaction has removed its deletion, because its slot was used again later. */
    const struct created_slot *namesake = created_named(&c->created, t->name);
    if (namesake != NULL) {
        remove_topic(c, &c->created.slots[namesake - c->created.slots]);
    }
    slot->topic = t;
    slot->name_hash = hash_of(t->name);
    slot->first = c->n_placements;
    c->n_placements += t->partitions;
    c->created.n_topics++;
    c->created.n_partitions += t->partitions;
}

static bool take(struct cluster *c, uint32_t at, const Weir__MetaCreatedTopic *m)
{
    struct created_topic *t = NULL;
    if (!make_room(c, at, m->n_partitions) || (m->n_partitions > 0 && (t = topic_new(m)) == NULL)) {
        c->lacked_memory = true;
        return false;
    }
    struct created_slot *slot = &c->created.slots[at];
    if (t != NULL) {
        set_topic(c, slot, t);
    } else {
        remove_topic(c, slot);
    }
    for (size_t i = 0; i < m->n_partitions; i++) {
        (void)cluster_placement_take(&c->placements[slot->first + i], m->partitions[i]);
    }
    slot->number = m->number;
    slot->token = m->token;
    if (m->number > c->created.last_number) {
        c->created.last_number = m->number;
    }
    c->created.changes++;
    return true;
}

bool created_fold(struct cluster *c, const char *slot, const uint8_t *value, size_t len)
{
    ProtobufCAllocator allocator = allocator_noting_failure(&c->lacked_memory);
    uint32_t at = 0;
    if (take_number(slot, '\0', &at) == NULL) {
        return false;
    }
    Weir__MetaCreatedTopic *m = weir__meta_created_topic__unpack(&allocator, len, value);
    bool good = m != NULL && m->number % CREATED_SLOTS == at && is_valid(c, m) && take(c, at, m);
    weir__meta_created_topic__free_unpacked(m, &allocator);
    return good;
}

/* --- Records --- */

static void put_message(struct cluster_record *r, const Weir__MetaCreatedTopic *m)
{
    bytes_reset(&r->key);
    bytes_reset(&r->value);
    bytes_printf(&r->key, CREATED_KEY "%u", m->number % CREATED_SLOTS);
    message_pack(&r->value, &m->base);
}

void created_put(struct cluster_record *r, const struct created_topic *t, uint64_t token,
                 const struct cluster_placement *placements)
{
    Weir__MetaCreatedTopic m = WEIR__META_CREATED_TOPIC__INIT;
    Weir__TopicSetting mark = WEIR__TOPIC_SETTING__INIT;
    struct settings_message settings;
    Weir__MetaPlacement *items = calloc(t->partitions, sizeof(*items));
    Weir__MetaPlacement *list[TOPIC_PARTITIONS_MAX];
    if (items == NULL) {
        r->value.error = WEIR_ENOMEM;
        return;
    }
    for (uint32_t i = 0; i < t->partitions; i++) {
        cluster_placement_to_message(&placements[i], &items[i]);
        list[i] = &items[i];
    }
    m.number = t->number;
    m.token = token;
    m.name = message_text(t->name);
    m.id = (ProtobufCBinaryData){.len = TOPIC_ID_SIZE, .data = (uint8_t *)(uintptr_t)t->id};
    m.n_settings = settings_to_message(&t->settings, true, &settings);
    m.settings = settings.list;
    if (t->settings.converts) {
        mark.name = message_text(CONVERTS_MARK);
        m.settings[m.n_settings++] = &mark;
    }
    m.n_partitions = t->partitions;
    m.partitions = list;
    put_message(r, &m);
    free(items);
}

void created_put_deleted(struct cluster_record *r, uint32_t number, uint64_t token)
{
    Weir__MetaCreatedTopic m = WEIR__META_CREATED_TOPIC__INIT;
    m.number = number;
    m.token = token;
    put_message(r, &m);
}

int created_each_rule(const struct created *created, struct cluster_record *r,
                      int (*put)(void *data, const struct cluster_record *r), void *data)
{
    int rv = 0;
    if (created->defaults.given != 0) {
        topic_defaults_put(r, &created->defaults);
        rv = put(data, r);
    }
    for (uint32_t i = 0; i < created->refusals.n_slots && rv == 0; i++) {
        if (created->refusals.slots[i].time_ms != 0) {
            refusals_put(r, &created->refusals, i);
            rv = put(data, r);
        }
    }
    return rv;
}

int created_each_record(const struct cluster *c, struct cluster_record *r,
                        int (*put)(void *data, const struct cluster_record *r), void *data)
{
    int rv = created_each_rule(&c->created, r, put, data);
    for (uint32_t i = 0; i < c->created.n_slots && rv == 0; i++) {
        const struct created_slot *s = &c->created.slots[i];
        if (s->topic != NULL) {
            created_put(r, s->topic, s->token, &c->placements[s->first]);
        } else if (s->number != 0) {
            created_put_deleted(r, s->number, s->token);
        } else {
            continue;
        }
        rv = put(data, r);
    }
    return rv;
}
