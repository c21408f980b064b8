/* A node of a divided cluster that serves "room", but not "far". The test is their other homes. */
#include <string.h>

#include "far_end.h"
#include "gateway.h"
#include "nodes/chat/link/forward_priv.h"
#include "nodes/homes/homes.h"
#include "records.h"
#include "views/lifecycle/lifecycle.h"

static bool has_homes, has_moved;
static uint32_t n_partitions;

__typeof__(homes_partition) __wrap_homes_partition;
uint32_t __wrap_homes_partition(const struct homes *homes, const char *channel)
{
    (void)homes;
    return strcmp(channel, "far") == 0 ? n_partitions - 1 : 0;
}

__typeof__(homes_partitions) __wrap_homes_partitions;
uint32_t __wrap_homes_partitions(const struct homes *homes)
{
    (void)homes;
    return n_partitions;
}

__typeof__(homes_serves) __wrap_homes_serves;
bool __wrap_homes_serves(const struct homes *homes, uint32_t partition)
{
    (void)homes;
    return partition == 0 && !has_moved;
}

__typeof__(chat_is_away) __wrap_chat_is_away;
bool __wrap_chat_is_away(const struct chat *chat, const char *room)
{
    (void)chat;
    return has_homes && (has_moved || strcmp(room, "far") == 0);
}

__typeof__(lifecycle_live) __wrap_lifecycle_live;
const struct lifecycle_channel *__wrap_lifecycle_live(struct views *views, const char *name)
{
    static const struct lifecycle_channel live;
    (void)views;
    (void)name;
    return has_homes ? &live : NULL;
}

/* Accepts the link, and the log-in that comes first on it. */
static void accept_link(void)
{
    far_end_accept();
    assert_int_equal(n_requests, 1);
    n_requests = 0;
    far_end_answer("{}");
}

/* --- Tests --- */

static struct client *alice, *bob;

static struct client *enter(unsigned user)
{
    struct client *c = client_auth(user);
    say(c, "{\"type\":\"join\",\"room\":\"room\"}");
    (void)expect_message(c, "joined");
    return c;
}

static void report_watch_time(struct client *c)
{
    say(c, "{\"type\":\"watch\",\"room\":\"room\"}");
    expect_no_message(c);
}

/* The first report is submitted soon. That of Alice waits for others. */
static int setup(void **state)
{
    has_homes = has_moved = false;
    uplink = NULL;
    n_partitions = 2;
    n_requests = 0;
    int rc = gateway_setup(state);
    feed_rules(VIEW_CHAT, VIEW_RULES_9);
    alice = enter(1);
    bob = enter(2);
    has_homes = hold = true;
    report_watch_time(bob);
    RUN_UNTIL(n_pending == 1);
    pending_fold(&pending[0]);
    report_watch_time(alice);
    return rc;
}

static int teardown(void **state)
{
    hold = false;
    client_free(alice);
    client_free(bob);
    return gateway_teardown(state);
}

static void request__does_not_wait_for_a_submission_to_another_partition(void **state)
{
    (void)state;
    say(alice, "{\"type\":\"send\",\"room\":\"far\",\"text\":\"hello\"}");
    accept_link();
    assert_int_equal(n_requests, 1);
    RUN_UNTIL(n_pending == 2);
    pending_fold(&pending[1]);
}

static void holders__are_read_at_the_home_that_gives_roles(void **state)
{
    (void)state;
    say(alice, "{\"type\":\"role\",\"room\":\"far\",\"user\":\"bob\",\"role\":\"vip\"}");
    say(alice, "{\"type\":\"holders\",\"room\":\"far\",\"role\":\"vip\"}");
    expect_no_message(alice);
    accept_link();
    assert_int_equal(n_requests, 2);
    RUN_UNTIL(n_pending == 2);
    pending_fold(&pending[1]);
}

static void request__follows_the_watch_time_of_a_moved_room_which_is_sent_at_once(void **state)
{
    (void)state;
    has_moved = true;
    say(alice, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"hello\"}");
    accept_link();
    assert_int_equal(n_requests, 0);
    assert_int_equal(n_pending, 2);
    pending_fold(&pending[1]);
    assert_int_equal(n_requests, 1);
}

static void request__follows_those_on_the_link_from_before_more_partitions(void **state)
{
    (void)state;
    say(alice, "{\"type\":\"send\",\"room\":\"far\",\"text\":\"first\"}");
    accept_link();
    struct uplink *former = uplink;
    const struct chat_link_message answer = {.type = CHAT_LINK_OUTPUT,
                                             .viewer = last_request.viewer,
                                             .request = last_request.request,
                                             .number = CHAT_LINK_IS_LOGGED_IN,
                                             .json = {(const uint8_t *)"{}", 2}};
    uplink = NULL;
    n_requests = 0;
    n_partitions = 4;
    say(alice, "{\"type\":\"send\",\"room\":\"far\",\"text\":\"second\"}");
    accept_link();
    assert_int_equal(uplink->partition, 3);
    assert_int_equal(n_requests, 0);
    former->events.message(former->events.data, &answer);
    assert_int_equal(n_requests, 1);
    RUN_UNTIL(n_pending == 2);
    pending_fold(&pending[1]);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(request__does_not_wait_for_a_submission_to_another_partition),
        TEST(holders__are_read_at_the_home_that_gives_roles),
        TEST(request__follows_the_watch_time_of_a_moved_room_which_is_sent_at_once),
        TEST(request__follows_those_on_the_link_from_before_more_partitions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
