#include <string.h>

#include "proto/kafka/codec.h"

#define NULL_LENGTH (-1)

struct decoder {
    struct cursor *in;
    struct kafka_arena *arena;
    size_t budget; /* bytes that may still be allocated */
    struct kafka_limits left;
    int version;
    bool is_flexible;
    /* The first failure. */
    int code;
    const char *problem, *field;
};

static void fail(struct decoder *d, int code, const char *problem)
{
    if (d->code == 0) {
        d->code = code;
        d->problem = problem;
    }
}

static bool is_ok(struct decoder *d)
{
    if (!cursor_ok(d->in)) {
        fail(d, WEIR_EPROTO, "the frame ends too early");
    }
    return d->code == 0;
}

static bool spend(struct decoder *d, size_t size)
{
    if (size > d->budget) {
        fail(d, WEIR_EPROTO, "the counts exceed what the frame can hold");
        return false;
    }
    d->budget -= size;
    return true;
}

static bool take(struct decoder *d, size_t *left, size_t n, const char *problem)
{
    if (n > *left) {
        fail(d, WEIR_ERANGE, problem);
        return false;
    }
    *left -= n;
    return true;
}

static void *allocated(struct decoder *d, void *memory)
{
    if (memory == NULL) {
        fail(d, WEIR_ETOOBIG, "it needs too much memory");
    }
    return memory;
}

static uint32_t read_uvarint(struct decoder *d)
{
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 32; shift += 7) {
        uint8_t byte = cursor_u8(d->in);
        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80 && value <= UINT32_MAX) {
            return (uint32_t)value;
        }
    }
    fail(d, WEIR_EPROTO, "a varint has more than 32 bits");
    return 0;
}

static bool is_string(const struct kafka_field *field)
{
    return field->kind == KAFKA_KIND_STRING || field->kind == KAFKA_KIND_RAW_STRING;
}

/* NULL_LENGTH for null, and after a failure. */
static int64_t read_length(struct decoder *d, const struct kafka_field *field)
{
    int64_t len;
    if (field->is_optional) {
        len = (int8_t)cursor_u8(d->in) < 0 ? NULL_LENGTH : 1;
    } else if (d->is_flexible) {
        len = (int64_t)read_uvarint(d) - 1;
    } else if (is_string(field)) {
        len = (int16_t)cursor_be16(d->in);
    } else {
        len = (int32_t)cursor_be32(d->in);
    }
    if (!is_ok(d)) {
        return NULL_LENGTH;
    }
    if (len < 0 && field->kind != KAFKA_KIND_RECORDS && !kafka_field_nullable(field, d->version)) {
        fail(d, WEIR_EPROTO, "it must not be null");
    } else if (is_string(field) && len > KAFKA_STRING_MAX) {
        fail(d, WEIR_EPROTO, "a string is longer than 32767 bytes");
    }
    return len < 0 || d->code != 0 ? NULL_LENGTH : len;
}

static struct kafka_bytes read_bytes(struct decoder *d, const struct kafka_field *field)
{
    int64_t len = read_length(d, field);
    const uint8_t *data = len == NULL_LENGTH ? NULL : cursor_take(d->in, (size_t)len);
    return (struct kafka_bytes){data, data == NULL ? 0 : (size_t)len};
}

static const char *read_string(struct decoder *d, const struct kafka_field *field)
{
    struct kafka_bytes text = read_bytes(d, field);
    if (text.data == NULL) {
        return NULL;
    }
    if (text.len == 0) {
        return "";
    }
    if (!take(d, &d->left.text_bytes, text.len, "the request has too much text")) {
        return NULL;
    }
    if (memchr(text.data, 0, text.len) != NULL) {
        fail(d, WEIR_EPROTO, "a string contains a NUL byte");
        return NULL;
    }
    if (!spend(d, text.len + sizeof(void *))) { /* with its NUL and the arena's padding */
        return NULL;
    }
    return allocated(d, kafka_arena_copy(d->arena, text.data, text.len));
}

size_t kafka_wire_size_min(const struct kafka_type *type, int version, bool is_flexible)
{
    size_t size = is_flexible && !type->is_plain ? 1 : 0;
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct kafka_field *field = &type->fields[i];
        if (field->is_tagged || !kafka_field_in(field, version)) {
            continue;
        }
        if (kafka_fixed_size(field->kind) > 0) {
            size += kafka_fixed_size(field->kind);
        } else if (field->kind == KAFKA_KIND_STRUCT) {
            size += kafka_wire_size_min(&kafka_types[field->type], version, is_flexible);
        } else if (is_flexible) {
            size += 1;
        } else {
            size += is_string(field) ? 2 : 4;
        }
    }
    return size;
}

static void read_struct(struct decoder *d, const struct kafka_type *type, char *message);

static struct kafka_array read_array(struct decoder *d, const struct kafka_field *field)
{
    const struct kafka_type *type = &kafka_types[field->type];
    struct kafka_array array = {0};
    int64_t len = read_length(d, field);
    if (len == NULL_LENGTH) {
        return array;
    }
    size_t count = (size_t)len;
    if (count * kafka_wire_size_min(type, d->version, d->is_flexible) > cursor_left(d->in)) {
        fail(d, WEIR_EPROTO, "the count exceeds what the frame can hold");
        return array;
    }
    if (d->left.list_entries != 0 && count > d->left.list_entries) {
        fail(d, WEIR_ERANGE, "a list has too many entries");
        return array;
    }
    if (!take(d, &d->left.entries, count, "the request has too many entries") ||
        !spend(d, count * type->size)) {
        return array;
    }
    array.items = allocated(d, kafka_new(d->arena, type, count));
    for (; array.count < count && d->code == 0; array.count++) {
        read_struct(d, type, (char *)array.items + array.count * type->size);
    }
    return array;
}

static void read_field(struct decoder *d, const struct kafka_field *field, void *member)
{
    switch (field->kind) {
    case KAFKA_KIND_BOOL:
        *(bool *)member = cursor_u8(d->in) != 0;
        break;
    case KAFKA_KIND_INT8:
        *(uint8_t *)member = cursor_u8(d->in);
        break;
    case KAFKA_KIND_INT16:
        *(uint16_t *)member = cursor_be16(d->in);
        break;
    case KAFKA_KIND_INT32:
        *(uint32_t *)member = cursor_be32(d->in);
        break;
    case KAFKA_KIND_INT64:
    case KAFKA_KIND_FLOAT64: {
        uint64_t bits = cursor_be64(d->in);
        memcpy(member, &bits, sizeof(bits));
        break;
    }
    case KAFKA_KIND_UUID: {
        const uint8_t *uuid = cursor_take(d->in, sizeof(struct kafka_uuid));
        if (uuid != NULL) {
            memcpy(member, uuid, sizeof(struct kafka_uuid));
        }
        break;
    }
    case KAFKA_KIND_STRING:
        *(const char **)member = read_string(d, field);
        break;
    case KAFKA_KIND_RAW_STRING:
    case KAFKA_KIND_BYTES:
    case KAFKA_KIND_RECORDS:
        *(struct kafka_bytes *)member = read_bytes(d, field);
        break;
    case KAFKA_KIND_ARRAY: {
        struct kafka_array array = read_array(d, field);
        memcpy(member, &array, sizeof(array));
        break;
    }
    case KAFKA_KIND_STRUCT:
        read_struct(d, &kafka_types[field->type], member);
        break;
    }
    if (!is_ok(d) && d->field == NULL) {
        d->field = field->name;
    }
}

static const struct kafka_field *find_tag(const struct kafka_type *type, int version, uint32_t tag)
{
    for (size_t i = 0; type != NULL && i < type->n_fields; i++) {
        const struct kafka_field *field = &type->fields[i];
        if (field->is_tagged && field->tag == tag && kafka_field_in(field, version)) {
            return field;
        }
    }
    return NULL;
}

/* `type` is NULL for a header, which has no known tags. */
static void read_tags(struct decoder *d, const struct kafka_type *type, char *message)
{
    for (uint32_t left = read_uvarint(d); left > 0 && is_ok(d); left--) {
        if (!take(d, &d->left.entries, 1, "the request has too many tagged fields")) {
            return;
        }
        const struct kafka_field *field = find_tag(type, d->version, read_uvarint(d));
        uint32_t size = read_uvarint(d);
        const uint8_t *data = cursor_take(d->in, size);
        if (field != NULL && is_ok(d)) {
            struct cursor value, *outer = d->in;
            cursor_init(&value, data, size);
            d->in = &value;
            read_field(d, field, message + field->offset);
            d->in = outer;
        }
    }
}

static void read_struct(struct decoder *d, const struct kafka_type *type, char *message)
{
    for (size_t i = 0; i < type->n_fields && d->code == 0; i++) {
        const struct kafka_field *field = &type->fields[i];
        if (!field->is_tagged && kafka_field_in(field, d->version)) {
            read_field(d, field, message + field->offset);
        }
    }
    if (d->is_flexible && !type->is_plain && d->code == 0) {
        read_tags(d, type, message);
    }
}

/* --- Frames --- */

static struct decoder decoder_of(const struct kafka_api *api, int version, struct cursor *in,
                                 struct kafka_arena *arena)
{
    return (struct decoder){
        .in = in,
        .arena = arena,
        .budget = cursor_left(in) * KAFKA_DECODE_FACTOR,
        .left = KAFKA_NO_LIMITS,
        .version = version,
        .is_flexible = version >= api->flexible_since,
    };
}

static int decoder_result(struct decoder *d, const char *what, struct error *err)
{
    if (is_ok(d)) {
        return 0;
    }
    if (d->field == NULL) {
        return error_set(err, d->code, "%s, version %d: %s", what, d->version, d->problem);
    }
    return error_set(err, d->code, "%s, version %d, field %s: %s", what, d->version, d->field,
                     d->problem);
}

static int read_body(struct decoder *d, const struct kafka_type *type, void **ret_message,
                     struct error *err)
{
    void *message = allocated(d, kafka_new(d->arena, type, 1));
    if (message != NULL) {
        read_struct(d, type, message);
    }
    int r = decoder_result(d, type->name, err);
    if (r == 0) {
        *ret_message = message;
    }
    return r;
}

const struct kafka_api *kafka_header_api(const struct kafka_header *header, struct error *err)
{
    const struct kafka_api *api = kafka_api(header->api_key);
    if (api == NULL) {
        (void)error_set(err, WEIR_EVERSION, "requests with key %d are not supported",
                        header->api_key);
        return NULL;
    }
    if (header->api_version < api->min_version || header->api_version > api->max_version) {
        (void)error_set(err, WEIR_EVERSION, "%s is supported in versions %d to %d, not %d",
                        api->name, api->min_version, api->max_version, header->api_version);
        return NULL;
    }
    return api;
}

int kafka_decode_header(struct cursor *in, struct kafka_arena *arena,
                        struct kafka_header *ret_header, struct error *err)
{
    static const struct kafka_field client_id = {
        .name = "client_id", .kind = KAFKA_KIND_STRING, .is_nullable = true};
    struct kafka_header header = {0};
    header.api_key = (int16_t)cursor_be16(in);
    header.api_version = (int16_t)cursor_be16(in);
    header.correlation_id = (int32_t)cursor_be32(in);
    if (!cursor_ok(in)) {
        return error_set(err, WEIR_EPROTO, "the frame is shorter than a request header");
    }
    const struct kafka_api *api = kafka_header_api(&header, err);
    if (api == NULL) {
        *ret_header = header;
        return WEIR_EVERSION;
    }
    struct decoder d = decoder_of(api, header.api_version, in, arena);
    bool has_tags = d.is_flexible;
    d.is_flexible = false; /* the client id has the old form in every version */
    read_field(&d, &client_id, &header.client_id);
    if (has_tags) {
        d.left.entries = KAFKA_HEADER_TAGS_MAX;
        read_tags(&d, NULL, NULL);
    }
    int r = decoder_result(&d, api->request->name, err);
    if (r == 0) {
        *ret_header = header;
    }
    return r;
}

int kafka_decode_request(const struct kafka_header *header, struct cursor *in,
                         struct kafka_limits limits, struct kafka_arena *arena, void **ret_request,
                         struct error *err)
{
    const struct kafka_api *api = kafka_header_api(header, err);
    if (api == NULL) {
        return WEIR_EVERSION;
    }
    struct decoder d = decoder_of(api, header->api_version, in, arena);
    d.left = limits;
    return read_body(&d, api->request, ret_request, err);
}

int kafka_decode_response(const struct kafka_header *header, struct cursor *in,
                          struct kafka_arena *arena, void **ret_response, struct error *err)
{
    const struct kafka_api *api = kafka_header_api(header, err);
    if (api == NULL) {
        return WEIR_EVERSION;
    }
    struct decoder d = decoder_of(api, header->api_version, in, arena);
    int32_t correlation_id = (int32_t)cursor_be32(in);
    if (is_ok(&d) && correlation_id != header->correlation_id) {
        fail(&d, WEIR_EPROTO, "it answers another request");
    }
    if (d.is_flexible && api->key != KAFKA_API_API_VERSIONS) {
        read_tags(&d, NULL, NULL);
    }
    return read_body(&d, api->response, ret_response, err);
}
