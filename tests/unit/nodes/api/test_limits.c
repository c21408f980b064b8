/* Which topic counts a rate. */
#include "../two_nodes.h"
#include "nodes/api/jobs.h"
#include "nodes/api/limits.h"
#include "views/limits/reservations.h"

#define PLACES 20 /* of both limits */

static struct node *const node = &nodes[0];
static struct api api;
static enum api_limit limit;
static enum { WAITING, ALLOWED, REFUSED } outcome;
static bool lifecycle_fails, lacks_places;

__typeof__(reservation_wait_ms) __real_reservation_wait_ms, __wrap_reservation_wait_ms;
int64_t __wrap_reservation_wait_ms(struct views *views, enum view_topic topic,
                                   const Weir__Reservation *m, int64_t now_ms)
{
    if (topic == VIEW_LIFECYCLE && lacks_places) {
        return 0;
    }
    return __real_reservation_wait_ms(views, topic, m, now_ms);
}

__typeof__(views_submit) __real_views_submit, __wrap_views_submit;
int __wrap_views_submit(struct views *views, enum view_topic topic, const char *key,
                        const void *value, size_t len, struct view_submit *req, view_submit_cb cb)
{
    if (topic == VIEW_LIFECYCLE && lifecycle_fails) {
        return WEIR_EUNAVAILABLE;
    }
    return __real_views_submit(views, topic, key, value, len, req, cb);
}

static void reserve(struct api_request *req)
{
    req->tolerant = true;
    if (api_limit_rate(req, limit, "vera", NULL)) {
        outcome = req->over_limit ? REFUSED : ALLOWED;
    }
}

static void ask(void)
{
    struct api_request *req = api_request_new(&api, &api_no_route);
    assert_non_null(req);
    outcome = WAITING;
    api_request_start(req, reserve);
    RUN_UNTIL(outcome != WAITING);
}

/* Uses up the limit, and expects all records in this topic. */
static void expect_counted_in(enum view_topic topic, enum api_limit which)
{
    int64_t offset = views_offset(node->views, topic, 0);
    unsigned n_produced = fake_log.n_produced;
    limit = which;
    for (unsigned i = 0; i <= PLACES; i++) {
        ask();
        assert_int_equal(outcome, i < PLACES ? ALLOWED : REFUSED);
    }
    assert_true(views_offset(node->views, topic, 0) >= offset + PLACES);
    assert_int_equal(fake_log.n_produced - n_produced,
                     views_offset(node->views, topic, 0) - offset);
}

static int setup(void **state)
{
    two_nodes_open(*(const uint32_t *)*state);
    api = (struct api){.node = node};
    list_init(&api.waiting);
    seal_init(&api.seal, node->config);
    lifecycle_fails = lacks_places = false;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    memo_close(&api.refusals);
    two_nodes_close();
    return 0;
}

static void rate_of_a_user__is_divided_but_not_that_of_codes(void **state)
{
    (void)state;
    expect_counted_in(VIEW_LIFECYCLE, LIMIT_REPORTS);
    expect_counted_in(VIEW_ACCOUNTS, LIMIT_CODES);
}

static void rate__stays_in_accounts_beside_older_nodes(void **state)
{
    (void)state;
    expect_counted_in(VIEW_ACCOUNTS, LIMIT_REPORTS);
}

static void rate__holds_without_its_partition(void **state)
{
    (void)state;
    lifecycle_fails = true;
    expect_counted_in(VIEW_ACCOUNTS, LIMIT_REPORTS);
}

static void refusal__is_remembered_without_the_places(void **state)
{
    (void)state;
    lacks_places = true;
    expect_counted_in(VIEW_LIFECYCLE, LIMIT_REPORTS);
    unsigned n_produced = fake_log.n_produced;
    ask();
    assert_int_equal(outcome, REFUSED);
    lifecycle_fails = true;
    ask();
    assert_int_equal(outcome, REFUSED);
    assert_int_equal(fake_log.n_produced, n_produced);
    limit = LIMIT_FOLLOWS;
    ask();
    assert_int_equal(outcome, ALLOWED);
}

extern const struct endpoint api_follow[];

static void every_change_of_a_follow__has_a_rate(void **state)
{
    (void)state;
    for (const struct endpoint *row = api_follow; row->path != NULL; row++) {
        assert_int_not_equal(row->limit, LIMIT_NONE);
    }
}

static uint32_t earlier = VIEW_RULES_12, divided = RESERVATION_DIVIDED_RULES;
#define TEST(name, level) cmocka_unit_test_prestate_setup_teardown(name, setup, teardown, &(level))

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rate_of_a_user__is_divided_but_not_that_of_codes, divided),
        TEST(rate__stays_in_accounts_beside_older_nodes, earlier),
        TEST(rate__holds_without_its_partition, divided),
        TEST(refusal__is_remembered_without_the_places, divided),
        cmocka_unit_test(every_change_of_a_follow__has_a_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
