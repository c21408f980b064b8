/* The messages of comparisons, and what an outvoted replica serves. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "harness.h"
#include "log/damage.h"
#include "log/meta.h"
#include "nodes/broker/cluster/report.h"

/* --- Messages --- */

static void put_message(struct bytes *out, enum report_message type, const ProtobufCMessage *m)
{
    bytes_put_le16(out, (uint16_t)type);
    bytes_put_le16(out, (uint16_t)protobuf_c_message_get_packed_size(m));
    message_pack(out, m);
}

/* The file has the type u16, the length u16 and the body of each message, with every field. */
static void messages__are_written_as_in_the_golden_file(void **state)
{
    uint8_t golden[256], hash[PARTITION_HASH_SIZE];
    struct bytes out;
    (void)state;
    for (size_t i = 0; i < sizeof(hash); i++) {
        hash[i] = (uint8_t)i;
    }
    const Weir__CompareQuestion question = {
        .base = PROTOBUF_C_MESSAGE_INIT(&weir__compare_question__descriptor),
        .group = 1024,
        .token = 7,
        .first_index = 3,
        .last_index = 900,
    };
    const Weir__CompareAnswer answer = {
        .base = PROTOBUF_C_MESSAGE_INIT(&weir__compare_answer__descriptor),
        .token = 7,
        .term = 4,
        .first_index = 2,
        .commit_index = 950,
        .start_offset = 30,
        .hash = {sizeof(hash), hash},
        .last_index = 900,
        .bytes = 65536,
        .compacted_offset = 20,
        .tombstones_ms = 1700000000000,
        .compacting = true,
    };
    const Weir__CompareVerdict verdict = {
        .base = PROTOBUF_C_MESSAGE_INIT(&weir__compare_verdict__descriptor),
        .group = 1024,
        .term = 4,
        .first_index = 3,
        .last_index = 900,
        .is_about_start = true,
    };
    bytes_init(&out, sizeof(golden));
    put_message(&out, REPORT_COMPARE_QUESTION, &question.base);
    put_message(&out, REPORT_COMPARE_ANSWER, &answer.base);
    put_message(&out, REPORT_COMPARE_VERDICT, &verdict.base);

    FILE *file = fopen("tests/golden/broker/compare_v1.bin", "rbe");
    assert_non_null(file);
    assert_int_equal(fread(golden, 1, sizeof(golden), file), out.len);
    assert_int_equal(fclose(file), 0);
    assert_memory_equal(out.data, golden, out.len);
    bytes_close(&out);
}

/* --- An outvoted replica --- */

static char topic_one[] = "one";

/* As if the first broker had stopped just after a verdict. */
static void store_verdict(const struct harness *h)
{
    static uint8_t slots[2][META_SLOT_SIZE];
    static struct meta meta;
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/n1/log/one-0/meta", h->dir);
    FILE *file = fopen(path, "r+be");
    assert_non_null(file);
    assert_int_equal(fread(slots, 1, sizeof(slots), file), sizeof(slots));
    for (size_t i = 0; i < 2; i++) {
        assert_true(meta_decode(slots[i], &meta));
        meta.recovering = true;
        meta.rejection = LOG_OUTVOTED;
        meta_encode(&meta, slots[i]);
    }
    assert_int_equal(fseek(file, 0, SEEK_SET), 0);
    assert_int_equal(fwrite(slots, 1, sizeof(slots), file), sizeof(slots));
    assert_int_equal(fclose(file), 0);
}

static void fetch(struct harness *h, struct broker_link *link, struct answer *ret_answer)
{
    Weir__BrokerFetch m = WEIR__BROKER_FETCH__INIT;
    m.topic = topic_one;
    m.bytes_max = 1U << 20;
    m.wait_ms_max = 100;
    harness_ask(h, link, BROKER_FETCH, &m.base, NULL, 0, BROKER_FETCHED, ret_answer);
}

static void await_record(struct harness *h)
{
    struct answer a = {0};
    struct broker_link *link = harness_link(h, 0);
    do {
        fetch(h, link, &a);
    } while (a.status != 0 || a.attachment.len == 0);
    bytes_close(&a.attachment);
    harness_close_link(h, link);
}

static void assert_refused(const struct answer *a)
{
    assert_int_equal(a->status, WEIR_EUNAVAILABLE);
    assert_non_null(strstr(a->text, "differs from the others"));
}

static void outvoted_replica__refuses_reads_after_a_restart_until_it_is_replaced(void **state)
{
    struct harness h;
    struct answer a = {0};
    Weir__BrokerOffsetsRequest offsets = WEIR__BROKER_OFFSETS_REQUEST__INIT;
    (void)state;
    harness_open(&h, "");
    struct weir_client *client = harness_client(&h, &(struct weir_client_options){0});
    assert_int_equal(harness_produce(&h, client, topic_one, 0), 0);
    harness_free_client(&h, client);
    await_record(&h);
    for (unsigned i = 0; i < HARNESS_NODES; i++) {
        harness_stop_broker(&h, i);
    }
    store_verdict(&h);

    harness_start_broker(&h, 0);
    struct broker_link *link = harness_link(&h, 0);
    fetch(&h, link, &a);
    assert_refused(&a);
    offsets.topic = topic_one;
    harness_ask(&h, link, BROKER_OFFSETS_REQUEST, &offsets.base, NULL, 0, BROKER_OFFSETS, &a);
    assert_refused(&a);
    harness_close_link(&h, link);

    harness_start_broker(&h, 1);
    harness_start_broker(&h, 2);
    await_record(&h);
    bytes_close(&a.attachment);
    harness_close(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages__are_written_as_in_the_golden_file),
        cmocka_unit_test(outvoted_replica__refuses_reads_after_a_restart_until_it_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
