/* Who gets a seat when waiting placeholders or one account have filled them all. */
#include <string.h>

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

static unsigned n_dismissed;

static int accept_publisher(struct publisher *publisher, struct error *err)
{
    (void)publisher;
    (void)err;
    return 0;
}

static void dismiss_publisher(struct publisher *publisher, const char *text)
{
    (void)publisher;
    assert_non_null(strstr(text, "This server is full"));
    n_dismissed++;
}

static void one_account__gets_all_seats_until_another_needs_one(void **state)
{
    static const struct publisher_ops ops = {.protocol = "test",
                                             .accept = accept_publisher,
                                             .refuse = dismiss_publisher,
                                             .abort = dismiss_publisher,
                                             .free = free_publisher};
    static struct publisher publishers[SEATS + 1];
    char channel[NAME_LEN_MAX + 1];
    (void)state;
    w.owner = "bob";
    for (unsigned i = 0; i <= SEATS; i++) {
        publishers[i] = (struct publisher){.ops = &ops};
        (void)snprintf(channel, sizeof(channel), "channel%u", i);
        assert_int_equal(role_seat(&publishers[i]), 0);
        session_publish_trusted(publishers[i].session, channel, RANK_BACKUP);
        session_handled(publishers[i].session, NULL);
        assert_int_equal(n_dismissed, i == SEATS);
    }
    w.stream = role_connect();
    encoder_sends("publish");
    fold_claim();
    assert_int_equal(w.accepted, 1);
    assert_int_equal(n_dismissed, 2);
}

static void encoder__is_idle_without_recent_media(void **state)
{
    (void)state;
    goes_live();
    assert_true(session_is_idle(w.session));
    runs(2, true);
    assert_false(session_is_idle(w.session));
    for (unsigned i = 0; i < 16; i++) {
        assert_true(session_received(w.session, 1));
        virtual_env_run(&w.env, SECOND_US);
    }
    assert_true(session_is_live(w.session, "alice"));
    assert_true(session_is_idle(w.session));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, role_setup, role_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rtmp_encoder__evicts_a_waiting_placeholder_and_no_other_encoder),
        TEST(other_inputs__evict_all_waiting_placeholders_but_not_each_other),
        TEST(one_account__gets_all_seats_until_another_needs_one),
        TEST(placeholder__evicts_no_encoder),
        cmocka_unit_test_setup_teardown(encoder__is_idle_without_recent_media, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
