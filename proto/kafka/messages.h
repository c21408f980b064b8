/* The requests and responses of Kafka's protocol as C structs, generated from the files in table/.
 *
 *   KAFKA_API(KEY, name, "Name", key, first version, last version, first flexible version)
 *       defines KAFKA_API_KEY. Its messages are kafka_name_request and kafka_name_response.
 *   KAFKA_STRUCT(name, (KIND, field, options...), ...)
 *       defines struct kafka_name. The fields are in the order of the wire.
 *
 *   kind                     member
 *   BOOL, INT8 ... FLOAT64   bool, int8_t ... double
 *   UUID                     struct kafka_uuid
 *   STRING                   const char *
 *   RAW_STRING               struct kafka_bytes: a string that may contain NUL
 *   BYTES                    struct kafka_bytes
 *   RECORDS                  struct kafka_bytes: may arrive as null, and is never sent as null
 *   INT32S, INT64S, STRINGS  a pointer `field`, and `size_t n_field`
 *   ARRAY, field, element    the same, of struct kafka_element
 *   STRUCT, field, type      struct kafka_type
 *
 *   option                       meaning
 *   SINCE(v), UNTIL(v)           the first and the last version that has the field
 *   NULLABLE, NULLABLE_SINCE(v)  it may be null
 *   OPTIONAL                     an ARRAY that is null or has one element: a nullable struct
 *   DEFAULT(n)                   its value in other versions, and after kafka_init; otherwise 0
 *   TAG(n)                       a tagged field, sent unless it has its default; tags ascend
 *
 * Null is a NULL pointer. Where a version does not allow null, NULL is sent as empty. A decoded
 * empty value is never NULL. By default a STRING is "" unless it is nullable, and all other
 * pointers are NULL. */
#ifndef PROTO_KAFKA_MESSAGES_H
#define PROTO_KAFKA_MESSAGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/kafka/each.h"

struct kafka_uuid {
    uint8_t bytes[16];
};

struct kafka_bytes {
    const uint8_t *data;
    size_t len;
};

enum kafka_api_key {
#define KAFKA_API(upper, lower, text, key, ...) KAFKA_API_##upper = key,
#include "proto/kafka/table/all.def"
};

/* What an array can hold: an index of kafka_types. */
enum kafka_type_id {
    KAFKA_TYPE_int32 = 1,
    KAFKA_TYPE_int64,
    KAFKA_TYPE_string,
#define KAFKA_STRUCT(name, ...) KAFKA_TYPE_##name,
#include "proto/kafka/table/all.def"
    KAFKA_TYPE_COUNT
};

/* `field_type` is never accessed. The size of what it points to is the id of the elements' type,
 * from which KAFKA_ALLOC finds their defaults. */
#define KAFKA_MEMBER_LIST(field, c_type, element)                                                  \
    union {                                                                                        \
        c_type *field;                                                                             \
        char (*field##_type)[KAFKA_TYPE_##element];                                                \
    };                                                                                             \
    size_t n_##field;

#define KAFKA_MEMBER_BOOL(s, field, ...)       bool field;
#define KAFKA_MEMBER_INT8(s, field, ...)       int8_t field;
#define KAFKA_MEMBER_INT16(s, field, ...)      int16_t field;
#define KAFKA_MEMBER_INT32(s, field, ...)      int32_t field;
#define KAFKA_MEMBER_INT64(s, field, ...)      int64_t field;
#define KAFKA_MEMBER_FLOAT64(s, field, ...)    double field;
#define KAFKA_MEMBER_UUID(s, field, ...)       struct kafka_uuid field;
#define KAFKA_MEMBER_STRING(s, field, ...)     const char *field;
#define KAFKA_MEMBER_RAW_STRING(s, field, ...) struct kafka_bytes field;
#define KAFKA_MEMBER_BYTES(s, field, ...)      struct kafka_bytes field;
#define KAFKA_MEMBER_RECORDS(s, field, ...)    struct kafka_bytes field;
#define KAFKA_MEMBER_INT32S(s, field, ...)     KAFKA_MEMBER_LIST(field, int32_t, int32)
#define KAFKA_MEMBER_INT64S(s, field, ...)     KAFKA_MEMBER_LIST(field, int64_t, int64)
#define KAFKA_MEMBER_STRINGS(s, field, ...)    KAFKA_MEMBER_LIST(field, const char *, string)
#define KAFKA_MEMBER_ARRAY(s, field, of, ...)  KAFKA_MEMBER_LIST(field, struct kafka_##of, of)
#define KAFKA_MEMBER_STRUCT(s, field, of, ...) struct kafka_##of field;

#define KAFKA_STRUCT(name, ...)                                                                    \
    struct kafka_##name {                                                                          \
        KAFKA_EACH(KAFKA_MEMBER, name, __VA_ARGS__)                                                \
    };
#include "proto/kafka/table/all.def"

#endif
