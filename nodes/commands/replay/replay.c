/* weir replay --verify: folds the log into a new store. Compares the state's hash, partition by
 * partition, with that of every node at the node's own offset, and with that of the snapshots. */
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "clients/cli/json.h"
#include "nodes/commands/replay/replay.h"

#include "net/json/grow.h"
#include "nodes/bootstrap/folder.h"
#include "views/snapshot/format.h"

static void take_topic(struct cli_parser *p, char *text)
{
    if (view_topic_named(text) == VIEW_TOPICS) {
        cli_refuse(p, "--topic: topic '%s' has no view", text);
    }
}

#define CLI_ARGS struct replay
static const struct cli_option options[] = {
    {"--verify", NULL, "Compare with the state of the nodes", CLI_FLAG(verify),
     .is_required = true},
    {"--topic", "TOPIC", "Only this one: accounts, lifecycle, chat or ledger", CLI_TEXT(topic),
     .take = take_topic},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

/* --- The answer --- */

static bool is_same(const struct replay_target *t)
{
    return strcmp(t->ours, t->hash) == 0;
}

static unsigned count_different(const struct replay *r)
{
    unsigned n = 0;
    for (const struct replay_check *c = r->checks; c < r->checks + r->n_checks; c++) {
        for (unsigned i = 0; i < c->n_targets; i++) {
            n += !is_same(&c->targets[i]);
        }
    }
    return n;
}

static const char *target_name(const struct replay *r, const struct replay_target *t,
                               char text[ADDRESS_TEXT_MAX])
{
    if (t->node == REPLAY_SNAPSHOT) {
        return "snapshot";
    }
    return address_write(text, r->nodes[t->node].http.host, r->nodes[t->node].http.port);
}

static void print_check(const struct replay *r, const struct replay_check *c)
{
    for (const struct replay_target *t = c->targets; t < c->targets + c->n_targets; t++) {
        char text[ADDRESS_TEXT_MAX];
        printf("%s-%u  %s  offset %lld  %s  %.16s\n", view_topic_names[c->topic], c->partition,
               target_name(r, t, text), (long long)t->offset, is_same(t) ? "same" : "DIFFERENT",
               t->hash);
    }
}

static json_t *check_json(const struct replay *r, const struct replay_check *c)
{
    json_t *nodes = json_array();
    json_t *snapshots = json_array();
    for (const struct replay_target *t = c->targets; t < c->targets + c->n_targets; t++) {
        char text[ADDRESS_TEXT_MAX];
        bool is_node = t->node != REPLAY_SNAPSHOT;
        const char *node = is_node ? target_name(r, t, text) : NULL;
        json_t **list = is_node ? &nodes : &snapshots;
        *list = json_with_element(*list, json_pack("{s:s*, s:I, s:s, s:s, s:b}", "node", node,
                                                   "offset", (json_int_t)t->offset, "hash", t->hash,
                                                   "replayed", t->ours, "same", is_same(t)));
    }
    return json_pack("{s:s, s:i, s:I, s:o, s:o}", "topic", view_topic_names[c->topic], "partition",
                     (int)c->partition, "from", (json_int_t)c->from, "nodes", nodes, "snapshots",
                     snapshots);
}

static enum cli_exit print_json(const struct replay *r)
{
    json_t *list = json_array();
    for (size_t i = 0; i < r->n_checks; i++) {
        list = json_with_element(list, check_json(r, &r->checks[i]));
    }
    return cli_print_json(json_pack("{s:I, s:i, s:i, s:o}", "records", (json_int_t)r->records,
                                    "nodes", (int)replay_count_nodes(r), "different",
                                    (int)count_different(r), "partitions", list));
}

static bool has_node(const struct replay_check *c)
{
    for (unsigned i = 0; i < c->n_targets; i++) {
        if (c->targets[i].node != REPLAY_SNAPSHOT) {
            return true;
        }
    }
    return false;
}

/* With --http, only those nodes were meant. */
static enum cli_exit require_homes(const struct replay *r)
{
    for (size_t i = 0; r->cluster.http_text == NULL && i < r->n_checks; i++) {
        const struct replay_check *c = &r->checks[i];
        if (!has_node(c)) {
            return cli_fail(CLI_UNAVAILABLE, "%s-%u: none of its homes has answered",
                            view_topic_names[c->topic], c->partition);
        }
    }
    return CLI_OK;
}

static enum cli_exit print_result(const struct replay *r)
{
    if (r->cluster.json) {
        enum cli_exit rv = print_json(r);
        if (rv != CLI_OK) {
            return rv;
        }
    } else {
        for (size_t i = 0; i < r->n_checks; i++) {
            print_check(r, &r->checks[i]);
        }
        printf("%llu records folded, %zu partitions of %u nodes compared, %u different\n",
               (unsigned long long)r->records, r->n_checks, replay_count_nodes(r),
               count_different(r));
    }
    return count_different(r) == 0 ? require_homes(r) : CLI_DIFFERENT;
}

static enum cli_exit verify(struct replay *r)
{
    char dir[] = "/tmp/weir-replay-XXXXXX";
    enum cli_exit rv = replay_list_views(r);
    if (rv != CLI_OK) {
        return rv;
    }
    if (mkdtemp(dir) == NULL) {
        return cli_fail(CLI_FAILED, "%s: %m", dir);
    }
    rv = replay_fold(r, dir);
    (void)folder_remove(dir, NULL);
    return rv == CLI_OK ? print_result(r) : rv;
}

static int run_command(const struct cli_call *call)
{
    struct replay *r = call->args;
    enum cli_exit rv = cli_cluster_resolve(&r->cluster);
    if (rv == CLI_OK) {
        rv = verify(r);
    }
    replay_close_checks(r);
    return (int)rv;
}

const struct cli_command cli_replay_command = {
    .doc = "Fold the log and compare with every node's views, and with the snapshots. A trimmed "
           "log is folded from its older snapshot.",
    CLI_OPTIONS(options),
    .run = run_command,
};
