/* weir plan */
#include <math.h>
#include <stddef.h>
#include <string.h>

#include "clients/cli/json.h"
#include "clients/cli/plan/amount.h"
#include "clients/cli/plan/probe.h"
#include "clients/cli/plan/report.h"
#include "views/accounts/relays.h"

#define NOT_GIVEN           (-1)
#define UNWATCHED_PERCENT   50
#define MEASURE_S           3
#define USERS_PER_VIEWER    5
#define MESSAGES_PER_VIEWER 0.1 /* a minute */

/* Numbers without a unit are whole, and may have a multiple such as k. */
struct amount_range {
    const char *unit;
    double min, max;
};

struct arguments {
    struct plan_site site;
    const char *costs_path;
    double top_viewers;      /* 0: not given */
    struct plan_speed speed; /* the same */
    bool measures, shows_costs, is_json;
};

/* 100.000 is a hundred to some, and a hundred thousand to others. */
static bool is_count(const char *text, double value)
{
    const char *point = strchr(text, '.');
    bool has_only_digits = point != NULL && point[1 + strspn(point + 1, "0123456789 \t")] == '\0';
    return !has_only_digits && fabs(value - round(value)) < 1e-4;
}

static void take_amount(struct cli_parser *p, char *text)
{
    const struct amount_range *range = p->row->data;
    bool has_unit = range->unit[0] != '\0';
    double value = 0;
    if (!amount_parse(text, range->unit, &value) || (!has_unit && !is_count(text, value))) {
        cli_refuse(p, "%s: '%s' is not %s", p->row->name, text,
                   has_unit ? "a number such as 6 or 2.5"
                            : "a whole number such as 20, 100,000, 100k or 2.5M");
    }
    if (value < range->min || value > range->max) {
        cli_refuse(p, "%s must be from %s to %s%s%s", p->row->name, amount_count(range->min).text,
                   amount_count(range->max).text, has_unit ? " " : "", range->unit);
    }
    *(double *)p->member = has_unit ? value : round(value);
}

static void set_top(struct cli_parser *p, double viewers, struct plan_site *site)
{
    double min = floor(site->viewers * plan_top_percent_min(site) / 100);
    if (viewers > site->viewers) {
        cli_refuse(p, "--top is more than --viewers");
    }
    if (viewers < min) {
        cli_refuse(p, "--top must be at least %s, or another stream would be larger",
                   amount_count(min).text);
    }
    site->top_percent = 100 * viewers / site->viewers;
}

static void finish_arguments(struct cli_parser *p)
{
    struct arguments *a = p->args;
    struct plan_site *site = &a->site;
    if (!a->shows_costs && (site->streams == NOT_GIVEN || site->viewers == NOT_GIVEN)) {
        cli_refuse(p, "give --streams and --viewers, such as --streams 50 --viewers 10k");
    }
    if (site->is_redundant && site->nodes > 0 && site->nodes < PLAN_REPLICAS) {
        cli_refuse(p, "--redundant needs at least three --nodes");
    }
    if (site->relays > 0 && site->nodes == 0) {
        cli_refuse(p, "--relays needs --nodes; without both, the plan chooses their numbers");
    }
    if (a->measures && a->speed.nodes > 0) {
        cli_refuse(p, "give either --measure or --speed");
    }
    if (a->measures && a->speed.encoding > 0) {
        cli_refuse(p, "give either --measure or --encoding-speed");
    }
    if (a->speed.nodes == 0) {
        a->speed.nodes = 1;
    }
    if (a->speed.encoding == 0) {
        a->speed.encoding = a->speed.nodes;
    }
    if (site->unwatched_percent == NOT_GIVEN) {
        site->unwatched_percent = site->is_even ? 0 : UNWATCHED_PERCENT;
    }
    if (a->top_viewers > 0 && !a->shows_costs) {
        set_top(p, a->top_viewers, site);
    }
    if (site->users == NOT_GIVEN) {
        site->users = USERS_PER_VIEWER * site->viewers;
    }
    if (site->chat_per_minute == NOT_GIVEN) {
        site->chat_per_minute = MESSAGES_PER_VIEWER * site->viewers;
    }
}

static void init_arguments(const struct cli_call *call)
{
    struct arguments *a = call->args;
    a->site = (struct plan_site){.streams = NOT_GIVEN,
                                 .viewers = NOT_GIVEN,
                                 .unwatched_percent = NOT_GIVEN,
                                 .users = NOT_GIVEN,
                                 .chat_per_minute = NOT_GIVEN};
}

#define AMOUNT(m, unit, min, max) ANY_AMOUNT(site.m, unit, min, max)
#define ANY_AMOUNT(m, unit, min, max)                                                              \
    CLI_MEMBER(m), .take = take_amount, .data = (&(const struct amount_range){unit, min, max})

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {.help = "The site at its peak:"},
    {"--streams", "N", "Live streams", AMOUNT(streams, "", 1, 1e8)},
    {"--viewers", "N", "Viewers of all streams", AMOUNT(viewers, "", 0, 1e10)},
    {"--top", "N", "Viewers of the largest stream (default: by the number of streams)",
     ANY_AMOUNT(top_viewers, "", 1, 1e10)},
    {"--mbit", "N", "Bitrate of a stream and of a viewer, Mbit/s",
     AMOUNT(mbit, "Mbit/s", 0.01, 200), .initial = "3"},
    {"--ladder", "PERCENT", "Streams that are transcoded for ABR",
     AMOUNT(ladder_percent, "%", 0, 100), .initial = "100"},
    {"--unwatched", "PERCENT", "Streams without viewers (default: 50; with --even, 0)",
     AMOUNT(unwatched_percent, "%", 0, 99)},
    {"--lower", "PERCENT", "Viewers who take a lower quality", AMOUNT(lower_percent, "%", 0, 100),
     .initial = "10"},
    {"--always", NULL, "Streams are transcoded even while nobody watches them",
     CLI_FLAG(site.encodes_always)},
    {"--no-budget", NULL, "Small audiences get the whole ladder too (media.encode_budget = no)",
     CLI_FLAG(site.has_no_budget)},
    {"--chat", "N", "Chat messages per minute (default: one for ten viewers)",
     AMOUNT(chat_per_minute, "", 0, 1e10)},
    {"--users", "N", "Accounts (default: five for each viewer)", AMOUNT(users, "", 0, 1e11)},
    {"--logged-in", "PERCENT", "Viewers who are logged in", AMOUNT(logged_in_percent, "%", 0, 100),
     .initial = "50"},
    {"--pages", "PERCENT", "Viewers who use the web app, not another player",
     AMOUNT(pages_percent, "%", 0, 100), .initial = "100"},
    {"--webhooks", "N", "Webhook deliveries per hour for each stream (default: none)",
     AMOUNT(webhooks_per_hour, "/h", 0, 1e6)},
    {"--backup-media", NULL, "The backup also copies the video, at the homes",
     CLI_FLAG(site.backs_up_media)},
    {"--days", "N", "Days of recordings on the nodes", AMOUNT(days, "d", 0, 36500), .initial = "7"},
    {"--even", NULL, "All streams have the same audience", CLI_FLAG(site.is_even)},
    {"--plain", NULL, "Viewers use HTTP, as behind a proxy", CLI_FLAG(site.is_plain)},
    {"--redundant", NULL, "Use at least three machines, so that one may fail",
     CLI_FLAG(site.is_redundant)},
    {.help = "Machines:"},
    {"--cores", "N", "Cores of the largest machine that you can get", AMOUNT(cores, "", 1, 1024),
     .initial = "32"},
    {"--gbit", "N", "Bandwidth of that machine, Gbit/s", AMOUNT(gbit, "Gbit/s", 0.01, 10000),
     .initial = "100"},
    {"--disk-tb", "N", "Disks of that machine, TB", AMOUNT(disk_tb, "TB", 0.01, 100000),
     .initial = "200"},
    {"--syncs", "N", "Fsyncs per second of those disks", AMOUNT(syncs, "", 10, 1e8),
     .initial = "100k"},
    {.help = "A given cluster:"},
    {"--nodes", "N", "Number of front nodes; up to three of them have the log",
     AMOUNT(nodes, "", 1, PLAN_FRONTS_MAX)},
    {"--relays", "N", "Number of relays that serve their viewers (default: none)",
     AMOUNT(relays, "", 0, ACCOUNT_RELAYS_MAX)},
    {"--partitions", "N", "Partitions of chat and lifecycle",
     AMOUNT(partitions, "", 1, CONFIG_PARTITIONS_MAX)},
    {.help = "Costs and output:"},
    {"--measure", NULL, "Measure this machine's speed for a few seconds, and plan for such cores",
     CLI_FLAG(measures)},
    {"--speed", "N", "Speed of a core, as --measure has printed it",
     ANY_AMOUNT(speed.nodes, "x", 0.01, 100)},
    {"--encoding-speed", "N", "The same for encoding (default: that of --speed)",
     ANY_AMOUNT(speed.encoding, "x", 0.01, 100)},
    {"--costs", "FILE", "Unit costs that replace the built-in ones", CLI_TEXT(costs_path)},
    {"--show-costs", NULL, "Print the unit costs instead of a plan", CLI_FLAG(shows_costs)},
    {"--json", NULL, "Print JSON", CLI_FLAG(is_json)},
    {.check = finish_arguments},
    {0},
};

static enum cli_exit check_fit(const struct plan_report *r)
{
    const struct site_plan *p = &r->plan;
    if (r->limits.growth < 1) {
        return cli_fail(CLI_FAILED, "the site does not fit into one cluster; it exceeds: %s",
                        plan_limit_table[r->limits.first].meaning);
    }
    double homes = fmin(p->layout.fronts, PLAN_HOMES * p->layout.partitions);
    double loop_cores = p->demand.front_cores - p->demand.front_io_cores;
    if (loop_cores > (p->layout.relays > 0 ? homes : p->layout.fronts) ||
        p->demand.shard_cores > p->layout.log_nodes * p->layout.shards) {
        return cli_fail(CLI_FAILED, "the given cluster is too small for the site; "
                                    "leave out --nodes and --partitions to get one that fits");
    }
    if (r->site.relays > 0 && p->demand.relay_cores > p->layout.relays * p->layout.processes) {
        return cli_fail(CLI_FAILED,
                        "the given relays are too few for the viewers; raise --relays or --cores");
    }
    return CLI_OK;
}

static enum cli_exit show_plan(const struct arguments *a, const struct plan_costs *costs)
{
    struct plan_report report = {.site = a->site, .costs = costs};
    site_plan_make(&report.site, costs, &report.plan);
    plan_limits_of(&report.site, costs, &report.limits);
    if (!a->is_json) {
        plan_report_print(&report);
    } else if (cli_print_json(plan_report_json(&report)) != CLI_OK) {
        return CLI_FAILED;
    }
    (void)cli_output_flush(); /* the plan comes before an error about it */
    return check_fit(&report);
}

static int measure_speed(struct plan_speed *ret_speed, struct error *err)
{
    double step_us = 0, frame_us = 0;
    int rc = plan_probe_measure(MEASURE_S / 2.0, &step_us, err);
    if (rc != 0) {
        return rc;
    }
    rc = plan_probe_encoding(MEASURE_S / 2.0, &frame_us, err);
    if (rc != 0) {
        return rc;
    }
    ret_speed->nodes = plan_cost_table[COST_PROBE].value / step_us;
    ret_speed->encoding = plan_cost_table[COST_ENCODING_PROBE].value / frame_us;
    return 0;
}

static int run_command(const struct cli_call *call)
{
    struct arguments *a = call->args;
    struct plan_costs costs;
    struct error err = {0};
    plan_costs_init(&costs);
    if (a->costs_path != NULL && plan_costs_read(&costs, a->costs_path, &err) != 0) {
        return cli_fail(CLI_USAGE, "%s", err.text);
    }
    if (a->measures && measure_speed(&a->speed, &err) != 0) {
        return cli_fail(CLI_FAILED, "--measure has failed: %s", err.text);
    }
    plan_costs_scale(&costs, a->speed);
    if (!a->shows_costs) {
        return (int)show_plan(a, &costs);
    }
    if (a->is_json) {
        return (int)cli_print_json(plan_costs_json(&costs));
    }
    plan_costs_print(&costs);
    return CLI_OK;
}

const struct cli_command cli_plan_command = {
    .doc = "Print the machines, cores, partitions, bandwidth and disks that a site needs, and the "
           "first limit that a larger site would meet.",
    .notes = "Example: weir plan --streams 100k --viewers 10M",
    .exits = "Exit status: 0 the site fits, 1 it does not, 2 wrong usage.",
    CLI_OPTIONS(options),
    .hint = "write a number as one word, such as 10M",
    .init = init_arguments,
    .run = run_command,
};
