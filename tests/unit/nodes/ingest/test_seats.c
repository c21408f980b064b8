/* Who gets a seat when a fault has filled them all with waiting placeholders. */
#include "base/metrics.h"
#include "role_world.h"

#define SEATS 1024

static unsigned n_publishers_freed;

static void free_publisher(struct publisher *publisher)
{
    (void)publisher;
    n_publishers_freed++;
}

static int64_t count_sessions(void)
{
    return metric_value(metric_gauge("weir_ingest_sessions", "", ""));
}

static void offer_placeholders(unsigned n)
{
    char channel[NAME_LEN_MAX + 1];
    for (unsigned i = 0; i < n; i++) {
        (void)snprintf(channel, sizeof(channel), "channel%u", i);
        role_offer_placeholder(channel);
    }
}

static void rtmp_encoder__evicts_a_waiting_placeholder_and_no_other_encoder(void **state)
{
    (void)state;
    const struct virtual_stream *first = role_connect(); /* it has not sent its key yet */
    offer_placeholders(SEATS - 1);
    assert_int_equal(count_sessions(), SEATS);

    w.stream = role_connect();
    assert_false(w.stream->closed);
    assert_false(first->closed);
    assert_int_equal(count_sessions(), SEATS);
    encoder_sends("publish");
    fold_claim();
    assert_int_equal(w.accepted, 1);
}

static void other_inputs__evict_all_waiting_placeholders_but_not_each_other(void **state)
{
    static const struct publisher_ops ops = {.protocol = "test", .free = free_publisher};
    static struct publisher publishers[SEATS + 1];
    (void)state;
    n_publishers_freed = 0;
    offer_placeholders(SEATS);
    assert_int_equal(count_sessions(), SEATS);
    for (unsigned i = 0; i <= SEATS; i++) {
        publishers[i] = (struct publisher){.ops = &ops};
        assert_int_equal(role_seat(&publishers[i]), i < SEATS ? 0 : WEIR_EBUSY);
    }
    assert_int_equal(n_publishers_freed, 1);
    assert_int_equal(count_sessions(), SEATS);
}

static void placeholder__evicts_no_encoder(void **state)
{
    const struct virtual_stream *encoders[SEATS];
    (void)state;
    for (unsigned i = 0; i < SEATS; i++) {
        encoders[i] = role_connect();
    }
    offer_placeholders(1);
    for (unsigned i = 0; i < SEATS; i++) {
        assert_false(encoders[i]->closed);
    }
    assert_int_equal(count_sessions(), SEATS);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, role_setup, role_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rtmp_encoder__evicts_a_waiting_placeholder_and_no_other_encoder),
        TEST(other_inputs__evict_all_waiting_placeholders_but_not_each_other),
        TEST(placeholder__evicts_no_encoder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
