/* Any message as JSON and back, by its descriptor. Bytes are strings, even if not UTF-8. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "net/json/text.h"
#include "nodes/runtime/legacy/routes.h"
#include "proto/print.h"

static bool is_map(const ProtobufCFieldDescriptor *field)
{
    const ProtobufCMessageDescriptor *entry = field->descriptor;
    return field->type == PROTOBUF_C_TYPE_MESSAGE && entry->n_fields == 2 &&
           strcmp(entry->fields[0].name, "key") == 0 && strcmp(entry->fields[1].name, "value") == 0;
}

/* --- Writing --- */

static json_t *json_of_value(ProtobufCType type, const void *at)
{
    const ProtobufCBinaryData *bytes = at;
    switch (type) {
    case PROTOBUF_C_TYPE_UINT32:
        return json_integer(*(const uint32_t *)at);
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_ENUM:
        return json_integer(*(const int32_t *)at);
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_UINT64:
        return json_integer(*(const int64_t *)at);
    case PROTOBUF_C_TYPE_FIXED64:
        return json_sprintf("%016" PRIx64, *(const uint64_t *)at);
    case PROTOBUF_C_TYPE_DOUBLE:
        return json_real(*(const double *)at);
    case PROTOBUF_C_TYPE_BOOL:
        return json_boolean(*(const protobuf_c_boolean *)at);
    case PROTOBUF_C_TYPE_STRING:
        return json_string_nocheck(*(const char *const *)at);
    case PROTOBUF_C_TYPE_BYTES:
        return json_stringn_nocheck(bytes->len > 0 ? (const char *)bytes->data : "", bytes->len);
    case PROTOBUF_C_TYPE_MESSAGE:
        return legacy_json_of(*(const ProtobufCMessage *const *)at);
    default:
        abort(); /* no older route has such a field */
    }
}

static const void *member_at(const ProtobufCMessage *message, unsigned offset)
{
    return (const uint8_t *)message + offset;
}

/* Takes ownership of the item. */
static int add_item(json_t *list, json_t *item)
{
    if (!json_is_object(list)) {
        return json_array_append_new(list, item);
    }
    int rc = json_object_set(list, json_string_value(json_object_get(item, "key")),
                             json_object_get(item, "value"));
    json_decref(item);
    return rc;
}

static json_t *json_of_field(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        return json_of_value(field->type, member_at(message, field->offset));
    }
    const uint8_t *items = *(const uint8_t *const *)member_at(message, field->offset);
    size_t n = *(const size_t *)member_at(message, field->quantifier_offset);
    json_t *list = is_map(field) ? json_object() : json_array();
    for (size_t i = 0; i < n; i++) {
        json_t *item = json_of_value(field->type, items + i * field_size(field->type));
        if (add_item(list, item) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static bool is_set(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        return *(const uint32_t *)member_at(message, field->quantifier_offset) == field->id;
    }
    return field->type != PROTOBUF_C_TYPE_MESSAGE || field->label == PROTOBUF_C_LABEL_REPEATED ||
           *(const void *const *)member_at(message, field->offset) != NULL;
}

json_t *legacy_json_of(const ProtobufCMessage *message)
{
    json_t *object = json_object();
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (is_set(message, field) &&
            json_object_set_new(object, field->name, json_of_field(message, field)) != 0) {
            json_decref(object);
            return NULL;
        }
    }
    return object;
}

void legacy_put_json(struct bytes *out, json_t *json)
{
    char *text = json_to_text(json, JSON_COMPACT);
    if (text != NULL) {
        bytes_put(out, text, strlen(text));
    } else {
        out->error = WEIR_ENOMEM;
    }
    free(text);
    json_decref(json);
}

/* --- Reading --- */

static void put_varint(struct bytes *out, uint64_t number)
{
    for (; number >= 0x80; number >>= 7) {
        bytes_put_u8(out, (uint8_t)(number | 0x80));
    }
    bytes_put_u8(out, (uint8_t)number);
}

static void put_delimited(struct bytes *out, uint32_t id, const void *data, size_t len)
{
    put_varint(out, id << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
    put_varint(out, len);
    bytes_put(out, data, len);
}

static int pack_nested(const ProtobufCFieldDescriptor *field, json_t *value, struct bytes *out)
{
    struct bytes nested = {.max = out->max};
    int rc = legacy_pack_json(field->descriptor, json_incref(value), &nested);
    put_delimited(out, field->id, nested.data, nested.len);
    bytes_close(&nested);
    return rc;
}

/* Numbers of a query are strings. There, a flag is set by its presence. */
static bool read_number(ProtobufCType type, const json_t *value, uint64_t *ret_bits)
{
    const char *text = json_string_value(value);
    if (type == PROTOBUF_C_TYPE_DOUBLE) {
        double real = json_number_value(value);
        memcpy(ret_bits, &real, sizeof(real));
        return json_is_number(value);
    }
    if (text == NULL) {
        *ret_bits = json_is_true(value) ? 1 : (uint64_t)json_integer_value(value);
        return json_is_integer(value) || json_is_boolean(value);
    }
    char *end = NULL;
    if (type == PROTOBUF_C_TYPE_BOOL) {
        *ret_bits = 1;
        return true;
    }
    *ret_bits = strtoull(text, &end, type == PROTOBUF_C_TYPE_FIXED64 ? 16 : 10);
    return end != text && *end == '\0';
}

static int pack_value(const ProtobufCFieldDescriptor *field, json_t *value, struct bytes *out)
{
    uint64_t bits = 0;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        return pack_nested(field, value, out);
    }
    if (field->type == PROTOBUF_C_TYPE_STRING || field->type == PROTOBUF_C_TYPE_BYTES) {
        put_delimited(out, field->id, json_string_value(value), json_string_length(value));
        return json_is_string(value) ? 0 : WEIR_EPROTO;
    }
    if (!read_number(field->type, value, &bits) ||
        (field->type == PROTOBUF_C_TYPE_UINT32 && bits > UINT32_MAX)) {
        return WEIR_EPROTO;
    }
    if (field->type == PROTOBUF_C_TYPE_FIXED64 || field->type == PROTOBUF_C_TYPE_DOUBLE) {
        put_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_64BIT);
        bytes_put_le64(out, bits);
    } else {
        put_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_VARINT);
        put_varint(out, bits);
    }
    return 0;
}

static int pack_map(const ProtobufCFieldDescriptor *field, json_t *map, struct bytes *out)
{
    int rc = json_is_object(map) ? 0 : WEIR_EPROTO;
    for (void *it = json_object_iter(map); rc == 0 && it != NULL;
         it = json_object_iter_next(map, it)) {
        json_t *entry = json_pack("{s:s, s:O}", "key", json_object_iter_key(it), "value",
                                  json_object_iter_value(it));
        rc = pack_nested(field, entry, out);
        json_decref(entry);
    }
    return rc;
}

static int pack_field(const ProtobufCFieldDescriptor *field, json_t *value, struct bytes *out)
{
    if (value == NULL || json_is_null(value)) {
        return 0;
    }
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        return pack_value(field, value, out);
    }
    if (is_map(field)) {
        return pack_map(field, value, out);
    }
    int rc = json_is_array(value) ? 0 : WEIR_EPROTO;
    for (size_t i = 0; rc == 0 && i < json_array_size(value); i++) {
        rc = pack_value(field, json_array_get(value, i), out);
    }
    return rc;
}

int legacy_pack_json(const ProtobufCMessageDescriptor *type, json_t *json, struct bytes *packed)
{
    int rc = json_is_object(json) ? 0 : WEIR_EPROTO;
    for (unsigned i = 0; rc == 0 && i < type->n_fields; i++) {
        rc = pack_field(&type->fields[i], json_object_get(json, type->fields[i].name), packed);
    }
    json_decref(json);
    return rc != 0 ? rc : bytes_error(packed);
}
