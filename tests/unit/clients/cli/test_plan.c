#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "clients/cli/cli.h"
#include "clients/cli/plan/amount.h"
#include "clients/cli/plan/limit.h"
#include "clients/cli/plan/probe.h"
#include "nodes/homes/homes.h"

_Static_assert(PLAN_FRONTS_MAX == HOMES_NODES_MAX, "the plan has the limit of the nodes");
#include "config/instance.h"

#define assert_near(value, expected) assert_true(fabs((value) - (expected)) <= 1e-3 * (expected))

static struct plan_site site_of(double streams, double viewers)
{
    return (struct plan_site){.streams = streams,
                              .viewers = viewers,
                              .users = 5 * viewers,
                              .chat_per_minute = viewers / 10,
                              .mbit = 3,
                              .ladder_percent = 10,
                              .lower_percent = 10,
                              .encodes_always = true,
                              .logged_in_percent = 50,
                              .days = 7,
                              .cores = 32,
                              .gbit = 100,
                              .disk_tb = 200,
                              .syncs = 100000};
}

static struct site_plan plan_of(struct plan_site site)
{
    struct plan_costs costs;
    struct site_plan plan;
    plan_costs_init(&costs);
    site_plan_make(&site, &costs, &plan);
    return plan;
}

/* All other costs are 0, so that the expected figure can be calculated by hand. */
static struct plan_costs only(enum plan_cost cost, double value)
{
    struct plan_costs costs = {0};
    costs.of[cost] = value;
    return costs;
}

static struct plan_demand demand_of(struct plan_site site, struct plan_costs costs, double nodes)
{
    struct site_plan plan;
    site.nodes = nodes;
    site_plan_make(&site, &costs, &plan);
    return plan.demand;
}

static void amount__is_read_as_people_type_it(void **state)
{
    static const char *const hundred_thousand[] = {"100000",  "100,000", "100 000",      "100_000",
                                                   "100'000", "100k",    "100 K",        "0.1M",
                                                   ".1m",     "1e5",     " 0.1 million "};
    static const char *const wrong[] = {"",      "k",    "-5",    "1,5",      "1,00,000",
                                        "0,500", "1..2", "10 kM", "1000,000", "nan",
                                        "inf",   "0x10", "1e999", "5 cats",   "1.5,000"};
    double value = 0;
    (void)state;
    for (size_t i = 0; i < sizeof(hundred_thousand) / sizeof(hundred_thousand[0]); i++) {
        assert_true(amount_parse(hundred_thousand[i], "", &value));
        assert_near(value, 100000);
    }
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_false(amount_parse(wrong[i], "", &value));
    }
    assert_true(amount_parse("2.5 mbit/s", "Mbit/s", &value));
    assert_near(value, 2.5);
    assert_true(amount_parse("2.5e-05 us", "us", &value)); /* as --show-costs prints it */
    assert_near(value, 2.5e-5);
    assert_false(amount_parse("1-5", "", &value));
}

static void amount__is_converted_to_the_unit_of_its_option(void **state)
{
    static const struct {
        const char *text, *unit;
        double value; /* 0: refused */
    } cases[] = {
        {"6M", "Mbit/s", 6},        {"6 Mbps", "Mbit/s", 6},
        {"2500k", "Mbit/s", 2.5},   {"2500 kbit/s", "Mbit/s", 2.5},
        {"100mbit", "Gbit/s", 0.1}, {"500GB", "TB", 0.5},
        {"30 days", "d", 30},       {"6 MB/s", "Mbit/s", 0},
        {"6 xbit", "Mbit/s", 0},    {"6 bps", "Mbit/s", 0},
        {"2 Tbit", "TB", 0},        {"1k", "d", 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        double value = 0;
        assert_int_equal(amount_parse(cases[i].text, cases[i].unit, &value), cases[i].value > 0);
        assert_near(value, cases[i].value);
    }
}

static void amount__is_printed_with_groups_or_a_prefix(void **state)
{
    (void)state;
    assert_string_equal(amount_count(1234567).text, "1,234,567");
    assert_string_equal(amount_count(100).text, "100");
    assert_string_equal(amount_count(0.01234).text, "0.012");
    assert_string_equal(amount_scaled(999.9e6, "B").text, "1 GB");
    assert_string_equal(amount_scaled(3e13, "bit/s").text, "30 Tbit/s");
}

static void costs__of_a_file_replace_only_those_that_it_names(void **state)
{
    char text[] = "# measured\n\ncosts.viewer 12.5 us/s\r\n  MESSAGE\t7  # without a unit\n"
                  "costs.version 1\nworker = 3\ndelivery=4";
    struct plan_costs costs;
    (void)state;
    plan_costs_init(&costs);
    assert_int_equal(plan_costs_parse(&costs, "f", text, NULL), 0);
    assert_near(costs.of[COST_VIEWER], 12.5);
    assert_near(costs.of[COST_MESSAGE], 7);
    assert_near(costs.of[COST_WORKER], 3);
    assert_near(costs.of[COST_DELIVERY], 4);
    assert_true(costs.is_from_file[COST_VIEWER]);
    assert_false(costs.is_from_file[COST_STREAM]);
    assert_near(costs.of[COST_STREAM], plan_cost_table[COST_STREAM].value);
}

static void costs__of_a_wrong_file_are_refused_with_the_line(void **state)
{
    static const struct {
        const char *text, *error;
    } cases[] = {
        {"viewer 1\nvewer 2", "f:2: no cost 'vewer'"},
        {"viewer 1 ms/s", "f:1: expected a line such as 'costs.viewer "},
        {"viewer", "f:1: expected"},
        {"viewer NaN us/s", "f:1: expected"},
        {"stream_io_share 2", "f:1: stream_io_share must be from 0 to 1"},
        {"log_io_share 38", "f:1: log_io_share must be from 0 to 1"},
        {"ladder_decoding 2", "f:1: ladder_decoding must be from 0 to 1"},
        {"costs.version 2\nviewer 1", "f:1: this program reads costs of version 1, not '2'"},
        {"version = 1", "f has no costs"},
        {"# nothing\n", "f has no costs"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct plan_costs costs = {0};
        struct error err = {0};
        char text[64];
        (void)snprintf(text, sizeof(text), "%s", cases[i].text);
        assert_int_equal(plan_costs_parse(&costs, "f", text, &err), WEIR_ECONFIG);
        assert_non_null(strstr(err.text, cases[i].error));
        assert_false(costs.is_from_file[COST_VIEWER]);
    }
}

static void costs__of_cpu_time_follow_the_speed_unless_a_file_has_them(void **state)
{
    static const enum plan_cost scaled[] = {COST_LOG_RECORD_BUSY, COST_SEARCH, COST_PROBE};
    static const enum plan_cost kept[] = {COST_LOG_SYNCS, COST_USER_BYTES, COST_LOG_IDLE};
    char text[] = "viewer 10";
    struct plan_costs costs;
    (void)state;
    plan_costs_init(&costs);
    assert_int_equal(plan_costs_parse(&costs, "f", text, NULL), 0);
    plan_costs_scale(&costs, (struct plan_speed){.nodes = 2, .encoding = 2});
    for (size_t i = 0; i < 3; i++) {
        assert_near(costs.of[scaled[i]], plan_cost_table[scaled[i]].value / 2);
        assert_near(costs.of[kept[i]], plan_cost_table[kept[i]].value);
    }
    assert_near(costs.of[COST_VIEWER], 10);
    /* A single record mostly waits for wake-ups and syncs. */
    assert_near(costs.of[COST_LOG_RECORD], 0.85 * plan_cost_table[COST_LOG_RECORD].value);
    plan_costs_scale(&costs, (struct plan_speed){.nodes = 1, .encoding = 1});
    assert_near(costs.of[COST_LOG_RECORD], plan_cost_table[COST_LOG_RECORD].value);
}

static void costs__of_encoding_follow_only_the_speed_of_encoding(void **state)
{
    struct plan_costs costs;
    (void)state;
    plan_costs_init(&costs);
    plan_costs_scale(&costs, (struct plan_speed){.nodes = 2, .encoding = 5});
    assert_near(costs.of[COST_LADDER_CORES], plan_cost_table[COST_LADDER_CORES].value / 5);
    assert_near(costs.of[COST_PROBE], plan_cost_table[COST_PROBE].value / 2);
    assert_near(costs.of[COST_USER_BYTES], plan_cost_table[COST_USER_BYTES].value);
    /* A node computes too. */
    assert_near(costs.of[COST_SEARCH], plan_cost_table[COST_SEARCH].value * (0.4 / 2 + 0.6 / 5));
    plan_costs_scale(&costs, (struct plan_speed){.nodes = 2, .encoding = 1});
    assert_near(costs.of[COST_LADDER_CORES], plan_cost_table[COST_LADDER_CORES].value);
    assert_false(plan_costs_is_scaled(&costs, COST_LADDER_CORES));
}

static void follows__cost_only_their_homes(void **state)
{
    struct plan_site site = site_of(1000, 3600000);
    struct plan_costs costs = only(COST_FOLLOW_CHANGES, 1);
    struct site_plan plan;
    (void)state;
    costs.of[COST_ACCOUNT_FOLD] = 100;
    costs.of[COST_USER_FOLLOWS] = 10;
    costs.of[COST_FOLLOW_BYTES] = 100;
    for (unsigned nodes = 24; nodes <= 240; nodes *= 10) {
        site.nodes = nodes;
        site_plan_make(&site, &costs, &plan);
        assert_near(plan.demand.front_cores, 1000 * 5 * PLAN_HOMES * 100e-6);
        assert_near(plan.disks.views, site.users * 10 * 100 * PLAN_HOMES);
        assert_true(plan.disks.accounts == 0 && plan.demand.account_fold_cores == 0);
    }
}

static void webhook_deliveries__cost_every_front_node(void **state)
{
    struct plan_site site = site_of(3600, 0);
    struct plan_costs costs = only(COST_ACCOUNT_FOLD, 100);
    struct site_plan plan;
    (void)state;
    site.webhooks_per_hour = 10;
    for (unsigned nodes = 24; nodes <= 240; nodes *= 10) {
        site.nodes = nodes;
        site_plan_make(&site, &costs, &plan);
        assert_near(plan.demand.account_fold_cores, 10 * 4 * 100e-6);
        assert_near(plan.demand.front_cores, nodes * 10 * 4 * 100e-6);
    }
}

static void pictures__are_in_the_log_and_at_homes_and_reach_every_front_node(void **state)
{
    struct plan_site site = site_of(10, 3600);
    struct plan_costs costs = only(COST_USER_PICTURES, 0.5);
    struct site_plan bare, plan;
    struct plan_limits limits;
    (void)state;
    site.nodes = 24;
    site.users = 1e6;
    site.pages_percent = 50;
    site_plan_make(&site, &costs, &bare);
    costs.of[COST_PICTURE_BYTES] = 10000;
    costs.of[COST_USER_CHANNELS] = 0.1;
    costs.of[COST_CHANNEL_PICTURES] = 5;
    costs.of[COST_ARTWORK_BYTES] = 30000;
    costs.of[COST_REFERENCE_BYTES] = 50;
    costs.of[COST_PICTURE_UPLOADS] = 2;
    costs.of[COST_PICTURE_FETCHES] = 10;
    costs.of[COST_ACCOUNT_FOLD] = costs.of[COST_PAGE_REQUEST] = 100;
    site_plan_make(&site, &costs, &plan);
    assert_near(plan.demand.picture_bytes, 20e9);
    assert_near(plan.disks.log - bare.disks.log, 2 * 3 * 20e9);
    assert_near(plan.disks.pictures, 3 * 20e9);
    assert_near(plan.disks.accounts, 50e6);
    assert_near(plan.groups[0].disk_bytes - bare.groups[0].disk_bytes, (180e9 / 24 + 50e6) / 0.8);
    assert_near(plan.demand.log_bits, 2 * 8 * 20000 * 24);
    assert_near(plan.demand.front_cores, (2 * 24 + 5) * 100e-6);

    site.days = 0;
    site.disk_tb = 0.02;
    plan_limits_of(&site, &costs, &limits);
    assert_int_equal(limits.first, LIMIT_PICTURES);
    assert_near(limits.growth, 0.5);
}

static void plan__gives_the_given_relays_the_viewers_and_enough_processes(void **state)
{
    struct plan_site site = site_of(10, 38000);
    const struct plan_costs costs = only(COST_VIEWER, 100);
    struct site_plan plan;
    (void)state;
    site.is_even = true;
    site.nodes = 6;
    site.relays = 2;
    site_plan_make(&site, &costs, &plan);
    assert_near(plan.demand.relay_cores, 3.8);
    assert_true(plan.demand.front_cores == 0 && plan.layout.processes == 4);
    assert_true(plan.n_groups == 2 && plan.groups[0].count == 6 && plan.groups[1].count == 2);
}

static void probe__takes_cpu_time(void **state)
{
    double us = 0;
    (void)state;
    assert_int_equal(plan_probe_measure(0.01, &us, NULL), 0);
    assert_true(us > 0);
    us = 0;
    assert_int_equal(plan_probe_encoding(0.01, &us, NULL), 0);
    assert_true(us > 0);
}

static void demand__gives_the_top_stream_its_stated_audience(void **state)
{
    struct plan_site site = site_of(100000, 10000000);
    (void)state;
    site.top_percent = 10;
    for (int is_even = 0; is_even <= 1; is_even++) {
        site.is_even = is_even == 1;
        struct plan_demand d = demand_of(site, only(COST_VIEWER, 100), 50);
        assert_near(d.hottest_viewers, 1000000);
        assert_true(fabs(d.front_cores - 1000) < 2); /* the others share the rest */
    }
    assert_near(plan_top_percent_min(&site), 100 / site.streams);
    site.streams = 1;
    assert_near(plan_top_percent_min(&site), 100);
}

static void demand__of_pages_reaches_nodes_unless_relays_answer(void **state)
{
    struct plan_site site = site_of(10, 120000);
    struct plan_costs costs = only(COST_PAGE_REQUEST, 100);
    struct plan_layout layout = {
        .fronts = 3, .partitions = 8, .log_nodes = 3, .shards = 1, .processes = 1};
    struct plan_demand d;
    (void)state;
    site.pages_percent = 50;
    costs.of[COST_PAGE_REQUESTS] = 40;
    costs.of[COST_PAGE_OWN_REQUESTS] = 1;
    costs.of[COST_STATE_FETCHES] = 2;
    plan_demand_of(&site, &costs, &layout, &d);
    assert_near(d.page_requests, 41000);
    assert_near(d.node_requests, 41000);
    assert_near(d.front_cores, 4.1);

    layout.relays = 20;
    plan_demand_of(&site, &costs, &layout, &d);
    assert_near(d.page_requests, 41000);
    assert_near(d.node_requests, 1000 + 10 * 2);
    assert_near(d.front_cores, 0.102);
}

static void demand__has_the_links_that_nodes_open_for_the_chatters_of_relays(void **state)
{
    const struct plan_site site = site_of(1000, 10000000);
    const struct plan_costs costs = only(COST_COMMAND_LINK, 1e6);
    const struct plan_layout layout = {
        .fronts = 30, .partitions = 64, .log_nodes = 3, .shards = 1, .relays = 100, .processes = 8};
    struct plan_demand d;
    (void)state;
    plan_demand_of(&site, &costs, &layout, &d);
    assert_near(d.front_cores, 100 * 8 + 27 * 64);
}

static void demand__of_relays_follows_their_processes_and_the_steering(void **state)
{
    static const struct {
        enum plan_cost cost;
        double pages_percent, at_relays, at_nodes;
    } cases[] = {
        {COST_RELAY_IDLE, 100, 40, 0}, {COST_RELAY_LINK, 100, 0, 40}, {COST_FEED_OPEN, 100, 8, 0},
        {COST_FEED_OPEN, 0, 40, 0},    {COST_FETCH_SEND, 100, 7, 1},  {COST_FEED_SEND, 100, 7, 1},
    };
    struct plan_site site = site_of(1, 3000); /* two relays carry them */
    const struct plan_layout layout = {
        .fronts = 3, .partitions = 8, .log_nodes = 3, .shards = 1, .relays = 10, .processes = 4};
    (void)state;
    site.chat_per_minute = 60;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct plan_costs costs = only(cases[i].cost, 1e6);
        struct plan_demand d;
        site.pages_percent = cases[i].pages_percent;
        plan_demand_of(&site, &costs, &layout, &d);
        assert_near(d.relay_cores, cases[i].at_relays);
        assert_near(d.front_cores, cases[i].at_nodes);
    }
}

static void demand__counts_every_viewer_and_stream_once(void **state)
{
    struct plan_site site = site_of(100000, 10000000);
    (void)state;
    assert_near(demand_of(site, only(COST_VIEWER, 100), 50).front_cores, 1000);
    assert_near(demand_of(site, only(COST_WORKER, 1000), 50).worker_cores, 100);
    assert_near(demand_of(site, only(COST_LADDER_CORES, 2), 50).encoding_cores, 20000);
    assert_near(demand_of(site, only(COST_HTTPS_MBIT, 10), 50).front_cores, 300);
    assert_near(demand_of(site, only(COST_VIEWER, 1), 50).hottest_viewers, 827120);
    site.is_plain = true;
    assert_true(demand_of(site, only(COST_HTTPS_MBIT, 10), 50).front_cores == 0);
}

static void demand__has_only_the_qualities_that_are_watched(void **state)
{
    struct plan_site site = site_of(100, 0);
    struct plan_costs costs = only(COST_LADDER_CORES, 1);
    (void)state;
    costs.of[COST_LADDER_QUALITIES] = 3;
    costs.of[COST_LADDER_DECODING] = 0.4;
    costs.of[COST_RENDITION_RECORDS] = costs.of[COST_LADDER_BYTES] = 1;
    site.ladder_percent = 100;
    site.logged_in_percent = 0;
    site.is_even = true;
    assert_near(demand_of(site, costs, 3).encoding_cores, 100);

    site.encodes_always = false;
    site.has_no_budget = true;
    struct plan_demand d = demand_of(site, costs, 3);
    assert_true(d.encoding_cores == 0 && d.offered_qualities == 200);
    assert_near(d.records, 100);

    site.viewers = 200 * 10 * log(2); /* each quality is watched half of the time */
    d = demand_of(site, costs, 3);
    assert_near(d.encoded_qualities, 100);
    /* A fifth of these viewers takes only audio, which needs no decoder. */
    assert_near(d.encoding_cores, 0.4 * 100 * (1 - pow(0.25, 0.8)) + 0.6 * 50);
    assert_near(d.records, 200);
    assert_near(d.stored_bits, 150 * 3e6);

    site.is_even = false;
    assert_true(demand_of(site, costs, 3).encoded_qualities < 70);

    site.viewers = 1e6;
    site.unwatched_percent = 33;
    assert_near(demand_of(site, costs, 3).encoding_cores, 67);
    assert_near(demand_of(site, only(COST_VIEWER, 1), 3).front_cores, 1);
}

static void demand__of_a_small_audience_shares_two_qualities(void **state)
{
    static const struct {
        double viewers, offered, cores;
    } cases[] = {{199, 3, 0.4 + 0.1}, {201, 4, 0.4 + 0.6 * 0.45}, {401, 5, 1}};
    struct plan_site site = site_of(1, 0);
    struct plan_costs costs = only(COST_LADDER_CORES, 1);
    (void)state;
    costs.of[COST_LADDER_QUALITIES] = 6;
    costs.of[COST_LADDER_DECODING] = 0.4;
    costs.of[COST_LADDER_SHARED] = 0.1;
    site.ladder_percent = site.lower_percent = 100;
    site.encodes_always = false;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        site.viewers = cases[i].viewers;
        struct plan_demand d = demand_of(site, costs, 3);
        assert_near(d.offered_qualities, cases[i].offered);
        assert_near(d.encoding_cores, cases[i].cores);
    }

    site.viewers = 5 * log(2); /* 160p and audio run half of the time, and 360p seven eighths */
    assert_near(demand_of(site, costs, 3).encoded_qualities, 0.5 + 0.5 + 0.875);
    assert_near(demand_of(site, costs, 3).encoding_cores, 0.4 * 15 / 16 + 0.1 * 0.875);
    site.has_no_budget = true;
    assert_near(demand_of(site, costs, 3).encoding_cores, 0.4 * 15 / 16 + 0.6 * 0.5);
    site.has_no_budget = false;
    site.encodes_always = true;
    assert_near(demand_of(site, costs, 3).encoding_cores, 1);
}

static void demand__has_forwarding_only_with_more_nodes_than_homes(void **state)
{
    struct plan_site site = site_of(10, 100000);
    const struct plan_costs fetch = only(COST_FETCH_RECEIVE, 1000);
    const struct plan_costs encoder = only(COST_STREAM_FORWARDED, 1000);
    (void)state;
    site.is_even = true;
    assert_true(demand_of(site, fetch, 3).front_cores == 0);
    assert_near(demand_of(site, fetch, 24).front_cores, 10 * 21 * 0.001);
    assert_near(demand_of(site, encoder, 6).front_cores, 5 * 0.001);
    site.viewers = 10; /* one for each stream, who misses the homes seven times of eight */
    assert_near(demand_of(site, fetch, 24).front_cores, 10 * 0.875 * 0.001);
}

static void demand__shares_syncs_among_the_records_of_a_busy_partition(void **state)
{
    struct plan_site site = site_of(1, 0);
    struct plan_costs costs = only(COST_LOG_SYNCS, 3);
    (void)state;
    costs.of[COST_LOG_SYNCS_BUSY] = 0.75;
    site.chat_per_minute = 6;
    assert_near(demand_of(site, costs, 3).syncs, 0.3);
    site.chat_per_minute = sqrt(4 * 250) * 60; /* midway between the measured rates */
    assert_near(demand_of(site, costs, 3).syncs, 1.5 * sqrt(4 * 250));
    site.chat_per_minute = 9000 * 60;
    assert_near(demand_of(site, costs, 3).syncs, 0.75 * 9000);
}

static void demand__of_a_segment_is_one_batch_and_its_further_records(void **state)
{
    struct plan_site site = site_of(1000, 0);
    struct plan_costs costs = only(COST_RENDITION_RECORDS, 2.5);
    (void)state;
    site.ladder_percent = 0;
    costs.of[COST_SEGMENT_RECORDS] = 5;
    costs.of[COST_LOG_RECORD] = costs.of[COST_LOG_RECORD_BUSY] = 300;
    costs.of[COST_LOG_RECORD_FURTHER] = 10;
    assert_near(demand_of(site, costs, 3).log_cores, 500 * (300 + 4 * 10) * 1e-6);
}

static void demand__of_a_busy_room_has_separate_costs_for_messages_and_claims(void **state)
{
    struct plan_site site = site_of(1, 1200000); /* 2,000 claims a second */
    struct plan_costs costs = only(COST_MESSAGE_BUSY, 100);
    (void)state;
    site.chat_per_minute = 1000 * 60;
    costs.of[COST_CLAIM_BUSY] = 30;
    assert_near(demand_of(site, costs, 3).front_cores, (1000 * 100 + 2000 * 30) * 1e-6);
}

static void plan__of_a_small_site_has_one_or_three_machines(void **state)
{
    struct plan_site site = site_of(5, 200);
    struct site_plan plan = plan_of(site);
    (void)state;
    assert_int_equal(plan.n_groups, 1);
    assert_true(plan.groups[0].count == 1 && plan.groups[0].cores == 4);
    assert_true(plan.layout.partitions == 8 && plan.layout.shards == 1 && plan.layout.relays == 0);
    assert_near(plan.disks.recordings, 6 * 3e6 / 8 * 7 * 86400); /* a ladder counts twice */

    site.is_redundant = true;
    assert_true(plan_of(site).groups[0].count == 3);

    site.is_redundant = false;
    site.gbit = 1; /* half of it does not carry 600 Mbit/s */
    plan = plan_of(site);
    assert_true(plan.n_groups == 1 && plan.groups[0].count == 3);
    assert_near(plan.disks.recordings, 2 * 6 * 3e6 / 8 * 7 * 86400);
}

static void plan__adds_only_relays_when_the_viewers_exceed_three_machines(void **state)
{
    struct plan_site site = site_of(5, 800);
    (void)state;
    site.gbit = 1;
    struct site_plan plan = plan_of(site);
    assert_int_equal(plan.n_groups, 2);
    assert_true(plan.groups[0].kind == PLAN_LOG_AND_FRONT && plan.groups[0].count == 3);
    assert_true(plan.groups[1].kind == PLAN_RELAY && plan.groups[1].count == 5);
}

static void plan__carries_its_demand_on_the_given_machines_at_every_size(void **state)
{
    (void)state;
    for (unsigned streams = 1; streams <= 30000; streams = streams * 3 / 2 + 1) {
        struct plan_site site = site_of(streams, 100.0 * streams);
        site.cores = 16;
        site.gbit = 25;
        struct site_plan p = plan_of(site);
        double cores = 0;
        for (size_t i = 0; i < p.n_groups; i++) {
            assert_true(p.groups[i].cores <= site.cores);
            assert_true(p.groups[i].bits <= site.gbit * 1e9);
            assert_true(p.groups[i].disk_bytes <= site.disk_tb * 1e12);
            cores += p.groups[i].count * p.groups[i].cores;
        }
        const struct plan_demand *d = &p.demand;
        assert_true(cores >= 2 * (d->log_cores + d->front_cores + d->relay_cores));
        assert_true(p.layout.fronts >= 2 * d->front_cores);
        assert_true(p.layout.log_nodes * p.layout.shards >= 2 * d->shard_cores);
        assert_true(p.layout.fronts <= PLAN_HOMES * p.layout.partitions);
    }
}

static void plan__puts_no_more_nodes_on_a_machine_than_it_can_run(void **state)
{
    (void)state;
    for (unsigned streams = 1000; streams <= 100000; streams *= 2) {
        struct plan_site site = site_of(streams, streams);
        site.ladder_percent = site.days = 0;
        site.cores = 1024;
        site.gbit = 10000;
        site.syncs = 1e8;
        struct site_plan p = plan_of(site);
        const struct plan_group *fronts = &p.groups[p.groups[0].kind == PLAN_LOG ? 1 : 0];
        assert_true(p.layout.fronts <= fronts->count * (1 + CONFIG_INSTANCES_MAX));
    }
}

static void limits__are_met_in_the_order_of_their_use(void **state)
{
    struct plan_site site = site_of(100000, 0);
    struct plan_costs costs = only(COST_DIRECTORY_ENTRY, 1.9);
    struct plan_limits limits;
    (void)state;
    site.days = 0;
    plan_limits_of(&site, &costs, &limits);
    assert_int_equal(limits.first, LIMIT_DIRECTORY);
    assert_near(limits.use[LIMIT_DIRECTORY], 0.19 + 0.05); /* the sort takes 5 % */
    assert_near(limits.growth, 5);

    costs.of[COST_RENDITION_RECORDS] = 16;
    costs.of[COST_LOG_SYNCS] = costs.of[COST_LOG_SYNCS_BUSY] = 2;
    plan_limits_of(&site, &costs, &limits);
    assert_int_equal(limits.first, LIMIT_LOG_SYNCS);
    assert_near(limits.growth, 0.5);

    costs.of[COST_SEGMENT_RECORDS] = 4;
    plan_limits_of(&site, &costs, &limits);
    assert_near(limits.growth, 2);
}

static void limits__of_loops_omit_the_work_of_other_threads(void **state)
{
    const struct plan_site site = site_of(100, 0);
    struct plan_costs costs = only(COST_STREAM, 1000);
    struct plan_limits all, of_loop;
    (void)state;
    costs.of[COST_STREAM_MBIT] = 500;
    const double busy_cores = demand_of(site, costs, 3).front_cores;
    plan_limits_of(&site, &costs, &all);
    assert_true(all.use[LIMIT_HOTTEST_CHANNEL] > 0);

    costs.of[COST_STREAM_IO_SHARE] = 0.25;
    plan_limits_of(&site, &costs, &of_loop);
    assert_near(of_loop.use[LIMIT_HOTTEST_CHANNEL], 0.75 * all.use[LIMIT_HOTTEST_CHANNEL]);
    assert_near(of_loop.use[LIMIT_HOMES], 0.75 * all.use[LIMIT_HOMES]);
    assert_near(demand_of(site, costs, 3).front_cores, busy_cores);
}

/* Runs `weir plan` with these arguments. A stream takes 10 ms a second at its homes, half of it on
 * their loops. All other costs are 0. */
static int status_of_command(const char *arguments)
{
    char path[] = "/tmp/weir-costs-XXXXXX", line[256], *words[16] = {0};
    const int fd = mkstemp(path);
    assert_true(fd >= 0);
    for (size_t i = 0; i < COST_COUNT; i++) {
        assert_true(dprintf(fd, "%s 0\n", plan_cost_table[i].name) > 0);
    }
    assert_true(dprintf(fd, "stream 10000\nstream_io_share 0.5\n") > 0);
    assert_int_equal(close(fd), 0);
    (void)snprintf(line, sizeof(line), "plan --costs=%s --viewers=0 --days=0 --ladder=0 %s", path,
                   arguments);
    int n = 0;
    for (char *rest = line; rest != NULL;) {
        words[n++] = strsep(&rest, " ");
    }
    const int status = cli_run(&cli_plan_command, n, words);
    assert_int_equal(unlink(path), 0);
    return status;
}

static void command__accepts_homes_whose_loops_carry_the_work(void **state)
{
    (void)state;
    assert_int_equal(status_of_command("--streams=400k"), CLI_OK); /* 4,000 cores, 3,072 homes */
    assert_int_equal(status_of_command("--streams=400 --nodes=3"), CLI_OK);
    assert_int_equal(status_of_command("--streams=800 --nodes=3"), CLI_FAILED);
}

static void limits__include_searches_and_the_backup(void **state)
{
    struct plan_site site = site_of(300, 360000);
    struct plan_costs costs = only(COST_SEARCH, 2000);
    struct plan_limits limits;
    (void)state;
    site.pages_percent = 100;
    site.gbit = 10000;
    costs.of[COST_SEARCHES] = 1;
    costs.of[COST_BACKUP_FILES] = 600;
    plan_limits_of(&site, &costs, &limits);
    assert_int_equal(limits.first, LIMIT_SEARCH);
    assert_near(limits.growth, 10);

    site.backs_up_media = true;
    plan_limits_of(&site, &costs, &limits);
    assert_int_equal(limits.first, LIMIT_SEARCH);

    /* Without recordings on the disks, one machine is enough, and so there is one process. */
    struct plan_site one_machine = site;
    one_machine.days = 0;
    plan_limits_of(&one_machine, &costs, &limits);
    assert_int_equal(limits.first, LIMIT_BACKUP);
    assert_near(limits.use[LIMIT_BACKUP], 300.0 / 2 / 600);
    /* The grown site has more machines, and its busiest process three quarters of the shares. */
    assert_near(limits.growth, 4 / 0.75);

    /* Two copies of 3 hours of segments, and the packs of three homes. */
    double renditions = 300 + 30 * 5;
    assert_near(plan_of(site).disks.files,
                renditions * 10800 + (renditions + 300) * 3 * (7 * 86400.0 - 10800) / 512);
    site.days = 0.125;
    assert_near(plan_of(site).disks.files, renditions * 10800);
}

static void limits__leave_room_for_the_site_that_weir_is_designed_for(void **state)
{
    struct plan_site site = site_of(100000, 10000000);
    struct plan_costs costs;
    struct plan_limits limits;
    (void)state;
    plan_costs_init(&costs);
    plan_limits_of(&site, &costs, &limits);
    assert_true(limits.growth > 1);
    assert_true(plan_of(site).layout.log_nodes <= CONFIG_NODES_MAX);

    site.ladder_percent = 100;
    site.unwatched_percent = 50;
    site.encodes_always = false;
    site.pages_percent = 100;
    site.top_percent = 10;
    plan_limits_of(&site, &costs, &limits);
    assert_true(limits.growth > 1);

    /* A process of the backup writes two of 1,024 shares. */
    const struct plan_demand without = plan_of(site).demand;
    site.backs_up_media = true;
    plan_limits_of(&site, &costs, &limits);
    assert_near(limits.use[LIMIT_BACKUP], (100000 + without.encoded_qualities) / 2 / 512 / 600);
    assert_near(plan_of(site).demand.front_bits, without.front_bits + without.stored_bits * 4 / 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(amount__is_read_as_people_type_it),
        cmocka_unit_test(amount__is_converted_to_the_unit_of_its_option),
        cmocka_unit_test(amount__is_printed_with_groups_or_a_prefix),
        cmocka_unit_test(costs__of_a_file_replace_only_those_that_it_names),
        cmocka_unit_test(costs__of_a_wrong_file_are_refused_with_the_line),
        cmocka_unit_test(costs__of_cpu_time_follow_the_speed_unless_a_file_has_them),
        cmocka_unit_test(costs__of_encoding_follow_only_the_speed_of_encoding),
        cmocka_unit_test(webhook_deliveries__cost_every_front_node),
        cmocka_unit_test(follows__cost_only_their_homes),
        cmocka_unit_test(pictures__are_in_the_log_and_at_homes_and_reach_every_front_node),
        cmocka_unit_test(plan__gives_the_given_relays_the_viewers_and_enough_processes),
        cmocka_unit_test(probe__takes_cpu_time),
        cmocka_unit_test(demand__gives_the_top_stream_its_stated_audience),
        cmocka_unit_test(demand__of_pages_reaches_nodes_unless_relays_answer),
        cmocka_unit_test(demand__has_the_links_that_nodes_open_for_the_chatters_of_relays),
        cmocka_unit_test(demand__of_relays_follows_their_processes_and_the_steering),
        cmocka_unit_test(demand__counts_every_viewer_and_stream_once),
        cmocka_unit_test(demand__has_only_the_qualities_that_are_watched),
        cmocka_unit_test(demand__of_a_small_audience_shares_two_qualities),
        cmocka_unit_test(demand__has_forwarding_only_with_more_nodes_than_homes),
        cmocka_unit_test(demand__shares_syncs_among_the_records_of_a_busy_partition),
        cmocka_unit_test(demand__of_a_segment_is_one_batch_and_its_further_records),
        cmocka_unit_test(demand__of_a_busy_room_has_separate_costs_for_messages_and_claims),
        cmocka_unit_test(plan__of_a_small_site_has_one_or_three_machines),
        cmocka_unit_test(plan__adds_only_relays_when_the_viewers_exceed_three_machines),
        cmocka_unit_test(plan__carries_its_demand_on_the_given_machines_at_every_size),
        cmocka_unit_test(plan__puts_no_more_nodes_on_a_machine_than_it_can_run),
        cmocka_unit_test(limits__are_met_in_the_order_of_their_use),
        cmocka_unit_test(limits__of_loops_omit_the_work_of_other_threads),
        cmocka_unit_test(command__accepts_homes_whose_loops_carry_the_work),
        cmocka_unit_test(limits__include_searches_and_the_backup),
        cmocka_unit_test(limits__leave_room_for_the_site_that_weir_is_designed_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
