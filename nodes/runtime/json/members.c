#include "nodes/runtime/json/members.h"

#include <assert.h>
#include <string.h>

#include "nodes/runtime/json/out.h"

const char *member_text(const json_t *json, const char *name)
{
    const json_t *value = json_object_get(json, name);
    if (value == NULL || json_is_null(value)) {
        return "";
    }
    const char *text = json_string_value(value);
    return text != NULL && strlen(text) == json_string_length(value) ? text : NULL;
}

/* Leaves *names behind the name. NULL: there is no more. */
static const ProtobufCFieldDescriptor *next_field(const char **names, const ProtobufCMessage *m)
{
    char name[32] = "";
    *names += strspn(*names, " ");
    size_t n = strcspn(*names, " ");
    if (n == 0) {
        return NULL;
    }
    assert(n < sizeof(name));
    memcpy(name, *names, n);
    *names += n;
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);
    assert(field != NULL);
    return field;
}

static bool take_value(const json_t *value, ProtobufCType type, void *at)
{
    int64_t number = json_integer_value(value);
    switch (type) {
    case PROTOBUF_C_TYPE_STRING:
        *(char **)at = message_text(json_string_value(value));
        return json_is_string(value);
    case PROTOBUF_C_TYPE_BOOL:
        *(protobuf_c_boolean *)at = json_is_true(value);
        return json_is_boolean(value);
    case PROTOBUF_C_TYPE_UINT32:
        *(uint32_t *)at = (uint32_t)number;
        return json_is_integer(value) && number >= 0 && number <= UINT32_MAX;
    default:
        *(int64_t *)at = number;
        return json_is_integer(value) && number >= -1 && number < INT64_MAX;
    }
}

static bool take_list(const json_t *value, const ProtobufCFieldDescriptor *f, ProtobufCMessage *m,
                      char *list[MEMBERS_LIST_MAX])
{
    const size_t n = json_array_size(value);
    if (!json_is_array(value) || n > MEMBERS_LIST_MAX) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        if (!take_value(json_array_get(value, i), PROTOBUF_C_TYPE_STRING, (void *)&list[i])) {
            return false;
        }
    }
    memcpy((char *)m + f->offset, (const void *)&list, sizeof(char **));
    memcpy((char *)m + f->quantifier_offset, &n, sizeof(n));
    return true;
}

static bool take_field(const json_t *json, const struct field *field, ProtobufCMessage *m,
                       char *list[MEMBERS_LIST_MAX])
{
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(m->descriptor, field->name);
    if (f == NULL || field->is_deferred) {
        return true;
    }
    const json_t *value = json_object_get(json, field->name);
    if (value == NULL || json_is_null(value)) {
        return !field->is_required;
    }
    if (f->label == PROTOBUF_C_LABEL_REPEATED) {
        return take_list(value, f, m, list);
    }
    return take_value(value, f->type, (char *)m + f->offset);
}

bool members_take(const json_t *json, const struct field *fields, ProtobufCMessage *message,
                  char *list[MEMBERS_LIST_MAX])
{
    FIELD_FOREACH(field, fields)
    {
        if (!take_field(json, field, message, list)) {
            return false;
        }
    }
    return true;
}

static void put_value(struct bytes *out, ProtobufCType type, const void *values, size_t i)
{
    switch (type) {
    case PROTOBUF_C_TYPE_STRING:
        json_put_string(out, ((char *const *)values)[i]);
        break;
    case PROTOBUF_C_TYPE_BOOL:
        bytes_printf(out, "%s", ((const protobuf_c_boolean *)values)[i] ? "true" : "false");
        break;
    case PROTOBUF_C_TYPE_UINT32:
        bytes_printf(out, "%u", ((const uint32_t *)values)[i]);
        break;
    default:
        bytes_printf(out, "%lld", (long long)((const int64_t *)values)[i]);
        break;
    }
}

void members_put(struct bytes *out, const char *names, const ProtobufCMessage *m)
{
    for (const ProtobufCFieldDescriptor *f; (f = next_field(&names, m)) != NULL;) {
        const void *at = (const char *)m + f->offset;
        size_t n = 0;
        bytes_printf(out, ",\"%s\":", f->name);
        if (f->label != PROTOBUF_C_LABEL_REPEATED) {
            put_value(out, f->type, at, 0);
            continue;
        }
        memcpy(&n, (const char *)m + f->quantifier_offset, sizeof(n));
        bytes_put_u8(out, '[');
        for (size_t i = 0; i < n; i++) {
            json_put_comma(out);
            put_value(out, f->type, *(void *const *)at, i);
        }
        bytes_put_u8(out, ']');
    }
}
