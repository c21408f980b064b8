/* A frame is walked twice: first to measure it, then to write it into memory of that size. */
#include <string.h>

#include "proto/kafka/codec.h"

#define SIZE_FIELD 4

struct encoder {
    uint8_t *out; /* NULL while measuring */
    size_t len;
    int version;
    bool is_flexible;
    const char *too_long; /* the name of a field that its length can't describe */
};

static void put(struct encoder *e, const void *data, size_t len)
{
    if (e->out != NULL && len > 0) {
        memcpy(e->out + e->len, data, len);
    }
    e->len += len;
}

/* The lowest `size` bytes, big-endian. */
static void put_number(struct encoder *e, uint64_t value, size_t size)
{
    for (size_t i = 0; e->out != NULL && i < size; i++) {
        e->out[e->len + i] = (uint8_t)(value >> (8 * (size - 1 - i)));
    }
    e->len += size;
}

static void put_uvarint(struct encoder *e, uint64_t value)
{
    for (; value >= 0x80; value >>= 7) {
        put_number(e, value | 0x80, 1);
    }
    put_number(e, value, 1);
}

static void put_length(struct encoder *e, const struct kafka_field *field, const void *data,
                       size_t len)
{
    bool is_string = field->kind == KAFKA_KIND_STRING || field->kind == KAFKA_KIND_RAW_STRING;
    if (len > (is_string ? KAFKA_STRING_MAX : INT32_MAX)) {
        e->too_long = field->name;
    }
    bool is_null = data == NULL && kafka_field_nullable(field, e->version);
    if (field->is_optional) {
        put_number(e, len == 0 ? UINT64_MAX : 1, 1);
    } else if (e->is_flexible) {
        put_uvarint(e, is_null ? 0 : len + 1);
    } else {
        put_number(e, is_null ? UINT64_MAX : len, is_string ? 2 : 4);
    }
}

/* Of a bool or a number; for a double, its bits. */
static int64_t number_of(const struct kafka_field *field, const void *member)
{
    int64_t wide;
    switch (field->kind) {
    case KAFKA_KIND_BOOL:
        return *(const bool *)member;
    case KAFKA_KIND_INT8:
        return *(const int8_t *)member;
    case KAFKA_KIND_INT16:
        return *(const int16_t *)member;
    case KAFKA_KIND_INT32:
        return *(const int32_t *)member;
    default:
        memcpy(&wide, member, sizeof(wide));
        return wide;
    }
}

/* Of a string or of bytes. */
static struct kafka_bytes bytes_of(const struct kafka_field *field, const void *member)
{
    if (field->kind == KAFKA_KIND_STRING) {
        const char *text = *(const char *const *)member;
        return (struct kafka_bytes){(const uint8_t *)text, text == NULL ? 0 : strlen(text)};
    }
    const struct kafka_bytes *bytes = member;
    return (struct kafka_bytes){bytes->data, bytes->data == NULL ? 0 : bytes->len};
}

static struct kafka_array array_of(const void *member)
{
    struct kafka_array array;
    memcpy(&array, member, sizeof(array));
    if (array.items == NULL) {
        array.count = 0;
    }
    return array;
}

static void put_struct(struct encoder *e, const struct kafka_type *type, const char *message);

static void put_field(struct encoder *e, const struct kafka_field *field, const void *member)
{
    const struct kafka_type *type = &kafka_types[field->type];
    switch (field->kind) {
    case KAFKA_KIND_UUID:
        put(e, member, sizeof(struct kafka_uuid));
        break;
    case KAFKA_KIND_STRING:
    case KAFKA_KIND_RAW_STRING:
    case KAFKA_KIND_BYTES:
    case KAFKA_KIND_RECORDS: {
        struct kafka_bytes bytes = bytes_of(field, member);
        put_length(e, field, bytes.data, bytes.len);
        put(e, bytes.data, bytes.len);
        break;
    }
    case KAFKA_KIND_ARRAY: {
        struct kafka_array array = array_of(member);
        put_length(e, field, array.items, array.count);
        for (size_t i = 0; i < array.count; i++) {
            put_struct(e, type, (const char *)array.items + i * type->size);
        }
        break;
    }
    case KAFKA_KIND_STRUCT:
        put_struct(e, type, member);
        break;
    default:
        put_number(e, (uint64_t)number_of(field, member), kafka_fixed_size(field->kind));
        break;
    }
}

static bool has_default(const struct kafka_field *field, const char *member)
{
    static const struct kafka_uuid zero;
    const struct kafka_type *type = &kafka_types[field->type];
    switch (field->kind) {
    case KAFKA_KIND_UUID:
        return memcmp(member, &zero, sizeof(zero)) == 0;
    case KAFKA_KIND_STRING:
    case KAFKA_KIND_RAW_STRING:
    case KAFKA_KIND_BYTES:
    case KAFKA_KIND_RECORDS: {
        struct kafka_bytes bytes = bytes_of(field, member);
        return field->is_nullable ? bytes.data == NULL : bytes.len == 0;
    }
    case KAFKA_KIND_ARRAY:
        return field->is_nullable ? array_of(member).items == NULL : array_of(member).count == 0;
    case KAFKA_KIND_STRUCT:
        for (size_t i = 0; i < type->n_fields; i++) {
            if (!has_default(&type->fields[i], member + type->fields[i].offset)) {
                return false;
            }
        }
        return true;
    default:
        return number_of(field, member) == field->default_value;
    }
}

static bool is_sent_as_tag(const struct encoder *e, const struct kafka_field *field,
                           const char *message)
{
    return field->is_tagged && kafka_field_in(field, e->version) &&
           !has_default(field, message + field->offset);
}

static void put_struct(struct encoder *e, const struct kafka_type *type, const char *message)
{
    size_t tags = 0;
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct kafka_field *field = &type->fields[i];
        if (is_sent_as_tag(e, field, message)) {
            tags++;
        } else if (!field->is_tagged && kafka_field_in(field, e->version)) {
            put_field(e, field, message + field->offset);
        }
    }
    if (!e->is_flexible || type->is_plain) {
        return;
    }
    put_uvarint(e, tags);
    for (size_t i = 0; tags > 0 && i < type->n_fields; i++) {
        const struct kafka_field *field = &type->fields[i];
        if (is_sent_as_tag(e, field, message)) {
            struct encoder measure = {.version = e->version, .is_flexible = true};
            put_field(&measure, field, message + field->offset);
            put_uvarint(e, field->tag);
            put_uvarint(e, measure.len);
            put_field(e, field, message + field->offset);
        }
    }
}

/* --- Frames --- */

typedef void (*put_message_cb)(struct encoder *e, const struct kafka_header *header,
                               const void *message);

static void put_request(struct encoder *e, const struct kafka_header *header, const void *request)
{
    static const struct kafka_field client_id = {
        .name = "client_id", .kind = KAFKA_KIND_STRING, .is_nullable = true};
    put_number(e, (uint16_t)header->api_key, 2);
    put_number(e, (uint16_t)header->api_version, 2);
    put_number(e, (uint32_t)header->correlation_id, 4);
    bool is_flexible = e->is_flexible;
    e->is_flexible = false; /* the client id has the old form in every version */
    put_field(e, &client_id, &header->client_id);
    e->is_flexible = is_flexible;
    if (is_flexible) {
        put_uvarint(e, 0);
    }
    put_struct(e, kafka_api(header->api_key)->request, request);
}

static void put_response(struct encoder *e, const struct kafka_header *header, const void *response)
{
    put_number(e, (uint32_t)header->correlation_id, 4);
    if (e->is_flexible && header->api_key != KAFKA_API_API_VERSIONS) {
        put_uvarint(e, 0);
    }
    put_struct(e, kafka_api(header->api_key)->response, response);
}

static int encode(const struct kafka_header *header, const void *message,
                  put_message_cb put_message, struct bytes *out, struct error *err)
{
    const struct kafka_api *api = kafka_header_api(header, err);
    if (api == NULL) {
        return WEIR_EVERSION;
    }
    struct encoder e = {
        .version = header->api_version,
        .is_flexible = header->api_version >= api->flexible_since,
    };
    put_message(&e, header, message);
    if (e.too_long != NULL) {
        return error_set(err, WEIR_ETOOBIG, "%s: the field %s is too long", api->name, e.too_long);
    }
    size_t size = e.len;
    if (out->len == 0) {
        bytes_expect(out, SIZE_FIELD + size); /* doubling would waste up to half of a large frame */
    }
    e.out = size > INT32_MAX ? NULL : bytes_reserve(out, SIZE_FIELD + size);
    if (e.out == NULL) {
        return error_set(err, WEIR_ETOOBIG, "%s: no room for a frame of %zu bytes", api->name,
                         size);
    }
    e.len = 0;
    put_number(&e, size, SIZE_FIELD);
    put_message(&e, header, message);
    out->len += e.len;
    return 0;
}

int kafka_encode_request(const struct kafka_header *header, const void *request, struct bytes *out,
                         struct error *err)
{
    return encode(header, request, put_request, out, err);
}

int kafka_encode_response(const struct kafka_header *header, const void *response,
                          struct bytes *out, struct error *err)
{
    return encode(header, response, put_response, out, err);
}
