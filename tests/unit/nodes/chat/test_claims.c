/* A gateway with the command link of a relay gathers its viewers' claims of watch time. */
#include "far_end.h"
#include "gateway.h"
#include "next_hop.h"
#include "nodes/chat/link/forward_priv.h"
#include "records.h"

#define AUTHED "{\"type\":\"authed\",\"user\":\"alice\",\"display_name\":\"Alice\"}"

static struct client *viewers[3];
static struct forwarder *forwarder;

static struct client *enter(void)
{
    struct client *c = client_join("");
    (void)expect_message(c, "joined");
    say(c, "{\"type\":\"auth\",\"token\":\"%s\"}", tokens[1]);
    if (uplink == NULL) {
        far_end_accept();
    }
    RUN_UNTIL(n_requests == 1);
    n_requests = 0;
    far_end_answer(AUTHED);
    (void)expect_message(c, "authed");
    return c;
}

static void claim(struct client *c)
{
    say(c, "{\"type\":\"watch\",\"room\":\"room\"}");
    expect_no_message(c);
}

/* The first claim has been sent. The second one waits until the test ends its period. */
static int setup(void **state)
{
    static struct upstream upstream;
    int rc = gateway_setup(state);
    struct chat *chat = role;
    node.upstream = &upstream;
    assert_int_equal(forward_start(chat, NULL), 0);
    node.upstream = NULL;
    forwarder = chat->forwarder;
    uplink = NULL;
    n_requests = n_requests_before_leave = 0;
    for (unsigned i = 0; i < 3; i++) {
        viewers[i] = enter();
    }
    uint64_t before_ns = env_now_ns(env);
    claim(viewers[0]);
    assert_int_equal(n_requests, 1);
    assert_true(forwarder->claims_due_ns > before_ns);
    forwarder->claims_due_ns = UINT64_MAX;
    n_requests = 0;
    claim(viewers[1]);
    assert_int_equal(n_requests, 0);
    return rc;
}

static int teardown(void **state)
{
    for (unsigned i = 0; i < 3; i++) {
        client_free(viewers[i]);
    }
    return gateway_teardown(state);
}

static void claims__leave_together_at_the_end_of_the_period(void **state)
{
    (void)state;
    claim(viewers[2]);
    assert_int_equal(n_requests, 0);
    forwarder->claims_due_ns = env_now_ns(env);
    RUN_UNTIL(n_requests > 0);
    assert_int_equal(n_requests, 2);
}

static void claims__leave_when_they_fill_a_record(void **state)
{
    (void)state;
    forwarder->n_claims += CHAT_COMBINED_MAX - 2;
    claim(viewers[2]);
    assert_int_equal(n_requests, 2);
}

static void claim__delays_no_message_of_its_viewer(void **state)
{
    (void)state;
    claim(viewers[2]);
    forwarder->pending_bytes += FORWARD_BYTES_MAX / 2; /* the link is congested */
    say(viewers[1], "{\"type\":\"send\",\"room\":\"room\",\"text\":\"hello\"}");
    expect_no_message(viewers[1]);
    assert_int_equal(n_requests, 2);
}

static void claim__is_sent_before_its_viewer_leaves(void **state)
{
    (void)state;
    say(viewers[1], "{\"type\":\"leave\",\"room\":\"room\"}");
    (void)expect_message(viewers[1], "left");
    assert_int_equal(n_requests_before_leave, 1);
}

static void claim__is_sent_when_its_viewer_disconnects(void **state)
{
    (void)state;
    client_free(viewers[1]);
    viewers[1] = client_open();
    RUN_UNTIL(n_requests == 1);
}

static void claim__of_a_client_in_two_rooms_does_not_wait(void **state)
{
    (void)state;
    feed_channel("other", "owner");
    say(viewers[2], "{\"type\":\"join\",\"room\":\"other\"}");
    (void)expect_message(viewers[2], "joined");
    claim(viewers[2]);
    assert_int_equal(n_requests, 1);
}

static void claim__outlives_the_link(void **state)
{
    (void)state;
    uplink->stream = NULL;
    uplink->events.lost(uplink->events.data);
    expect_error(viewers[0], "unknown_outcome");
    expect_no_message(viewers[1]);
    assert_true(list_empty(&forwarder->to_claim));
    forwarder->n_restoring = UINT16_MAX; /* the other viewers wait */
    far_end_accept();
    assert_int_equal(n_requests, 1);
    far_end_answer(AUTHED);
    assert_int_equal(n_requests, 2);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(claims__leave_together_at_the_end_of_the_period),
        TEST(claims__leave_when_they_fill_a_record),
        TEST(claim__delays_no_message_of_its_viewer),
        TEST(claim__is_sent_before_its_viewer_leaves),
        TEST(claim__is_sent_when_its_viewer_disconnects),
        TEST(claim__of_a_client_in_two_rooms_does_not_wait),
        TEST(claim__outlives_the_link),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
