/* Kafka's protocol. Its table converts between JSON and messages, and invents requests. */
#include <string.h>

#include "dice.h"
#include "finding.h"
#include "proto/kafka/codec.h"
#include "speak/protocol.h"
#include "words.h"

#define DESCRIBED_MAX 8 /* elements of an answer's list */

/* --- From JSON --- */

static void fill(struct kafka_arena *arena, const struct kafka_type *type, char *to, json_t *value);

static struct kafka_bytes bytes_of(struct kafka_arena *arena, json_t *value, enum kafka_kind kind)
{
    struct bytes text = value_buffer();
    (kind == KAFKA_KIND_RECORDS ? batch_put_described : value_put_text)(&text, value);
    bool is_string = kind == KAFKA_KIND_STRING || kind == KAFKA_KIND_RAW_STRING;
    size_t len = is_string && text.len > KAFKA_STRING_MAX ? KAFKA_STRING_MAX : text.len;
    struct kafka_bytes copy = {kafka_arena_copy(arena, len > 0 ? (const void *)text.data : "", len),
                               len};
    bytes_close(&text);
    return copy;
}

static void fill_array(struct kafka_arena *arena, const struct kafka_type *type, void *to,
                       json_t *list)
{
    size_t n = json_array_size(list);
    char *items = kafka_new(arena, type, n);
    for (size_t i = 0; i < n; i++) {
        fill(arena, type, items + i * type->size, json_array_get(list, i));
    }
    *(struct kafka_array *)to = (struct kafka_array){items, n};
}

static void fill_field(struct kafka_arena *arena, const struct kafka_field *field, void *to,
                       json_t *value)
{
    int64_t number = json_integer_value(value);
    switch (field->kind) {
    case KAFKA_KIND_BOOL:
        *(bool *)to = json_is_true(value);
        break;
    case KAFKA_KIND_FLOAT64:
        *(double *)to = json_number_value(value);
        break;
    case KAFKA_KIND_UUID:
        if (json_string_length(value) >= sizeof(struct kafka_uuid)) {
            memcpy(to, json_string_value(value), sizeof(struct kafka_uuid));
        }
        break;
    case KAFKA_KIND_STRING:
        *(const uint8_t **)to = bytes_of(arena, value, field->kind).data;
        break;
    case KAFKA_KIND_RAW_STRING:
    case KAFKA_KIND_BYTES:
    case KAFKA_KIND_RECORDS:
        *(struct kafka_bytes *)to = bytes_of(arena, value, field->kind);
        break;
    case KAFKA_KIND_ARRAY:
        fill_array(arena, &kafka_types[field->type], to, value);
        break;
    case KAFKA_KIND_STRUCT:
        fill(arena, &kafka_types[field->type], to, value);
        break;
    default:
        memcpy(to, &number, kafka_fixed_size(field->kind)); /* little endian */
    }
}

static void fill(struct kafka_arena *arena, const struct kafka_type *type, char *to, json_t *value)
{
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct kafka_field *f = &type->fields[i];
        json_t *member = type->is_plain ? value : json_object_get(value, f->name);
        if (member != NULL && !json_is_null(member)) {
            fill_field(arena, f, to + f->offset, member);
        }
    }
}

static const struct kafka_api *api_named(const char *name)
{
    for (int key = 0; key <= KAFKA_API_KEY_MAX; key++) {
        if (kafka_api(key) != NULL && strcmp(kafka_api(key)->name, name) == 0) {
            return kafka_api(key);
        }
    }
    return kafka_api(KAFKA_API_API_VERSIONS);
}

static void put(struct client *c, json_t *step)
{
    const struct kafka_api *api = api_named(get_text(step, "kafka", ""));
    int16_t version =
        (int16_t)get_up_to(step, "version", (uint64_t)api->max_version, (uint64_t)api->max_version);
    const struct kafka_header header = {
        api->key, version < api->min_version ? api->min_version : version,
        (int32_t)json_array_size(c->asked), get_text(step, "client", NULL)};
    struct kafka_arena arena;
    struct error err = {0};
    kafka_arena_init(&arena, SIZE_MAX);
    void *request = kafka_new(&arena, api->request, 1);
    fill(&arena, api->request, request, json_object_get(step, "body"));
    c->is_distorted |= kafka_encode_request(&header, request, &c->out, &err) != 0;
    (void)json_array_append_new(
        c->asked, json_pack("{s:i, s:i}", "key", api->key, "version", header.api_version));
    kafka_arena_close(&arena);
}

/* --- To JSON --- */

static json_t *describe(const struct kafka_type *type, const char *from);

static json_t *describe_array(const struct kafka_type *type, const struct kafka_array *array)
{
    json_t *list = json_array();
    for (size_t i = 0; i < array->count && i < DESCRIBED_MAX; i++) {
        (void)json_array_append_new(list,
                                    describe(type, (const char *)array->items + i * type->size));
    }
    return list;
}

/* NULL: later requests have no use for it. */
static json_t *describe_field(const struct kafka_field *field, const void *from)
{
    switch (field->kind) {
    case KAFKA_KIND_INT16:
        return json_integer(*(const int16_t *)from);
    case KAFKA_KIND_INT32:
        return json_integer(*(const int32_t *)from);
    case KAFKA_KIND_INT64:
        return json_integer(*(const int64_t *)from);
    case KAFKA_KIND_UUID:
        return value_of_bytes(from, sizeof(struct kafka_uuid));
    case KAFKA_KIND_STRING:
        return json_string_nocheck(*(const char *const *)from);
    case KAFKA_KIND_BYTES:
        return value_of_bytes(((const struct kafka_bytes *)from)->data,
                              ((const struct kafka_bytes *)from)->len);
    case KAFKA_KIND_ARRAY:
        return describe_array(&kafka_types[field->type], from);
    default:
        return NULL;
    }
}

static json_t *describe(const struct kafka_type *type, const char *from)
{
    if (type->is_plain) {
        return describe_field(type->fields, from);
    }
    json_t *object = json_object();
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct kafka_field *f = &type->fields[i];
        (void)json_object_set_new(object, f->name, describe_field(f, from + f->offset));
    }
    return object;
}

static json_t *take(struct client *c)
{
    size_t size = c->in.len >= 8 ? load_be32(c->in.data) : SIZE_MAX;
    if (size == SIZE_MAX || size > c->in.len - 4) {
        return NULL;
    }
    uint32_t correlation = load_be32(c->in.data + 4);
    const json_t *asked = json_array_get(c->asked, correlation);
    const struct kafka_header header = {(int16_t)get_number(asked, "key", -1),
                                        (int16_t)get_number(asked, "version", 0),
                                        (int32_t)correlation, NULL};
    struct kafka_arena arena;
    struct cursor in;
    struct error err = {0};
    void *response = NULL;
    json_t *answer = json_null();
    kafka_arena_init(&arena, SIZE_MAX);
    cursor_init(&in, c->in.data + 4, size);
    if (kafka_decode_response(&header, &in, &arena, &response, &err) == 0) {
        answer = describe(kafka_api(header.api_key)->response, response);
    } else if (asked != NULL && !c->is_distorted) {
        finding("a response of Kafka's protocol is malformed: %s", err.text);
    }
    kafka_arena_close(&arena);
    bytes_consume(&c->in, 4 + size);
    return answer;
}

/* --- Logging in --- */

static json_t *authenticate(struct client *c, json_t *text)
{
    json_t *answer = client_ask(
        c, json_pack("{s:s, s:{s:o}}", "kafka", "SaslAuthenticate", "body", "auth_bytes", text));
    json_t *reply = json_incref(json_object_get(answer, "auth_bytes"));
    json_decref(answer);
    return reply;
}

static void open_kafka(struct client *c, json_t *step)
{
    const char *user = get_text(step, "as", NULL);
    client_dial(c, SITE_KAFKA, step);
    if (user != NULL) {
        json_decref(client_ask(c, json_pack("{s:s, s:{s:s}}", "kafka", "SaslHandshake", "body",
                                            "mechanism", "SCRAM-SHA-256")));
        login_by_scram(c, user, authenticate);
    }
}

/* --- Inventing --- */

static json_t *invent_struct(const struct kafka_type *type, const char *name);

static json_t *invent_field(const struct kafka_field *field, const char *name)
{
    switch (field->kind) {
    case KAFKA_KIND_BOOL:
        return json_boolean(one_in(3));
    case KAFKA_KIND_UUID:
        return one_in(4) ? NULL : json_string("${topic_id}");
    case KAFKA_KIND_STRING:
    case KAFKA_KIND_RAW_STRING:
        return words_for(one_in(2) && strstr(name, "name") != NULL ? "topic" : name);
    case KAFKA_KIND_BYTES:
    case KAFKA_KIND_RECORDS:
        return words_for(name);
    case KAFKA_KIND_ARRAY:
        return json_pack("[o*, o*]", invent_struct(&kafka_types[field->type], name),
                         one_in(3) ? invent_struct(&kafka_types[field->type], name) : NULL);
    case KAFKA_KIND_STRUCT:
        return invent_struct(&kafka_types[field->type], name);
    default:
        return words_number_for(name);
    }
}

static json_t *invent_struct(const struct kafka_type *type, const char *name)
{
    if (type->is_plain) {
        return invent_field(type->fields, name);
    }
    json_t *object = json_object();
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct kafka_field *f = &type->fields[i];
        if (!one_in(f->is_nullable || f->default_value != 0 ? 2 : 12)) {
            (void)json_object_set_new(object, f->name, invent_field(f, f->name));
        }
    }
    return object;
}

static json_t *invent(void)
{
    const struct kafka_api *api = NULL;
    while (api == NULL) {
        api = kafka_api((int)dice(KAFKA_API_KEY_MAX + 1));
    }
    return json_pack("{s:s, s:o, s:i, s:o}", "kafka", api->name, "as", words_for("LOG_USER"),
                     "version", (int)dice((size_t)api->max_version + 1), "body",
                     invent_struct(api->request, ""));
}

const struct protocol protocol_kafka = {
    .name = "kafka",
    .open = open_kafka,
    .put = put,
    .take = take,
    .wait_ms = 100,
    .success = "\"error_code\":0",
    .invent = invent,
    .weight = 5,
};
