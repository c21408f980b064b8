#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/auth.h"
#include "proto/messages.h"

static int parse_one(const struct bytes *b, struct frame *ret_frame, struct frame_parser *p)
{
    frame_parser_init(p, 1u << 20);
    assert_int_equal(frame_parser_feed(p, b->data, b->len), 0);
    return frame_parser_next(p, ret_frame, NULL);
}

static void message_put__round_trips_head_and_attachment(void **state)
{
    static char topic[] = "chat";
    Weir__BrokerProduce m = WEIR__BROKER_PRODUCE__INIT;
    struct frame_parser parser;
    struct bytes out;
    struct frame frame;
    ProtobufCMessage *head = NULL;
    (void)state;
    m.topic = topic;
    m.partition = 3;
    bytes_init(&out, 1000);
    message_put_attached(&out, BROKER_PRODUCE, 77, &m.base, "bytes", 5);
    assert_int_equal(bytes_error(&out), 0);
    assert_int_equal(parse_one(&out, &frame, &parser), 1);
    assert_int_equal(frame.type, BROKER_PRODUCE);
    assert_int_equal(frame.correlation, 77);
    assert_int_equal(frame.attachment_len, 5);
    assert_memory_equal(frame.attachment, "bytes", 5);
    assert_int_equal(message_unpack(&frame, &head, NULL), 0);
    assert_string_equal(((Weir__BrokerProduce *)head)->topic, "chat");
    assert_int_equal(((Weir__BrokerProduce *)head)->partition, 3);
    message_free(head);
    frame_parser_close(&parser);
    bytes_close(&out);
}

static void message_end__frames_an_attachment_written_in_place(void **state)
{
    Weir__BrokerFetched m = WEIR__BROKER_FETCHED__INIT;
    struct frame_parser parser;
    struct bytes out;
    struct frame frame;
    (void)state;
    m.high_watermark = 5;
    bytes_init(&out, 1000);
    bytes_put(&out, "before", 6);
    size_t start = message_begin(&out, &m.base);
    size_t head_len = out.len - start - FRAME_HEADER_SIZE;
    bytes_put(&out, "batches", 7);
    message_end(&out, start, BROKER_FETCHED, 9, head_len);
    bytes_consume(&out, 6);
    assert_int_equal(parse_one(&out, &frame, &parser), 1);
    assert_int_equal(frame.head_len, head_len);
    assert_memory_equal(frame.attachment, "batches", 7);
    frame_parser_close(&parser);
    bytes_close(&out);
}

static void message_put__beyond_the_buffers_limit_makes_the_error_stick(void **state)
{
    Weir__BrokerPing m = WEIR__BROKER_PING__INIT;
    struct bytes out;
    (void)state;
    bytes_init(&out, FRAME_HEADER_SIZE - 1);
    message_put(&out, BROKER_PING, 0, &m.base);
    assert_int_equal(bytes_error(&out), WEIR_ETOOBIG);
    bytes_close(&out);
}

static void message_unpack__rejects_unknown_types_large_heads_and_garbage(void **state)
{
    static uint8_t junk[64];
    ProtobufCMessage *head = NULL;
    struct error err;
    (void)state;
    memset(junk, 0xff, sizeof(junk));
    struct frame frame = {.type = 0, .head = junk, .head_len = sizeof(junk)};
    assert_int_equal(message_unpack(&frame, &head, &err), WEIR_EPROTO);
    frame.type = MESSAGE_TYPES;
    assert_int_equal(message_unpack(&frame, &head, &err), WEIR_EPROTO);
    frame.type = UINT16_MAX;
    assert_int_equal(message_unpack(&frame, &head, &err), WEIR_EPROTO);
    frame.type = BROKER_PRODUCE;
    assert_int_equal(message_unpack(&frame, &head, &err), WEIR_EPROTO);
    frame.head_len = MESSAGE_HEAD_MAX + 1;
    assert_int_equal(message_unpack(&frame, &head, &err), WEIR_ETOOBIG);
    assert_null(head);
    assert_string_equal(message_name(MESSAGE_TYPES), "unknown");
    assert_string_equal(message_name(BROKER_FETCH), "fetch");
}

static void message_unpack__takes_a_full_list_of_groups_with_the_longest_names(void **state)
{
    enum { GROUPS = 50000 + 8192, NAME_BYTES = 255 };
    static Weir__BrokerGroupDescription *list[GROUPS];
    Weir__BrokerGroupDescription group = WEIR__BROKER_GROUP_DESCRIPTION__INIT;
    Weir__BrokerGroups m = WEIR__BROKER_GROUPS__INIT;
    char name[NAME_BYTES + 1] = "";
    ProtobufCMessage *head = NULL;
    struct bytes out;
    (void)state;
    memset(name, 'g', NAME_BYTES);
    group.group = group.kafka_type = name;
    for (size_t i = 0; i < GROUPS; i++) {
        list[i] = &group;
    }
    m.groups = list;
    m.n_groups = GROUPS;
    bytes_init(&out, FRAME_SIZE_MAX);
    message_pack(&out, &m.base);
    struct frame frame = {.type = BROKER_GROUPS, .head = out.data, .head_len = (uint32_t)out.len};
    assert_int_equal(message_unpack(&frame, &head, NULL), 0);
    assert_int_equal(((Weir__BrokerGroups *)head)->n_groups, GROUPS);
    message_free(head);
    frame.head_len = FRAME_SIZE_MAX;
    assert_int_equal(message_unpack(&frame, &head, NULL), WEIR_ETOOBIG);
    bytes_close(&out);
}

static void auth_check__accepts_only_the_right_secret_side_and_nonces(void **state)
{
    uint8_t a[AUTH_NONCE_SIZE] = {1}, b[AUTH_NONCE_SIZE] = {2}, proof[AUTH_PROOF_SIZE];
    (void)state;
    auth_prove("secret", "client", a, b, proof);
    assert_true(auth_check("secret", "client", a, b, proof, sizeof(proof)));
    assert_false(auth_check("Secret", "client", a, b, proof, sizeof(proof)));
    assert_false(auth_check("secret", "broker", a, b, proof, sizeof(proof)));
    assert_false(auth_check("secret", "client", b, a, proof, sizeof(proof)));
    assert_false(auth_check("secret", "client", a, b, proof, sizeof(proof) - 1));
    assert_false(auth_check("secret", "client", a, b, NULL, 0));
    proof[31] ^= 1;
    assert_false(auth_check("secret", "client", a, b, proof, sizeof(proof)));
}

/* --- Golden messages --- */

#define GOLDEN_MAX 8192

static void print_fields(struct bytes *out, const ProtobufCMessage *m);

/* Returns the size of the value in memory. */
static size_t print_value(struct bytes *out, ProtobufCType type, const void *at)
{
    switch (type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        bytes_put_u8(out, '{');
        print_fields(out, *(const ProtobufCMessage *const *)at);
        bytes_printf(out, " }");
        return sizeof(void *);
    case PROTOBUF_C_TYPE_STRING:
        bytes_printf(out, "\"%s\"", *(const char *const *)at);
        return sizeof(char *);
    case PROTOBUF_C_TYPE_BYTES: {
        const ProtobufCBinaryData *binary = at;
        bytes_put_u8(out, '"');
        bytes_put(out, binary->data, binary->len);
        bytes_put_u8(out, '"');
        return sizeof(*binary);
    }
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        bytes_printf(out, "%lld", (long long)*(const int64_t *)at);
        return sizeof(int64_t);
    default:
        bytes_printf(out, "%d", *(const int32_t *)at);
        return sizeof(int32_t);
    }
}

/* Protobuf's text format, without empty fields. So a new field does not change the text. */
static void print_fields(struct bytes *out, const ProtobufCMessage *m)
{
    assert_int_equal(m->n_unknown_fields, 0);
    for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &m->descriptor->fields[i];
        const uint8_t *at = (const uint8_t *)m + field->offset;
        size_t n = 1;
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            memcpy(&n, (const uint8_t *)m + field->quantifier_offset, sizeof(n));
            memcpy((void *)&at, at, sizeof(at));
        } else if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
            n = *(const void *const *)(const void *)at != NULL;
        }
        for (size_t k = 0; k < n; k++) {
            size_t start = out->len;
            bytes_printf(out, " %s:", field->name);
            at += print_value(out, field->type, at);
            const uint8_t *end = out->data + out->len;
            if (memcmp(end - 2, ":0", 2) == 0 || memcmp(end - 3, ":\"\"", 3) == 0) {
                out->len = start;
            }
        }
    }
}

static size_t read_golden(const char *path, uint8_t data[GOLDEN_MAX])
{
    FILE *f = fopen(path, "rbe");
    assert_non_null(f);
    size_t len = fread(data, 1, GOLDEN_MAX - 1, f);
    assert_true(feof(f));
    assert_int_equal(fclose(f), 0);
    data[len] = '\0';
    return len;
}

/* The binary file has the type u16, the length u16 and the head of each message. Protobuf's own encoder
 * has made the heads from the lines of the text file, which set every field. */
static void assert_golden(const char *binary_path, const char *text_path)
{
    static uint8_t golden[GOLDEN_MAX], expected[GOLDEN_MAX];
    struct cursor in;
    struct bytes text, packed;
    cursor_init(&in, golden, read_golden(binary_path, golden));
    (void)read_golden(text_path, expected);
    bytes_init(&text, GOLDEN_MAX);
    bytes_init(&packed, GOLDEN_MAX);
    while (cursor_left(&in) > 0) {
        ProtobufCMessage *head = NULL;
        struct frame frame = {.type = cursor_le16(&in)};
        frame.head_len = cursor_le16(&in);
        frame.head = cursor_take(&in, frame.head_len);
        assert_true(cursor_ok(&in));
        assert_int_equal(message_unpack(&frame, &head, NULL), 0);
        bytes_printf(&text, "%u %s", frame.type, message_name(frame.type));
        print_fields(&text, head);
        bytes_put_u8(&text, '\n');
        bytes_reset(&packed);
        message_pack(&packed, head);
        assert_int_equal(packed.len, frame.head_len);
        assert_memory_equal(packed.data, frame.head, frame.head_len);
        message_free(head);
    }
    bytes_put_u8(&text, '\0');
    assert_int_equal(bytes_error(&text), 0);
    assert_string_equal((const char *)text.data, (const char *)expected);
    bytes_close(&text);
    bytes_close(&packed);
}

static void messages_of_topics_and_access__are_read_and_written_as_in_the_golden_file(void **state)
{
    (void)state;
    assert_golden("tests/golden/broker/messages_v1.bin", "tests/golden/broker/messages_v1.txt");
}

static void messages_of_transactions__are_read_and_written_as_in_the_golden_file(void **state)
{
    (void)state;
    assert_golden("tests/golden/broker/messages_transactions_v1.bin",
                  "tests/golden/broker/messages_transactions_v1.txt");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(message_put__round_trips_head_and_attachment),
        cmocka_unit_test(message_end__frames_an_attachment_written_in_place),
        cmocka_unit_test(message_put__beyond_the_buffers_limit_makes_the_error_stick),
        cmocka_unit_test(message_unpack__rejects_unknown_types_large_heads_and_garbage),
        cmocka_unit_test(message_unpack__takes_a_full_list_of_groups_with_the_longest_names),
        cmocka_unit_test(auth_check__accepts_only_the_right_secret_side_and_nonces),
        cmocka_unit_test(messages_of_topics_and_access__are_read_and_written_as_in_the_golden_file),
        cmocka_unit_test(messages_of_transactions__are_read_and_written_as_in_the_golden_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
