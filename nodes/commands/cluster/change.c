/* weir cluster add, drain, remove, balance, partitions: one request to the controller (the leader
 * of `meta`). With --wait the controller is polled until the change is complete. */
#include "nodes/commands/cluster/cluster.h"

#include <string.h>

#include "base/text/strbuf.h"
#include "clients/cli/ask.h"
#include "clients/cli/json.h"
#include "clients/cli/web.h"
#include "nodes/commands/cluster/homes.h"
#include "views/views.h"

#define POLL_MS 300
#define WAIT_S  3600
#define DOWN_S  60 /* fail when a member has been down this long */
/* Polls in a row that must report completion: status reports are half a second old. Controllers of
 * the first version don't report whether a node is linked to them, and consider it live for three
 * seconds. */
#define POLLS_DONE    2
#define POLLS_DONE_V1 8

#define UNKNOWN_CHANGE   "unknown cluster change" /* from an older controller */
#define LINE_SIZE        256
#define JOIN_PROGRESS_NS UINT64_C(5000000000)

struct change_args {
    struct cli_cluster cluster;
    Weir__ClusterChange change;
    bool wait, by_name, is_dead, shrinks;
    bool cancels_drain; /* with an ADD that has only the name */
    struct cluster_media media;
    uint64_t progress_ns;                             /* least time between two lines of progress */
    char last_line[LINE_SIZE], homes_line[LINE_SIZE]; /* the last ones of progress */
    bool awaits_front;                                /* one that is down */
    unsigned n_members;                               /* when the wait has ended */
};

/* --- Arguments --- */

static void take_field(struct cli_parser *p, char *arg)
{
    struct change_args *a = p->args;
    char *value = strchr(arg, '=');
    uint64_t id = 0;
    if (value == NULL) {
        cli_refuse(p, "unexpected argument '%s'", arg);
    }
    *value++ = '\0';
    if (strcmp(arg, "id") == 0 && cli_parse_u64(value, 1, 0x80000000u, &id)) {
        a->change.id = (uint32_t)id;
        return;
    }
    if (strcmp(arg, "log") == 0 && (strcmp(value, "no") == 0 || strcmp(value, "yes") == 0)) {
        a->change.no_log = value[0] == 'n';
        return;
    }
    if (strcmp(arg, "public") == 0) {
        return; /* part of a pasted cluster.node line; nodes read it from their own files */
    }
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        if (strcmp(arg, node_addresses[i].name) == 0) {
            message_set_text(&a->change.base, arg, value);
            return;
        }
    }
    cli_refuse(p,
               "%s=%s: expected id=, peer=, broker=, http=, rtmp=, https=, rtmps=, srt=, kafka=, "
               "whip=, internal= or log=no",
               arg, value);
}

static void check_fields(struct cli_parser *p)
{
    const struct change_args *a = p->args;
    const char *missing = a->change.id == 0 ? "id" : NULL;
    for (unsigned i = 0; i < NODE_ADDRESSES && missing == NULL; i++) {
        const char *name = node_addresses[i].name;
        bool given = message_get_text(&a->change.base, name)[0] != '\0';
        missing = given || node_addresses[i].use != ADDRESS_REQUIRED ? NULL : name;
    }
    if (missing != NULL) {
        cli_refuse(p, "%s= is missing", missing);
    }
}

static void take_partitions(struct cli_parser *p, char *arg)
{
    struct change_args *a = p->args;
    uint64_t n = 0;
    if (!cli_parse_u64(arg, 1, CONFIG_PARTITIONS_MAX, &n)) {
        cli_refuse(p, "'%s': expected a number of partitions, up to %d", arg,
                   CONFIG_PARTITIONS_MAX);
    }
    a->change.partitions = (uint32_t)n;
}

struct change_kind {
    Weir__ClusterChange__Action action;
    const char *verb;
};

static void init_arguments(const struct cli_call *call)
{
    struct change_args *a = call->args;
    const struct change_kind *kind = call->command->data;
    weir__cluster_change__init(&a->change);
    a->change.action = kind->action;
    a->by_name = kind->action != WEIR__CLUSTER_CHANGE__ACTION__BALANCE &&
                 kind->action != WEIR__CLUSTER_CHANGE__ACTION__PARTITIONS;
}

#define CLI_ARGS struct change_args
static const struct cli_option wait_options[] = {
    {"--wait", NULL, "Wait until it is done, with progress on standard error", CLI_FLAG(wait)},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

static const struct cli_option add_options[] = {
    {"NAME", CLI_TEXT(change.name), .min = 1},
    {"id=N peer=H:P broker=H:P http=H:P rtmp=H:P [internal=H:P] [log=no]", .take = take_field,
     .repeats = true},
    {.check = check_fields},
    {.table = wait_options},
    {0},
};

static const struct cli_option drain_options[] = {
    {"NAME", CLI_TEXT(change.name), .min = 1},
    {"--cancel", NULL, "End the node's drain: it takes its share again", CLI_FLAG(cancels_drain)},
    {"--shrink", NULL, "Allow fewer nodes with the log than log.replicas", CLI_FLAG(shrinks)},
    {.table = wait_options},
    {0},
};

static const struct cli_option remove_options[] = {
    {"NAME", CLI_TEXT(change.name), .min = 1},
    {"--dead", NULL, "The node is permanently gone: other nodes take over its replicas",
     CLI_FLAG(is_dead)},
    {"--shrink", NULL, "Allow fewer nodes with the log than log.replicas", CLI_FLAG(shrinks)},
    {.table = wait_options},
    {0},
};

static const struct cli_option partitions_options[] = {
    {"NUMBER", .take = take_partitions, .min = 1},
    {.table = wait_options},
    {0},
};

/* --- The controller --- */

/* Asks all nodes for the controller's description; NULL: there is no controller now. */
static const Weir__ClusterDescription *describe(struct ask *a, struct ask_node **ret_node)
{
    Weir__ClusterDescribe m = WEIR__CLUSTER_DESCRIBE__INIT;
    ask_all(a, BROKER_CLUSTER_DESCRIBE, &m.base, BROKER_CLUSTER);
    for (unsigned i = 0; i < a->n_nodes; i++) {
        if (a->nodes[i].status == 0) {
            *ret_node = &a->nodes[i];
            return (const Weir__ClusterDescription *)a->nodes[i].answer;
        }
    }
    return NULL;
}

/* The present leader may have been unreachable when the links were opened. */
static enum cli_exit ask_again(struct ask *a)
{
    const struct cli_cluster *cluster = a->cluster;
    ask_close(a);
    return ask_open(a, cluster);
}

static enum cli_exit find_controller(struct ask *a, struct ask_node **ret_node)
{
    const char *why = "";
    enum cli_exit rv = CLI_OK;
    for (uint32_t waited = 0; waited <= a->cluster->timeout_ms; waited += POLL_MS) {
        if (describe(a, ret_node) != NULL) {
            return CLI_OK;
        }
        for (unsigned i = 0; i < a->n_nodes; i++) {
            const struct ask_node *n = &a->nodes[i];
            if (n->status == WEIR_ENOTFOUND) {
                return cli_fail(CLI_FAILED, "%s", n->text);
            }
            why = n->ready ? "topic meta has no leader now" : why;
        }
        blocking_sleep(POLL_MS);
        rv = ask_again(a);
        if (rv != CLI_OK) {
            return rv;
        }
    }
    return cli_fail(CLI_UNAVAILABLE, "%s", why[0] != '\0' ? why : "no node answered");
}

/* Rejects an unreachable or wrong node before it becomes a member. */
static enum cli_exit check_new_node(struct ask *a, const Weir__ClusterChange *m)
{
    struct config_address at;
    struct error err = {0};
    if (config_address_parse(m->broker, &at, &err) != 0) {
        return cli_fail(CLI_USAGE, "broker: %s", err.text);
    }
    const struct ask_node *n = m->no_log ? NULL : ask_add(a, &at);
    if (n == NULL) {
        return CLI_OK;
    }
    if (!n->ready) {
        return cli_fail(CLI_UNAVAILABLE,
                        "node %s can't be reached: %s (start it first, with cluster.join = yes)",
                        m->name, n->trouble);
    }
    if (n->id != m->id || strcmp(n->name, m->name) != 0) {
        return cli_fail(CLI_FAILED, "at %s is node %s with id %u, not %s with id %u", m->broker,
                        n->name, n->id, m->name, m->id);
    }
    return CLI_OK;
}

/* Without an answer of the controller, the query gets no table. */
static bool query_table(struct ask *a, bool (*query)(const struct home_table *table))
{
    struct cluster_homes homes = {0};
    (void)cluster_homes_ask(a, &homes);
    bool result = query(homes.table);
    cluster_homes_close(&homes);
    return result;
}

/* A node without the log need not run yet. Its version is unknown then. */
static enum cli_exit check_version(struct ask *a, const Weir__ClusterChange *m)
{
    struct config_node node = {0};
    struct ask_node *controller = NULL;
    json_t *answer = NULL;
    enum cli_exit rv = find_controller(a, &controller);
    if (rv != CLI_OK || query_table(a, home_table_admits_old_nodes)) {
        return rv;
    }
    (void)config_address_parse(m->broker, &node.broker, NULL); /* the controller checks them */
    (void)config_address_parse(m->http, &node.http, NULL);
    (void)config_address_parse(m->internal, &node.internal, NULL);
    config_default_internal(&node);
    const struct config_address *at = a->cluster->tls_ca[0] != '\0' ? &node.internal : &node.http;
    int status = at->port != 0 ? web_get(a->cluster, at, "/internal/version", &answer) : 0;
    json_int_t rules = json_integer_value(json_object_get(answer, "rules"));
    json_decref(answer);
    if ((status == 200 || status == 404) && rules < VIEW_RULES_DIVIDED) {
        return cli_fail(CLI_FAILED, "node %s: %s", m->name, HOME_TOO_OLD);
    }
    return CLI_OK;
}

/* --- Waiting --- */

static const Weir__ClusterNode *node_named(const Weir__ClusterDescription *d, const char *name)
{
    const Weir__ClusterNode *removed = NULL;
    for (size_t i = 0; i < d->n_nodes; i++) {
        if (strcmp(d->nodes[i]->name, name) == 0) {
            if (d->nodes[i]->state != CLI_NODE_REMOVED) {
                return d->nodes[i];
            }
            removed = d->nodes[i];
        }
    }
    return removed;
}

static unsigned count_members(const Weir__ClusterDescription *d)
{
    unsigned n = 0;
    for (size_t i = 0; i < d->n_nodes; i++) {
        n += d->nodes[i]->state != CLI_NODE_REMOVED;
    }
    return n;
}

static bool balanced(const Weir__ClusterDescription *d)
{
    return d->moving == 0 && d->misplaced == 0 && d->leaderless == 0 && !d->replicas_uneven &&
           !d->leaders_uneven;
}

static bool is_up(const Weir__ClusterDescription *d, const Weir__ClusterNode *n)
{
    return n->no_log || (n->live && (n->linked || !d->complete));
}

/* It could take over from any leader, so another node may be stopped. */
static bool in_step(const Weir__ClusterDescription *d, const Weir__ClusterNode *n)
{
    return is_up(d, n) && n->n_behind == 0;
}

/* The first member for which `passes` is false; NULL: none. */
static const Weir__ClusterNode *first_failing(const Weir__ClusterDescription *d,
                                              bool (*passes)(const Weir__ClusterDescription *,
                                                             const Weir__ClusterNode *))
{
    for (size_t i = 0; i < d->n_nodes; i++) {
        if (d->nodes[i]->state != CLI_NODE_REMOVED && !passes(d, d->nodes[i])) {
            return d->nodes[i];
        }
    }
    return NULL;
}

static bool is_done(const struct change_args *a, const Weir__ClusterDescription *d)
{
    const Weir__ClusterNode *n = a->by_name ? node_named(d, a->change.name) : NULL;
    /* A new controller doesn't know all leaders and group members yet. */
    bool known = (d->settled || !d->complete) && d->leaderless == 0;
    switch (a->change.action) {
    case WEIR__CLUSTER_CHANGE__ACTION__ADD:
        return known && n != NULL && in_step(d, n) && balanced(d);
    case WEIR__CLUSTER_CHANGE__ACTION__DRAIN:
        return known && n != NULL && n->placed + n->leaving + n->leading == 0 && !n->meta_voter;
    case WEIR__CLUSTER_CHANGE__ACTION__REMOVE:
        return known && n != NULL && n->placed + n->leaving + n->member == 0 && d->moving == 0 &&
               d->misplaced == 0;
    case WEIR__CLUSTER_CHANGE__ACTION__PARTITIONS:
        return true; /* the log does not change */
    default:
        return known && balanced(d) && first_failing(d, in_step) == NULL;
    }
}

static void print_if_changed(const char *line, char last[LINE_SIZE])
{
    if (strcmp(line, last) != 0) {
        fprintf(stderr, "%s\n", line);
        (void)snprintf(last, LINE_SIZE, "%s", line);
    }
}

static void print_progress(struct change_args *a, const Weir__ClusterDescription *d)
{
    char line[LINE_SIZE];
    const Weir__ClusterNode *n = a->by_name ? node_named(d, a->change.name) : NULL;
    const Weir__ClusterNode *down = first_failing(d, is_up), *behind = first_failing(d, in_step);
    if ((a->by_name && n == NULL) || a->change.partitions != 0) {
        return; /* it concerns only the homes */
    }
    if (d->complete && !d->settled) {
        return; /* a new controller lacks reports from some nodes */
    }
    struct strbuf b = strbuf_over(line, sizeof(line));
    if (n != NULL) {
        strbuf_printf(&b, "%s: %s, holds %u, gives up %u, leads %u; %u of %u partitions moving",
                      n->name, n->live ? "up" : "unreachable", n->placed, n->leaving, n->leading,
                      d->moving, d->partitions);
    } else {
        strbuf_printf(&b, "%u of %u partitions moving, leaders %s", d->moving, d->partitions,
                      d->leaders_uneven ? "uneven" : "even");
    }
    if (down != NULL && down != n) {
        strbuf_printf(&b, ", %s is down", down->name);
    } else if (n == NULL && behind != NULL) {
        strbuf_printf(&b, ", %u replicas on %s are behind", behind->n_behind, behind->name);
    }
    print_if_changed(line, a->last_line);
}

/* Checked after the partitions, because media takes longest. */
static bool media_is_done(struct change_args *a)
{
    char text[200] = "", line[LINE_SIZE];
    if (a->change.action != WEIR__CLUSTER_CHANGE__ACTION__DRAIN ||
        cluster_media_moved(&a->media, &a->cluster, a->change.name, text, sizeof(text))) {
        return true;
    }
    (void)str_shorten(line, sizeof(line), "media: %s", text);
    print_if_changed(line, a->last_line);
    return false;
}

/* What is left to do for the homes; "": nothing. */
static void describe_homes_left(struct change_args *a, const struct cluster_homes *homes,
                                char *text, size_t size)
{
    const char *name = a->change.name;
    const struct home_front *front = home_table_named(homes->table, name);
    text[0] = '\0';
    if (a->change.action == WEIR__CLUSTER_CHANGE__ACTION__BALANCE && homes->reply->n_too_old > 0) {
        (void)snprintf(text, size, "%s: %s", homes->reply->too_old[0], HOME_TOO_OLD);
        a->awaits_front = true;
        return;
    }
    if (a->change.action == WEIR__CLUSTER_CHANGE__ACTION__BALANCE && homes->reply->n_down > 0) {
        (void)snprintf(text, size, "%zu front nodes are down", homes->reply->n_down);
        a->awaits_front = true;
        return;
    }
    if (a->change.action != WEIR__CLUSTER_CHANGE__ACTION__DRAIN) {
        (void)snprintf(text, size, "%s", homes->reply->is_settled ? "" : "homes are moving");
        return;
    }
    if (front == NULL) {
        return; /* it has only the log */
    }
    unsigned n = home_table_places_of(homes->table, front->front.node.id);
    if (n > 0 || front->state != FRONT_DRAINING) {
        (void)snprintf(text, size, "%s: %s, home of %u partitions", name,
                       front->front.is_live ? "up" : "unreachable", n);
    } else if (!cluster_homes_keeps_media(homes, front->front.node.id)) {
        return;
    } else if (front->front.is_live) {
        (void)snprintf(text, size, "%s: home of nothing, but keeps media for its successors", name);
    } else {
        (void)snprintf(text, size, "%s: unreachable, and may keep media for its successors", name);
        a->awaits_front = true;
    }
}

/* The log, the homes and the media have followed the change. */
static bool all_is_done(struct change_args *a, struct ask *ask, const Weir__ClusterDescription *d)
{
    char line[LINE_SIZE];
    struct cluster_homes homes = {0};
    bool is_member = !a->by_name || node_named(d, a->change.name) != NULL;
    a->awaits_front = false;
    if ((is_member && !is_done(a, d)) || cluster_homes_ask(ask, &homes) != 0) {
        return false;
    }
    if (!home_table_tracks_media(homes.table)) {
        cluster_homes_close(&homes);
        return is_member && media_is_done(a);
    }
    describe_homes_left(a, &homes, line, sizeof(line));
    cluster_homes_close(&homes);
    if (line[0] != '\0') {
        print_if_changed(line, a->homes_line);
    }
    return line[0] == '\0';
}

/* A rolling restart must stop while a node is down. A drain cannot end without its node. */
static enum cli_exit check_members(const struct change_args *a, const Weir__ClusterDescription *d,
                                   uint64_t now_ns, uint64_t *down_ns)
{
    bool matters =
        a->change.action == WEIR__CLUSTER_CHANGE__ACTION__BALANCE && (d->settled || !d->complete);
    const Weir__ClusterNode *down = matters ? first_failing(d, is_up) : NULL;
    if (down == NULL && !a->awaits_front) {
        *down_ns = 0;
        return CLI_OK;
    }
    *down_ns = *down_ns == 0 ? now_ns : *down_ns;
    if (now_ns - *down_ns < DOWN_S * UINT64_C(1000000000)) {
        return CLI_OK;
    }
    if (down == NULL) {
        return cli_fail(CLI_UNAVAILABLE,
                        "no change for %d s: %s (see weir cluster homes; for a node that is gone "
                        "for good: weir cluster remove NAME --dead)",
                        DOWN_S, a->homes_line);
    }
    return cli_fail(CLI_UNAVAILABLE,
                    "node %s has been down for %d s: start it before any other node is "
                    "stopped (or, if it is gone for good: weir cluster remove %s --dead)",
                    down->name, DOWN_S, down->name);
}

/* A member that is held back for its version counts as down, and waiting does not help. */
static enum cli_exit check_held_back(const struct change_args *a, struct ask *ask,
                                     const Weir__ClusterDescription *d)
{
    struct cluster_homes homes = {0};
    enum cli_exit rv = CLI_OK;
    bool needs_all = a->change.action == WEIR__CLUSTER_CHANGE__ACTION__ADD ||
                     a->change.action == WEIR__CLUSTER_CHANGE__ACTION__BALANCE;
    if (needs_all && first_failing(d, is_up) != NULL && cluster_homes_ask(ask, &homes) == 0 &&
        cluster_homes_count_too_old(&homes) > 0) {
        const char *name = homes.reply->too_old[0];
        rv = cli_fail(CLI_FAILED, "node %s: %s (or: weir cluster remove %s --dead)", name,
                      CLUSTER_TOO_OLD, name);
    }
    cluster_homes_close(&homes);
    return rv;
}

static enum cli_exit wait_until_done(struct change_args *a, struct ask *ask)
{
    unsigned done = 0;
    uint64_t down_ns = 0;
    uint64_t print_ns = blocking_now_ns() + a->progress_ns;
    for (uint64_t waited_ms = 0; waited_ms < WAIT_S * 1000u; waited_ms += POLL_MS) {
        struct ask_node *node = NULL;
        const Weir__ClusterDescription *d = describe(ask, &node);
        if (d != NULL && blocking_now_ns() >= print_ns) {
            print_progress(a, d);
            print_ns = blocking_now_ns() + a->progress_ns;
        }
        if (d != NULL) {
            a->n_members = count_members(d);
            done = all_is_done(a, ask, d) ? done + 1 : 0;
        }
        if (d != NULL && done >= (d->complete ? POLLS_DONE : POLLS_DONE_V1)) {
            return CLI_OK;
        }
        enum cli_exit rv = d != NULL ? check_members(a, d, blocking_now_ns(), &down_ns) : CLI_OK;
        if (rv == CLI_OK && d != NULL) {
            rv = check_held_back(a, ask, d);
        }
        if (rv != CLI_OK) {
            return rv;
        }
        blocking_sleep(2 * POLL_MS);
        rv = d == NULL ? ask_again(ask) : CLI_OK;
        if (rv != CLI_OK) {
            return rv;
        }
    }
    return cli_fail(CLI_UNAVAILABLE,
                    "not finished within an hour; the change continues in the background");
}

/* --- The commands --- */

static enum cli_exit print_done(const struct change_args *a, const char *verb)
{
    if (!a->cluster.json) {
        printf("%s%s%s%s\n", verb, a->by_name ? " " : "", a->by_name ? a->change.name : "",
               a->wait ? "" : " (continues in the background; --wait waits)");
        return CLI_OK;
    }
    json_t *o = json_pack("{s:s, s:s?, s:b}", "done", verb, "node",
                          a->by_name ? a->change.name : NULL, "waited", a->wait);
    return cli_print_json(o);
}

/* A removed node no longer serves its media. The controller itself refuses a node that isn't
 * drained. */
static enum cli_exit check_media(struct change_args *a, struct ask *ask)
{
    char text[200] = "";
    struct ask_node *node = NULL;
    enum cli_exit rv = find_controller(ask, &node);
    if (rv != CLI_OK) {
        return rv;
    }
    const Weir__ClusterNode *n =
        node_named((const Weir__ClusterDescription *)node->answer, a->change.name);
    if (n == NULL || n->state != CLI_NODE_DRAINING || query_table(ask, home_table_tracks_media)) {
        return CLI_OK;
    }
    /* A running broadcast always has new objects that no scan has seen yet. */
    for (uint32_t waited = 0; waited <= a->cluster.timeout_ms; waited += POLL_MS) {
        if (cluster_media_moved(&a->media, &a->cluster, a->change.name, text, sizeof(text))) {
            return CLI_OK;
        }
        blocking_sleep(POLL_MS);
    }
    return cli_fail(
        CLI_FAILED,
        "the other nodes do not have all media of %s yet: %s (weir cluster drain %s%s --wait "
        "waits; use --dead if the node is gone)",
        a->change.name, text, a->change.name, a->shrinks ? " --shrink" : "");
}

static enum cli_exit request(struct change_args *a, struct ask *ask)
{
    struct ask_node *node = NULL;
    const ProtobufCMessage *answer = NULL;
    enum cli_exit rv = CLI_OK;
    int status = WEIR_EBUSY;
    if (a->change.action == WEIR__CLUSTER_CHANGE__ACTION__ADD && !a->cancels_drain) {
        rv = check_new_node(ask, &a->change);
        rv = rv == CLI_OK ? check_version(ask, &a->change) : rv;
    }
    if (a->change.action == WEIR__CLUSTER_CHANGE__ACTION__REMOVE && !a->change.dead) {
        rv = check_media(a, ask);
    }
    /* Retry: busy means another record is in flight; not leader means the leader just changed. */
    for (unsigned i = 0; rv == CLI_OK && i < 20 && status != 0; i++) {
        rv = find_controller(ask, &node);
        if (rv != CLI_OK) {
            return rv;
        }
        status = ask_node(ask, (unsigned)(node - ask->nodes), BROKER_CLUSTER_CHANGE,
                          &a->change.base, BROKER_CLUSTER_CHANGED, &answer);
        if (status == WEIR_EINVAL && a->cancels_drain) { /* it misses the id */
            return cli_fail(CLI_FAILED, "the controller runs an older version: use weir cluster "
                                        "add, with the words of the node's cluster.node line");
        }
        if (status == WEIR_EINVAL && strcmp(node->text, UNKNOWN_CHANGE) == 0) {
            return cli_fail(CLI_FAILED, "node %s runs %s: upgrade it first", node->name,
                            a->change.partitions != 0 ? "a version before 0.4"
                                                      : "an older version");
        }
        if (status != 0 && status != WEIR_ENOTLEADER && status != WEIR_EUNKNOWN &&
            strcmp(node->text, error_name(WEIR_EBUSY)) != 0) {
            return cli_fail(cli_exit_of(status), "%s", node->text);
        }
        if (status != 0) {
            blocking_sleep(POLL_MS);
        }
    }
    return rv != CLI_OK || status == 0 ? rv : cli_fail(CLI_UNAVAILABLE, "%s", node->text);
}

/* The controller would take that as a move of the member. */
static enum cli_exit check_identity(const struct ask *ask, const struct config_node *node,
                                    bool *ret_is_taken)
{
    const char *own = ADDRESS_TEXT(node->broker.host, node->broker.port);
    for (unsigned i = 0; i < ask->n_nodes; i++) {
        const struct ask_node *n = &ask->nodes[i];
        if ((n->id == node->id || strcmp(n->name, node->name) == 0) &&
            strcmp(n->address, own) != 0) {
            *ret_is_taken = true;
            return cli_fail(CLI_FAILED, "the member %s at %s has this node's name or id", n->name,
                            n->address);
        }
    }
    return CLI_OK;
}

enum cli_exit cluster_request_finalization(struct ask *ask)
{
    struct change_args a = {.cluster = *ask->cluster, .change = WEIR__CLUSTER_CHANGE__INIT};
    a.change.action = WEIR__CLUSTER_CHANGE__ACTION__FINALIZE_0_6;
    return request(&a, ask);
}

enum cli_exit cluster_check_new_node(const struct cli_cluster *cluster,
                                     const struct config_node *node, bool *ret_is_taken)
{
    struct ask ask;
    enum cli_exit rv = ask_open(&ask, cluster);
    rv = rv == CLI_OK ? check_identity(&ask, node, ret_is_taken) : rv;
    ask_close(&ask);
    return rv;
}

enum cli_exit cluster_add_new_node(const struct cli_cluster *cluster,
                                   const struct config_node *node, bool *ret_is_taken)
{
    char addresses[NODE_ADDRESSES][ADDRESS_TEXT_MAX];
    struct change_args a = {.cluster = *cluster, .change = WEIR__CLUSTER_CHANGE__INIT};
    struct ask ask;
    a.change.action = WEIR__CLUSTER_CHANGE__ACTION__ADD;
    a.change.id = node->id;
    a.change.name = message_text(node->name);
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const struct config_address *at = node_address(node, i);
        if (at->port != 0) {
            message_set_text(&a.change.base, node_addresses[i].name,
                             address_write(addresses[i], at->host, at->port));
        }
    }
    enum cli_exit rv = ask_open(&ask, cluster);
    rv = rv == CLI_OK ? check_identity(&ask, node, ret_is_taken) : rv;
    rv = rv == CLI_OK ? request(&a, &ask) : rv;
    ask_close(&ask);
    return rv;
}

enum cli_exit cluster_await_node(const struct cli_cluster *cluster, const char *name,
                                 unsigned *ret_n_members)
{
    struct change_args a = {
        .cluster = *cluster, .change = WEIR__CLUSTER_CHANGE__INIT, .by_name = true};
    struct ask ask;
    a.change.action = WEIR__CLUSTER_CHANGE__ACTION__ADD;
    a.change.name = message_text(name);
    a.progress_ns = JOIN_PROGRESS_NS;
    enum cli_exit rv = ask_open(&ask, cluster);
    rv = rv == CLI_OK ? wait_until_done(&a, &ask) : rv;
    if (rv == CLI_OK) {
        *ret_n_members = a.n_members;
    }
    ask_close(&ask);
    return rv;
}

static int run(const struct cli_call *call)
{
    const struct change_kind *kind = call->command->data;
    struct change_args *a = call->args;
    a->change.dead = a->is_dead;
    a->change.shrink = a->shrinks;
    if (a->cancels_drain) {
        a->change.action = WEIR__CLUSTER_CHANGE__ACTION__ADD;
    }
    struct ask ask;
    enum cli_exit rv = ask_start(&ask, &a->cluster);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = request(a, &ask);
    if (rv == CLI_OK && a->wait) {
        rv = wait_until_done(a, &ask);
    }
    ask_close(&ask);
    if (rv != CLI_OK) {
        return rv;
    }
    return print_done(a, a->cancels_drain ? "reactivated" : kind->verb);
}

const struct cli_command cluster_add_command = {
    .name = "add",
    .summary = "make a node a member",
    .doc = "Make a node a member; it takes its share of the partitions. Start it first, with "
           "cluster.join = yes and all nodes in its cluster.node lines. For an existing member: "
           "change its addresses and cancel its drain.",
    CLI_OPTIONS(add_options),
    .data = &(const struct change_kind){WEIR__CLUSTER_CHANGE__ACTION__ADD, "added"},
    .init = init_arguments,
    .run = run,
};

const struct cli_command cluster_drain_command = {
    .name = "drain",
    .summary = "move everything off a node",
    .doc = "Move everything off a node: leaders first, then replicas, homes and media. --wait "
           "waits for the media too. The node stays a member until it is removed. Refused when too "
           "few nodes would be left.",
    CLI_OPTIONS(drain_options),
    .data = &(const struct change_kind){WEIR__CLUSTER_CHANGE__ACTION__DRAIN, "drained"},
    .init = init_arguments,
    .run = run,
};

const struct cli_command cluster_remove_command = {
    .name = "remove",
    .summary = "remove a drained node, or a dead one",
    .doc = "Remove a drained node permanently. With --dead: remove a node that will not come back; "
           "other nodes take over its replicas.",
    CLI_OPTIONS(remove_options),
    .data = &(const struct change_kind){WEIR__CLUSTER_CHANGE__ACTION__REMOVE, "removed"},
    .init = init_arguments,
    .run = run,
};

const struct cli_command cluster_balance_command = {
    .name = "balance",
    .summary = "rebalance replicas and leaders",
    .doc = "Rebalance replicas and leaders. The cluster does so automatically, but slowly; this "
           "command starts at once. With --wait it succeeds when that is done, every member is up "
           "and no replica is behind: then the next node may be restarted.",
    CLI_OPTIONS(wait_options),
    .data = &(const struct change_kind){WEIR__CLUSTER_CHANGE__ACTION__BALANCE, "balanced"},
    .init = init_arguments,
    .run = run,
};

const struct cli_command cluster_partitions_command = {
    .name = "partitions",
    .summary = "give the homes more partitions",
    .doc = "Give the homes more partitions, so that more nodes share the channels. The number is a "
           "multiple of the current one, and can't be lowered again. The site keeps running. "
           "--wait waits until the homes have spread.",
    CLI_OPTIONS(partitions_options),
    .data =
        &(const struct change_kind){WEIR__CLUSTER_CHANGE__ACTION__PARTITIONS, "partitions added"},
    .init = init_arguments,
    .run = run,
};
