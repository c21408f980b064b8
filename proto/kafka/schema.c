#include "proto/kafka/schema.h"

#include <string.h>

/* --- The table --- */

#define SINCE(version)          .since = (version)
#define UNTIL(version)          .before = ((version) + 1)
#define NULLABLE                .is_nullable = true
#define NULLABLE_SINCE(version) .is_nullable = true, .nullable_since = (version)
#define OPTIONAL                .is_nullable = true, .is_optional = true
#define DEFAULT(value)          .default_value = (value)
#define TAG(number)             .is_tagged = true, .tag = (number)

#define FIELD(s, field, field_kind, type_id, ...)                                                  \
    {.name = #field,                                                                               \
     .kind = KAFKA_KIND_##field_kind,                                                              \
     .offset = offsetof(struct kafka_##s, field),                                                  \
     .type = (type_id),                                                                            \
     __VA_ARGS__},
#define FIELD_BOOL(s, field, ...)       FIELD(s, field, BOOL, 0, __VA_ARGS__)
#define FIELD_INT8(s, field, ...)       FIELD(s, field, INT8, 0, __VA_ARGS__)
#define FIELD_INT16(s, field, ...)      FIELD(s, field, INT16, 0, __VA_ARGS__)
#define FIELD_INT32(s, field, ...)      FIELD(s, field, INT32, 0, __VA_ARGS__)
#define FIELD_INT64(s, field, ...)      FIELD(s, field, INT64, 0, __VA_ARGS__)
#define FIELD_FLOAT64(s, field, ...)    FIELD(s, field, FLOAT64, 0, __VA_ARGS__)
#define FIELD_UUID(s, field, ...)       FIELD(s, field, UUID, 0, __VA_ARGS__)
#define FIELD_STRING(s, field, ...)     FIELD(s, field, STRING, 0, __VA_ARGS__)
#define FIELD_RAW_STRING(s, field, ...) FIELD(s, field, RAW_STRING, 0, __VA_ARGS__)
#define FIELD_BYTES(s, field, ...)      FIELD(s, field, BYTES, 0, __VA_ARGS__)
#define FIELD_RECORDS(s, field, ...)    FIELD(s, field, RECORDS, 0, __VA_ARGS__)
#define FIELD_INT32S(s, field, ...)     FIELD(s, field, ARRAY, KAFKA_TYPE_int32, __VA_ARGS__)
#define FIELD_INT64S(s, field, ...)     FIELD(s, field, ARRAY, KAFKA_TYPE_int64, __VA_ARGS__)
#define FIELD_STRINGS(s, field, ...)    FIELD(s, field, ARRAY, KAFKA_TYPE_string, __VA_ARGS__)
#define FIELD_ARRAY(s, field, of, ...)  FIELD(s, field, ARRAY, KAFKA_TYPE_##of, __VA_ARGS__)
#define FIELD_STRUCT(s, field, of, ...) FIELD(s, field, STRUCT, KAFKA_TYPE_##of, __VA_ARGS__)

#define KAFKA_STRUCT(name, ...)                                                                    \
    static const struct kafka_field name##_fields[] = {KAFKA_EACH(FIELD, name, __VA_ARGS__)};
#include "proto/kafka/table/all.def"

static const struct kafka_field int32_element = {.name = "element", .kind = KAFKA_KIND_INT32};
static const struct kafka_field int64_element = {.name = "element", .kind = KAFKA_KIND_INT64};
static const struct kafka_field string_element = {.name = "element", .kind = KAFKA_KIND_STRING};

const struct kafka_type kafka_types[KAFKA_TYPE_COUNT] = {
    [KAFKA_TYPE_int32] = {"int32", sizeof(int32_t), &int32_element, 1, true},
    [KAFKA_TYPE_int64] = {"int64", sizeof(int64_t), &int64_element, 1, true},
    [KAFKA_TYPE_string] = {"string", sizeof(char *), &string_element, 1, true},
#define KAFKA_STRUCT(name, ...)                                                                    \
    [KAFKA_TYPE_##name] = {#name, sizeof(struct kafka_##name), name##_fields,                      \
                           sizeof(name##_fields) / sizeof(struct kafka_field), false},
#include "proto/kafka/table/all.def"
};

static const struct kafka_api apis[KAFKA_API_KEY_MAX + 1] = {
#define KAFKA_API(upper, lower, text, key, min, max, flexible)                                     \
    [key] = {                                                                                      \
        text, key, min, max, flexible, KAFKA_TYPE(lower##_request), KAFKA_TYPE(lower##_response)},
#include "proto/kafka/table/all.def"
};

const struct kafka_api *kafka_api(int key)
{
    if (key < 0 || key > KAFKA_API_KEY_MAX || apis[key].name == NULL) {
        return NULL;
    }
    return &apis[key];
}

size_t kafka_fixed_size(enum kafka_kind kind)
{
    switch (kind) {
    case KAFKA_KIND_BOOL:
    case KAFKA_KIND_INT8:
        return 1;
    case KAFKA_KIND_INT16:
        return 2;
    case KAFKA_KIND_INT32:
        return 4;
    case KAFKA_KIND_INT64:
    case KAFKA_KIND_FLOAT64:
        return 8;
    case KAFKA_KIND_UUID:
        return sizeof(struct kafka_uuid);
    default:
        return 0;
    }
}

/* --- Defaults --- */

/* `member` is zeroed. */
static void set_default(const struct kafka_field *field, void *member)
{
    switch (field->kind) {
    case KAFKA_KIND_BOOL:
        *(bool *)member = field->default_value != 0;
        break;
    case KAFKA_KIND_INT8:
        *(int8_t *)member = (int8_t)field->default_value;
        break;
    case KAFKA_KIND_INT16:
        *(int16_t *)member = (int16_t)field->default_value;
        break;
    case KAFKA_KIND_INT32:
        *(int32_t *)member = field->default_value;
        break;
    case KAFKA_KIND_INT64:
        *(int64_t *)member = field->default_value;
        break;
    case KAFKA_KIND_STRING:
        *(const char **)member = field->is_nullable ? NULL : "";
        break;
    case KAFKA_KIND_STRUCT:
        kafka_init(&kafka_types[field->type], member);
        break;
    default:
        break;
    }
}

void kafka_init(const struct kafka_type *type, void *message)
{
    memset(message, 0, type->size);
    for (size_t i = 0; i < type->n_fields; i++) {
        set_default(&type->fields[i], (char *)message + type->fields[i].offset);
    }
}

void *kafka_new(struct kafka_arena *arena, const struct kafka_type *type, size_t count)
{
    char *items = kafka_arena_alloc(arena, count, type->size);
    if (items == NULL || count == 0) {
        return items;
    }
    kafka_init(type, items);
    for (size_t i = 1; i < count; i++) {
        memcpy(items + i * type->size, items, type->size);
    }
    return items;
}

bool kafka_alloc(struct kafka_arena *arena, size_t type_id, size_t count, void *ret_array)
{
    struct kafka_array array = {.items = kafka_new(arena, &kafka_types[type_id], count)};
    array.count = array.items == NULL ? 0 : count;
    memcpy(ret_array, &array, sizeof(array));
    return array.items != NULL;
}
