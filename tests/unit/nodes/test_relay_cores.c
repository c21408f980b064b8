/* Serving processes: who gets a connection, who fetches a key, and the sum of their metrics. */
#include <arpa/inet.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/env_loop.h"
#include "nodes/relay/cores/balance.h"
#include "nodes/relay/cores/metrics_sum.h"
#include "nodes/relay/cores/rescue.h"
#include "nodes/upstream/siblings.h"

#define N_PROCESSES 4
#define NOW_NS      5000000000U

static void balance__chooses_the_least_busy_process_that_runs(void **state)
{
    static struct shared shared = {.n_processes = 3};
    (void)state;
    for (int row = 0; row < 6; row += 2) {
        shared.slots[row / 2].row = row;
        shared.rows[row].alive_ns = NOW_NS;
        shared.rows[row].n_connections = 10;
    }
    assert_int_equal(balance_choose(&shared, 2, NOW_NS), 1);
    shared.rows[0].n_connections = 9;
    shared.rows[4].n_connections = 5;
    assert_int_equal(balance_choose(&shared, 2, NOW_NS), 2);
    shared.slots[2].n_in_transit = 5;
    assert_int_equal(balance_choose(&shared, 2, NOW_NS), 0);
    shared.rows[0].alive_ns = 0;
    assert_int_equal(balance_choose(&shared, 2, NOW_NS), 1);
    shared.rows[0].alive_ns = NOW_NS;
    shared.slots[0].row = SHARED_NO_ROW;
    assert_int_equal(balance_choose(&shared, 2, NOW_NS), 1);
}

static bool has_input(int fd, int timeout_ms)
{
    struct pollfd input = {.fd = fd, .events = POLLIN};
    return poll(&input, 1, timeout_ms) == 1;
}

/* Returns the client's socket when the connection waits in the listening one. */
static int connect_to(int listening_fd)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(shared_port_of(listening_fd)),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_true(fd >= 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_true(has_input(listening_fd, -1));
    return fd;
}

static void rescue__passes_on_what_waits_for_a_silent_process(void **state)
{
    static struct shared shared = {.n_processes = 2};
    static struct sockets sockets = {.n_queues = 2, .ports = {{.n = 2}}};
    int *listening = sockets.ports[0].fds;
    (void)state;
    for (size_t i = 0; i < 2; i++) { /* a port for each, so that the test chooses the process */
        assert_int_equal(shared_port_open("127.0.0.1", 0, 1, &listening[i], NULL), 0);
        assert_int_equal(shared_ports_queue_open(sockets.queues[i], NULL), 0);
        shared.slots[i].row = (int32_t)(2 * i);
        shared.rows[2 * i].alive_ns = NOW_NS;
    }
    int client = connect_to(listening[1]);
    uint64_t usual_us = rescue_connections(&shared, &sockets, NOW_NS);
    (void)rescue_connections(&shared, &sockets, 2ULL * NOW_NS); /* both are silent */
    assert_true(has_input(listening[1], 0));

    shared.rows[2].alive_ns = 0;
    assert_true(rescue_connections(&shared, &sockets, NOW_NS) < usual_us);
    assert_false(has_input(listening[1], 0));
    assert_true(has_input(sockets.queues[0][0], 0));

    shared.rows[0].alive_ns = 0;
    shared.rows[2].alive_ns = NOW_NS;
    (void)rescue_connections(&shared, &sockets, NOW_NS);
    assert_false(has_input(sockets.queues[0][0], 0));
    assert_int_equal(shared.slots[0].n_in_transit, 0);
    assert_int_equal(shared.slots[1].n_in_transit, 1);
    assert_false(has_input(client, 0)); /* it is still open */
    (void)close(client);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(
            close(listening[i]) | close(sockets.queues[i][0]) | close(sockets.queues[i][1]), 0);
    }
}

static void assert_sum(enum metrics_sum_kinds kinds, const char *expected)
{
    static const char text[] = "# HELP a_total A.\n# TYPE a_total counter\n"
                               "a_total{b=\"c d\"} 4000000000000\n"
                               "# HELP open O.\n# TYPE open gauge\nopen 3\n"
                               "# HELP b_info B.\n# TYPE b_info gauge\nb_info 1\n"
                               "# HELP t_seconds T.\n# TYPE t_seconds histogram\n"
                               "t_seconds_sum 0.100000\n";
    json_t *sum = json_object();
    struct bytes out;
    bytes_init(&out, 1024);
    sum = metrics_sum_add(sum, (const uint8_t *)text, strlen(text), METRICS_ALL);
    sum = metrics_sum_add(sum, (const uint8_t *)text, strlen(text), kinds);
    metrics_sum_render(sum, &out);
    bytes_put_u8(&out, 0);
    assert_non_null(strstr((const char *)out.data, expected));
    bytes_close(&out);
    json_decref(sum);
}

static void metrics_sum__adds_what_can_be_added(void **state)
{
    (void)state;
    assert_sum(METRICS_ALL, "# TYPE a_total counter\na_total{b=\"c d\"} 8000000000000\n# HELP");
    assert_sum(METRICS_ALL, "\nopen 6\n");
    assert_sum(METRICS_ALL, "\nb_info 1\n");
    assert_sum(METRICS_ALL, "\nt_seconds_sum 0.2\n");
    assert_sum(METRICS_WITHOUT_GAUGES, "\nopen 3\n");
    assert_sum(METRICS_WITHOUT_GAUGES, "\nt_seconds_sum 0.2\n");
}

static bool is_down[N_PROCESSES];

static bool find(void *data, unsigned index, struct config_address *ret_address)
{
    (void)data;
    (void)snprintf(ret_address->host, sizeof(ret_address->host), "/%u", index);
    return !is_down[index];
}

/* The process that fetches the key for the process `index`. */
static unsigned fetcher(struct upstream *u, unsigned index, struct upstream_hop *ret_hop)
{
    const struct upstream_process process = {.index = index, .count = N_PROCESSES, .find = find};
    upstream_process_set(&process);
    assert_int_equal(upstream_choose(u, "river", ret_hop), 0);
    return ret_hop->kind == UPSTREAM_SIBLING ? (unsigned)(ret_hop->at.host[1] - '0') : index;
}

static void siblings__agree_on_one_process_that_runs(void **state)
{
    static const struct config config = {.relay_cluster = "http://127.0.0.1:1", .relay_token = "t"};
    struct env_loop *loop = NULL;
    struct upstream *u = NULL;
    struct upstream_hop hop;
    (void)state;
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    assert_int_equal(upstream_new(env_loop_env(loop), &config, &u, NULL), 0);
    unsigned owner = fetcher(u, 0, &hop);
    unsigned other = (owner + 1) % N_PROCESSES;
    for (unsigned i = 0; i < N_PROCESSES; i++) {
        assert_int_equal(fetcher(u, i, &hop), owner);
    }
    is_down[owner] = true;
    unsigned next = fetcher(u, other, &hop);
    assert_int_not_equal(next, owner);
    assert_int_equal(fetcher(u, next, &hop), next);

    is_down[owner] = false;
    assert_int_equal(fetcher(u, other, &hop), owner);
    upstream_failed(u, &hop);
    assert_int_equal(fetcher(u, other, &hop), next);
    assert_int_equal(upstream_choose(u, NULL, &hop), 0);
    assert_int_equal(hop.kind, UPSTREAM_NODE);
    upstream_close(u);
    env_loop_free(loop);
    upstream_free(u);
}

// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's name
uint64_t __wrap_env_now_ns(struct env *e);
// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's name
uint64_t __wrap_env_now_ns(struct env *e)
{
    (void)e;
    return NOW_NS;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(balance__chooses_the_least_busy_process_that_runs),
        cmocka_unit_test(rescue__passes_on_what_waits_for_a_silent_process),
        cmocka_unit_test(metrics_sum__adds_what_can_be_added),
        cmocka_unit_test(siblings__agree_on_one_process_that_runs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
