/* Which fetches of a consumer follow the log, and how long they wait. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "harness.h"

#define SHORT_WAIT_MS 2000
#define MS            1000000ULL

static struct harness h;
static struct {
    bool is_new;
    uint64_t sent_ns;
    uint32_t wait_ms;
    bool follows;
} last_fetch;
static bool has_paused;

__typeof__(broker_link_request) __real_broker_link_request, __wrap_broker_link_request;

int __wrap_broker_link_request(struct broker_link *link, enum message_type type,
                               const ProtobufCMessage *head, const void *attachment, size_t len,
                               enum message_type expected, struct broker_request *req,
                               broker_reply_cb cb)
{
    const Weir__BrokerFetch *m = (const Weir__BrokerFetch *)head;
    if (type == BROKER_FETCH && strcmp(m->topic, "one") == 0) {
        last_fetch.is_new = true;
        last_fetch.sent_ns = env_now_ns(h.env);
        last_fetch.wait_ms = m->wait_ms_max;
        last_fetch.follows = m->follow_bytes > 0;
    }
    return __real_broker_link_request(link, type, head, attachment, len, expected, req, cb);
}

static void await_fetch(void)
{
    last_fetch.is_new = false;
    harness_run_until(&h, &last_fetch.is_new);
}

static void pause_at_records(void *data, struct weir_consumer *c,
                             const struct batch_record *records, unsigned n, int64_t high_watermark)
{
    (void)data;
    (void)records;
    (void)n;
    (void)high_watermark;
    weir_consumer_pause(c);
    has_paused = true;
}

static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    (void)data;
    (void)c;
    fail_msg("%d: %s", status, text);
}

/* A slow machine makes these checks weaker, but can't fail them. */
static void idle_consumer__follows_again_soon_after_a_pause(void **state)
{
    const struct weir_consumer_events events = {.records = pause_at_records, .failed = on_failed};
    struct weir_consumer *consumer = NULL;
    (void)state;
    harness_open(&h, "");
    struct weir_client *client = harness_client(&h, &(struct weir_client_options){0});
    assert_int_equal(weir_consume(client, "one", 0, 0, &events, &consumer, NULL), 0);
    do {
        await_fetch();
    } while (!last_fetch.follows || last_fetch.wait_ms < 3 * SHORT_WAIT_MS);

    assert_int_equal(harness_produce(&h, client, "one", 0), 0);
    harness_run_until(&h, &has_paused);
    uint64_t paused_ns = env_now_ns(h.env);
    uint64_t abandoned_until_ns = last_fetch.sent_ns + last_fetch.wait_ms * MS;
    weir_consumer_resume(consumer);
    do {
        await_fetch();
    } while (last_fetch.sent_ns < paused_ns + SHORT_WAIT_MS * MS);
    assert_true(last_fetch.follows);
    /* Else each further pause would leave one more long fetch at the broker. */
    assert_true(last_fetch.wait_ms == SHORT_WAIT_MS || last_fetch.sent_ns >= abandoned_until_ns);

    weir_consumer_close(consumer);
    harness_free_client(&h, client);
    harness_close(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(idle_consumer__follows_again_soon_after_a_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
