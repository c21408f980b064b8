/* The order of a producer's batches behind one that has failed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "log/producers.h"
#include "nodes/broker/kafka/records/order.h"
#include "nodes/broker/kafka/records/resume.h"

#define START_NS 1000000000u

static struct batch_order order;
static struct resumptions resumptions;
static uint64_t n_requests;

/* A request with one batch, which is answered at once. */
static bool admits(uint64_t partition, uint32_t checksum, uint64_t now_ns)
{
    struct order_request request = {.received_ns = now_ns};
    batch_order_begin(&order, &request);
    bool is_admitted =
        batch_order_admits(&order, &(struct order_batch){&request, partition, checksum}, now_ns);
    batch_order_end(&order, &request, now_ns);
    return is_admitted;
}

/* The batch with checksum 1 has failed in partition 1. */
static int start(void **state)
{
    (void)state;
    struct order_request request = {.received_ns = START_NS};
    batch_order_init(&order);
    batch_order_begin(&order, &request);
    assert_true(batch_order_block(&order, &(struct order_batch){&request, 1, 1}, START_NS));
    batch_order_end(&order, &request, START_NS);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    batch_order_close(&order);
    resumptions_close(&resumptions);
    resumptions = (struct resumptions){0};
    return 0;
}

static void failed_batch__blocks_its_partition_until_it_comes_again(void **state)
{
    (void)state;
    assert_false(admits(1, 2, START_NS + 1));
    assert_true(admits(2, 2, START_NS + 2));
    assert_true(admits(1, 1, START_NS + 3));
    assert_true(admits(1, 2, START_NS + 4));
}

static void block__ends_when_the_client_must_have_seen_the_error(void **state)
{
    (void)state;
    assert_true(admits(1, 2, START_NS + ORDER_CROSSING_NS));
}

static void block__lasts_through_a_burst_but_not_forever(void **state)
{
    (void)state;
    uint64_t ns = 0;
    for (; ns < ORDER_BLOCK_MAX_NS; ns += ORDER_BURST_NS / 2) {
        assert_false(admits(1, 2, START_NS + ns));
    }
    assert_true(admits(1, 2, START_NS + ns));
}

static void block__lasts_while_its_error_waits_behind_an_earlier_reply(void **state)
{
    (void)state;
    struct order_request slow = {.received_ns = START_NS}, failed = {.received_ns = START_NS};
    batch_order_begin(&order, &slow);
    batch_order_begin(&order, &failed);
    assert_true(batch_order_block(&order, &(struct order_batch){&failed, 2, 1}, START_NS));
    batch_order_end(&order, &failed, START_NS);
    assert_false(admits(2, 2, START_NS + 2 * (uint64_t)ORDER_BLOCK_MAX_NS));
    batch_order_end(&order, &slow, START_NS + 2 * (uint64_t)ORDER_BLOCK_MAX_NS);
    assert_true(admits(2, 2, START_NS + 4 * (uint64_t)ORDER_BLOCK_MAX_NS));
}

/* --- A producer that the partition does not know --- */

static struct resume_batch next_batch(uint64_t partition, int32_t sequence, uint64_t now_ns)
{
    return (struct resume_batch){partition, {.id = 1, .sequence = sequence}, n_requests++, now_ns};
}

static bool resumes_in(uint64_t partition, int32_t sequence, uint64_t now_ns)
{
    struct resume_batch batch = next_batch(partition, sequence, now_ns);
    if (!resumptions_admit(&resumptions, &batch)) {
        resumptions_failed(&resumptions, &batch);
        return false;
    }
    resumptions_proposed(&resumptions, &batch);
    return true;
}

static bool resumes(int32_t sequence)
{
    return resumes_in(1, sequence, START_NS);
}

static void unknown_producer__resumes_with_its_lowest_batch(void **state)
{
    (void)state;
    assert_false(resumes(1));
    assert_false(resumes(2));
    assert_false(resumes(INT32_MAX)); /* it is before 0 */
    assert_false(resumes(1));
    assert_false(resumes(2));
    assert_true(resumes(INT32_MAX));
}

static void unknown_producer__does_not_resume_behind_a_batch_with_another_error(void **state)
{
    (void)state;
    assert_false(resumes(8));
    struct resume_batch first = next_batch(1, 0, START_NS);
    resumptions_failed(&resumptions, &first);
    assert_false(resumes(8));
}

static void unknown_producer__resumes_behind_a_batch_that_it_gave_up(void **state)
{
    (void)state;
    assert_false(resumes(7));
    for (unsigned i = 0; i < PRODUCER_BATCHES; i++) {
        assert_false(resumes(8));
    }
    assert_true(resumes(8));
}

static void unknown_producer__waits_for_room(void **state)
{
    (void)state;
    for (uint64_t i = 1; i <= RESUME_BATCHES_MAX; i++) {
        assert_false(resumes_in(i, 7, START_NS));
    }
    assert_false(resumes_in(0, 7, START_NS));
    assert_false(resumes_in(0, 7, START_NS));
    assert_false(resumes_in(0, 7, START_NS + RESUME_EXPIRY_NS));
    assert_true(resumes_in(0, 7, START_NS + RESUME_EXPIRY_NS));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)
    const struct CMUnitTest tests[] = {
        TEST(failed_batch__blocks_its_partition_until_it_comes_again),
        TEST(block__ends_when_the_client_must_have_seen_the_error),
        TEST(block__lasts_through_a_burst_but_not_forever),
        TEST(block__lasts_while_its_error_waits_behind_an_earlier_reply),
        TEST(unknown_producer__resumes_with_its_lowest_batch),
        TEST(unknown_producer__does_not_resume_behind_a_batch_with_another_error),
        TEST(unknown_producer__resumes_behind_a_batch_that_it_gave_up),
        TEST(unknown_producer__waits_for_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
