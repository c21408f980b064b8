/* Replies and pushes that list topics or groups. A user gets a copy with the permitted ones. */
#include <string.h>

#include "nodes/broker/access/native.h"
#include "nodes/broker/broker_priv.h"
#include "proto/kafka/arena.h"

/* A copy shares what it keeps with the original. */
struct copy {
    const struct conn *conn;
    struct kafka_arena arena;
};

static bool sees_topic(const struct conn *c, const char *name)
{
    return access_allows(c->broker, &c->session, ACCESS_DESCRIBE, ACCESS_TOPIC, name);
}

/* The leaders of `groups` are the coordinators of all consumer groups. */
static bool sees_leader(const struct conn *c, const char *name)
{
    return strcmp(name, CONFIG_TOPIC_GROUPS) == 0 || sees_topic(c, name);
}

bool access_sees_group(const struct conn *c, const char *name)
{
    return access_allows(c->broker, &c->session, ACCESS_DESCRIBE, ACCESS_GROUP, name) ||
           access_allows(c->broker, &c->session, ACCESS_DESCRIBE, ACCESS_CLUSTER, "");
}

/* The lists in all replies, also those within other lists. */
static const struct list_field {
    const ProtobufCMessageDescriptor *message;
    const char *field;
    const char *name_field; /* of an item; NULL: all items stay, and only their lists change */
    bool (*sees)(const struct conn *c, const char *name);
} list_fields[] = {
    {&weir__broker_metadata__descriptor, "topics", "name", sees_topic},
    {&weir__broker_metadata__descriptor, "leaders", "topic", sees_leader},
    {&weir__broker_leaders__descriptor, "leaders", "topic", sees_leader},
    {&weir__broker_status__descriptor, "replicas", "topic", sees_topic},
    {&weir__broker_group_offsets__descriptor, "offsets", "topic", sees_topic},
    {&weir__broker_groups__descriptor, "groups", "group", access_sees_group},
    {&weir__broker_group_description__descriptor, "offsets", "topic", sees_topic},
    {&weir__broker_group_description__descriptor, "members", NULL, NULL},
    {&weir__broker_group_member__descriptor, "assigned", "topic", sees_topic},
};

static const ProtobufCMessage *permitted_part(struct copy *copy, const ProtobufCMessage *m);

/* Replaces a list in `m`, which is a copy. */
static void filter_list(struct copy *copy, ProtobufCMessage *m, const struct list_field *row)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(row->message, row->field);
    void *at = (uint8_t *)m + field->offset, *n_at = (uint8_t *)m + field->quantifier_offset;
    const ProtobufCMessage *const *original = NULL;
    size_t n = 0, n_kept = 0;
    memcpy((void *)&original, at, sizeof(original));
    memcpy(&n, n_at, sizeof(n));
    const ProtobufCMessage **items =
        (const ProtobufCMessage **)kafka_arena_alloc(&copy->arena, n, sizeof(void *));
    for (size_t i = 0; items != NULL && i < n; i++) {
        if (row->name_field == NULL ||
            row->sees(copy->conn, message_get_text(original[i], row->name_field))) {
            items[n_kept++] = permitted_part(copy, original[i]);
        }
    }
    memcpy(at, (const void *)&items, sizeof(items));
    memcpy(n_at, &n_kept, sizeof(n_kept));
}

static void note_coordinators(Weir__BrokerMetadata *m, const Weir__BrokerMetadata *original)
{
    for (size_t i = 0; i < original->n_topics; i++) {
        if (strcmp(original->topics[i]->name, CONFIG_TOPIC_GROUPS) == 0) {
            m->coordinators = original->topics[i]->partitions;
        }
    }
}

static const ProtobufCMessage *permitted_part(struct copy *copy, const ProtobufCMessage *m)
{
    ProtobufCMessage *part = NULL;
    for (size_t i = 0; i < sizeof(list_fields) / sizeof(list_fields[0]); i++) {
        if (list_fields[i].message != m->descriptor) {
            continue;
        }
        if (part == NULL) {
            part = kafka_arena_copy(&copy->arena, m, m->descriptor->sizeof_message);
        }
        if (part != NULL) {
            filter_list(copy, part, &list_fields[i]);
        }
    }
    if (part != NULL && m->descriptor == &weir__broker_metadata__descriptor) {
        note_coordinators((Weir__BrokerMetadata *)part, (const Weir__BrokerMetadata *)m);
    }
    return part != NULL ? part : m;
}

void access_put_reply(const struct conn *c, struct bytes *out, enum message_type type,
                      uint64_t correlation, const ProtobufCMessage *head)
{
    struct copy copy = {.conn = c};
    kafka_arena_init(&copy.arena, SIZE_MAX); /* at most as large as the original */
    const ProtobufCMessage *part = permitted_part(&copy, head);
    if (copy.arena.failed) {
        out->error = WEIR_ENOMEM;
    } else {
        message_put(out, type, correlation, part);
    }
    kafka_arena_close(&copy.arena);
}
