#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "clients/log/client_priv.h"
#include "clients/log/overload.h"
#include "harness.h"

#define MS_NS        UINT64_C(1000000)
#define RECORD_BYTES 1000
#define RECORDS_MAX  16

static struct harness h;
static struct weir_client *client;
static struct client_partition *partition;
/* Not 0: the loop stands still, the client has this time, and the test answers its requests. */
static __thread uint64_t now_ns;
static struct broker_request *sent[1000];
static unsigned n_sent;
static int offsets_status;

__typeof__(env_now_ns) __real_env_now_ns, __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    return now_ns != 0 ? now_ns : __real_env_now_ns(env);
}

__typeof__(broker_link_request) __real_broker_link_request, __wrap_broker_link_request;
int __wrap_broker_link_request(struct broker_link *link, enum message_type type,
                               const ProtobufCMessage *head, const void *attachment, size_t len,
                               enum message_type expected, struct broker_request *req,
                               broker_reply_cb cb)
{
    if (now_ns != 0 && (type == BROKER_PRODUCE || type == BROKER_OFFSETS_REQUEST)) {
        sent[n_sent++] = req;
    }
    return __real_broker_link_request(link, type, head, attachment, len, expected, req, cb);
}

static void begin(void)
{
    const struct weir_client_options options = {.batch_bytes_max = 3 * RECORD_BYTES / 2,
                                                .inflight_bytes_max = 10000};
    harness_open(&h, "");
    client = harness_client(&h, &options);
    assert_int_equal(harness_produce(&h, client, "one", 0), 0);
    partition = client_topic_get(client, "one")->partitions[0];
    now_ns = env_now_ns(h.env);
    n_sent = 0;
    offsets_status = 0;
}

static void end(void)
{
    now_ns = 0;
    harness_free_client(&h, client);
    harness_close(&h);
}

/* Returns how many requests were open. */
static unsigned answer_all(int status)
{
    const Weir__BrokerProduced produced = WEIR__BROKER_PRODUCED__INIT;
    unsigned n = n_sent;
    n_sent = 0;
    for (unsigned i = 0; i < n; i++) {
        broker_request_cancel(sent[i]);
        sent[i]->cb(sent[i], status, NULL, status == 0 ? &produced.base : NULL);
    }
    return n;
}

static void advance(uint64_t ms)
{
    now_ns += ms * MS_NS;
    producer_pump(partition);
    offsets_kick(client);
}

static void on_produced(struct weir_produce *req, int status)
{
    (void)req, (void)status;
}

/* Returns how many records the client took. Each fills a batch. */
static unsigned fill(const char *topic, struct weir_produce *requests)
{
    static const char value[RECORD_BYTES];
    unsigned n = 0;
    while (n < RECORDS_MAX && weir_produce(client, topic, 0, NULL, 0, value, sizeof(value),
                                           &requests[n], on_produced) == 0) {
        n++;
    }
    return n;
}

static void on_offsets(struct weir_offsets_req *req, int status)
{
    (void)req;
    offsets_status = status;
}

static void producer__repeats_only_one_batch_to_a_busy_leader(void **state)
{
    struct weir_produce requests[RECORDS_MAX];
    (void)state;
    begin();
    (void)fill("one", requests);
    advance(100);
    assert_int_equal(answer_all(WEIR_EBUSY), 4);
    advance(100);
    assert_int_equal(answer_all(WEIR_EBUSY), 1);
    advance(100);
    assert_int_equal(answer_all(0), 1);
    advance(100);
    assert_int_equal(n_sent, 4);
    end();
}

static void producer__keeps_room_for_the_preferred_topic(void **state)
{
    struct weir_produce others[RECORDS_MAX], preferred[RECORDS_MAX];
    (void)state;
    begin();
    producer_prefer_topic(client, "one");
    assert_int_equal(fill("many", others), 9);
    assert_in_range(fill("one", preferred), 2, 3);
    end();
}

static void offsets__back_off_and_end_at_their_deadline(void **state)
{
    struct weir_offsets_req req;
    unsigned n_tries = 0;
    (void)state;
    begin();
    assert_int_equal(weir_offsets(client, "one", 0, true, &req, on_offsets), 0);
    offsets_set_deadline(&req, now_ns + 3000 * MS_NS);
    for (unsigned ms = 0; ms < 3000; ms += 20) {
        assert_int_equal(offsets_status, 0);
        advance(20);
        n_tries += answer_all(WEIR_ENOTLEADER);
    }
    assert_in_range(n_tries, 10, 15);
    assert_int_equal(offsets_status, WEIR_ETIMEOUT);
    end();
}

static void offsets__are_asked_again_in_a_new_term(void **state)
{
    struct weir_offsets_req req;
    (void)state;
    begin();
    assert_int_equal(weir_offsets(client, "one", 0, true, &req, on_offsets), 0);
    advance(0);
    advance(500);
    assert_int_equal(n_sent, 1);
    client_leader_changed(client, "one", 0, partition->leader_id, partition->term + 1);
    advance(0);
    assert_int_equal(n_sent, 2);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(producer__repeats_only_one_batch_to_a_busy_leader),
        cmocka_unit_test(producer__keeps_room_for_the_preferred_topic),
        cmocka_unit_test(offsets__back_off_and_end_at_their_deadline),
        cmocka_unit_test(offsets__are_asked_again_in_a_new_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
