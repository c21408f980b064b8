/* The golden files hold a request and a response for every key and version, in ascending order.
 * Another encoder wrote them from Kafka's message definitions, with the values of fill_field.
 * ListOffsets 7, Produce 12 and TxnOffsetCommit 5 have the fields of the version before. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/kafka/codec.h"

#define LIMIT      ((size_t)1 << 20)
#define SIZE_FIELD 4

static struct kafka_arena arena;
static struct bytes out;
static struct error err;

static int open_memory(void **state)
{
    (void)state;
    kafka_arena_init(&arena, LIMIT);
    bytes_init(&out, LIMIT);
    return 0;
}

static int close_memory(void **state)
{
    (void)state;
    kafka_arena_close(&arena);
    bytes_close(&out);
    return 0;
}

/* --- Every message in every version --- */

struct sample {
    struct kafka_header header;
    bool is_response;
    bool has_nulls; /* wherever the version allows them */
};

static void fill(const struct sample *s, const struct kafka_type *type, char *message);

static void fill_array(const struct sample *s, const struct kafka_field *field, void *member)
{
    const struct kafka_type *type = &kafka_types[field->type];
    struct kafka_array array = {.count = type->is_plain ? 2 : 1};
    array.items = kafka_new(&arena, type, array.count);
    for (size_t i = 0; i < array.count; i++) {
        fill(s, type, (char *)array.items + i * type->size);
    }
    memcpy(member, &array, sizeof(array));
}

/* The value depends on the name, so that swapped fields give other bytes. */
static void fill_field(const struct sample *s, const struct kafka_field *field, void *member)
{
    int number = 0;
    for (const char *c = field->name; *c != '\0'; c++) {
        number += *c;
    }
    number = number % 100 + 1;
    switch (field->kind) {
    case KAFKA_KIND_BOOL:
        *(bool *)member = true;
        break;
    case KAFKA_KIND_INT8:
        *(int8_t *)member = (int8_t)number;
        break;
    case KAFKA_KIND_INT16:
        *(int16_t *)member = (int16_t)number;
        break;
    case KAFKA_KIND_INT32:
        *(int32_t *)member = number;
        break;
    case KAFKA_KIND_INT64:
        *(int64_t *)member = number;
        break;
    case KAFKA_KIND_FLOAT64:
        *(double *)member = number;
        break;
    case KAFKA_KIND_UUID:
        memset(member, number, sizeof(struct kafka_uuid));
        break;
    case KAFKA_KIND_STRING:
        *(const char **)member = field->name;
        break;
    case KAFKA_KIND_ARRAY:
        fill_array(s, field, member);
        break;
    case KAFKA_KIND_STRUCT:
        fill(s, &kafka_types[field->type], member);
        break;
    default:
        *(struct kafka_bytes *)member =
            (struct kafka_bytes){(const uint8_t *)field->name, strlen(field->name)};
        break;
    }
}

/* Also fills the fields that the version lacks. The encoder must leave them out. */
static void fill(const struct sample *s, const struct kafka_type *type, char *message)
{
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct kafka_field *field = &type->fields[i];
        if (!s->has_nulls || !kafka_field_nullable(field, s->header.api_version)) {
            fill_field(s, field, message + field->offset);
        }
    }
}

static void encode(const struct sample *s, const void *message)
{
    bytes_reset(&out);
    if (s->is_response) {
        assert_int_equal(kafka_encode_response(&s->header, message, &out, &err), 0);
    } else {
        assert_int_equal(kafka_encode_request(&s->header, message, &out, &err), 0);
    }
}

static int decode_request(struct cursor *in, struct kafka_header *ret_header, void **ret_request)
{
    int r = kafka_decode_header(in, &arena, ret_header, &err);
    return r != 0
               ? r
               : kafka_decode_request(ret_header, in, KAFKA_NO_LIMITS, &arena, ret_request, &err);
}

static int decode(struct sample *s, struct kafka_bytes frame, void **ret_message)
{
    struct cursor in;
    cursor_init(&in, frame.data + SIZE_FIELD, frame.len - SIZE_FIELD);
    int r = s->is_response ? kafka_decode_response(&s->header, &in, &arena, ret_message, &err)
                           : decode_request(&in, &s->header, ret_message);
    assert_true(r != 0 || cursor_left(&in) == 0);
    return r;
}

static void assert_encoded(const struct sample *s, struct kafka_bytes frame)
{
    if (out.len != frame.len || memcmp(out.data, frame.data, frame.len) != 0) {
        fail_msg("%s version %d: another %s", kafka_api(s->header.api_key)->name,
                 s->header.api_version, s->is_response ? "response" : "request");
    }
}

typedef void (*sample_cb)(struct sample *s, struct kafka_bytes frame);

static struct kafka_bytes next_frame(struct cursor *golden)
{
    const uint8_t *start = golden->data + golden->pos;
    size_t size = cursor_be32(golden);
    assert_non_null(cursor_take(golden, size));
    return (struct kafka_bytes){start, SIZE_FIELD + size};
}

static void each_frame_of(const char *path, bool has_nulls, sample_cb cb)
{
    static uint8_t data[LIMIT];
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    struct cursor golden;
    cursor_init(&golden, data, fread(data, 1, sizeof(data), file));
    assert_int_equal(fclose(file), 0);
    for (int16_t key = 0; key <= KAFKA_API_KEY_MAX; key++) {
        const struct kafka_api *api = kafka_api(key);
        if (api == NULL) {
            continue;
        }
        for (int16_t version = api->min_version; version <= api->max_version; version++) {
            struct sample s = {
                .header = {key, version, key * 100 + version, has_nulls ? NULL : "test"},
                .has_nulls = has_nulls,
            };
            cb(&s, next_frame(&golden));
            s.is_response = true;
            cb(&s, next_frame(&golden));
            kafka_arena_close(&arena);
        }
    }
    assert_int_equal(cursor_left(&golden), 0);
}

static void each_frame(sample_cb cb)
{
    each_frame_of("tests/golden/kafka/values.bin", false, cb);
    each_frame_of("tests/golden/kafka/nulls.bin", true, cb);
}

static void check_encoding(struct sample *s, struct kafka_bytes frame)
{
    const struct kafka_api *api = kafka_api(s->header.api_key);
    const struct kafka_type *type = s->is_response ? api->response : api->request;
    char *message = kafka_new(&arena, type, 1);
    fill(s, type, message);
    encode(s, message);
    assert_encoded(s, frame);
}

static void encode__writes_the_golden_frame_of_every_version(void **state)
{
    (void)state;
    each_frame(check_encoding);
}

static void check_round_trip(struct sample *s, struct kafka_bytes frame)
{
    void *message = NULL;
    assert_int_equal(decode(s, frame, &message), 0);
    encode(s, message);
    assert_encoded(s, frame);
}

static void decode__loses_nothing_of_any_version(void **state)
{
    (void)state;
    each_frame(check_round_trip);
}

static void check_cuts(struct sample *s, struct kafka_bytes frame)
{
    for (frame.len--; frame.len >= SIZE_FIELD; frame.len--) {
        struct sample copy = *s;
        void *message = NULL;
        assert_int_equal(decode(&copy, frame, &message), WEIR_EPROTO);
        assert_null(message);
    }
}

static void decode__refuses_a_frame_that_is_cut_at_any_byte(void **state)
{
    (void)state;
    each_frame(check_cuts);
}

static void check_type(const struct kafka_type *type, int version, bool is_flexible)
{
    int last_tag = -1;
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct kafka_field *field = &type->fields[i];
        if (!kafka_field_in(field, version)) {
            continue;
        }
        if (field->is_tagged) {
            assert_true(is_flexible && field->tag > last_tag);
            last_tag = field->tag;
        }
        if (field->kind == KAFKA_KIND_ARRAY) {
            const struct kafka_type *element = &kafka_types[field->type];
            size_t wire = kafka_wire_size_min(element, version, is_flexible);
            if (element->size > wire * KAFKA_DECODE_FACTOR) {
                fail_msg("%s: %zu bytes for %zu on the wire", element->name, element->size, wire);
            }
            check_type(element, version, is_flexible);
        }
    }
}

static void check_table(struct sample *s, struct kafka_bytes frame)
{
    (void)frame;
    const struct kafka_api *api = kafka_api(s->header.api_key);
    check_type(s->is_response ? api->response : api->request, s->header.api_version,
               s->header.api_version >= api->flexible_since);
}

static void table__keeps_valid_frames_within_the_memory_bound_and_tags_in_order(void **state)
{
    (void)state;
    each_frame(check_table);
}

/* --- Single frames --- */

/* A request without a client id. `body` is a string literal; in a flexible version it starts with
 * the header's tags. */
#define DECODE(key, version, body, ret_request)                                                    \
    decode_body(key, version, body, sizeof(body) - 1, (void **)(ret_request))

static int decode_body(uint16_t key, uint16_t version, const char *body, size_t len,
                       void **ret_request)
{
    bytes_reset(&out);
    bytes_put_be16(&out, key);
    bytes_put_be16(&out, version);
    bytes_put_be32(&out, 7);
    bytes_put_be16(&out, UINT16_MAX);
    bytes_put(&out, body, len);
    struct kafka_header header;
    struct cursor in;
    cursor_init(&in, out.data, out.len);
    return decode_request(&in, &header, ret_request);
}

static void decode__gives_defaults_to_fields_that_the_version_lacks(void **state)
{
    (void)state;
    struct kafka_fetch_request *fetch = NULL;
    assert_int_equal(DECODE(KAFKA_API_FETCH, 4,
                            "................\0"
                            "\0\0\0\1"
                            "\0\1t"
                            "\0\0\0\1"
                            "................",
                            &fetch),
                     0);
    assert_int_equal(fetch->session_epoch, -1);
    assert_string_equal(fetch->rack_id, "");
    assert_null(fetch->cluster_id);
    assert_string_equal(fetch->topics[0].topic, "t");
    assert_int_equal(fetch->topics[0].partitions[0].current_leader_epoch, -1);
}

static void decode__tells_null_from_empty(void **state)
{
    (void)state;
    struct kafka_metadata_request *request = NULL;
    assert_int_equal(DECODE(KAFKA_API_METADATA, 1, "\0\0\0\0", &request), 0);
    assert_non_null(request->topics);
    assert_true(request->allow_auto_topic_creation);
    assert_int_equal(DECODE(KAFKA_API_METADATA, 1, "\xff\xff\xff\xff", &request), 0);
    assert_null(request->topics);
    assert_int_equal(DECODE(KAFKA_API_METADATA, 0, "\xff\xff\xff\xff", &request), WEIR_EPROTO);
    assert_string_equal(err.text, "metadata_request, version 0, field topics: it must not be null");
}

static void decode__refuses_a_count_before_it_allocates(void **state)
{
    (void)state;
    void *request = NULL;
    assert_int_equal(DECODE(KAFKA_API_METADATA, 1, "\0\0\x10\0\0\0", &request), WEIR_EPROTO);
    assert_int_equal(DECODE(KAFKA_API_METADATA, 9, "\0\xff\xff\xff\xff\x0f", &request),
                     WEIR_EPROTO);
    assert_non_null(strstr(err.text, "count"));
    assert_int_equal(DECODE(KAFKA_API_METADATA, 9, "\0\xff\xff\xff\xff\x1f", &request),
                     WEIR_EPROTO);
    assert_non_null(strstr(err.text, "varint"));
    assert_true(arena.size < 1024);
}

static void decode__reports_a_full_arena(void **state)
{
    (void)state;
    void *request = NULL;
    kafka_arena_init(&arena, sizeof(struct kafka_metadata_request));
    assert_int_equal(DECODE(KAFKA_API_METADATA, 1, "\0\0\0\1\0\0", &request), WEIR_ETOOBIG);
    assert_true(arena.failed);
}

static void decode__allows_nul_only_in_the_metadata_of_an_offset(void **state)
{
    (void)state;
    struct kafka_offset_commit_request *commit = NULL;
    assert_int_equal(DECODE(KAFKA_API_METADATA, 1, "\0\0\0\1\0\6meta\0x", &commit), WEIR_EPROTO);
    assert_non_null(strstr(err.text, "NUL"));
    assert_int_equal(DECODE(KAFKA_API_OFFSET_COMMIT, 5,
                            "\0\1g....\0\0"
                            "\0\0\0\1\0\1t"
                            "\0\0\0\1............"
                            "\0\3x\0y",
                            &commit),
                     0);
    assert_int_equal(commit->topics[0].partitions[0].committed_metadata.len, 3);
    assert_memory_equal(commit->topics[0].partitions[0].committed_metadata.data, "x\0y", 3);
}

static void decode__ignores_unknown_tags_and_trailing_bytes(void **state)
{
    (void)state;
    struct kafka_api_versions_request *request = NULL;
    assert_int_equal(DECODE(KAFKA_API_API_VERSIONS, 3,
                            "\1\5\2xy"
                            "\2n\2v"
                            "\2\0\1x\x81\1\0"
                            "more",
                            &request),
                     0);
    assert_string_equal(request->client_software_name, "n");
    assert_string_equal(request->client_software_version, "v");
}

static void decode_header__keeps_the_numbers_of_an_unknown_version(void **state)
{
    (void)state;
    struct kafka_header header;
    struct cursor in;
    cursor_init(&in, "\0\x12\0\x63\0\0\0\7", 8);
    assert_int_equal(kafka_decode_header(&in, &arena, &header, &err), WEIR_EVERSION);
    assert_int_equal(header.api_key, KAFKA_API_API_VERSIONS);
    assert_int_equal(header.correlation_id, 7);
    assert_string_equal(err.text, "ApiVersions is supported in versions 0 to 4, not 99");
    assert_null(kafka_api(-1));
    assert_null(kafka_api(27)); /* WriteTxnMarkers: clients never write markers */
}

static void encode__sends_missing_records_as_empty_and_no_default_tags(void **state)
{
    (void)state;
    struct kafka_fetch_response *response = kafka_new(&arena, KAFKA_TYPE(fetch_response), 1);
    assert_true(KAFKA_ALLOC(&arena, response, responses, 1));
    assert_true(KAFKA_ALLOC(&arena, &response->responses[0], partitions, 2));
    assert_int_equal(response->responses[0].n_partitions, 2);
    assert_int_equal(response->responses[0].partitions[1].current_leader.leader_id, -1);
    struct sample s = {.header = {KAFKA_API_FETCH, 12, 1, NULL}, .is_response = true};
    encode(&s, response);
    /* Null aborted transactions, no preferred replica, empty records, three times no tags. */
    assert_memory_equal(out.data + out.len - 9, "\0\xff\xff\xff\xff\1\0\0\0", 9);
}

static void encode__refuses_what_does_not_fit(void **state)
{
    (void)state;
    struct kafka_header header = {KAFKA_API_SASL_HANDSHAKE, 1, 1, NULL};
    char *name = kafka_arena_alloc(&arena, KAFKA_STRING_MAX + 2, 1);
    struct kafka_sasl_handshake_request request = {.mechanism = name};
    memset(name, 'x', KAFKA_STRING_MAX + 1);
    assert_int_equal(kafka_encode_request(&header, &request, &out, &err), WEIR_ETOOBIG);
    assert_int_equal(out.len, 0);
    name[KAFKA_STRING_MAX] = '\0';
    assert_int_equal(kafka_encode_request(&header, &request, &out, &err), 0);
    out.max = out.len;
    assert_int_equal(kafka_encode_request(&header, &request, &out, &err), WEIR_ETOOBIG);
}

static void arena__stays_within_its_limit(void **state)
{
    (void)state;
    size_t total = 0;
    for (size_t size = 1; kafka_arena_alloc(&arena, 1, size) != NULL; size = size * 7 % 20011) {
        total += size;
    }
    assert_true(arena.failed);
    assert_in_range(arena.size, total, LIMIT);
    assert_true(total > LIMIT / 4 * 3);
    assert_null(kafka_arena_alloc(&arena, SIZE_MAX / 2, 4));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_memory, close_memory)

static int decode_within(size_t entries, size_t text_bytes)
{
    /* Metadata 9: the topics "ab" and "c", the second with two tagged fields. */
    static const uint8_t body[] = {3, 3, 'a', 'b', 0, 2, 'c', 2, 7, 0, 8, 0, 0, 0, 0, 0};
    const struct kafka_header header = {.api_key = KAFKA_API_METADATA, .api_version = 9};
    const struct kafka_limits limits = {.entries = entries, .text_bytes = text_bytes};
    struct kafka_arena memory;
    struct cursor in;
    void *request = NULL;
    kafka_arena_init(&memory, LIMIT);
    cursor_init(&in, body, sizeof(body));
    int rv = kafka_decode_request(&header, &in, limits, &memory, &request, &err);
    kafka_arena_close(&memory);
    return rv;
}

static void limits__count_elements_tags_and_text_of_the_whole_request(void **state)
{
    (void)state;
    assert_int_equal(decode_within(4, 3), 0);
    assert_int_equal(decode_within(3, 3), WEIR_ERANGE);
    assert_int_equal(decode_within(1, 3), WEIR_ERANGE);
    assert_int_equal(decode_within(4, 2), WEIR_ERANGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(limits__count_elements_tags_and_text_of_the_whole_request),
        TEST(encode__writes_the_golden_frame_of_every_version),
        TEST(decode__loses_nothing_of_any_version),
        TEST(decode__refuses_a_frame_that_is_cut_at_any_byte),
        TEST(table__keeps_valid_frames_within_the_memory_bound_and_tags_in_order),
        TEST(decode__gives_defaults_to_fields_that_the_version_lacks),
        TEST(decode__tells_null_from_empty),
        TEST(decode__refuses_a_count_before_it_allocates),
        TEST(decode__reports_a_full_arena),
        TEST(decode__allows_nul_only_in_the_metadata_of_an_offset),
        TEST(decode__ignores_unknown_tags_and_trailing_bytes),
        TEST(decode_header__keeps_the_numbers_of_an_unknown_version),
        TEST(encode__sends_missing_records_as_empty_and_no_default_tags),
        TEST(encode__refuses_what_does_not_fit),
        TEST(arena__stays_within_its_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
