/* When a command link pings and dials. The test is its clock, its socket and the other end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/chat/link/uplink.h"
#include "nodes/upstream/to_homes.h"

#define ANSWER_TICKS 6

static struct uplink uplink;
static struct chat_link_events other_end;
static http_dial_cb on_dialled;
static uint64_t clock_ms, chosen_id;
static unsigned n_pings, n_dials;
static bool is_home, answers;

/* --- In place of the clock, the network and nodes/upstream --- */

__typeof__(env_now_ns) __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    (void)env;
    return clock_ms * 1000000;
}

__typeof__(http_dial_upgrade) __wrap_http_dial_upgrade;
int __wrap_http_dial_upgrade(struct http_client *client, const struct http_call_options *options,
                             const char *protocol, http_dial_cb cb, void *data,
                             struct http_call **ret_call, struct error *err)
{
    (void)client;
    (void)options;
    (void)protocol;
    (void)data;
    (void)err;
    *ret_call = NULL;
    on_dialled = cb;
    n_dials++;
    return 0;
}

struct chat_link *chat_link_new(struct env *env, struct env_stream *socket, uint32_t frame_max,
                                const struct chat_link_events *events)
{
    (void)env;
    (void)frame_max;
    other_end = *events;
    return (struct chat_link *)socket;
}

void chat_link_start(struct chat_link *s, const uint8_t *early, size_t n)
{
    (void)s;
    (void)early;
    (void)n;
}

void chat_link_put(struct chat_link *s, const struct chat_link_message *m)
{
    (void)s;
    n_pings += m->type == CHAT_LINK_PING;
}

void chat_link_close(struct chat_link *s)
{
    (void)s;
}

void upstream_partition_key(uint32_t partition, char ret_key[UPSTREAM_PARTITION_KEY_SIZE])
{
    (void)partition;
    ret_key[0] = '\0';
}

int upstream_choose(struct upstream *u, const char *key, struct upstream_hop *ret_hop)
{
    (void)u;
    (void)key;
    *ret_hop = (struct upstream_hop){.id = chosen_id, .is_home = is_home};
    return 0;
}

void upstream_failed(struct upstream *u, const struct upstream_hop *hop)
{
    (void)u;
    chosen_id = hop->id + 1;
}

void upstream_hop_add_link_header(const struct upstream *u, struct upstream_hop *hop)
{
    (void)u;
    (void)hop;
}

struct http_call_options upstream_request(const struct upstream_hop *hop, const char *path,
                                          uint32_t timeout_ms, size_t response_max)
{
    (void)hop;
    return (struct http_call_options){
        .path = path, .timeout_ms = timeout_ms, .response_max = response_max};
}

/* --- Tests --- */

static void ignore(void *data)
{
    (void)data;
}

/* Returns the number of pings. */
static unsigned run_ticks(unsigned n, bool has_requests)
{
    unsigned total = 0;
    for (unsigned i = 0; i < n; i++) {
        clock_ms += UPLINK_TICK_MS;
        n_pings = 0;
        uplink_tick(&uplink, has_requests);
        total += n_pings;
        if (n_pings > 0 && answers) {
            other_end.message(other_end.data, &(struct chat_link_message){.type = CHAT_LINK_PONG});
        }
    }
    return total;
}

/* The link has just answered a ping afterwards, and the clock is at a multiple of all periods. */
static void open_link(bool to_home)
{
    static uint64_t socket;
    const struct uplink_events events = {.connected = ignore, .lost = ignore};
    is_home = to_home;
    answers = true;
    clock_ms = 0;
    uplink_init(&uplink, NULL, NULL, to_home ? 0 : UPLINK_ANY_NODE, &events);
    uplink_connect(&uplink);
    on_dialled(&uplink, 101, (struct env_stream *)&socket, NULL, 0);
    (void)run_ticks(8, false);
    n_dials = 0;
}

static void relay__pings_five_times_a_second(void **state)
{
    (void)state;
    open_link(false);
    assert_int_equal(run_ticks(80, false), 40);
    assert_int_equal(n_dials, 0);
}

static void node__pings_less_often_without_requests(void **state)
{
    (void)state;
    open_link(true);
    assert_int_equal(run_ticks(80, false), 10);
    assert_int_equal(run_ticks(80, true), 40);
    assert_int_equal(n_dials, 0);
}

static void node__leaves_a_silent_home_after_a_request(void **state)
{
    (void)state;
    open_link(true);
    answers = false;
    (void)run_ticks(ANSWER_TICKS - 1, true);
    assert_int_equal(n_dials, 0);
    (void)run_ticks(1, true);
    assert_int_equal(n_dials, 1);
}

static void node__leaves_a_silent_home_without_requests(void **state)
{
    (void)state;
    open_link(true);
    answers = false;
    assert_int_equal(run_ticks(8, false), 1);
    (void)run_ticks(ANSWER_TICKS - 2, false);
    assert_int_equal(n_dials, 0);
    (void)run_ticks(1, false);
    assert_int_equal(n_dials, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(relay__pings_five_times_a_second),
        cmocka_unit_test(node__pings_less_often_without_requests),
        cmocka_unit_test(node__leaves_a_silent_home_after_a_request),
        cmocka_unit_test(node__leaves_a_silent_home_without_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
