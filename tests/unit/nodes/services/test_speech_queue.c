/* Three nodes take turns at a speech server. Their calls are function calls, with a wait before
 * each request and each reply. */
#include "../../run_until.h"

#include <string.h>

#include "base/env_uv.h"
#include "base/fiber/signal.h"
#include "nodes/runtime/await.h"
#include "nodes/services/speech/queue.h"
#include "proto/calls/speech.pb-c.h"

#define NODES   3
#define JOBS    8
#define HOUR_MS 3600000

static uv_loop_t loop;
static uv_timer_t ticker; /* else the loop may block after the timer that ends a wait */
static struct env *env;
static struct config config;
static struct node nodes[NODES];
static struct speech_queue queues[NODES];
static call_handler handler;
static bool is_down[NODES];
static unsigned n_asked[NODES];

static struct job {
    struct speech_queue *queue;
    uint32_t live_wait_ms; /* 0: of a recording */
    struct fiber *fiber;
    struct fiber_signal may_end;
    bool is_running, has_ended;
    int rc;
} jobs[JOBS];
static unsigned n_jobs, n_running, n_running_max;

/* --- Calls --- */

__typeof__(call_serve) __wrap_call_serve;
void __wrap_call_serve(const struct node *node, const ProtobufCMessageDescriptor *request,
                       call_handler given, void *data)
{
    (void)node;
    (void)request;
    (void)data;
    handler = given;
}

__typeof__(call_reply) __wrap_call_reply;
void __wrap_call_reply(struct incoming *in, const ProtobufCMessage *reply)
{
    memcpy(in, reply, sizeof(Weir__SpeechQueueReply));
}

__typeof__(await_fanout) __wrap_await_fanout;
int __wrap_await_fanout(const struct node *node, const ProtobufCMessage *request,
                        struct fanout_events events)
{
    for (unsigned i = 0; i < NODES; i++) {
        Weir__SpeechQueueReply reply;
        const uint32_t id = nodes[i].self->id;
        if (fiber_sleep(0) != 0) {
            return WEIR_ECLOSED;
        }
        if (events.wants(events.data, id) && is_down[i]) {
            events.each(events.data, id, WEIR_ETIMEOUT, NULL);
        } else if (events.wants(events.data, id)) {
            handler(&queues[i], (struct incoming *)&reply, request);
            (void)fiber_sleep(0);
            events.each(events.data, id, 0, &reply);
        }
    }
    n_asked[node - nodes]++;
    return 0;
}

/* --- Jobs --- */

static void run_job(void *data)
{
    struct job *job = data;
    job->fiber = fiber_current();
    job->rc = job->live_wait_ms != 0 ? speech_queue_enter_live(job->queue, job->live_wait_ms)
                                     : speech_queue_enter_recording(job->queue);
    if (job->rc == 0) {
        job->is_running = true;
        if (++n_running > n_running_max) {
            n_running_max = n_running;
        }
        (void)fiber_signal_await(&job->may_end, "the test");
        n_running--;
        job->is_running = false;
        speech_queue_leave(job->queue, job->live_wait_ms != 0);
    }
    job->has_ended = true;
}

static struct job *start(unsigned node, uint32_t live_wait_ms)
{
    struct job *job = &jobs[n_jobs++];
    *job = (struct job){.queue = &queues[node], .live_wait_ms = live_wait_ms};
    assert_int_equal(fiber_start(env, run_job, job), 0);
    return job;
}

static void await_running(const struct job *job)
{
    RUN_UNTIL(job->is_running);
}

static void finish(struct job *job)
{
    await_running(job);
    fiber_signal_raise(&job->may_end);
}

/* That node has learned that it must wait. */
static void await_refusal(unsigned node)
{
    const unsigned before = n_asked[node];
    RUN_UNTIL(n_asked[node] >= before + 2);
}

static void use_server(unsigned node, const char *text)
{
    struct speech_url url;
    assert_int_equal(speech_url_parse(text, &url, NULL), 0);
    speech_queue_init(&queues[node], &nodes[node], &url);
}

static void on_tick(uv_timer_t *timer)
{
    (void)timer;
}

static int set_up(void **state)
{
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    assert_int_equal(uv_timer_init(&loop, &ticker), 0);
    assert_int_equal(uv_timer_start(&ticker, on_tick, 5, 5), 0);
    config.speech_requests_max = 1;
    n_jobs = 0;
    n_running_max = 0;
    for (unsigned i = 0; i < NODES; i++) {
        config.nodes[i].id = i + 1;
        (void)snprintf(config.nodes[i].peer.host, sizeof(config.nodes[i].peer.host), "n%u", i);
        nodes[i] = (struct node){.config = &config, .self = &config.nodes[i], .env = env};
        is_down[i] = false;
        use_server(i, "http://speech.invalid");
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (struct job *job = jobs; job < jobs + n_jobs; job++) {
        if (!job->has_ended) {
            fiber_cancel(job->fiber);
        }
        RUN_UNTIL(job->has_ended);
    }
    uv_close((uv_handle_t *)&ticker, NULL);
    env_uv_free(env);
    return uv_loop_close(&loop);
}

/* --- Tests --- */

static void recordings__of_all_nodes_take_turns(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * NODES; i++) {
        (void)start(i % NODES, 0);
    }
    await_refusal(2);
    for (unsigned i = 0; i < 2 * NODES; i++) {
        finish(&jobs[i]);
    }
    assert_int_equal(n_running_max, 1);
}

static void recordings__fill_all_places(void **state)
{
    (void)state;
    config.speech_requests_max = 2;
    for (unsigned i = 0; i < NODES; i++) {
        (void)start(i, 0);
    }
    await_running(&jobs[0]);
    await_running(&jobs[1]);
    await_refusal(2);
    assert_int_equal(n_running_max, 2);
}

static void live__passes_the_recordings_of_all_nodes(void **state)
{
    (void)state;
    struct job *running = start(0, 0);
    await_running(running);
    struct job *remote = start(1, 0);
    await_refusal(1);
    struct job *local = start(0, 0);
    struct job *first = start(0, HOUR_MS);
    struct job *second = start(0, HOUR_MS);
    finish(running);
    await_running(first);
    await_refusal(1);
    finish(first);
    finish(second);
    finish(remote);
    finish(local);
    assert_int_equal(n_running_max, 1);
}

static void live__keeps_its_place_for_the_next_utterance(void **state)
{
    (void)state;
    struct job *live = start(0, HOUR_MS);
    struct job *recording = start(1, 0);
    finish(live);
    const uint64_t kept_until_ns = queues[0].kept_until_ns;
    await_running(recording);
    assert_true(kept_until_ns != 0 && env_now_ns(env) >= kept_until_ns);
}

static void live__does_not_ask_other_nodes(void **state)
{
    (void)state;
    await_running(start(0, 0));
    assert_true(start(1, HOUR_MS)->is_running);
}

static void live__is_dropped_after_its_wait(void **state)
{
    (void)state;
    await_running(start(0, 0));
    const struct job *live = start(0, 20);
    RUN_UNTIL(live->has_ended);
    assert_int_equal(live->rc, WEIR_EBUSY);
}

static void cancelled_job__frees_its_turn(void **state)
{
    (void)state;
    struct job *running = start(0, 0);
    await_running(running);
    struct job *cancelled = start(1, 0);
    await_refusal(1);
    struct job *last = start(2, 0);
    fiber_cancel(cancelled->fiber);
    finish(running);
    await_running(last);
    assert_int_equal(cancelled->rc, WEIR_ECLOSED);
}

static void failed_node__blocks_nobody(void **state)
{
    (void)state;
    await_running(start(0, 0));
    is_down[0] = true;
    await_running(start(1, 0));
}

static void servers_on_loopback__are_not_shared(void **state)
{
    (void)state;
    for (unsigned i = 0; i < NODES; i++) {
        use_server(i, "http://127.0.0.1:8178");
        await_running(start(i, 0));
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(recordings__of_all_nodes_take_turns),
        TEST(recordings__fill_all_places),
        TEST(live__passes_the_recordings_of_all_nodes),
        TEST(live__keeps_its_place_for_the_next_utterance),
        TEST(live__does_not_ask_other_nodes),
        TEST(live__is_dropped_after_its_wait),
        TEST(cancelled_job__frees_its_turn),
        TEST(failed_node__blocks_nobody),
        TEST(servers_on_loopback__are_not_shared),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
