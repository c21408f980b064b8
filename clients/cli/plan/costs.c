#include "clients/cli/plan/costs.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clients/cli/plan/amount.h"
#include "config/text.h"

#define PREFIX     "costs."
#define SEPARATORS " \t="
#define VALUE_MAX  1e9
/* Of a node's CPU time. It follows the processor, and not the price of a system call. */
#define COMPUTING_SHARE 0.6

void plan_costs_init(struct plan_costs *ret_costs)
{
    for (size_t i = 0; i < COST_COUNT; i++) {
        ret_costs->of[i] = plan_cost_table[i].value;
        ret_costs->is_from_file[i] = false;
    }
    ret_costs->speed = (struct plan_speed){.nodes = 1, .encoding = 1};
}

/* The share of each cost that follows the speed of the probe. The rest, such as waking a core or
 * syncing a disk, does not. docs/reference/costs.md has the method. */
static const double scaled_share[COST_COUNT] = {
    [COST_LOG_REPLICA] = 1,   [COST_LOG_RECORD] = 0.3,    [COST_LOG_RECORD_BUSY] = 1,
    [COST_MESSAGE] = 0.2,     [COST_MESSAGE_BUSY] = 0.9,  [COST_DELIVERY] = 0.7,
    [COST_FEED_OPEN] = 0.8,   [COST_FEED_SEND] = 0.8,     [COST_FEED_RECEIVE] = 0.8,
    [COST_STREAM] = 0.2,      [COST_STREAM_MBIT] = 0.8,   [COST_WORKER] = 0.4,
    [COST_FETCH_SEND] = 0.8,  [COST_FETCH_RECEIVE] = 0.1, [COST_VIEWER] = 0.4,
    [COST_VIEWER_MBIT] = 0.1, [COST_PAGE_REQUEST] = 0.3,  [COST_PAGE_FORWARDED] = 0.9,
    [COST_PAGE_CACHED] = 0.7, [COST_PROBE] = 1,           [COST_SEARCH] = 1,
    [COST_FRONT_IDLE] = 0.8,  [COST_CLAIM_BUSY] = 0.9,    [COST_LOG_RECORD_FURTHER] = 1,
};

static bool is_cpu_time(enum plan_cost cost)
{
    const char *unit = plan_cost_table[cost].unit;
    return strcmp(unit, "us") == 0 || strcmp(unit, "us/s") == 0;
}

/* A processor's mitigations slow down the probe's system calls much more than a node's other work.
 * Encoding makes none, so the ratio of the two speeds corrects that. */
static double factor_at(enum plan_cost cost, struct plan_speed speed)
{
    if (cost == COST_LADDER_CORES || cost == COST_ENCODING_PROBE) {
        return 1 / speed.encoding;
    }
    double factor = 1 - scaled_share[cost] + scaled_share[cost] / speed.nodes;
    if (cost == COST_PROBE || !is_cpu_time(cost)) {
        return factor;
    }
    return factor * (1 - COMPUTING_SHARE + COMPUTING_SHARE * speed.nodes / speed.encoding);
}

bool plan_costs_is_scaled(const struct plan_costs *costs, enum plan_cost cost)
{
    return !costs->is_from_file[cost] && fabs(factor_at(cost, costs->speed) - 1) > 1e-9;
}

void plan_costs_scale(struct plan_costs *costs, struct plan_speed speed)
{
    for (unsigned i = 0; i < COST_COUNT; i++) {
        enum plan_cost cost = (enum plan_cost)i;
        if (!costs->is_from_file[cost]) {
            costs->of[i] *= factor_at(cost, speed) / factor_at(cost, costs->speed);
        }
    }
    costs->speed = speed;
}

static const char *without_prefix(const char *name)
{
    return strncasecmp(name, PREFIX, strlen(PREFIX)) == 0 ? name + strlen(PREFIX) : name;
}

/* COST_COUNT: none. */
static size_t cost_named(const char *name)
{
    size_t i = 0;
    while (i < COST_COUNT && strcasecmp(name, plan_cost_table[i].name) != 0) {
        i++;
    }
    return i;
}

static int check_version(const char *text, struct error *err)
{
    double version = 0;
    if (amount_parse(text, "", &version) && version == PLAN_COSTS_VERSION) {
        return 0;
    }
    return error_set(err, WEIR_ECONFIG,
                     "this program reads costs of version %d, not '%.20s'; measure them again",
                     PLAN_COSTS_VERSION, text);
}

/* Returns the number of costs that it has taken, or an error. */
static int parse_line(struct plan_costs *costs, char *line, struct error *err)
{
    const char *name = strsep(&line, SEPARATORS);
    const char *amount = line != NULL ? line + strspn(line, SEPARATORS) : "";
    if (strcasecmp(without_prefix(name), "version") == 0) {
        return check_version(amount, err);
    }
    size_t i = cost_named(without_prefix(name));
    if (i == COST_COUNT) {
        return error_set(err, WEIR_ECONFIG, "no cost '%.40s'; `weir plan --show-costs` lists them",
                         name);
    }
    const struct plan_cost_row *row = &plan_cost_table[i];
    double value = 0;
    if (!amount_parse(amount, row->unit, &value) || value > VALUE_MAX) {
        return error_set(err, WEIR_ECONFIG, "expected a line such as '" PREFIX "%s %g %s'",
                         row->name, row->value, row->unit);
    }
    bool is_share = i == COST_LOG_IO_SHARE || i == COST_STREAM_IO_SHARE ||
                    i == COST_LADDER_DECODING || i == COST_LADDER_SHARED;
    if (is_share && value > 1) {
        return error_set(err, WEIR_ECONFIG, "%s must be from 0 to 1", row->name);
    }
    costs->of[i] = value;
    costs->is_from_file[i] = true;
    return 1;
}

int plan_costs_parse(struct plan_costs *costs, const char *file, char *text, struct error *err)
{
    struct plan_costs read = *costs;
    bool has_costs = false;
    for (unsigned number = 1; text != NULL; number++) {
        struct error why = {0};
        char *line = strsep(&text, "\n");
        (void)config_text_comment(line);
        line = config_text_trim(line, true);
        if (line[0] == '\0') {
            continue;
        }
        int n_taken = parse_line(&read, line, &why);
        if (n_taken < 0) {
            return error_set(err, why.code, "%s:%u: %s", file, number, why.text);
        }
        has_costs = has_costs || n_taken > 0;
    }
    if (!has_costs) {
        return error_set(err, WEIR_ECONFIG, "%s has no costs; `./dev bench costs` prints them",
                         file);
    }
    *costs = read;
    return 0;
}

int plan_costs_read(struct plan_costs *costs, const char *path, struct error *err)
{
    char *text = NULL;
    int rc = config_text_read(path, &text, err);
    if (rc == 0) {
        rc = plan_costs_parse(costs, path, text, err);
        free(text);
    }
    return rc;
}
