/* The state machine of a transactional id, and its records. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../../../nomem_countdown.h"
#include "nodes/broker/groups/view.h"
#include "proto/groups.pb-c.h"
#include "proto/messages.h"

#define NOW_MS     1700000000000
#define GOLDEN_MAX 1024
#define NOBODY     ((struct txn_producer){-1, -1})

static struct txn t;
static struct txn_context context;
static bool raises_epoch;

static int apply(enum txn_verb verb, struct txn_producer producer)
{
    static const struct txn_partition partitions[] = {
        {"orders", 7, 1023}, {"groups", 0, 2}, {"orders", 7, 0}};
    const struct txn_command command = {.verb = verb,
                                        .producer = producer,
                                        .timeout_ms = 60000,
                                        .user = 3,
                                        .partitions = partitions,
                                        .n_partitions = 3,
                                        .raises_epoch = raises_epoch};
    context.has_changed = false;
    context.fresh_id++;
    return txn_apply(&t, &command, &context);
}

/* The command has this result, and changes nothing. */
#define ANSWERS(verb, producer, status)                                                            \
    assert_int_equal(apply(verb, producer), status);                                               \
    assert_false(context.has_changed)

static int open_one(void **state)
{
    (void)state;
    txn_close(&t);
    txn_blank(&t, "pay/1");
    context = (struct txn_context){.now_ms = NOW_MS, .fresh_id = 40};
    raises_epoch = false;
    assert_int_equal(apply(TXN_INIT, NOBODY), 0);
    return apply(TXN_ADD, t.producer);
}

static void init__aborts_and_fences_the_previous_producer(void **state)
{
    struct txn_producer old = t.producer;
    (void)state;
    assert_int_equal(apply(TXN_INIT, NOBODY), TXN_CONCURRENT);
    assert_int_equal(t.phase, TXN_ABORTING);
    assert_int_equal(t.marker.epoch, old.epoch + 1);
    ANSWERS(TXN_INIT, NOBODY, TXN_CONCURRENT);
    txn_finish(&t);
    assert_int_equal(apply(TXN_INIT, NOBODY), 0);
    ANSWERS(TXN_INIT, old, TXN_FENCED);
    ANSWERS(TXN_ADD, old, TXN_FENCED);
    ANSWERS(TXN_COMMIT, old, TXN_FENCED);
    ANSWERS(TXN_ABORT, t.producer, TXN_WRONG_PHASE);
    ANSWERS(TXN_ADD, NOBODY, TXN_UNKNOWN_PRODUCER);
}

static void init__gives_a_retry_the_same_epoch(void **state)
{
    struct txn_producer old = t.producer;
    (void)state;
    assert_int_equal(apply(TXN_INIT, old), TXN_CONCURRENT);
    txn_finish(&t);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(apply(TXN_INIT, old), 0);
        assert_int_equal(t.producer.epoch, old.epoch + 1);
    }
    assert_int_equal(apply(TXN_ADD, t.producer), 0);
    ANSWERS(TXN_INIT, old, TXN_FENCED);
}

static void end__can_be_repeated_but_not_reversed(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct txn_producer old = t.producer;
        raises_epoch = i;
        assert_int_equal(apply(TXN_COMMIT, old), 0);
        assert_int_equal(t.producer.epoch, old.epoch + i);
        ANSWERS(TXN_COMMIT, old, 0);
        ANSWERS(TXN_ABORT, old, TXN_WRONG_PHASE);
        ANSWERS(TXN_VERIFY, t.producer, TXN_WRONG_PHASE);
        ANSWERS(TXN_ADD, t.producer, TXN_CONCURRENT);
        txn_finish(&t);
        ANSWERS(TXN_COMMIT, old, 0);
        assert_int_equal(apply(TXN_ADD, t.producer), 0);
        assert_int_equal(t.serial, 2 + i);
    }
}

static void end__replaces_a_producer_id_without_epochs(void **state)
{
    (void)state;
    raises_epoch = true;
    t.producer.epoch = TXN_EPOCH_MAX;
    struct txn_producer old = t.producer;
    assert_int_equal(apply(TXN_COMMIT, old), 0);
    assert_true(t.producer.id == context.fresh_id && t.producer.epoch == 0);
    assert_true(t.marker.id == old.id && t.marker.epoch == INT16_MAX);
    txn_finish(&t);
    ANSWERS(TXN_COMMIT, old, 0);
    ANSWERS(TXN_ADD, old, TXN_FENCED);
}

static void abort__of_nothing_fences_a_late_first_batch(void **state)
{
    (void)state;
    raises_epoch = true;
    assert_int_equal(apply(TXN_COMMIT, t.producer), 0);
    struct txn_producer old = t.producer;
    ANSWERS(TXN_ABORT, old, TXN_CONCURRENT);
    txn_finish(&t);
    ANSWERS(TXN_COMMIT, old, TXN_WRONG_PHASE);
    assert_int_equal(apply(TXN_ABORT, old), 0);
    ANSWERS(TXN_ABORT, old, 0);
    ANSWERS(TXN_ADD, old, TXN_FENCED);
}

static void timeout__lets_the_producer_start_again(void **state)
{
    struct txn_producer old = t.producer;
    (void)state;
    txn_time_out(&t, &context);
    txn_finish(&t);
    ANSWERS(TXN_ADD, old, TXN_TIMED_OUT);
    ANSWERS(TXN_COMMIT, old, TXN_TIMED_OUT);
    raises_epoch = true;
    ANSWERS(TXN_COMMIT, old, TXN_TIMED_OUT);
    ANSWERS(TXN_ABORT, old, 0);
    assert_int_equal(apply(TXN_INIT, old), 0);
    assert_true(t.producer.epoch > old.epoch);
}

static void limits__refuse_the_whole_command(void **state)
{
    static struct txn_partition many[TXN_PARTITIONS_MAX];
    struct txn_command c = {.verb = TXN_ADD,
                            .producer = t.producer,
                            .partitions = many,
                            .n_partitions = TXN_PARTITIONS_MAX};
    (void)state;
    for (uint32_t each = 1; each <= 1024; each *= 1024) {
        for (uint32_t i = 0; i < TXN_PARTITIONS_MAX; i++) {
            many[i] = (struct txn_partition){"wide", i / each, i % each};
        }
        assert_int_equal(txn_apply(&t, &c, &context), TXN_TOO_LARGE);
    }
    c.n_partitions = 1;
    context.is_out_of_room = true;
    assert_int_equal(txn_apply(&t, &c, &context), TXN_NO_ROOM);
    c.verb = TXN_INIT;
    assert_int_equal(txn_apply(&t, &c, &context), TXN_BAD_TIMEOUT);
    c.timeout_ms = -1;
    assert_int_equal(txn_apply(&t, &c, &context), TXN_BAD_TIMEOUT);
    assert_true(t.phase == TXN_OPEN && t.n_partitions == 3);
}

/* --- Records --- */

/* Repeats each record until none of its allocations fails. */
static void fold(struct group_view *v, const uint8_t *batch, size_t len)
{
    struct batch_iter it;
    struct batch_record r;
    assert_int_equal(batch_iter_init(&it, batch, len, NULL), 0);
    while (batch_iter_next(&it, &r, NULL) == 1) {
        size_t bytes = v->bytes;
        countdown = 1;
        for (unsigned n = 2; group_view_apply(v, &r) != 0; n++) {
            assert_int_equal(v->bytes, bytes);
            countdown = n;
        }
        countdown = 0;
    }
    assert_int_equal(v->n_ignored, 0);
}

static void put_pending(struct batch_builder *b, int64_t producer_id, int64_t offset)
{
    struct batch_builder plain;
    struct bytes commits;
    bytes_init(&commits, 4096);
    batch_begin(&plain, &commits, NOW_MS);
    group_put_offset(&plain, NOW_MS, "billing", "orders", 5, offset, 9);
    assert_true(batch_finish(&plain) > 0);
    assert_int_equal(pending_put_all(b, NOW_MS, &commits, producer_id, 1), 0);
    bytes_close(&commits);
}

/* Two batches. Returns the length of the first. */
static size_t write_and_fold(struct group_view *v, struct bytes *out)
{
    struct batch_builder b;
    batch_begin(&b, out, NOW_MS);
    assert_int_equal(txn_put(&b, NOW_MS, &t), 0);
    put_pending(&b, 41, 100);
    put_pending(&b, 77, 200);
    size_t first = (size_t)batch_finish(&b);
    fold(v, out->data, first);
    const struct pending_offset *p = pending_find(v, "offset/billing/orders/5", 41);
    batch_begin(&b, out, NOW_MS);
    assert_int_equal(pending_put_commit(&b, NOW_MS, p), 0);
    pending_put_tombstone(&b, NOW_MS, p);
    txn_put_tombstone(&b, NOW_MS, t.id);
    assert_true(batch_finish(&b) > 0);
    batch_stamp(out->data + first, LOG_OFFSET(3), LOG_TERM(1), NOW_MS);
    return first;
}

/* WEIR_MAKE_GOLDEN writes the file: once, for a new format. */
static void expect_golden(const char *path, const struct bytes *out)
{
    uint8_t golden[GOLDEN_MAX];
    bool makes = getenv("WEIR_MAKE_GOLDEN") != NULL;
    FILE *f = fopen(path, makes ? "w+b" : "rb");
    assert_non_null(f);
    assert_true(!makes || (fwrite(out->data, out->len, 1, f) == 1 && fseek(f, 0, SEEK_SET) == 0));
    assert_int_equal(fread(golden, 1, sizeof(golden), f), out->len);
    assert_int_equal(fclose(f), 0);
    assert_memory_equal(golden, out->data, out->len);
}

static void records__match_the_golden_file(void **state)
{
    static struct group_view v;
    struct bytes out;
    (void)state;
    raises_epoch = true;
    assert_int_equal(apply(TXN_COMMIT, t.producer), 0);
    group_view_init(&v);
    bytes_init(&out, GOLDEN_MAX);
    size_t first = write_and_fold(&v, &out);
    expect_golden("tests/golden/broker/groups_transactions_v1.bin", &out);

    const struct txn *read = &view_txn_find(&v, "pay/1")->txn;
    assert_true(read->phase == TXN_COMMITTING && read->cause == TXN_BY_END && read->serial == 1);
    assert_true(read->producer.id == 41 && read->former.id == 41 && read->marker.id == 41);
    assert_true(read->producer.epoch == 1 && read->former.epoch == 0 && read->marker.epoch == 1);
    assert_true(read->timeout_ms == 60000 && read->started_ms == NOW_MS && read->n_partitions == 3);
    assert_true(read->topics[0].number == 7 && txn_topic_has(&read->topics[0], 1023));
    assert_int_equal(v.txns.n_of_user[3], 1);
    fold(&v, out.data + first, out.len - first);
    assert_null(view_txn_find(&v, "pay/1"));
    assert_int_equal(v.users[3].bytes, 0);
    assert_null(pending_of_producer(&v, 41));
    assert_int_equal(group_view_offset(&v, "billing", "orders", 5), 100);
    assert_false(pending_is_superseded(&v, pending_find(&v, "offset/billing/orders/5", 77)));
    group_view_close(&v);
    bytes_close(&out);
}

static void record__with_a_repeated_topic_is_refused(void **state)
{
    Weir__TransactionTopic topic = WEIR__TRANSACTION_TOPIC__INIT;
    Weir__Transaction m = WEIR__TRANSACTION__INIT;
    struct txn read;
    (void)state;
    topic.name = message_text("orders");
    topic.partitions = (uint32_t[]){0};
    topic.n_partitions = 1;
    Weir__TransactionTopic second = topic;
    m.id = message_text("pay/1");
    m.phase = TXN_COMMITTING;
    m.timeout_ms = 60000;
    m.topics = (Weir__TransactionTopic *[]){&topic, &second};
    m.n_topics = 2;
    assert_int_equal(txn_decode(&m, &read), WEIR_ECORRUPT);
    second.number = 7; /* it was deleted and created again */
    assert_int_equal(txn_decode(&m, &read), 0);
    txn_close(&read);
}

static void put_call(struct bytes *out, const Weir__TransactionCall *m)
{
    bytes_put_le32(out, (uint32_t)weir__transaction_call__get_packed_size(m));
    message_pack(out, &m->base);
}

/* A verification, a marker, and an answer with each refusal; each behind its length. */
static void calls__match_the_golden_file(void **state)
{
    static const uint32_t refusals[] = {0,
                                        TXN_FENCED,
                                        TXN_TIMED_OUT,
                                        TXN_UNKNOWN_PRODUCER,
                                        TXN_WRONG_PHASE,
                                        TXN_CONCURRENT,
                                        TXN_OLD_CONNECTION,
                                        TXN_BAD_TIMEOUT,
                                        TXN_TOO_LARGE,
                                        TXN_NO_ROOM};
    char topic[] = "orders";
    char id[] = "pay/1";
    struct bytes out;
    (void)state;
    Weir__TransactionCall verification = WEIR__TRANSACTION_CALL__INIT;
    verification.topic = topic;
    verification.number = 7;
    verification.partition = 1023;
    verification.producer_id = INT64_MAX - 41;
    verification.epoch = 32766;
    Weir__TransactionCall marker = verification;
    verification.id = id;
    verification.adds = true;
    marker.serial = UINT64_C(5) << 32U;
    marker.commits = true;
    marker.term = UINT64_C(9) << 32U;
    bytes_init(&out, GOLDEN_MAX);
    put_call(&out, &verification);
    put_call(&out, &marker);
    for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++) {
        Weir__TransactionCall answer = WEIR__TRANSACTION_CALL__INIT;
        answer.serial = 3;
        answer.refusal = refusals[i];
        put_call(&out, &answer);
    }
    expect_golden("tests/golden/broker/transaction_calls_v1.bin", &out);
    bytes_close(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(init__aborts_and_fences_the_previous_producer, open_one),
        cmocka_unit_test_setup(init__gives_a_retry_the_same_epoch, open_one),
        cmocka_unit_test_setup(end__can_be_repeated_but_not_reversed, open_one),
        cmocka_unit_test_setup(end__replaces_a_producer_id_without_epochs, open_one),
        cmocka_unit_test_setup(abort__of_nothing_fences_a_late_first_batch, open_one),
        cmocka_unit_test_setup(timeout__lets_the_producer_start_again, open_one),
        cmocka_unit_test_setup(limits__refuse_the_whole_command, open_one),
        cmocka_unit_test_setup(records__match_the_golden_file, open_one),
        cmocka_unit_test(record__with_a_repeated_topic_is_refused),
        cmocka_unit_test(calls__match_the_golden_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
