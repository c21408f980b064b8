#include "clients/cli/plan/report.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "clients/cli/plan/amount.h"
#include "net/json/grow.h"

#define LINE_MAX_BYTES 96
#define LINES_MAX      8
#define MACHINE_ROW    "%-10s %8s %11s %10s %12s %10s\n"

#define COUNT(value) (amount_count(value).text)
#define BYTES(value) (amount_scaled(value, "B").text)
#define BITS(value)  (amount_scaled(value, "bit/s").text)

static const char *const kind_names[] = {[PLAN_ALL] = "all roles",
                                         [PLAN_LOG_AND_FRONT] = "log, front",
                                         [PLAN_LOG] = "log",
                                         [PLAN_FRONT] = "front",
                                         [PLAN_RELAY] = "relay"};

struct configuration {
    char lines[LINES_MAX][LINE_MAX_BYTES];
    size_t n;
};

static void add_line(struct configuration *c, const char *before, double value, const char *after)
{
    (void)snprintf(c->lines[c->n++], LINE_MAX_BYTES, "%s%.0f%s", before, value, after);
}

static struct configuration configuration_of(const struct plan_report *r)
{
    const struct site_plan *p = &r->plan;
    const struct plan_layout *layout = &p->layout;
    struct configuration c = {0};
    add_line(&c, "log.topic = chat partitions=", layout->partitions, " retain_ms=7d");
    add_line(&c, "log.topic = lifecycle partitions=", layout->partitions, " retain_ms=7d");
    add_line(&c, "log.topic = ledger partitions=", plan_ledger_partitions(layout->partitions), "");
    add_line(&c, "log.shards = ", layout->shards, "");
    if (p->demand.ladders > 0) {
        (void)snprintf(c.lines[c.n++], LINE_MAX_BYTES, "media.encode = %s",
                       r->site.encodes_always ? "always" : "on_demand");
    }
    if (p->demand.ladders > 0) {
        (void)snprintf(c.lines[c.n++], LINE_MAX_BYTES, "media.encode_budget = %s",
                       r->site.has_no_budget ? "no" : "auto");
    }
    if (layout->relays > 0 && p->groups[0].kind == PLAN_ALL) {
        add_line(&c, "relay.processes = ", layout->processes, "");
    }
    return c;
}

/* The lines that only the machines of one kind have. */
static struct configuration configuration_of_kind(const struct site_plan *p, enum plan_kind kind)
{
    struct configuration c = {0};
    if (kind == PLAN_LOG) {
        (void)snprintf(c.lines[c.n++], LINE_MAX_BYTES, "node.home = no");
    } else if (kind == PLAN_RELAY) {
        add_line(&c, "relay.processes = ", p->layout.processes, "");
    }
    return c;
}

/* Those that each machine runs beside its first node. */
static double instances_of(const struct site_plan *p, const struct plan_group *g)
{
    if (g->kind == PLAN_LOG || g->kind == PLAN_RELAY) {
        return 0;
    }
    return ceil(p->layout.fronts / g->count) - 1;
}

static double total_cores(const struct plan_demand *d)
{
    return d->log_cores + d->front_cores + d->worker_cores + d->encoding_cores + d->relay_cores;
}

static const char *costs_of_limit(size_t limit)
{
    return plan_limit_table[limit].is_measured ? "measured" : "derived";
}

/* --- As text --- */

/* Two significant digits: the costs allow no more. */
static double roughly(double value)
{
    double step = pow(10, floor(log10(fmax(value, 10))) - 1);
    return round(value / step) * step;
}

static bool has_costs_of_file(const struct plan_costs *costs)
{
    for (size_t i = 0; i < COST_COUNT; i++) {
        if (costs->is_from_file[i]) {
            return true;
        }
    }
    return false;
}

static void print_origin(const struct plan_costs *costs)
{
    printf("Costs:      ");
    if (has_costs_of_file(costs)) {
        printf("from the file; the others are ");
    }
    if (costs->speed.nodes == 1 && costs->speed.encoding == 1) {
        printf("those of the reference machine (see --measure)\n");
        return;
    }
    printf("for %s times the speed of the reference machine\n", COUNT(costs->speed.nodes));
    if (costs->speed.encoding != costs->speed.nodes) {
        printf("Encoding:   for %s times its speed\n", COUNT(costs->speed.encoding));
    }
}

static void print_site(const struct plan_site *site)
{
    printf("Streams:    %s of %s Mbit/s; %s %% with a ladder, %s %% without viewers\n",
           COUNT(site->streams), COUNT(site->mbit), COUNT(site->ladder_percent),
           COUNT(site->unwatched_percent));
    printf("Viewers:    %s of %s users; %s chat messages a minute\n", COUNT(site->viewers),
           COUNT(site->users), COUNT(site->chat_per_minute));
}

static void print_machines(const struct site_plan *p)
{
    printf("\n" MACHINE_ROW, "machine", "count", "cores each", "memory", "network", "disk");
    for (size_t i = 0; i < p->n_groups; i++) {
        const struct plan_group *g = &p->groups[i];
        printf(MACHINE_ROW, kind_names[g->kind], COUNT(g->count), COUNT(g->cores),
               BYTES(g->memory_bytes), BITS(g->bits),
               g->disk_bytes > 0 ? BYTES(g->disk_bytes) : "-");
    }
    if (p->groups[0].count == 1) {
        printf("One machine has no copies. With --redundant, the site survives its failure.\n");
    }
}

static void print_totals(const struct plan_report *r)
{
    const struct plan_layout *layout = &r->plan.layout;
    const struct plan_demand *d = &r->plan.demand;
    const struct plan_disks *disks = &r->plan.disks;
    printf("\nNodes:      %s front, each %.0f %% busy; %s with the log\n", COUNT(layout->fronts),
           100 * d->front_cores / layout->fronts, COUNT(layout->log_nodes));
    printf("Busy cores: %s; log %s, front nodes %s, workers %s, encoding %s, relays %s\n",
           COUNT(total_cores(d)), COUNT(d->log_cores), COUNT(d->front_cores),
           COUNT(d->worker_cores), COUNT(d->encoding_cores), COUNT(d->relay_cores));
    printf("Qualities:  %s of %s are encoded at a time\n", COUNT(round(d->encoded_qualities)),
           COUNT(d->offered_qualities));
    printf("Log:        %s records and %s syncs a second; it sends %s\n", COUNT(d->records),
           COUNT(d->syncs), BITS(d->log_bits));
    printf("Bandwidth:  %s from encoders, %s from front nodes, %s to viewers\n",
           BITS(d->encoder_bits), BITS(d->front_bits), BITS(d->viewer_bits));
    printf("Disks:      %s for %s days of recordings, %s of log, %s of views\n",
           BYTES(disks->recordings), COUNT(r->site.days), BYTES(disks->log), BYTES(disks->views));
    printf("Files:      %s of recordings\n", COUNT(roughly(disks->files)));
    printf("Pages:      %s requests a second; nodes answer %s\n", COUNT(d->page_requests),
           COUNT(d->node_requests));
    printf("Accounts:   %s on every front node\n", BYTES(disks->accounts));
    printf("Pictures:   %s, with %s; each backup has them, and a new front node reads them\n",
           COUNT(round(d->pictures)), BYTES(d->picture_bytes));
    printf("Top stream: %s viewers\n", COUNT(round(d->hottest_viewers)));
}

static void print_lines(const struct configuration *c)
{
    for (size_t i = 0; i < c->n; i++) {
        printf("    %s\n", c->lines[i]);
    }
}

static void print_configuration(const struct plan_report *r)
{
    const struct site_plan *p = &r->plan;
    struct configuration c = configuration_of(r);
    printf("\nConfiguration of all nodes, before the cluster is founded:\n");
    print_lines(&c);
    for (size_t i = 0; i < p->n_groups; i++) {
        const struct plan_group *g = &p->groups[i];
        double instances = instances_of(p, g);
        c = configuration_of_kind(p, g->kind);
        if (c.n > 0) {
            printf("Configuration of the %s machines only:\n", kind_names[g->kind]);
            print_lines(&c);
        }
        if (instances > 0) {
            printf("Further front nodes, on each machine that has one:\n"
                   "    systemctl enable --now weir@{1..%.0f}\n",
                   instances);
        }
    }
}

static void print_limits(const struct plan_report *r)
{
    const struct plan_limits *limits = &r->limits;
    printf("\nUse of the limits of one cluster, calculated from unit costs that are:\n");
    for (size_t i = 0; i < LIMIT_COUNT; i++) {
        printf("%5.0f %%  %-8s  %s\n", 100 * limits->use[i], costs_of_limit(i),
               plan_limit_table[i].meaning);
    }
    printf("\nFirst limit: %s.\n", plan_limit_table[limits->first].meaning);
    printf("It is reached at about %s streams and %s viewers.\n",
           COUNT(roughly(ceil(limits->growth * r->site.streams))),
           COUNT(roughly(limits->growth * r->site.viewers)));
}

void plan_report_print(const struct plan_report *report)
{
    print_site(&report->site);
    print_origin(report->costs);
    print_machines(&report->plan);
    print_totals(report);
    print_configuration(report);
    print_limits(report);
}

/* --- As JSON --- */

static json_int_t whole(double value)
{
    return (json_int_t)llround(fmin(value, 9e18));
}

static json_t *configuration_json(struct configuration c)
{
    json_t *lines = json_array();
    for (size_t i = 0; i < c.n; i++) {
        lines = json_with_element(lines, json_string(c.lines[i]));
    }
    return lines;
}

static json_t *machines_json(const struct site_plan *p)
{
    json_t *all = json_array();
    for (size_t i = 0; i < p->n_groups; i++) {
        const struct plan_group *g = &p->groups[i];
        all = json_with_element(
            all, json_pack("{s:s, s:I, s:I, s:f, s:f, s:f, s:I, s:o}", "kind", kind_names[g->kind],
                           "count", whole(g->count), "cores", whole(g->cores), "memory_bytes",
                           g->memory_bytes, "bits_per_s", g->bits, "disk_bytes", g->disk_bytes,
                           "instances", whole(instances_of(p, g)), "configuration",
                           configuration_json(configuration_of_kind(p, g->kind))));
    }
    return all;
}

static json_t *limits_json(const struct plan_limits *limits)
{
    json_t *use = json_object();
    json_t *costs = json_object();
    for (size_t i = 0; i < LIMIT_COUNT; i++) {
        use = json_with_field(use, plan_limit_table[i].name, json_real(limits->use[i]));
        costs = json_with_field(costs, plan_limit_table[i].name, json_string(costs_of_limit(i)));
    }
    return json_pack("{s:s, s:f, s:o, s:o}", "first", plan_limit_table[limits->first].name,
                     "growth", limits->growth, "use", use, "costs", costs);
}

json_t *plan_report_json(const struct plan_report *report)
{
    const struct site_plan *p = &report->plan;
    const struct plan_layout *l = &p->layout;
    const struct plan_demand *d = &p->demand;
    json_t *layout = json_pack("{s:I, s:I, s:I, s:I, s:I}", "front_nodes", whole(l->fronts),
                               "log_nodes", whole(l->log_nodes), "shards", whole(l->shards),
                               "partitions", whole(l->partitions), "relays", whole(l->relays));
    json_t *cores =
        json_pack("{s:f, s:f, s:f, s:f, s:f, s:f}", "total", total_cores(d), "log", d->log_cores,
                  "front_nodes", d->front_cores, "workers", d->worker_cores, "encoding",
                  d->encoding_cores, "relays", d->relay_cores);
    json_t *rates = json_pack("{s:f, s:f}", "records_per_s", d->records, "syncs_per_s", d->syncs);
    json_t *bits =
        json_pack("{s:f, s:f, s:f, s:f}", "from_encoders", d->encoder_bits, "from_log", d->log_bits,
                  "from_front_nodes", d->front_bits, "to_viewers", d->viewer_bits);
    json_t *disks = json_pack("{s:f, s:f, s:f, s:f, s:f}", "recordings", p->disks.recordings, "log",
                              p->disks.log, "views", p->disks.views, "accounts_each",
                              p->disks.accounts, "pictures", p->disks.pictures);
    json_t *qualities =
        json_pack("{s:f, s:f}", "offered", d->offered_qualities, "encoded", d->encoded_qualities);
    json_t *pages = json_pack("{s:f, s:f}", "requests_per_s", d->page_requests, "at_nodes_per_s",
                              d->node_requests);
    json_t *pictures = json_pack("{s:f, s:f}", "count", d->pictures, "bytes", d->picture_bytes);
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:f, s:f, s:f}",
                     "machines", machines_json(p), "layout", layout, "busy_cores", cores, "log",
                     rates, "bits_per_s", bits, "disk_bytes", disks, "configuration",
                     configuration_json(configuration_of(report)), "limits",
                     limits_json(&report->limits), "qualities", qualities, "pages", pages,
                     "pictures", pictures, "recording_files", p->disks.files, "speed",
                     report->costs->speed.nodes, "encoding_speed", report->costs->speed.encoding);
}

/* --- Costs --- */

struct origin {
    char text[LINE_MAX_BYTES];
};

static struct origin origin_of(const struct plan_costs *costs, size_t i)
{
    struct origin origin = {"derived"};
    if (costs->is_from_file[i]) {
        (void)snprintf(origin.text, sizeof(origin.text), "from the file");
    } else if (plan_cost_table[i].benchmark != NULL) {
        (void)snprintf(origin.text, sizeof(origin.text), "measured by bench %s",
                       plan_cost_table[i].benchmark);
    }
    if (plan_costs_is_scaled(costs, (enum plan_cost)i)) {
        size_t len = strlen(origin.text);
        (void)snprintf(origin.text + len, sizeof(origin.text) - len, ", and scaled");
    }
    return origin;
}

void plan_costs_print(const struct plan_costs *costs)
{
    printf("costs.version %d\n", PLAN_COSTS_VERSION);
    for (size_t i = 0; i < COST_COUNT; i++) {
        const struct plan_cost_row *row = &plan_cost_table[i];
        printf("costs.%-19s %7.10g %-9s # %s: %s\n", row->name, costs->of[i], row->unit,
               origin_of(costs, i).text, row->meaning);
    }
}

json_t *plan_costs_json(const struct plan_costs *costs)
{
    json_t *all = json_array();
    for (size_t i = 0; i < COST_COUNT; i++) {
        const struct plan_cost_row *row = &plan_cost_table[i];
        all = json_with_element(all, json_pack("{s:s, s:f, s:s, s:s, s:s}", "name", row->name,
                                               "value", costs->of[i], "unit", row->unit, "origin",
                                               origin_of(costs, i).text, "meaning", row->meaning));
    }
    return json_pack("{s:o}", "costs", all);
}
