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
static __thread uint64_t frozen_ns, ahead_ns; /* of the client's clock; frozen_ns 0: it runs */

__typeof__(env_now_ns) __real_env_now_ns, __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    return frozen_ns != 0 ? frozen_ns : __real_env_now_ns(env) + ahead_ns;
}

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

/* It grows just before each pause ends. */
static void send_large_batch(bool period_ends)
{
    struct weir_produce requests[LARGE];
    unsigned n_stored = 0;
    struct harness h;
    harness_open(&h, "");
    struct weir_client *client = harness_client(&h, &(struct weir_client_options){0});
    linger_enable(client, "one", UINT32_MAX);
    send_record(client);
    harness_run_until(&h, &is_stored);
    is_stored = false;
    struct client_partition *p = client_topic_get(client, "one")->partitions[0];
    p->linger.n_before = LINGER_BUSY_RECORDS;
    frozen_ns = env_now_ns(h.env);
    for (unsigned i = 0; i < LARGE; i++) {
        requests[i] = (struct weir_produce){.data = &n_stored};
        assert_int_equal(
            weir_produce(client, "one", 0, NULL, 0, "x", 1, &requests[i], count_stored), 0);
        frozen_ns += i + 1 >= LINGER_ENOUGH_RECORDS ? LINGER_PAUSE_NS - 1 : 0;
        producer_flush(client);
        assert_int_equal(p->open == NULL, period_ends && i + 1 == LARGE);
        if (period_ends && i + 2 == LARGE) {
            p->period_end_ns = frozen_ns + 1;
        }
    }
    frozen_ns++;
    producer_pump(p);
    assert_null(p->open);
    ahead_ns += (LARGE - LINGER_ENOUGH_RECORDS + 1) * (uint64_t)LINGER_PAUSE_NS; /* never back */
    frozen_ns = 0;
    harness_run_until(&h, &is_stored);
    harness_free_client(&h, client);
    harness_close(&h);
}

static void weir_produce__holds_a_large_batch_only_while_it_grows(void **state)
{
    (void)state;
    send_large_batch(false);
}

static void weir_produce__sends_a_growing_batch_at_the_end_of_its_period(void **state)
{
    (void)state;
    send_large_batch(true);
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
        cmocka_unit_test(weir_produce__sends_a_growing_batch_at_the_end_of_its_period),
        cmocka_unit_test(together_with_last__needs_an_open_batch_with_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
