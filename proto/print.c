#include "proto/print.h"

#include <string.h>

#include "base/error.h"
#include "base/text/utf8.h"
#include "proto/accounts.pb-c.h"
#include "proto/chat.pb-c.h"
#include "proto/groups.pb-c.h"
#include "proto/ledger.pb-c.h"
#include "proto/lifecycle.pb-c.h"

static const struct {
    const char *topic;
    const ProtobufCMessageDescriptor *descriptor;
} topics[] = {
    {"accounts", &weir__accounts_record__descriptor},
    {"lifecycle", &weir__lifecycle_record__descriptor},
    {"chat", &weir__chat_record__descriptor},
    {"ledger", &weir__ledger_record__descriptor},
    {"groups", &weir__groups_record__descriptor},
};

static const ProtobufCMessageDescriptor *descriptor_of(const char *topic)
{
    for (size_t i = 0; i < sizeof(topics) / sizeof(topics[0]); i++) {
        if (strcmp(topics[i].topic, topic) == 0) {
            return topics[i].descriptor;
        }
    }
    return NULL;
}

bool record_known(const char *topic)
{
    return descriptor_of(topic) != NULL;
}

size_t field_size(ProtobufCType type)
{
    switch (type) {
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_FIXED32:
    case PROTOBUF_C_TYPE_ENUM:
    case PROTOBUF_C_TYPE_BOOL:
        return sizeof(uint32_t);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    default:
        return sizeof(uint64_t); /* pointers too */
    }
}

/* Bytes that are not UTF-8 are shown one by one, so the output is always valid JSON. */
void print_string(struct bytes *out, const char *text)
{
    const uint8_t *s = (const uint8_t *)text;
    size_t left = strlen(text);
    bytes_put_u8(out, '"');
    while (left > 0) {
        size_t n = utf8_length((const char *)s, left);
        if (n == 0 || s[0] < 0x20 || s[0] == 0x7f) {
            n = 1;
            bytes_printf(out, "\\u%04x", s[0]);
        } else {
            if (s[0] == '"' || s[0] == '\\') {
                bytes_put_u8(out, '\\');
            }
            bytes_put(out, s, n);
        }
        s += n;
        left -= n;
    }
    bytes_put_u8(out, '"');
}

void print_hex(struct bytes *out, const uint8_t *data, size_t len)
{
    bytes_put_u8(out, '"');
    for (size_t i = 0; i < len; i++) {
        bytes_printf(out, "%02x", data[i]);
    }
    bytes_put_u8(out, '"');
}

/* `at` is the field's memory; for repeated fields one element's. */
static void put_value(struct bytes *out, ProtobufCType type, const void *at)
{
    const ProtobufCBinaryData *bytes = at;
    switch (type) {
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_FIXED32:
        bytes_printf(out, "%u", *(const uint32_t *)at);
        return;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
        bytes_printf(out, "%lld", (long long)*(const int64_t *)at);
        return;
    case PROTOBUF_C_TYPE_UINT64:
        bytes_printf(out, "%llu", (unsigned long long)*(const uint64_t *)at);
        return;
    case PROTOBUF_C_TYPE_FIXED64:
        bytes_printf(out, "\"%016llx\"", (unsigned long long)*(const uint64_t *)at);
        return;
    case PROTOBUF_C_TYPE_BOOL:
        bytes_printf(out, "%s", *(const protobuf_c_boolean *)at != 0 ? "true" : "false");
        return;
    case PROTOBUF_C_TYPE_STRING:
        print_string(out, *(const char *const *)at);
        return;
    case PROTOBUF_C_TYPE_BYTES:
        print_hex(out, bytes->data, bytes->len);
        return;
    case PROTOBUF_C_TYPE_MESSAGE:
        print_protobuf(out, *(const ProtobufCMessage *const *)at);
        return;
    default: /* unused in our records */
        bytes_printf(out, "null");
        return;
    }
}

static void put_repeated(struct bytes *out, const ProtobufCFieldDescriptor *field, size_t n,
                         const uint8_t *elements)
{
    bytes_put_u8(out, '[');
    for (size_t i = 0; i < n; i++) {
        bytes_printf(out, "%s", i == 0 ? "" : ",");
        put_value(out, field->type, elements + i * field_size(field->type));
    }
    bytes_put_u8(out, ']');
}

static bool is_set(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    const uint8_t *base = (const uint8_t *)message;
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        return *(const uint32_t *)(const void *)(base + field->quantifier_offset) == field->id;
    }
    return field->type != PROTOBUF_C_TYPE_MESSAGE || field->label == PROTOBUF_C_LABEL_REPEATED ||
           *(const void *const *)(const void *)(base + field->offset) != NULL;
}

void print_protobuf(struct bytes *out, const ProtobufCMessage *message)
{
    const uint8_t *base = (const uint8_t *)message;
    const char *separator = "";
    bytes_put_u8(out, '{');
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (!is_set(message, field)) {
            continue;
        }
        bytes_printf(out, "%s\"%s\":", separator, field->name);
        separator = ",";
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            put_repeated(out, field,
                         *(const size_t *)(const void *)(base + field->quantifier_offset),
                         *(const uint8_t *const *)(const void *)(base + field->offset));
        } else {
            put_value(out, field->type, base + field->offset);
        }
    }
    bytes_put_u8(out, '}');
}

int record_print(const char *topic, const void *value, size_t len, struct bytes *out)
{
    const ProtobufCMessageDescriptor *descriptor = descriptor_of(topic);
    if (descriptor == NULL) {
        return WEIR_ENOTFOUND;
    }
    ProtobufCMessage *message = protobuf_c_message_unpack(descriptor, NULL, len, value);
    if (message == NULL) {
        return WEIR_ECORRUPT;
    }
    size_t before = out->len;
    print_protobuf(out, message);
    protobuf_c_message_free_unpacked(message, NULL);
    if (bytes_error(out) != 0) {
        out->len = before;
    }
    return bytes_error(out);
}
