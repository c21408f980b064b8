/* Every record type of the views, from their tables: its bytes on disk, and the level of fold rules
 * that it needs. */
#include "feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "views/priv.h"

#define GOLDEN "tests/golden/views/records.txt"

static uint64_t memory[4096];
static size_t used;

static void *take(size_t size)
{
    void *at = &memory[used];
    used += (size + 7) / 8;
    assert_true(used <= sizeof(memory) / sizeof(memory[0]));
    return at;
}

static void *make(const ProtobufCMessageDescriptor *d, uint32_t body);

/* A value that differs between the fields of a message. */
static void put(const ProtobufCFieldDescriptor *field, void *at)
{
    static const uint8_t hash[32] = {1, 2, 3};
    char *text = NULL;
    void *message = NULL;
    ProtobufCBinaryData bytes = {.len = sizeof(hash), .data = (uint8_t *)(uintptr_t)hash};
    uint64_t number = field->id + 10;
    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
        text = take(strlen(field->name) + 1);
        memcpy(text, field->name, strlen(field->name) + 1);
        memcpy(at, &text, sizeof(text));
        break;
    case PROTOBUF_C_TYPE_MESSAGE:
        message = make(field->descriptor, 0);
        memcpy(at, &message, sizeof(message));
        break;
    case PROTOBUF_C_TYPE_BYTES:
        memcpy(at, &bytes, sizeof(bytes));
        break;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        memcpy(at, &number, 8);
        break;
    default:
        number = field->type == PROTOBUF_C_TYPE_BOOL ? 1 : number;
        memcpy(at, &number, 4);
        break;
    }
}

/* A message with a value in every field; of its oneof, in field `body`. */
static void *make(const ProtobufCMessageDescriptor *d, uint32_t body)
{
    uint8_t *m = take(d->sizeof_message);
    protobuf_c_message_init(d, m);
    for (unsigned i = 0; i < d->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &d->fields[i];
        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            if (field->id != body) {
                continue;
            }
            memcpy(m + field->quantifier_offset, &body, sizeof(body));
        }
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            void *one = take(sizeof(ProtobufCBinaryData));
            size_t n = 1;
            put(field, one);
            memcpy(m + field->offset, &one, sizeof(one));
            memcpy(m + field->quantifier_offset, &n, sizeof(n));
        } else {
            put(field, m + field->offset);
        }
    }
    return m;
}

static size_t sample(const struct view_ops *ops, uint32_t body, uint8_t out[2048])
{
    used = 0;
    memset(memory, 0, sizeof(memory));
    const ProtobufCMessage *m = make(ops->message, body);
    assert_true(protobuf_c_message_get_packed_size(m) <= 2048);
    return protobuf_c_message_pack(m, out);
}

static void every_record__has_a_row_and_unchanged_bytes(void **state)
{
    static char golden[65536], line[8192];
    unsigned missing = 0;
    (void)state;
    FILE *file = fopen(GOLDEN, "r");
    assert_non_null(file);
    golden[fread(golden, 1, sizeof(golden) - 1, file)] = '\0';
    (void)fclose(file);
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        const struct view_ops *ops = view_ops_all[t];
        unsigned n = 0;
        for (unsigned i = 0; i < ops->message->n_fields; i++) {
            n += (ops->message->fields[i].flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
        }
        assert_int_equal(ops->n_types, n);
        for (unsigned i = 0; i < ops->n_types; i++) {
            const ProtobufCFieldDescriptor *field =
                protobuf_c_message_descriptor_get_field(ops->message, ops->types[i].body);
            uint8_t bytes[2048];
            assert_non_null(field);
            size_t len = sample(ops, field->id, bytes);
            size_t at =
                (size_t)snprintf(line, sizeof(line), "%s %s ", view_topic_names[t], field->name);
            for (size_t k = 0; k < len; k++) {
                at += (size_t)snprintf(line + at, sizeof(line) - at, "%02x", bytes[k]);
            }
            (void)snprintf(line + at, sizeof(line) - at, "\n");
            if (strstr(golden, line) == NULL) {
                print_error("not in " GOLDEN ": %s", line);
                missing++;
            }
        }
    }
    assert_int_equal(missing, 0);
}

static void every_private_record__has_one_table(void **state)
{
    (void)state;
    for (unsigned i = 0; i < private_view.n_types; i++) {
        unsigned n = 0;
        for (const struct view_table *const *table = private_view.tables; *table != NULL; table++) {
            n += (*table)->key[0].fixed == private_view.types[i].body;
        }
        assert_int_equal(n, 1);
    }
}

static void keep_verdict(struct feed *f, const struct view_event *event)
{
    *(enum verdict *)f->data = event->verdict;
}

static void record_of_a_later_level__is_malformed(void **state)
{
    (void)state;
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        const struct view_ops *ops = view_ops_all[t];
        for (unsigned i = 0; i < ops->n_types; i++) {
            if (ops->types[i].level == VIEW_RULES_1 || t == VIEW_LIFECYCLE) {
                continue;
            }
            enum verdict verdict = VERDICT_OK;
            struct feed f;
            uint8_t bytes[2048];
            size_t len = sample(ops, ops->types[i].body, bytes);
            feed_open(&f);
            f.on_event = keep_verdict;
            f.data = &verdict;
            feed_raw(&f, (enum view_topic)t, bytes, len);
            assert_int_equal(verdict, VERDICT_MALFORMED);
            feed_close(&f);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_record__has_a_row_and_unchanged_bytes),
        cmocka_unit_test(every_private_record__has_one_table),
        cmocka_unit_test(record_of_a_later_level__is_malformed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
