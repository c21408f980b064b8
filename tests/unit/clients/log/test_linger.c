#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "clients/log/client_priv.h"
#include "clients/log/together.h"
#include "harness.h"

#define LARGE (LINGER_ENOUGH_RECORDS + 2)

static bool is_stored;

static void on_produced(struct weir_produce *req, int status)
{
    (void)req;
    assert_int_equal(status, 0);
    is_stored = true;
}

static void send_record(struct weir_client *client)
{
    static struct weir_produce req;
    is_stored = false;
    assert_int_equal(weir_produce(client, "one", 0, NULL, 0, "x", 1, &req, on_produced), 0);
}

static void linger__lasts_to_the_end_of_a_period_that_follows_a_busy_one(void **state)
{
    struct linger_counts linger = {0};
    (void)state;
    for (unsigned i = 0; i < LINGER_BUSY_RECORDS; i++) {
        assert_int_equal(linger_count(&linger, 25, 1000 + i), 0);
    }
    for (unsigned i = 0; i < LINGER_BUSY_RECORDS; i++) {
        assert_int_equal(linger_count(&linger, 25, 1025 + i), 25 - i);
    }
    assert_int_equal(linger_count(&linger, 25, 1075), 0); /* after an empty period */
    assert_int_equal(linger_count(&linger, 25, 1100), 0); /* after a quiet one */
}

static void weir_produce__holds_the_open_batch_of_a_busy_partition(void **state)
{
    const uint32_t period_ms = UINT32_MAX;
    struct harness h;
    (void)state;
    harness_open(&h, "");
    struct weir_client *client = harness_client(&h, &(struct weir_client_options){0});
    linger_enable(client, "one", period_ms);
    send_record(client);
    harness_run_until(&h, &is_stored);
    struct client_partition *p = client_topic_get(client, "one")->partitions[0];
    p->linger.n_before = LINGER_BUSY_RECORDS;
    send_record(client);
    producer_flush(client);
    assert_non_null(p->open);
    p->open_due_ns = env_now_ns(h.env) + 1000000;
    harness_run_until(&h, &is_stored);
    harness_free_client(&h, client);
    harness_close(&h);
}

static void count_stored(struct weir_produce *req, int status)
{
    unsigned *n_stored = req->data;
    assert_int_equal(status, 0);
    is_stored = ++*n_stored == LARGE;
}

static void weir_produce__holds_a_large_batch_only_while_it_grows(void **state)
{
    struct weir_produce requests[LARGE];
    unsigned n_stored = 0;
    struct harness h;
    (void)state;
    harness_open(&h, "");
    struct weir_client *client = harness_client(&h, &(struct weir_client_options){0});
    linger_enable(client, "one", UINT32_MAX);
    send_record(client);
    harness_run_until(&h, &is_stored);
    is_stored = false;
    struct client_partition *p = client_topic_get(client, "one")->partitions[0];
    p->linger.n_before = LINGER_BUSY_RECORDS;
    for (unsigned i = 0; i < LARGE; i++) {
        uint64_t before_ns = env_now_ns(h.env);
        requests[i] = (struct weir_produce){.data = &n_stored};
        assert_int_equal(
            weir_produce(client, "one", 0, NULL, 0, "x", 1, &requests[i], count_stored), 0);
        if (i + 1 < LINGER_ENOUGH_RECORDS) {
            assert_int_equal(p->open_due_ns, p->period_end_ns);
        } else {
            assert_in_range(p->open_due_ns - LINGER_PAUSE_NS, before_ns, env_now_ns(h.env));
        }
    }
    harness_run_until(&h, &is_stored);
    harness_free_client(&h, client);
    harness_close(&h);
}

static void together_with_last__needs_an_open_batch_with_room(void **state)
{
    struct harness h;
    (void)state;
    harness_open(&h, "");
    struct weir_client *client = harness_client(&h, &(struct weir_client_options){0});
    send_record(client);
    harness_run_until(&h, &is_stored);
    assert_false(together_with_last(client, "one", 0, 1));
    send_record(client);
    assert_true(together_with_last(client, "one", 0, 1));
    assert_false(together_with_last(client, "one", 0, client->options.batch_bytes_max));
    harness_run_until(&h, &is_stored);
    harness_free_client(&h, client);
    harness_close(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(linger__lasts_to_the_end_of_a_period_that_follows_a_busy_one),
        cmocka_unit_test(weir_produce__holds_the_open_batch_of_a_busy_partition),
        cmocka_unit_test(weir_produce__holds_a_large_batch_only_while_it_grows),
        cmocka_unit_test(together_with_last__needs_an_open_batch_with_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
