#include "nodes/commands/domain/commands.h"

#include "nodes/commands/domain/report.h"
#include "nodes/commands/setup/site_address.h"

struct arguments {
    struct cli_cluster cluster;
    struct site_address former;
    bool is_forced;
    struct domain_nodes nodes;
};
#define CLI_ARGS struct arguments

/* --- weir domain show --- */

static const struct cli_option show_options[] = {{CLI_INCLUDE(cluster, cli_cluster_options)}, {0}};

static int run_show(const struct cli_call *call)
{
    struct arguments *a = call->args;
    enum cli_exit rv = domain_nodes_open(&a->nodes, &a->cluster);
    if (rv == CLI_OK) {
        rv = domain_report(&a->nodes, false);
    }
    domain_nodes_close(&a->nodes);
    return (int)rv;
}

static const struct cli_command show_command = {
    .name = "show",
    .summary = "the site's URL, and those that redirect to it",
    .doc = "Print the site's URL, the former ones, and what still depends on those.",
    CLI_OPTIONS(show_options),
    .run = run_show,
};

/* --- weir domain forget --- */

void domain_take_address(struct cli_parser *p, char *text)
{
    struct error err = {0};
    if (site_address_parse(text, p->member, &err) != 0) {
        cli_refuse(p, "%s", err.text);
    }
}

static const struct cli_option forget_options[] = {
    {"NAME", NULL, "a former name of the site", CLI_MEMBER(former), .take = domain_take_address},
    {"--force", NULL, "Also if relays or nodes still use the name", CLI_FLAG(is_forced)},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

/* They would fail weeks later, when a renewed certificate lacks the name. */
static bool print_uses(const struct domain_nodes *nodes, const char *host)
{
    json_t *uses = json_array();
    uses = domain_list_uses(nodes, host, uses);
    if (uses == NULL) {
        (void)cli_fail(CLI_FAILED, "out of memory");
        return true; /* it may be in use */
    }
    size_t n = json_array_size(uses);
    for (size_t i = 0; i < n; i++) {
        (void)fprintf(stderr, "%s\n", json_string_value(json_array_get(uses, i)));
    }
    json_decref(uses);
    return n > 0;
}

static enum cli_exit forget(struct arguments *a)
{
    const char *host = a->former.at.host;
    struct site_move move = a->nodes.move;
    if (!site_move_forget(&move, host)) {
        return cli_fail(CLI_FAILED, "%s is no former name of the site; see `weir domain show`",
                        host);
    }
    if (print_uses(&a->nodes, host) && !a->is_forced) {
        return cli_fail(CLI_FAILED, "%s is still in use; change that first, or add --force", host);
    }
    enum cli_exit rv = domain_nodes_commit(&a->nodes, &move);
    return rv == CLI_OK ? domain_report(&a->nodes, true) : rv;
}

static int run_forget(const struct cli_call *call)
{
    struct arguments *a = call->args;
    enum cli_exit rv = domain_nodes_open(&a->nodes, &a->cluster);
    if (rv == CLI_OK) {
        rv = forget(a);
    }
    domain_nodes_close(&a->nodes);
    return (int)rv;
}

static const struct cli_command forget_command = {
    .name = "forget",
    .summary = "stop redirecting a former name",
    .doc = "Stop redirecting and trusting a former name. The next certificate lacks it.",
    CLI_OPTIONS(forget_options),
    .run = run_forget,
};

const struct cli_command *const cli_domain_commands[] = {&domain_move_command, &show_command,
                                                         &forget_command, NULL};
