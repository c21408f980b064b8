/* Verdicts under a lease. The test answers for the homes, moves the clock, and runs the timers.
 * A ticket is one letter, which is also its holder. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/env_loop.h"
#include "nodes/homes/members.h"
#include "nodes/upstream/rights/answer.h"
#include "nodes/upstream/to_homes.h"

#define TIMERS    8
#define LINE_SIZE (RIGHTS_ID_DIGITS + 3)
#define TICK_MS   260

struct question {
    http_call_cb cb;
    void *data;
    char tickets[8];
    bool waits;
};

static struct env_loop *loop;
static struct homes *homes;
static struct upstream *upstream;
static uint64_t now_ms = 100000;
static struct question asked; /* without a callback: none is new */
static struct rights_answer home;
static uint32_t leased_ms;
static struct {
    struct env_timer *timer;
    void (*cb)(struct env_timer *timer);
    uint64_t at_ms;
} timers[TIMERS];

__typeof__(env_now_ns) __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    (void)env;
    return now_ms * 1000000;
}

__typeof__(env_timer_start) __wrap_env_timer_start, __wrap_env_timer_start_aligned;
void __wrap_env_timer_start(struct env_timer *t, uint64_t us, void (*cb)(struct env_timer *timer))
{
    size_t i = 0;
    while (i + 1 < TIMERS && timers[i].timer != NULL && timers[i].timer != t) {
        i++;
    }
    timers[i].timer = t;
    timers[i].cb = cb;
    timers[i].at_ms = now_ms + us / 1000;
}

void __wrap_env_timer_start_aligned(struct env_timer *t, uint64_t us,
                                    void (*cb)(struct env_timer *timer))
{
    __wrap_env_timer_start(t, us, cb);
}

__typeof__(http_call) __wrap_http_call;
int __wrap_http_call(struct http_client *client, const struct http_call_options *options,
                     http_call_cb cb, void *data, struct http_call **ret_call, struct error *err)
{
    (void)client;
    (void)ret_call;
    (void)err;
    assert_null(asked.cb);
    asked = (struct question){cb, data, .waits = strstr(options->path, "wait=1") != NULL};
    for (size_t i = 0; i < options->body->len / LINE_SIZE; i++) {
        asked.tickets[i] = (char)options->body->data[i * LINE_SIZE + RIGHTS_ID_DIGITS + 1];
    }
    return 0;
}

__typeof__(http_call_cancel) __wrap_http_call_cancel;
void __wrap_http_call_cancel(struct http_call *call)
{
    (void)call;
}

__typeof__(upstream_failed) __wrap_upstream_failed;
void __wrap_upstream_failed(struct upstream *u, const struct upstream_hop *hop)
{
    (void)u;
    (void)hop;
}

static void pass_ms(uint64_t ms)
{
    for (; ms > 0; ms--) {
        now_ms++;
        for (size_t i = 0; i < TIMERS; i++) {
            if (timers[i].timer != NULL && timers[i].at_ms <= now_ms) {
                timers[i].at_ms = UINT64_MAX;
                timers[i].cb(timers[i].timer);
            }
        }
    }
}

/* `tickets` NULL: any single one. */
static struct question next_question(const char *tickets)
{
    for (unsigned ms = 0; asked.cb == NULL; ms++) {
        assert_true(ms < 2000);
        pass_ms(1);
    }
    const struct question q = asked;
    asked.cb = NULL;
    assert_int_equal(strlen(q.tickets), tickets != NULL ? strlen(tickets) : 1);
    assert_true(tickets == NULL || strspn(tickets, q.tickets) == strlen(tickets));
    return q;
}

static struct http_body *compose(struct question q, const char *refused)
{
    home.n_verdicts = strlen(q.tickets);
    for (size_t i = 0; i < home.n_verdicts; i++) {
        home.verdicts[i] = (struct rights_grant){strchr(refused, q.tickets[i]) == NULL,
                                                 (uint8_t)q.tickets[i], leased_ms};
    }
    struct http_body *body =
        home.cursor.lease != 0 ? rights_answer_encode(&home) : rights_answer_encode_plain(&home);
    home.n_revoked = 0;
    return body;
}

static void deliver(struct question q, struct http_body *body)
{
    q.cb(q.data, 200, body);
    http_body_unref(body);
}

static void answer(struct question q, const char *refused)
{
    deliver(q, compose(q, refused));
}

static void revoke_holder(uint16_t holder)
{
    home.cursor.position++;
    home.revoked[home.n_revoked++] = holder;
}

static void expect(const char *tickets, enum rights_verdict verdict)
{
    for (; *tickets != '\0'; tickets++) {
        const struct rights_question question = {"river", 0, tickets, 1};
        assert_int_equal(rights_check(upstream, &question, NULL), verdict);
    }
}

static void expect_end_in(const char *tickets, uint64_t ms)
{
    pass_ms(ms - 1);
    expect(tickets, RIGHTS_YES);
    pass_ms(1);
    expect(tickets, RIGHTS_PENDING);
}

static void admit(const char *tickets)
{
    expect(tickets, RIGHTS_PENDING);
    answer(next_question(tickets), "");
    expect(tickets, RIGHTS_YES);
}

static bool is_current(void *data)
{
    (void)data;
    return true;
}

static int setup(void **state)
{
    static struct config config = {.n_nodes = 2, .roles = CONFIG_ROLE_ALL};
    (void)state;
    for (uint16_t id = 1; id <= 2; id++) {
        config.nodes[id - 1] =
            (struct config_node){.id = id, .http = {.host = "127.0.0.1", .port = id}};
    }
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    struct env *env = env_loop_env(loop);
    homes = homes_new_detached(env, &config, &config.nodes[0]);
    const struct to_homes_options options = {env, env, &config, homes, is_current, NULL};
    assert_int_equal(upstream_new_to_homes(&options, &upstream, NULL), 0);
    memset(timers, 0, sizeof(timers));
    asked.cb = NULL;
    home = (struct rights_answer){.cursor.lease = 1, .home = 2};
    leased_ms = RIGHTS_LEASED_MS_MAX;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    upstream_free(upstream);
    homes_free(homes);
    env_loop_free(loop);
    return 0;
}

static void renewal__keeps_all_admissions_with_one_question(void **state)
{
    (void)state;
    admit("abcd");
    home.held_ms = RIGHTS_HELD_MS;
    for (unsigned i = 0; i < 60; i++) {
        const struct question q = next_question(NULL);
        assert_true(q.waits);
        pass_ms(home.held_ms);
        answer(q, "");
        expect("abcd", RIGHTS_YES);
    }
}

static void revocation__concerns_only_its_holder(void **state)
{
    (void)state;
    admit("abcd");
    revoke_holder('c');
    answer(next_question("a"), "");
    answer(next_question("c"), "c");
    expect("c", RIGHTS_NO);
    expect("abd", RIGHTS_YES);
}

static void revocation__is_not_undone_by_later_renewals(void **state)
{
    (void)state;
    admit("abc");
    const uint64_t end_ms = now_ms + RIGHTS_LEASE_MS;
    revoke_holder('c');
    answer(next_question("a"), "");
    (void)next_question("c"); /* its answer is lost */
    pass_ms(2000);
    admit("d");
    expect_end_in("c", end_ms - now_ms);
    expect("abd", RIGHTS_YES);
}

static void revocation__wins_against_an_answer_that_it_overtakes(void **state)
{
    (void)state;
    admit("a");
    const struct question renewal = next_question("a");
    expect("b", RIGHTS_PENDING);
    const struct question slow = next_question("b");
    struct http_body *admission = compose(slow, "");
    revoke_holder('b');
    answer(renewal, "");
    deliver(slow, admission);
    expect("b", RIGHTS_PENDING);
    answer(next_question("b"), "b");
    expect("b", RIGHTS_NO);
}

static void change_for_everybody__makes_nobody_wait(void **state)
{
    (void)state;
    admit("abc");
    upstream_purge(upstream, "river");
    expect("abc", RIGHTS_YES);
    answer(next_question("abc"), "");
    revoke_holder(RIGHTS_EVERYBODY);
    answer(next_question("a"), "");
    const struct question q = next_question("bc");
    expect("abc", RIGHTS_YES);
    answer(q, "b");
    expect("b", RIGHTS_NO);
    upstream_purge(upstream, "river");
    expect("b", RIGHTS_PENDING);
}

static void lease__counts_from_the_confirmation_of_the_home(void **state)
{
    (void)state;
    admit("ab");
    pass_ms(TICK_MS);
    answer(next_question("a"), "");
    const struct question q = next_question("b");
    home.held_ms = 900;
    home.age_ms = 1000;
    pass_ms(home.held_ms + 500); /* with a delay in the network */
    answer(q, "");
    assert_false(rights_have_lapsed(upstream, "river"));
    expect_end_in("ab", RIGHTS_LEASE_MS - 1000 - 500);
    assert_true(rights_have_lapsed(upstream, "river"));
}

static void silent_home__is_replaced_before_the_lease_ends(void **state)
{
    (void)state;
    home.age_ms = 750;
    admit("abc");
    struct question q = next_question("a");
    pass_ms(2000);
    q.cb(q.data, WEIR_ETIMEOUT, NULL);
    home = (struct rights_answer){.cursor.lease = 2, .home = 3};
    q = next_question("a");
    assert_false(q.waits);
    answer(q, "");
    q = next_question("bc");
    expect("abc", RIGHTS_YES);
    answer(q, "c"); /* only the silent home would have reported that */
    expect("c", RIGHTS_NO);
}

static void admission__is_checked_again_when_its_own_time_ends(void **state)
{
    (void)state;
    admit("a");
    (void)next_question("a");
    leased_ms = 2000;
    admit("bc");
    pass_ms(leased_ms - 1);
    assert_null(asked.cb);
    answer(next_question("bc"), "b");
    expect("b", RIGHTS_NO);
}

static void older_node__is_asked_about_each_ticket(void **state)
{
    (void)state;
    home.cursor.lease = 0;
    admit("abc");
    answer(next_question("abc"), "c");
    expect("c", RIGHTS_NO);
    expect_end_in("ab", 3000);
}

static void answer__has_the_golden_form(void **state)
{
    uint8_t golden[256];
    (void)state;
    FILE *file = fopen("tests/golden/rights/answer.json", "rbe");
    assert_non_null(file);
    size_t len = fread(golden, 1, sizeof(golden), file);
    assert_int_equal(fclose(file), 0);
    assert_false(rights_answer_decode(golden, len / 2, &home));
    assert_true(rights_answer_decode(golden, len, &home));
    struct http_body *body = rights_answer_encode(&home);
    assert_int_equal(body->len, len);
    assert_memory_equal(body->data, golden, len);
    http_body_unref(body);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(renewal__keeps_all_admissions_with_one_question),
        TEST(revocation__concerns_only_its_holder),
        TEST(revocation__is_not_undone_by_later_renewals),
        TEST(revocation__wins_against_an_answer_that_it_overtakes),
        TEST(change_for_everybody__makes_nobody_wait),
        TEST(lease__counts_from_the_confirmation_of_the_home),
        TEST(silent_home__is_replaced_before_the_lease_ends),
        TEST(admission__is_checked_again_when_its_own_time_ends),
        TEST(older_node__is_asked_about_each_ticket),
        TEST(answer__has_the_golden_form),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
