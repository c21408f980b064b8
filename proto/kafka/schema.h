/* The table as data: what the encoder and the decoder interpret. All of it is constant. */
#ifndef PROTO_KAFKA_SCHEMA_H
#define PROTO_KAFKA_SCHEMA_H

#include "proto/kafka/arena.h"
#include "proto/kafka/messages.h"

#define KAFKA_NEVER       INT16_MAX /* as a first version */
#define KAFKA_API_KEY_MAX 74

enum kafka_kind {
    KAFKA_KIND_BOOL,
    KAFKA_KIND_INT8,
    KAFKA_KIND_INT16,
    KAFKA_KIND_INT32,
    KAFKA_KIND_INT64,
    KAFKA_KIND_FLOAT64,
    KAFKA_KIND_UUID,
    KAFKA_KIND_STRING,
    KAFKA_KIND_RAW_STRING,
    KAFKA_KIND_BYTES,
    KAFKA_KIND_RECORDS,
    KAFKA_KIND_ARRAY,
    KAFKA_KIND_STRUCT,
};

struct kafka_field {
    const char *name;
    enum kafka_kind kind;
    uint16_t offset;
    uint16_t type;         /* of an array's elements, or of a struct: an enum kafka_type_id */
    int16_t since, before; /* the versions that have it; `before` is 0 if there is no last one */
    int16_t nullable_since;
    bool is_nullable, is_tagged, is_optional;
    uint8_t tag;
    int32_t default_value;
};

/* A struct, or a plain element of an array. That is one field, which no tagged fields follow. */
struct kafka_type {
    const char *name;
    size_t size;
    const struct kafka_field *fields;
    size_t n_fields;
    bool is_plain;
};

/* The layout of every array member. */
struct kafka_array {
    void *items;
    size_t count;
};

struct kafka_api {
    const char *name; /* "CreateTopics" */
    int16_t key, min_version, max_version, flexible_since;
    const struct kafka_type *request, *response;
};

extern const struct kafka_type kafka_types[KAFKA_TYPE_COUNT];

/* NULL if the table lacks the key. */
const struct kafka_api *kafka_api(int key);

static inline bool kafka_field_in(const struct kafka_field *field, int version)
{
    return version >= field->since && (field->before == 0 || version < field->before);
}

static inline bool kafka_field_nullable(const struct kafka_field *field, int version)
{
    return field->is_nullable && version >= field->nullable_since;
}

/* The size of a number or a UUID, on the wire and in memory. 0 for the other kinds. */
size_t kafka_fixed_size(enum kafka_kind kind);

/* Gives every field its default. */
void kafka_init(const struct kafka_type *type, void *message);
/* `count` elements with their defaults. NULL if the arena is full. */
void *kafka_new(struct kafka_arena *arena, const struct kafka_type *type, size_t count);
/* For KAFKA_ALLOC. */
bool kafka_alloc(struct kafka_arena *arena, size_t type_id, size_t count, void *ret_array);

/* KAFKA_TYPE(metadata_response) describes struct kafka_metadata_response. */
#define KAFKA_TYPE(name) (&kafka_types[KAFKA_TYPE_##name])

/* KAFKA_ALLOC(arena, response, topics, 3) sets response->topics to three elements with their
 * defaults, and response->n_topics to 3. If the arena is full, it sets NULL and 0, and is false. */
#define KAFKA_ALLOC(arena, owner, field, count)                                                    \
    kafka_alloc(arena, sizeof(*(owner)->field##_type), count, &(owner)->field)

#endif
