/* The relay's end of the control link without a node: lease, missed purges, stamps, the list of
 * relays and damaged links. The clock moves only when a test moves it. */
#include "../../net/http/http_fixture.h"

#include "base/env_pair.h"
#include "base/logging.h"
#include "nodes/upstream/control/priv.h"
#include "nodes/upstream/drain.h"
#include "nodes/upstream/health.h"
#include "nodes/upstream/revocation.h"

#define SECOND_US INT64_C(1000000)

static const struct confirmation_lags no_lags;
static int64_t now_us;
static struct config config;
static struct upstream *upstream;
static struct control *control;
static struct upstream_listener listener;
static char events[256];
static struct control_figures figures;

// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's name
uint64_t __wrap_env_now_ns(struct env *e);
// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's name
uint64_t __wrap_env_now_ns(struct env *e)
{
    (void)e;
    return (uint64_t)now_us * 1000;
}

static void note(const char *event)
{
    size_t n = strlen(events);
    (void)snprintf(events + n, sizeof(events) - n, "%s ", event);
}

static void assert_events(const char *expected)
{
    assert_string_equal(events, expected);
    events[0] = '\0';
}

static void on_purge(void *data, const char *channel)
{
    (void)data;
    note(channel != NULL ? channel : "all");
}

static void on_lease(void *data, bool confirmed)
{
    (void)data;
    note(confirmed ? "begins" : "ends");
}

static void measure(void *data, struct control_figures *ret_figures)
{
    (void)data;
    *ret_figures = figures;
}

/* Its node is the test's server, which knows no relays. */
static int start(void **state)
{
    now_us = 100 * SECOND_US;
    events[0] = '\0';
    figures = (struct control_figures){0};
    (void)setup(state);
    (void)snprintf(config.relay_cluster, sizeof(config.relay_cluster), "http://127.0.0.1:%u",
                   http_server_port(server));
    (void)snprintf(config.relay_token, sizeof(config.relay_token), "token");
    assert_int_equal(upstream_new(env, &config, &upstream, NULL), 0);
    listener = (struct upstream_listener){.purge = on_purge, .lease = on_lease};
    upstream_listen(upstream, &listener);
    control = upstream_control(upstream);
    const struct control_options options = {
        .version = "1", .config = &config, .http = server, .measure = measure};
    assert_int_equal(control_start(control, &options, NULL), 0);
    return 0;
}

static int stop(void **state)
{
    upstream_close(upstream);
    (void)teardown(state);
    upstream_free(upstream);
    return 0;
}

static void lease__counts_from_the_confirmation(void **state)
{
    (void)state;
    assert_false(upstream_is_confirmed(upstream));
    lease_extend(control, now_us - CONFIRMATION_LEASE_US, &no_lags);
    assert_false(upstream_is_confirmed(upstream));
    lease_extend(control, now_us - 4 * SECOND_US, &no_lags);
    assert_events("begins ");
    now_us += 6 * SECOND_US - 1;
    assert_true(upstream_is_confirmed(upstream));
    now_us++;
    assert_false(upstream_is_confirmed(upstream));
    lease_extend(control, now_us,
                 &no_lags); /* its timer has not run, as after a pause of the process */
    assert_events("ends all begins ");
}

/* The error of the site's time after a renewal with these delays. */
static int64_t clock_error_ms(int64_t ahead_ms, int64_t up_ms, int64_t held_ms, int64_t down_ms)
{
    int64_t site_ms = 0;
    control->renewal_sent_us = now_us;
    now_us += (up_ms + held_ms) * 1000;
    json_int_t site_now_ms = now_us / 1000 + ahead_ms;
    json_t *lease = json_pack("{s:I, s:I}", "now_ms", site_now_ms, "held_ms", (json_int_t)held_ms);
    now_us += down_ms * 1000;
    control_measure_clock(control, lease);
    json_decref(lease);
    assert_true(control_site_time(control, &site_ms));
    return site_ms - now_us / 1000 - ahead_ms;
}

static void site_time__follows_the_fastest_recent_renewal(void **state)
{
    int64_t site_ms = 0;
    (void)state;
    control_measure_clock(control, NULL);
    assert_false(control_site_time(control, &site_ms));
    assert_int_equal(clock_error_ms(7000, 80, 200, 80), 0);
    assert_int_equal(clock_error_ms(7000, 80, 0, 900), 0);
    now_us += 20 * SECOND_US;
    assert_int_equal(clock_error_ms(9000, 90, 0, 90), 0);
}

static void welcome(const char *text)
{
    json_t *json = json_loads(text, 0, NULL);
    assert_int_equal(control_welcome(control, json), 0);
    json_decref(json);
}

static void new_link__applies_the_missed_purges_or_purges_all(void **state)
{
    (void)state;
    lease_extend(control, now_us, &no_lags);
    now_us += 2 * SECOND_US;
    welcome("{\"known_ms\": 9000, \"purges\": [{\"channel\": \"seen\", \"age_ms\": 2001},"
            "{\"channel\": \"missed\", \"age_ms\": 1999}]}");
    assert_events("begins missed ");
    welcome("{\"known_ms\": 1999, \"purges\": []}");
    assert_events("all ");
}

static void on_returning(void *data, bool has_files)
{
    (void)data;
    assert_false(has_files || upstream_covers_channel(upstream, "river"));
    note("returning");
}

static void extend_without_river(int64_t after_us)
{
    struct confirmation_lags lags = {.n_partitions = 8};
    confirmation_lags_set(&lags, scope_of_channel("river", 8), CONFIRMATION_LAG_MAX_US);
    now_us += after_us;
    lease_extend(control, now_us, &lags);
}

static void lagging_scope__loses_its_lease_alone_and_misses_no_purge(void **state)
{
    (void)state;
    listener.returning = on_returning;
    lease_extend(control, now_us, &no_lags);
    extend_without_river(6 * SECOND_US);
    assert_true(upstream_covers_channel(upstream, "river"));
    welcome("{\"known_ms\":15000,\"purges\":[{\"channel\":\"river\",\"age_ms\":5000}]}");
    assert_events("begins river ");
    extend_without_river(4 * SECOND_US);
    assert_false(upstream_covers_channel(upstream, "river"));
    assert_true(upstream_is_confirmed(upstream) && upstream_covers_channel(upstream, "harbour"));
    lease_extend(control, now_us, &no_lags);
    assert_events("returning ");
    assert_true(upstream_covers_channel(upstream, "river"));
}

static void welcome__sets_only_the_sites_options(void **state)
{
    (void)state;
    config.chat_sample_per_s = 20;
    welcome("{\"settings\": {\"chat.rate_ms\": \"7\", \"chat.sample_per_s\": \"0\","
            "\"relay.token\": \"other\", \"site.url\": \"https://a.example.org\"}}");
    assert_int_equal(config.chat_rate_ms, 7);
    assert_int_equal(config.chat_sample_per_s, 20);
    assert_string_equal(config.relay_token, "token");
    assert_string_equal(config.site_url, "https://a.example.org");
}

static void learned_nodes__are_used_when_the_given_ones_fail(void **state)
{
    struct upstream_hop hop;
    (void)state;
    welcome("{\"nodes\": [\"http://127.0.0.1:1\", 5, \"no/url\"]}");
    for (char key[2] = "a"; key[0] <= 'z'; key[0]++) {
        assert_int_equal(upstream_choose(upstream, key, &hop), 0);
        assert_int_equal(hop.at.port, http_server_port(server));
    }
    upstream_failed(upstream, &hop);
    assert_int_equal(upstream_choose(upstream, "a", &hop), 0);
    assert_int_equal(hop.at.port, 1);
}

static void hold_down__outlasts_the_recovery_of_a_hop(void **state)
{
    const struct http_route ready = {.method = "GET", .path = "/readyz", .handler = on_hello};
    struct upstream_hop hop;
    (void)state;
    assert_int_equal(http_server_route(server, &ready), 0);
    assert_int_equal(upstream_choose(upstream, "a", &hop), 0);
    health_hold_down(upstream, &hop, 3);
    assert_int_not_equal(health_failed_ns(upstream, hop.id), 0);
    RUN_UNTIL(health_failed_ns(upstream, hop.id) == 0);
    assert_true(health_is_held_down(upstream, hop.id));
    now_us += 3 * SECOND_US;
    assert_false(health_is_held_down(upstream, hop.id));
}

/* "": none. */
static const char *stamp_of(const char *key)
{
    static struct upstream_hop hop;
    assert_int_equal(upstream_choose(upstream, key, &hop), 0);
    const char *line = strstr(hop.headers, CONFIRMATION_STAMP_HEADER);
    return line != NULL ? line + strlen(CONFIRMATION_STAMP_HEADER ": ") : "";
}

static void pass_seconds(int n)
{
    for (int i = 0; i < n; i++) {
        now_us += SECOND_US;
        lease_extend(control, now_us, &no_lags);
    }
}

static void stamps__follow_a_purge_and_a_new_lease(void **state)
{
    (void)state;
    lease_extend(control, now_us, &no_lags);
    pass_seconds(1);
    assert_string_equal(stamp_of("river"), "1000\r\n");
    pass_seconds(9);
    assert_string_equal(stamp_of("river"), "");
    lease_purge(control, "river");
    pass_seconds(2);
    assert_string_equal(stamp_of("river"), "2000\r\n");
    assert_string_equal(stamp_of(NULL), "");
    pass_seconds(8);
    assert_string_equal(stamp_of("river"), "");
}

#define STAMPED(age_ms) "GET /hello HTTP/1.1\r\nHost: h\r\nX-Weir-Purged: " age_ms "\r\n\r\n"

static bool is_holding(void)
{
    return !list_empty(&control->confirmation.waiters);
}

static void stamped_request__waits_for_a_confirmation_after_the_purge(void **state)
{
    struct raw child;
    (void)state;
    hop_link_stop(&control->link); /* so that no node fails */
    lease_extend(control, now_us - SECOND_US, &no_lags);
    raw_open(&child);
    raw_expect(&child, STAMPED("1000"), "hello");

    raw_send(&child, STAMPED("500"));
    RUN_UNTIL(is_holding());
    lease_extend(control, now_us - SECOND_US / 2 - 1, &no_lags);
    assert_true(is_holding());
    lease_extend(control, now_us - SECOND_US / 2, &no_lags);
    RUN_UNTIL(count(&child, "hello") == 2);

    raw_send(&child, STAMPED("soon"));
    RUN_UNTIL(is_holding());
    now_us += CONFIRMATION_WAIT_US;
    confirmation_advance(&control->confirmation, CONFIRMATION_NEVER);
    RUN_UNTIL(count(&child, " 503 ") == 1);

    raw_send(&child, STAMPED("0"));
    RUN_UNTIL(is_holding());
    raw_close(&child);
    RUN_UNTIL(!is_holding());
}

static void stamped_request__is_refused_at_once_when_all_nodes_fail(void **state)
{
    struct raw child;
    (void)state;
    lease_extend(control, now_us - SECOND_US, &no_lags);
    RUN_UNTIL(control->link.failures > 0);
    raw_open(&child);
    raw_expect(&child, STAMPED("0"), " 503 ");
    raw_expect(&child, STAMPED("1000"), "hello");
    raw_close(&child);
}

/* --- Revocations --- */

static struct relay_entry region[] = {
    {.name = "other", .public_url = "http://127.0.0.1:1"},
    {.name = "self", .public_url = "http://127.0.0.1:2"},
};
static struct revocation revoked;

static void on_revoked(void *data, const struct revocation *revocation)
{
    (void)data;
    revoked = *revocation;
}

static void receive(enum link_type type, json_t *head)
{
    assert_int_equal(control_receive(control, &(struct link_message){.type = type, .head = head}),
                     0);
    json_decref(head);
}

static void join_region(void)
{
    config.relay_children = 1;
    control->self = region[1];
    listener.revoked = on_revoked;
    lease_extend(control, now_us, &no_lags);
    receive(LINK_RELAYS, relay_list_changes(NULL, &(struct relay_list){.entries = region, .n = 2}));
}

static bool goes_to_parent(const char *channel)
{
    struct upstream_hop hop;
    assert_int_equal(upstream_choose(upstream, channel, &hop), 0);
    return hop.kind == UPSTREAM_RELAY;
}

static unsigned count_channels(bool (*test)(const char *channel))
{
    unsigned n = 0;
    for (char channel[2] = "a"; channel[0] <= 'z'; channel[0]++) {
        n += test(channel);
    }
    return n;
}

static bool is_affected(const char *channel)
{
    return revocation_affects(&revoked, channel);
}

static void receive_revocation(const struct relay_entry *relay, bool is_above)
{
    receive(LINK_PURGE, json_pack("{s:s, s:o, s:b}", "channel", "", "revoked",
                                  relay_entry_json(relay), "above", is_above));
}

static void revocation__affects_only_channels_that_may_have_passed_that_relay(void **state)
{
    (void)state;
    join_region();
    pass_seconds(10);
    unsigned n_from_parent = count_channels(goes_to_parent);
    receive_revocation(&region[0], false);
    for (char channel[2] = "a"; channel[0] <= 'z'; channel[0]++) {
        assert_int_equal(is_affected(channel), goes_to_parent(channel));
        assert_string_equal(stamp_of(channel), "0\r\n");
    }
    receive_revocation(&(struct relay_entry){.name = "third"}, false);
    assert_in_range(count_channels(is_affected), 1, n_from_parent - 1);
    receive_revocation(&(struct relay_entry){.name = "far", .region = "above"}, true);
    assert_int_equal(count_channels(is_affected), n_from_parent);
    assert_events("begins ");
}

static void revocation__that_was_missed_suspends_the_old_list(void **state)
{
    (void)state;
    join_region();
    unsigned n_from_parent = count_channels(goes_to_parent);
    json_t *json = json_pack("{s:i, s:[{s:o}]}", "known_ms", 9000, "purges", "revoked",
                             relay_entry_json(&region[0]));
    assert_int_equal(control_welcome(control, json), 0);
    json_decref(json);
    assert_int_equal(count_channels(is_affected), n_from_parent);
    assert_int_equal(count_channels(goes_to_parent), 0);
    join_region();
    assert_int_equal(count_channels(goes_to_parent), n_from_parent);
}

/* --- The list --- */

static void list__sends_only_its_changes(void **state)
{
    enum { N = 700 };
    static struct relay_entry before[N];
    static struct relay_entry after[N];
    const struct relay_list old = {.entries = before, .n = N};
    const struct relay_list list = {.entries = after, .n = N};
    struct relay_list copy = {0};
    (void)state;
    for (unsigned i = 0; i < N; i++) {
        (void)snprintf(before[i].name, sizeof(before[i].name), "r%03u", i);
        after[i] = before[i];
    }
    after[5].load = 40;
    (void)snprintf(after[9].name, sizeof(after[9].name), "r009-new");
    json_t *whole = relay_list_changes(NULL, &old);
    json_t *changes = relay_list_changes(&old, &list);
    json_t *bad = json_loads("{\"gone\": [\"r001\"], \"relays\": [{\"name\": 5}]}", 0, NULL);
    assert_int_equal(json_array_size(json_object_get(changes, "relays")), 2);
    assert_int_equal(relay_list_apply(&copy, whole), 0);
    assert_int_equal(relay_list_apply(&copy, changes), 0);
    assert_int_equal(relay_list_apply(&copy, changes), 0);
    assert_int_equal(relay_list_apply(&copy, bad), WEIR_EPROTO);
    assert_true(relay_list_equal(&copy, &list));
    assert_int_equal(copy.generation, 2);
    assert_int_equal(relay_list_apply(&copy, whole), 0);
    assert_true(relay_list_equal(&copy, &old));
    relay_list_close(&copy);
    json_decref(whole);
    json_decref(changes);
    json_decref(bad);
}

/* --- Links --- */

static int link_status;

static int on_message(void *data, const struct link_message *message)
{
    (void)data;
    note(json_string_value(json_object_get(message->head, "channel")));
    return 0;
}

static int on_frame(void *data, const struct frame *frame)
{
    return link_receive(frame, on_message, data);
}

static void on_link_closed(void *data, int status)
{
    (void)data;
    link_status = status;
}

static struct frame_stream *link_with(const uint8_t *bytes, size_t n, struct env_stream **ret_other)
{
    const struct frame_stream_options handlers = {.frame_max = LINK_FRAME_MAX,
                                                  .unsent_max = LINK_UNSENT_MAX,
                                                  .frame = on_frame,
                                                  .broken = on_link_closed};
    struct env_stream *ends[2];
    link_status = 0;
    assert_int_equal(env_pair_new(env, ends), 0);
    *ret_other = ends[1];
    return frame_stream_open(env, ends[0], bytes, n, &handlers);
}

static void link_ends(struct frame_stream *link, struct env_stream *other, int status)
{
    RUN_UNTIL(link_status != 0);
    assert_int_equal(link_status, status);
    frame_stream_close(link);
    env_stream_close(other, NULL, NULL);
}

static void link__ends_at_damage_and_when_nobody_reads(void **state)
{
    struct env_stream *other = NULL;
    json_t *head = json_pack("{s:s}", "channel", "river");
    struct http_body *frame = link_encode(LINK_PURGE, head);
    uint8_t twice[128];
    (void)state;
    memcpy(twice, frame->data, frame->len);
    memcpy(twice + frame->len, frame->data, frame->len);
    twice[2 * frame->len - 3] ^= 1;
    struct frame_stream *link = link_with(twice, 2 * frame->len, &other);
    link_ends(link, other, WEIR_ECORRUPT);
    assert_events("river ");

    json_t *text = json_stringn((const char *)big->data, LINK_FRAME_MAX / 2);
    assert_int_equal(json_object_set_new(head, "half", text), 0);
    struct http_body *large = link_encode(LINK_AUDIENCE, head);
    link = link_with(NULL, 0, &other);
    for (size_t sent = 0; sent <= 2 * (size_t)LINK_UNSENT_MAX; sent += large->len) {
        link_send_frame(link, large);
    }
    link_ends(link, other, WEIR_ETOOBIG);
    assert_int_equal(json_object_set(head, "other half", text), 0);
    assert_null(link_encode(LINK_AUDIENCE, head));
    http_body_unref(large);
    http_body_unref(frame);
    json_decref(head);
}

/* --- Drains --- */

static void welcome_as(bool is_drained)
{
    const struct relay_entry self = {.name = "r1", .drained = is_drained};
    json_t *json = json_pack("{s:o}", "relay", relay_entry_json(&self));
    assert_int_equal(control_welcome(control, json), 0);
    json_decref(json);
}

/* Returns how many of 100 viewers must have left. */
static unsigned tick_drain(unsigned ticks)
{
    unsigned n_due = 0;
    for (unsigned i = 0; i < ticks; i++) {
        drain_on_tick(&control->drain.timer);
    }
    for (uint32_t i = 0; i < 100; i++) {
        n_due += drain_is_due(upstream, UINT32_MAX - i * (UINT32_MAX / 100));
    }
    return n_due;
}

static void drain__waits_for_steering_and_then_moves_viewers_evenly(void **state)
{
    (void)state;
    figures.connections = 100000;
    control_measure(control);
    welcome_as(true);
    assert_true(drain_has_begun(upstream));
    assert_int_equal(tick_drain(3), 0);
    assert_false(drain_refuses_viewers(upstream));
    assert_int_equal(tick_drain(1), 0);
    assert_true(drain_refuses_viewers(upstream));
    assert_in_range(tick_drain(30), 24, 26);
    welcome_as(true); /* at another node */
    assert_in_range(tick_drain(60), 74, 76);
    assert_int_equal(tick_drain(30), 100);
    welcome_as(false);
    assert_false(drain_has_begun(upstream));
    assert_int_equal(tick_drain(0), 0);
}

static void on_drained(void *has_stopped)
{
    *(bool *)has_stopped = true;
}

static void stop__drains_only_a_relay_in_use_and_shortens_a_long_drain(void **state)
{
    bool has_stopped = false;
    (void)state;
    lease_extend(control, now_us, &no_lags);
    welcome_as(false);
    assert_false(drain_before_stop(upstream, on_drained, &has_stopped));
    figures = (struct control_figures){.connections = 100000, .websockets = 1};
    control_measure(control);
    welcome_as(true);
    assert_in_range(tick_drain(4 + 24), 19, 21);
    assert_true(drain_before_stop(upstream, on_drained, &has_stopped));
    welcome_as(false);
    assert_in_range(tick_drain(6), 59, 61);
    assert_int_equal(tick_drain(6), 100);
    assert_false(has_stopped);
    (void)tick_drain(2);
    assert_true(has_stopped);
}

static void entry__of_a_draining_relay_is_unlinked_for_older_relays(void **state)
{
    const struct relay_entry sent = {.name = "r1", .stopping = true, .uplink_mbit = 1000};
    struct relay_entry got;
    json_t *json = relay_entry_json(&sent);
    (void)state;
    assert_true(json_is_true(json_object_get(json, "unlinked")));
    assert_true(relay_entry_parse(json, &got));
    assert_true(got.stopping && !got.drained && !got.unlinked);
    assert_int_equal(got.uplink_mbit, 1000);
    json_decref(json);
}

/* --- Overload --- */

/* Sends at both rates in turn. Returns how often the verdict has changed. */
static unsigned send_for(unsigned seconds, uint64_t mbit, uint64_t other_mbit)
{
    unsigned n_changes = 0;
    for (unsigned i = 0; i < seconds; i++) {
        bool was_busy = control->busy;
        now_us += SECOND_US;
        figures.sent_bytes += (i % 2 == 0 ? mbit : other_mbit) * 1000000 / 8;
        control_measure(control);
        n_changes += control->busy != was_busy;
    }
    return n_changes;
}

static void uplink__is_overloaded_when_nearly_full_and_does_not_flap(void **state)
{
    (void)state;
    config.relay_uplink_mbit = 1000;
    assert_int_equal(send_for(60, 1000, 400), 0);
    assert_int_equal(send_for(60, 1000, 650), 1);
    assert_true(control->busy);
    assert_int_equal(send_for(60, 400, 950), 0);
    assert_int_equal(send_for(60, 300, 800), 1);
    config.relay_uplink_mbit = 0;
    assert_int_equal(send_for(60, 5000, 5000), 0);
}

static bool is_busy_with(uint64_t connections, unsigned troubled_addresses)
{
    figures.connections = connections;
    figures.troubled_addresses = troubled_addresses;
    now_us += SECOND_US;
    control_measure(control);
    return control->busy;
}

static void trouble__of_many_viewers_is_overload(void **state)
{
    (void)state;
    assert_false(is_busy_with(10, 10));
    assert_false(is_busy_with(1000, 170));
    assert_true(is_busy_with(1000, 210));
    assert_true(is_busy_with(1000, 170));
    assert_false(is_busy_with(1000, 100));
}

static void receive_lease(const char *text)
{
    const struct frame frame = {
        .type = LINK_LEASE, .head = (const uint8_t *)text, .head_len = (uint32_t)strlen(text)};
    control->state = CONTROL_RENEWING;
    control->renewal_sent_us = now_us;
    assert_int_equal(control_link.frames.frame(&control->link, &frame), 0);
}

static void node__is_unready_when_it_says_so_or_renews_no_lease(void **state)
{
    (void)state;
    receive_lease("{\"age_ms\": 0, \"unready\": true}");
    assert_false(control_node_is_ready(control));
    receive_lease("{\"age_ms\": 0}");
    now_us += 4 * SECOND_US;
    assert_true(control_node_is_ready(control));
    now_us++;
    assert_false(control_node_is_ready(control));
    assert_true(upstream_is_confirmed(upstream));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)

static void run_without_quorum(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        now_us += SECOND_US;
        lease_note_outage(control, now_us, 60 * SECOND_US);
        lease_extend(control, now_us - CONFIRMATION_LAG_MAX_US, &no_lags);
    }
}

static void extended_lease__ends_with_one_purge_when_the_quorum_returns(void **state)
{
    (void)state;
    struct upstream_hop hop;
    lease_extend(control, now_us, &no_lags);
    run_without_quorum(30);
    welcome("{\"known_ms\": 15000, \"purges\": []}");
    assert_true(upstream_is_confirmed(upstream) && !control_is_cut_off(control));
    assert_int_equal(upstream_choose(upstream, "river", &hop), 0);
    assert_non_null(strstr(hop.headers, CONFIRMATION_EXTENDED_HEADER));
    assert_events("begins ");
    lease_extend(control, now_us, &no_lags);
    lease_extend(control, now_us, &no_lags);
    assert_events("all ");
}

static void extended_lease__ends_at_its_limit_and_in_silence(void **state)
{
    (void)state;
    lease_extend(control, now_us, &no_lags);
    run_without_quorum(59);
    assert_true(upstream_is_confirmed(upstream));
    run_without_quorum(2);
    assert_events("begins ends all ");
    lease_extend(control, now_us, &no_lags);
    run_without_quorum(5);
    now_us += CONFIRMATION_LEASE_US;
    assert_false(upstream_is_confirmed(upstream));
    run_without_quorum(1);
    assert_events("begins ends all ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(extended_lease__ends_at_its_limit_and_in_silence),
        TEST(extended_lease__ends_with_one_purge_when_the_quorum_returns),
        TEST(node__is_unready_when_it_says_so_or_renews_no_lease),
        TEST(lease__counts_from_the_confirmation),
        TEST(site_time__follows_the_fastest_recent_renewal),
        TEST(new_link__applies_the_missed_purges_or_purges_all),
        TEST(lagging_scope__loses_its_lease_alone_and_misses_no_purge),
        TEST(welcome__sets_only_the_sites_options),
        TEST(learned_nodes__are_used_when_the_given_ones_fail),
        TEST(hold_down__outlasts_the_recovery_of_a_hop),
        TEST(stamps__follow_a_purge_and_a_new_lease),
        TEST(stamped_request__waits_for_a_confirmation_after_the_purge),
        TEST(stamped_request__is_refused_at_once_when_all_nodes_fail),
        TEST(revocation__affects_only_channels_that_may_have_passed_that_relay),
        TEST(revocation__that_was_missed_suspends_the_old_list),
        cmocka_unit_test(list__sends_only_its_changes),
        TEST(link__ends_at_damage_and_when_nobody_reads),
        TEST(drain__waits_for_steering_and_then_moves_viewers_evenly),
        TEST(stop__drains_only_a_relay_in_use_and_shortens_a_long_drain),
        TEST(entry__of_a_draining_relay_is_unlinked_for_older_relays),
        TEST(uplink__is_overloaded_when_nearly_full_and_does_not_flap),
        TEST(trouble__of_many_viewers_is_overload),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
