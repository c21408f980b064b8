#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/runtime/calls/priv.h"

#define WAIT_MS_MAX 120000

ProtobufCMessage *call_message_copy(const ProtobufCMessage *message)
{
    struct bytes packed;
    ProtobufCMessage *copy = NULL;
    bytes_init(&packed, UINT32_MAX);
    message_pack(&packed, message);
    if (bytes_error(&packed) == 0) {
        copy = protobuf_c_message_unpack(message->descriptor, NULL, packed.len, packed.data);
    }
    bytes_close(&packed);
    return copy;
}

struct http_body *call_body_of(struct bytes *bytes)
{
    if (bytes_error(bytes) != 0) {
        bytes_close(bytes);
        return NULL;
    }
    return bytes->data != NULL ? http_body_new(bytes->data, bytes->len) : http_body_copy("", 0);
}

size_t call_reply_max(const struct call_type *type)
{
    return (size_t)MAX(type->reply_mib, 1) << 20;
}

/* 0: the message has no such field. */
static uint32_t number_of(const ProtobufCMessage *message, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    uint32_t number = 0;
    if (field != NULL) {
        assert(field->type == PROTOBUF_C_TYPE_UINT32 || field->type == PROTOBUF_C_TYPE_BOOL);
        memcpy(&number, (const uint8_t *)message + field->offset, sizeof(number));
    }
    return number;
}

uint32_t call_wait_ms(const ProtobufCMessage *request)
{
    return MIN(number_of(request, "wait_ms"), WAIT_MS_MAX);
}

enum call_effect call_effect_of(const struct call_type *type, const ProtobufCMessage *request)
{
    return number_of(request, "at_most_once") != 0 ? CALL_ONCE : type->effect;
}

bool call_is_fallback(const ProtobufCMessage *reply)
{
    return number_of(reply, "is_fallback") != 0;
}

bool call_is_to_homes(const struct call_type *type)
{
    return type->target == CALL_HOME || type->target == CALL_EACH_PARTITION;
}

const char *call_channel(const struct call_type *type, const ProtobufCMessage *request)
{
    if (type->key == NULL) {
        return NULL;
    }
    const ProtobufCFieldDescriptor *key =
        protobuf_c_message_descriptor_get_field_by_name(type->request, type->key);
    return key->type == PROTOBUF_C_TYPE_STRING ? message_get_text(request, type->key) : NULL;
}

uint32_t call_partitions(const struct homes *homes, const ProtobufCMessage *request)
{
    uint32_t of_topic = number_of(request, "topic_partitions");
    return of_topic != 0 ? of_topic : homes_partitions(homes);
}

/* A topic with fewer partitions than the homes has several sets of homes for each. */
bool call_partition_at(const struct homes *homes, const ProtobufCMessage *request, uint32_t n,
                       uint32_t *ret_partition)
{
    const struct call_type *type = call_type_of(request->descriptor);
    if (homes == NULL) {
        return false;
    }
    const char *channel = call_channel(type, request);
    if (type->key == NULL || channel != NULL) {
        *ret_partition = channel != NULL ? homes_partition(homes, channel) : HOMES_DIRECTORY;
        return n == 0;
    }
    uint32_t first = number_of(request, type->key);
    uint32_t stride = call_partitions(homes, request);
    uint32_t total = homes_partitions(homes);
    *ret_partition = (first + n * stride) % total;
    return first < MAX(stride, total) && (uint64_t)n * stride < total;
}

bool call_is_served(const struct homes *homes, const ProtobufCMessage *request)
{
    uint32_t partition = 0;
    for (uint32_t n = 0; call_partition_at(homes, request, n, &partition); n++) {
        if (homes_serves(homes, partition)) {
            return true;
        }
    }
    return false;
}
