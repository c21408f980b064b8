/* Three nodes with detours. A client on n1 exchanges messages with the broker's port of n2. It
 * connects again after an error, but has no timeout of its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#include "../../nomem.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "network.h"
#include "nodes/detour/monitor.h"
#include "nodes/detour/protocol.h"
#include "nodes/detour/server.h"
#include "nodes/detour/sockets.h"
#include "nodes/detour/tunnel.h"

#define HTTP_PORT     8080
#define BROKER_PORT   7102
#define MESSAGE_BYTES 2000
#define DETOUR_MS     3000

static struct node {
    struct config config;
    struct detour_table *table;
    struct detour_sockets *sockets;
    struct detour_monitor *monitor;
    struct detour_server *server;
    struct http_server *http;
    bool is_old;         /* it runs 0.4 */
    unsigned n_probes;   /* of its HTTP port */
    bool holds_response; /* to the next probe, until the network is healed */
} nodes[NETWORK_HOSTS + 1];

static struct client {
    struct env_stream *stream;
    bool is_connected;
    size_t message_bytes, n_sent, n_received;
    unsigned n_errors;
} client;

static struct env_listener *broker;
static struct env_stream *accepted; /* the broker's latest connection */
static bool is_broker_busy;         /* it accepts connections, but does not respond */
static size_t largest_read;         /* of the broker */
static unsigned countdown;

static bool allocation_fails(void)
{
    return !network.is_allocating && countdown > 0 && --countdown == 0;
}

/* --- The broker echoes what the client sends --- */

static void on_broker_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    const struct iovec iov = {(void *)(uintptr_t)data, n};
    largest_read = MAX(largest_read, n);
    if (status != 0 || (!is_broker_busy && env_stream_try_send(stream, &iov, 1) < 0)) {
        env_stream_close(stream, NULL, NULL);
    }
}

static void on_accept(struct env_listener *listener, struct env_stream *stream)
{
    (void)listener;
    accepted = stream;
    env_stream_read_start(stream, on_broker_read);
}

static void client_close(void)
{
    if (client.stream != NULL) {
        env_stream_close(client.stream, NULL, NULL);
    }
    client =
        (struct client){.message_bytes = client.message_bytes, .n_errors = client.n_errors + 1};
}

static void on_client_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    (void)stream;
    for (size_t i = 0; i < n; i++) {
        if (data[i] != client.n_received++ % 251) {
            fail_msg("byte %zu is wrong", client.n_received);
        }
    }
    if (status != 0) {
        client_close();
    }
}

static void on_connected(struct env_stream *stream, int status)
{
    if (status != 0) {
        client_close();
        return;
    }
    client.is_connected = true;
    env_stream_read_start(stream, on_client_read);
}

static void client_send(size_t n)
{
    uint8_t message[MESSAGE_BYTES];
    for (size_t i = 0; i < n; i++) {
        message[i] = (uint8_t)(client.n_sent++ % 251);
    }
    (void)env_stream_try_send(client.stream, &(struct iovec){message, n}, 1);
}

static void run(unsigned ms)
{
    for (unsigned at = 0; at < ms; at += 100) {
        if (client.stream == NULL) {
            (void)env_connect(detour_sockets_env(nodes[1].sockets), "10.0.0.2", BROKER_PORT,
                              on_connected, NULL, &client.stream, NULL);
        } else if (client.is_connected) {
            client_send(client.message_bytes);
        }
        network_run(100);
    }
}

/* --- The nodes --- */

static void serve_probe(struct node *node, struct http_exchange *ex)
{
    node->n_probes++;
    if (node->holds_response) {
        node->holds_response = false;
        network.rules[node - nodes][1] = (struct rule){RULE_DROP_LARGE, .port = HTTP_PORT};
    }
    detour_serve_probe(node->server, ex);
}

static void on_request(void *data, struct http_exchange *ex)
{
    struct node *node = data;
    assert_string_equal(http_header(ex, "X-Weir-Secret"), "secret");
    if (node->is_old) {
        http_respond_text(ex, 404, "not found");
    } else if (strcmp(http_path(ex), DETOUR_PROBE_PATH) == 0) {
        serve_probe(node, ex);
    } else if (strcmp(http_path(ex), DETOUR_OFFER_PATH) == 0) {
        detour_serve_offer(node->server, ex);
    } else {
        detour_serve_tunnel(node->server, ex);
    }
}

static void node_start(unsigned id)
{
    struct node *n = &nodes[id];
    struct env *env = &network.clock.base, *host = &network.hosts[id];
    *n = (struct node){.config = {.n_nodes = NETWORK_HOSTS, .secret = "secret"}};
    (void)snprintf(n->config.node_name, CONFIG_NAME_MAX, "n%u", id);
    n->table = detour_table_new(&n->config);
    for (unsigned i = 1; i <= NETWORK_HOSTS; i++) {
        struct config_node *line = &n->config.nodes[i - 1];
        *line = (struct config_node){.id = i, .http.port = HTTP_PORT};
        (void)snprintf(line->name, sizeof(line->name), "n%u", i);
        (void)snprintf(line->http.host, sizeof(line->http.host), "10.0.0.%u", i);
        line->broker = line->http;
        line->broker.port = BROKER_PORT;
        detour_table_list(n->table, DETOUR_FROM_FRONT, line);
    }
    detour_table_end_list(n->table, DETOUR_FROM_FRONT);
    assert_int_equal(detour_sockets_new(env, host, n->table, &n->sockets, NULL), 0);
    n->monitor = detour_monitor_new(env, n->sockets, n->table);
    n->server = detour_server_new(env, host, n->table);
    const struct http_route route = {
        .method = "GET", .path = "/", .prefix = true, .handler = on_request, .data = n};
    assert_int_equal(http_server_new_over(env, host, "", HTTP_PORT, &n->http, NULL), 0);
    assert_int_equal(http_server_route(n->http, &route), 0);
}

static void heal(void)
{
    memset(network.rules, 0, sizeof(network.rules));
}

static int setup(void **state)
{
    (void)state;
    network_open();
    for (unsigned id = 1; id <= NETWORK_HOSTS; id++) {
        node_start(id);
    }
    assert_int_equal(env_listen(&network.hosts[2], "", BROKER_PORT, on_accept, NULL, &broker, NULL),
                     0);
    client = (struct client){.message_bytes = MESSAGE_BYTES};
    is_broker_busy = false;
    run(500);
    return 0;
}

static void on_http_closed(void *data)
{
    struct node *n = data;
    detour_monitor_free(n->monitor);
    detour_server_free(n->server);
    detour_sockets_free(n->sockets);
    detour_table_free(n->table);
}

static int teardown(void **state)
{
    (void)state;
    client_close();
    env_listener_close(broker);
    for (unsigned id = 1; id <= NETWORK_HOSTS; id++) {
        http_server_close(nodes[id].http, on_http_closed, &nodes[id]);
    }
    heal();
    network_run(1000);
    network_close();
    return 0;
}

/* --- Checks --- */

static void print_link(void *out, const struct bad_link *bad)
{
    (void)snprintf(out, 256, "%s:%u %s", bad->peer, bad->port, bad->state);
}

static const char *report(void)
{
    static char text[256];
    text[0] = '\0';
    detour_monitor_each_bad_link(nodes[1].monitor, print_link, text);
    return text;
}

static bool client_is_served(void)
{
    return client.n_sent > 0 && client.n_received == client.n_sent;
}

static bool metrics_have(const char *text)
{
    struct bytes out = {.max = 1U << 20};
    metrics_render(&out);
    bool found = memmem(out.data, out.len, text, strlen(text)) != NULL;
    bytes_close(&out);
    return found;
}

static void set_rule(unsigned a, unsigned b, struct rule rule)
{
    network.rules[a][b] = network.rules[b][a] = rule;
}

static void cut(unsigned a, unsigned b)
{
    set_rule(a, b, (struct rule){.action = RULE_DROP});
}

static void delay_next_probe(unsigned ms)
{
    nodes[2].holds_response = true;
    while (nodes[2].holds_response) {
        network_run(10);
    }
    network_run(ms);
    heal();
}

/* The detour begins in time, stays while the fault lasts, and ends after it. */
static void expect_detour(const char *expected)
{
    run(DETOUR_MS);
    assert_string_equal(report(), expected);
    assert_true(client_is_served());
    assert_true(metrics_have("weir_link_bad{peer=\"n2\"} 1"));
    run(30000);
    assert_int_equal(client.n_errors, 1);
    heal();
    run(12000);
    assert_string_equal(report(), "");
    assert_true(client_is_served());
    assert_true(metrics_have("weir_link_bad{peer=\"n2\"} 0"));
    assert_non_null(strstr(env_stream_peer(accepted), "10.0.0.1:"));
}

/* --- Tests --- */

static void good_link__keeps_its_connections(void **state)
{
    (void)state;
    run(6000);
    network.n_connects = 0;
    run(50000);
    assert_true(client_is_served());
    assert_int_equal(network.n_connects, 0);
}

static void cut_link__is_detoured(void **state)
{
    (void)state;
    cut(1, 2);
    expect_detour("n2:8080 unreachable, detoured via n3");
}

static void one_way_cut__is_detoured(void **state)
{
    (void)state;
    network.rules[2][1].action = RULE_DROP;
    expect_detour("n2:8080 unreachable, detoured via n3");
}

static void rejecting_firewall__is_detoured(void **state)
{
    (void)state;
    network.rules[1][2].action = RULE_REJECT;
    expect_detour("n2:8080 unreachable, detoured via n3");
}

static void port_blocked_for_all__is_reached_through_http(void **state)
{
    (void)state;
    network.rules[1][2] = network.rules[3][2] = (struct rule){RULE_DROP, .port = BROKER_PORT};
    expect_detour("n2:7102 unreachable, detoured via port 8080");
}

static void large_responses_lost__are_detoured(void **state)
{
    (void)state;
    network.rules[2][1].action = RULE_DROP_LARGE;
    expect_detour("n2:8080 loses large packets, detoured via n3");
}

static void large_packets_lost_on_all_links__become_small(void **state)
{
    (void)state;
    set_rule(1, 2, (struct rule){.action = RULE_DROP_LARGE});
    set_rule(1, 3, (struct rule){.action = RULE_DROP_LARGE});
    expect_detour("n2:8080 loses large packets, small packets are used");
}

static void large_packets_lost__are_noticed_without_traffic(void **state)
{
    (void)state;
    client.message_bytes = 1;
    network.rules[1][2].action = RULE_DROP_LARGE;
    run(7000);
    assert_string_equal(report(), "n2:8080 loses large packets, detoured via n3");
}

static void large_requests_lost_at_one_port__are_detoured(void **state)
{
    (void)state;
    network.rules[1][2] = (struct rule){RULE_DROP_LARGE, .port = BROKER_PORT};
    expect_detour("n2:7102 unreachable, detoured via port 8080");
}

static void large_responses_lost_at_one_port__are_detoured(void **state)
{
    (void)state;
    network.rules[2][1] = (struct rule){RULE_DROP_LARGE, .port = BROKER_PORT};
    expect_detour("n2:7102 unreachable, detoured via port 8080");
}

/* A peer that receives nothing goes on sending, and then closes the connection. */
static void closed_connection__causes_a_probe_of_its_port(void **state)
{
    (void)state;
    client.message_bytes = 1;
    network.rules[1][2] = (struct rule){RULE_DROP_LARGE, .port = BROKER_PORT};
    run(10000);
    assert_string_equal(report(), "");
    env_stream_close(accepted, NULL, NULL);
    run(DETOUR_MS);
    assert_string_equal(report(), "n2:7102 unreachable, detoured via port 8080");
}

static void busy_log__is_no_bad_link(void **state)
{
    (void)state;
    is_broker_busy = true;
    network.n_connects = 0;
    run(40000);
    assert_in_range(network.n_connects, 1, 50);
    assert_string_equal(report(), "");
    assert_int_equal(client.n_errors, 0);
}

static void slow_link__is_detoured(void **state)
{
    (void)state;
    set_rule(1, 2, (struct rule){.period_ms = 900});
    run(20000);
    assert_non_null(strstr(report(), "detoured via n3"));
    assert_true(client_is_served());
}

/* Each probe still passes before its search has ended. */
static void lossy_link__is_detoured_and_needs_more_passes(void **state)
{
    (void)state;
    run(6000);
    set_rule(1, 2, (struct rule){.period_ms = 370});
    run(8000);
    assert_string_equal(report(), "n2:8080 loses or delays packets, detoured via n3");
    heal();
    run(20000);
    assert_string_not_equal(report(), "");
    run(15000);
    assert_string_equal(report(), "");
}

/* The response is as late as a retransmission makes it, and no search has begun. */
static void one_slow_probe__causes_rechecks_but_no_detour(void **state)
{
    (void)state;
    run(20000);
    delay_next_probe(200);
    nodes[2].n_probes = 0;
    run(4000);
    assert_int_equal(nodes[2].n_probes, 12);
    run(10000);
    assert_in_range(nodes[2].n_probes, 13, 14);
    assert_int_equal(client.n_errors, 0);
}

/* No probe fails, but some take as long as a retransmission. */
static void direct_path_with_late_probes__is_not_used_again(void **state)
{
    (void)state;
    run(6000);
    cut(1, 2);
    run(5000);
    heal();
    network.rules[2][1].period_ms = 430;
    run(60000);
    assert_string_equal(report(), "n2:8080 loses or delays packets, detoured via n3");
    assert_int_equal(client.n_errors, 1);
}

/* Only the tunnel with small packets overtakes the probes, and it uses the same link. */
static void lossy_link__is_not_left_for_itself(void **state)
{
    (void)state;
    nodes[3].is_old = true;
    run(6000);
    delay_next_probe(200);
    run(2000);
    delay_next_probe(800);
    run(1000);
    assert_string_equal(report(), "");
}

static void equally_slow_links__get_no_detour(void **state)
{
    (void)state;
    set_rule(1, 2, (struct rule){.period_ms = 400});
    set_rule(3, 2, (struct rule){.period_ms = 400});
    run(10000);
    network.n_connects = 0;
    run(45000);
    assert_int_equal(network.n_connects, 0);
    assert_int_equal(client.n_errors, 0);
}

static void silent_node__gets_no_detour_whenever_it_returns(void **state)
{
    (void)state;
    for (unsigned ms = 1000; ms < 9000; ms += 300) {
        cut(1, 2);
        cut(3, 2);
        run(ms);
        assert_string_equal(report(), "");
        heal();
        run(4000);
    }
    assert_int_equal(client.n_errors, 0);
}

static void silent_node__causes_few_connections(void **state)
{
    (void)state;
    cut(1, 2);
    cut(3, 2);
    run(60000);
    assert_in_range(network.n_connects, 1, 150);
    assert_string_equal(report(), "");
}

static void node_that_accepts_nothing__is_reached_in_reverse(void **state)
{
    (void)state;
    run(130000); /* its offer has been renewed */
    network.rules[1][2].action = network.rules[3][2].action = RULE_DROP_INCOMING;
    expect_detour("n2:8080 unreachable, detoured via its outgoing connections");
}

static void http_port_blocked_for_all__is_reported(void **state)
{
    (void)state;
    network.rules[1][2] = network.rules[3][2] = (struct rule){RULE_DROP, .port = HTTP_PORT};
    run(25000);
    assert_string_equal(report(), "n2:8080 unreachable, no detour works");
    heal();
    run(5000);
    assert_string_equal(report(), "");
    assert_int_equal(client.n_errors, 0);
}

static void failed_detour__is_left_at_once(void **state)
{
    (void)state;
    cut(1, 2);
    run(10000);
    heal();
    cut(1, 3);
    run(DETOUR_MS);
    assert_true(client_is_served());
    assert_string_equal(report(), "");
}

static void failed_detour__does_not_return_to_a_blocked_port(void **state)
{
    (void)state;
    cut(1, 2);
    run(5000);
    client_close();
    network_run(2000);
    set_rule(1, 2, (struct rule){RULE_DROP, .port = BROKER_PORT});
    cut(1, 3);
    network_run(15000);
    assert_string_not_equal(report(), "");
}

static void slow_connects__do_not_keep_a_detour(void **state)
{
    (void)state;
    cut(1, 2);
    run(5000);
    set_rule(1, 2, (struct rule){.port = BROKER_PORT, .period_ms = 700, .spares_data = true});
    run(15000);
    assert_string_equal(report(), "");
}

static void flapping_link__keeps_its_detour(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 6; i++) {
        cut(1, 2);
        run(5000);
        heal();
        run(15000);
    }
    assert_int_equal(client.n_errors, 3);
    assert_string_equal(report(), "n2:8080 loses or delays packets, detoured via n3");
}

static void waiting_connect__follows_the_detour(void **state)
{
    (void)state;
    client_close();
    cut(1, 2);
    expect_detour("n2:8080 unreachable, detoured via n3");
}

static void released_target__is_reached(void **state)
{
    (void)state;
    nodes[2].is_old = true;
    run(12000);
    cut(1, 2);
    expect_detour("n2:8080 unreachable, detoured via n3");
}

static void released_target__gets_no_probe_of_its_log(void **state)
{
    (void)state;
    nodes[2].is_old = true;
    client.message_bytes = 1;
    largest_read = 0;
    network.rules[1][2] = (struct rule){RULE_DROP, .port = BROKER_PORT};
    run(DETOUR_MS);
    heal();
    run(15000);
    assert_in_range(largest_read, 1, MESSAGE_BYTES);
}

static void released_third_node__is_not_used(void **state)
{
    (void)state;
    nodes[3].is_old = true;
    cut(1, 2);
    run(10000);
    assert_int_equal(client.n_errors, 0);
}

static void tunnel__holds_little_for_a_slow_reader(void **state)
{
    (void)state;
    cut(1, 2);
    run(DETOUR_MS);
    env_stream_read_stop(accepted);
    for (unsigned i = 0; i < 1000; i++) {
        client_send(MESSAGE_BYTES);
    }
    network_run(500);
    assert_true(env_stream_queued_bytes(client.stream) > 800 * MESSAGE_BYTES);
    env_stream_read_start(accepted, on_broker_read);
    network_run(2000);
    assert_true(client_is_served());
}

static void count_connection(struct env_stream *stream, int status)
{
    *(unsigned *)env_stream_data(stream) += status == 0;
}

static void tunnels__are_limited_and_free_their_places(void **state)
{
    enum { ATTEMPTS = TUNNELS_MAX + 64, AT_ONCE = 32 };
    static struct env_stream *streams[ATTEMPTS];
    unsigned n_connected = 0;
    (void)state;
    cut(1, 2);
    run(DETOUR_MS);
    for (unsigned i = 0; i < ATTEMPTS; i++) {
        assert_int_equal(env_connect(detour_sockets_env(nodes[1].sockets), "10.0.0.2", BROKER_PORT,
                                     count_connection, &n_connected, &streams[i], NULL),
                         0);
        if (i % AT_ONCE == AT_ONCE - 1) {
            run(100);
        }
    }
    assert_in_range(n_connected, TUNNELS_MAX - AT_ONCE, TUNNELS_MAX);
    assert_true(client_is_served());
    for (unsigned i = 0; i < ATTEMPTS; i++) {
        env_stream_close(streams[i], NULL, NULL);
    }
    client_close();
    run(DETOUR_MS);
    assert_true(client_is_served());
}

static void on_status(void *data, int status, struct http_body *body)
{
    (void)body;
    *(int *)data = status;
}

static void tunnel__leads_only_to_ports_of_nodes(void **state)
{
    static const struct {
        const char *path;
        int status;
    } cases[] = {
        {DETOUR_TUNNEL_PATH "?host=10.0.0.2&port=22", 403},
        {DETOUR_TUNNEL_PATH "?host=10.0.0.9&port=8080", 403},
        {DETOUR_TUNNEL_PATH "?host=&port=0", 403},
        {DETOUR_TUNNEL_PATH "?host=10.0.0.2&port=73616", 400},
        {DETOUR_TUNNEL_PATH "?port=8080", 400},
        {DETOUR_TUNNEL_PATH "?host=10.0.0.2&port=8080&listener=256", 400},
        {DETOUR_OFFER_PATH "?host=10.0.0.2&port=8080", 400},
        {DETOUR_TUNNEL_PATH "?host=10.0.0.2&port=7102", 400}, /* without Upgrade */
        {DETOUR_TUNNEL_PATH "?host=10.0.0.1&port=7102", DETOUR_TUNNEL_REFUSED},
    };
    struct http_client *http = NULL;
    (void)state;
    assert_int_equal(http_client_new_over(&network.clock.base, &network.hosts[1], &http, NULL), 0);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct http_call_options request = {"GET",         "10.0.0.3", HTTP_PORT,
                                                  cases[i].path, "secret",   .response_max = 1024};
        int status = 0;
        assert_int_equal(http_call(http, &request, on_status, &status, NULL, NULL), 0);
        run(200);
        assert_int_equal(status, cases[i].status);
    }
    http_client_free(http);
}

static void stop__works_at_any_moment(void **state)
{
    for (unsigned ms = 0; ms < 1500; ms += 20) {
        cut(1, 2);
        run(1000);
        network_run(ms);
        (void)teardown(state);
        (void)setup(state);
    }
}

static void failed_allocation__only_delays_the_detour(void **state)
{
    bool has_failed = true;
    for (unsigned nth = 1; has_failed; nth++) {
        client.message_bytes = 1;
        network.rules[1][2].action = network.rules[3][2].action = RULE_DROP_INCOMING;
        countdown = nth;
        run(DETOUR_MS);
        has_failed = countdown == 0;
        countdown = 0;
        run(9000);
        assert_true(client_is_served());
        (void)teardown(state);
        (void)setup(state);
    }
}

static void note_closed(void *is_closed)
{
    *(bool *)is_closed = true;
}

static void stream_without_its_tunnel__closes_without_another_turn(void **state)
{
    (void)state;
    struct detour_sockets *sockets;
    struct detour_fixed_path through_n3;
    struct env_stream *stream;
    bool is_closed = false;
    assert_int_equal(
        detour_sockets_new(&network.clock.base, &network.hosts[1], nodes[1].table, &sockets, NULL),
        0);
    detour_fixed_path_init(&through_n3, sockets, (struct detour_path){.via = 3});
    assert_int_equal(
        env_connect(&through_n3.env, "10.0.0.2", BROKER_PORT, on_connected, NULL, &stream, NULL),
        0);
    env_stream_close(stream, note_closed, &is_closed);
    detour_sockets_free(sockets);
    assert_true(is_closed);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(good_link__keeps_its_connections),
        TEST(cut_link__is_detoured),
        TEST(one_way_cut__is_detoured),
        TEST(rejecting_firewall__is_detoured),
        TEST(port_blocked_for_all__is_reached_through_http),
        TEST(large_responses_lost__are_detoured),
        TEST(large_packets_lost_on_all_links__become_small),
        TEST(large_packets_lost__are_noticed_without_traffic),
        TEST(large_requests_lost_at_one_port__are_detoured),
        TEST(large_responses_lost_at_one_port__are_detoured),
        TEST(closed_connection__causes_a_probe_of_its_port),
        TEST(busy_log__is_no_bad_link),
        TEST(slow_link__is_detoured),
        TEST(lossy_link__is_detoured_and_needs_more_passes),
        TEST(one_slow_probe__causes_rechecks_but_no_detour),
        TEST(direct_path_with_late_probes__is_not_used_again),
        TEST(lossy_link__is_not_left_for_itself),
        TEST(equally_slow_links__get_no_detour),
        TEST(silent_node__gets_no_detour_whenever_it_returns),
        TEST(silent_node__causes_few_connections),
        TEST(node_that_accepts_nothing__is_reached_in_reverse),
        TEST(http_port_blocked_for_all__is_reported),
        TEST(failed_detour__is_left_at_once),
        TEST(failed_detour__does_not_return_to_a_blocked_port),
        TEST(slow_connects__do_not_keep_a_detour),
        TEST(flapping_link__keeps_its_detour),
        TEST(waiting_connect__follows_the_detour),
        TEST(released_target__is_reached),
        TEST(released_target__gets_no_probe_of_its_log),
        TEST(released_third_node__is_not_used),
        TEST(tunnel__holds_little_for_a_slow_reader),
        TEST(tunnels__are_limited_and_free_their_places),
        TEST(tunnel__leads_only_to_ports_of_nodes),
        TEST(stop__works_at_any_moment),
        TEST(stream_without_its_tunnel__closes_without_another_turn),
        TEST(failed_allocation__only_delays_the_detour),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
