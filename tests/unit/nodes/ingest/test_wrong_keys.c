/* Wrong stream keys count as failures whenever the node can tell that they are wrong. */
#include "base/auth_guard.h"
#include "current_view.h"
#include "nodes/ingest/srt_publisher.h"
#include "nodes/ingest/udp/input.h"
#include "session_world.h"

static unsigned n_failures;
static struct udp_input srt;
static bool is_srt_caller_accepted;

__typeof__(auth_failed) __wrap_auth_failed;
uint64_t __wrap_auth_failed(struct auth_guard *g, const char *port, const char *peer,
                            const char *reason)
{
    (void)g;
    (void)port;
    (void)peer;
    assert_string_equal(reason, "wrong stream key");
    n_failures++;
    return 0;
}

__typeof__(udp_input_new) __wrap_udp_input_new;
int __wrap_udp_input_new(const struct udp_input *options, struct udp_input **ret_input,
                         struct error *err)
{
    (void)err;
    srt = *options;
    *ret_input = &srt;
    return 0;
}

__typeof__(child_send_message) __wrap_child_send_message;
void __wrap_child_send_message(struct child *c, const struct input_message *m)
{
    (void)c;
    assert_int_equal(m->type, INPUT_WIRE_VERDICT);
    is_srt_caller_accepted = m->number != 0;
}

/* The key is in no record that the node has folded. */
static int setup_unknown_key(void **state)
{
    int rc = setup(state);
    n_failures = 0;
    w.key_status = WEIR_EAUTH;
    return rc;
}

static void rtmp_encoder_connects(void)
{
    encoder_sends("publish");
    virtual_env_run(&w.env, 20 * SECOND_US);
    assert_int_equal(w.rejected, 1);
}

static void srt_encoder_connects(void)
{
    struct udp_input *in = NULL;
    char greeting[128];
    (void)snprintf(greeting, sizeof(greeting), "192.0.2.1:9000 %s", w.key);
    const struct input_message check = {
        .type = INPUT_WIRE_CHECK, .data = greeting, .len = strlen(greeting)};
    assert_int_equal(srt_input_new(&w.node, NULL, NULL, &in, NULL), 0);
    in->protocol->message(in, NULL, &check);
}

static void rtmp_key__counts_while_private_is_stopped(void **state)
{
    (void)state;
    other_folds = FOLDS_PRIVATE_STOPPED;
    rtmp_encoder_connects();
    assert_int_equal(n_failures, 1);
    assert_non_null(strstr(w.text, "Wrong stream key"));
}

static void srt_key__counts_while_private_is_stopped(void **state)
{
    (void)state;
    other_folds = FOLDS_PRIVATE_STOPPED;
    srt_encoder_connects();
    assert_int_equal(n_failures, 1);
    assert_false(is_srt_caller_accepted);
}

static void expect_no_verdict_on_the_key(void)
{
    srt_encoder_connects();
    assert_true(is_srt_caller_accepted); /* its session checks the key again */
    rtmp_encoder_connects();
    assert_non_null(strstr(w.text, "not ready"));
    assert_int_equal(n_failures, 0);
}

static void key__does_not_count_before_the_views_have_caught_up(void **state)
{
    (void)state;
    other_folds = FOLDS_BEHIND;
    expect_no_verdict_on_the_key();
}

static void key__does_not_count_while_it_cannot_be_looked_up(void **state)
{
    (void)state;
    other_folds = FOLDS_PRIVATE_STOPPED;
    w.key_status = WEIR_EUNAVAILABLE; /* `accounts` has stopped too */
    expect_no_verdict_on_the_key();
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup_unknown_key, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rtmp_key__counts_while_private_is_stopped),
        TEST(srt_key__counts_while_private_is_stopped),
        TEST(key__does_not_count_before_the_views_have_caught_up),
        TEST(key__does_not_count_while_it_cannot_be_looked_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
