/* The read barriers of requests, when the log is slow or has no majority. The tests end each try
 * of a barrier themselves. */
#include "../../run_until.h"
#include "api_node.h"
#include "base/timing/timing.h"
#include "views/accounts/accounts.h"
#include "views/views.h"

#define HOUR_NS UINT64_C(3600000000000)

static struct view_catch_up *open_try;
static view_catch_up_cb end_of_try;
static uint32_t granted_ms; /* to all tries */

__typeof__(views_catch_up_partition) __wrap_views_catch_up_partition;
int __wrap_views_catch_up_partition(struct views *views, enum view_topic topic, uint32_t partition,
                                    struct view_catch_up *req, view_catch_up_cb cb)
{
    (void)views;
    (void)topic;
    (void)partition;
    assert_null(open_try);
    open_try = req;
    end_of_try = cb;
    granted_ms += req->patience_ms;
    return 0;
}

/* It has a barrier before the token is looked up. Nobody has this one, so the response is 401. */
static void ask_with_token(void)
{
    static const uint8_t random[ACCOUNT_RANDOM_SIZE] = {1};
    uint8_t hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_SECRET_MAX];
    char header[ACCOUNT_SECRET_MAX + 32];
    account_token_make("alice", random, token, hash);
    (void)snprintf(header, sizeof(header), "Authorization: Bearer %s\r\n", token);
    granted_ms = 0;
    ask_start("GET", "/api/admin/users", NULL, header);
    RUN_UNTIL(open_try != NULL || answer.done);
    assert_non_null(open_try);
}

static void end_try(int status)
{
    struct view_catch_up *try = open_try;
    assert_non_null(try);
    open_try = NULL;
    end_of_try(try, status);
}

static int status_of_response(void)
{
    assert_null(open_try);
    RUN_UNTIL(answer.done);
    return answer.status;
}

static void barrier__continues_while_a_majority_answers(void **state)
{
    (void)state;
    ask_with_token();
    end_try(WEIR_ETIMEOUT);
    end_try(0);
    assert_int_equal(status_of_response(), 401);
}

static void barrier__ends_before_the_call_of_its_step(void **state)
{
    (void)state;
    const struct timing_row *step = &timing_table[TIMING_CALL_API_STEP];
    const uint32_t timeouts_ms[] = {step->min_ms, step->max_ms, step->default_ms};
    for (size_t i = 0; i < sizeof(timeouts_ms) / sizeof(timeouts_ms[0]); i++) {
        timing_set(TIMING_CALL_API_STEP, timeouts_ms[i]);
        ask_with_token();
        while (open_try != NULL) {
            end_try(WEIR_ETIMEOUT);
        }
        assert_int_equal(status_of_response(), 503);
        assert_int_equal(granted_ms, timeouts_ms[i] * 3 / 4);
    }
}

static void barrier__ends_after_one_short_try_without_a_majority(void **state)
{
    (void)state;
    no_majority_ns = HOUR_NS;
    ask_with_token();
    end_try(WEIR_ETIMEOUT);
    assert_int_equal(status_of_response(), 503);
    assert_int_equal(granted_ms, 850);
}

static void barrier__does_not_repeat_a_refusal(void **state)
{
    (void)state;
    ask_with_token();
    end_try(WEIR_EUNAVAILABLE);
    assert_int_equal(status_of_response(), 503);
}

static void barrier__does_not_blame_the_others_for_a_stall_of_this_node(void **state)
{
    (void)state;
    const uint32_t overdue_ms = 100;
    ask_with_token();
    uv_sleep(open_try->patience_ms + overdue_ms);
    no_majority_ns = timing_ns(TIMING_NO_MAJORITY) + (uint64_t)overdue_ms * 1000000 / 2;
    end_try(WEIR_ETIMEOUT);
    end_try(0);
    assert_int_equal(status_of_response(), 401);
}

/* Else a slow node would not know the user that another node has just created. */
static void optional_barrier__continues_too_and_then_lets_the_change_run(void **state)
{
    (void)state;
    ask_start("POST", "/api/admin/users", "{\"name\":\"alice\"}", SECRET);
    RUN_UNTIL(open_try != NULL);
    end_try(WEIR_ETIMEOUT);
    end_try(WEIR_ETIMEOUT);
    assert_int_equal(status_of_response(), 201);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(barrier__continues_while_a_majority_answers),
        TEST(barrier__ends_before_the_call_of_its_step),
        TEST(barrier__ends_after_one_short_try_without_a_majority),
        TEST(barrier__does_not_repeat_a_refusal),
        TEST(barrier__does_not_blame_the_others_for_a_stall_of_this_node),
        TEST(optional_barrier__continues_too_and_then_lets_the_change_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
