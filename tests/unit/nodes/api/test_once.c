/* Requests with an Idempotency-Key before the finalization, and when the log refuses records. */
#include "../../run_until.h"
#include "../../views/fake_log.h"
#include "api_node.h"
#include "net/http/hold.h"
#include "nodes/api/idempotency/key.h"
#include "proto/accounts.pb-c.h"
#include "views/idempotency/attempts.h"

#define TOKENS "/api/admin/users/ann/tokens"
#define KEY    SECRET "Idempotency-Key: k\r\n"

static const ProtobufCMessageDescriptor *failing; /* the next record of this type */
static int failure;
static const char *key_status;

__typeof__(views_submit_message) __real_views_submit_message, __wrap_views_submit_message;
int __wrap_views_submit_message(struct views *views, enum view_topic topic, const char *name,
                                const ProtobufCMessage *message, struct view_submit *req,
                                view_submit_cb cb)
{
    if (message->descriptor == failing) {
        failing = NULL;
        return failure;
    }
    return __real_views_submit_message(views, topic, name, message, req, cb);
}

__typeof__(http_add_header) __real_http_add_header, __wrap_http_add_header;
void __wrap_http_add_header(struct http_exchange *ex, const char *line)
{
    key_status = line;
    __real_http_add_header(ex, line);
}

static void fail_next(const ProtobufCMessageDescriptor *type, int rc)
{
    failing = type;
    failure = rc;
}

static void begin_at(uint32_t level)
{
    fake_log.wall_clock = true;
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        fake_log_rules(view_topic_names[topic], level);
        RUN_UNTIL(views_rules(node.views, topic, 0) == level);
    }
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"ann\"}"), 201);
}

static void expect(const char *headers, int status, const char *status_line)
{
    key_status = "";
    ask_start("POST", TOKENS, "{}", headers);
    RUN_UNTIL(answer.done);
    assert_int_equal(answer.status, status);
    assert_string_equal(key_status, status_line);
}

static int64_t n_in_lifecycle(void)
{
    return views_offset(node.views, VIEW_LIFECYCLE, 0);
}

static void key__is_ignored_before_the_finalization(void **state)
{
    (void)state;
    begin_at(VIEW_RULES_15);
    const int64_t n = n_in_lifecycle();
    expect(KEY, 201, IDEMPOTENCY_STATUS("ignored"));
    expect(KEY, 201, IDEMPOTENCY_STATUS("ignored"));
    expect(SECRET "Idempotency-Key: \"open\r\n", 201, IDEMPOTENCY_STATUS("ignored"));
    assert_int_equal(n_in_lifecycle(), n);
    assert_int_equal(ask("GET", "/api/site", NULL), 200);
    assert_true(json_is_false(json_object_get(answer.json, "idempotency_keys")));
}

static void key__costs_two_records_and_its_repeat_none(void **state)
{
    (void)state;
    begin_at(ATTEMPT_RULES);
    const int64_t n = n_in_lifecycle();
    expect(SECRET, 201, "");
    expect(KEY, 201, IDEMPOTENCY_STATUS("stored"));
    expect(KEY, 201, IDEMPOTENCY_STATUS("replayed"));
    assert_int_equal(n_in_lifecycle(), n + 2);
}

static void key__stays_free_if_nothing_was_stored(void **state)
{
    (void)state;
    begin_at(ATTEMPT_RULES);
    fail_next(&weir__attempt_claim__descriptor, WEIR_EUNKNOWN);
    expect(KEY, 503, "");
    fail_next(&weir__token_issue__descriptor, WEIR_EUNAVAILABLE);
    expect(KEY, 503, IDEMPOTENCY_STATUS("free"));
    expect(KEY, 201, IDEMPOTENCY_STATUS("stored"));
}

static void error__is_replayed_if_something_may_be_stored(void **state)
{
    (void)state;
    begin_at(ATTEMPT_RULES);
    fail_next(&weir__token_issue__descriptor, WEIR_EUNKNOWN);
    expect(KEY, 503, IDEMPOTENCY_STATUS("stored"));
    expect(KEY, 503, IDEMPOTENCY_STATUS("replayed"));
    assert_string_equal(text("error"), "unknown_outcome");
}

static void response__is_stored_later_if_the_log_refuses_it(void **state)
{
    (void)state;
    begin_at(ATTEMPT_RULES);
    const int64_t n = n_in_lifecycle();
    fail_next(&weir__attempt_end__descriptor, WEIR_EUNAVAILABLE);
    expect(KEY, 201, IDEMPOTENCY_STATUS("unknown"));
    RUN_UNTIL(n_in_lifecycle() == n + 2);
    expect(KEY, 201, IDEMPOTENCY_STATUS("replayed"));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(key__is_ignored_before_the_finalization),
        CASE(key__costs_two_records_and_its_repeat_none),
        CASE(key__stays_free_if_nothing_was_stored),
        CASE(error__is_replayed_if_something_may_be_stored),
        CASE(response__is_stored_later_if_the_log_refuses_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
