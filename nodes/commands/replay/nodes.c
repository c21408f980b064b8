/* Asks the nodes which views they have, and for the hashes of their states. */
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "config/origin.h"
#include "nodes/commands/cluster/homes.h"
#include "nodes/commands/replay/replay.h"
#include "views/snapshot/format.h"

#define PARTITIONS_MAX 1024
#define SNAPSHOTS_KEPT 2

void replay_add_target(struct replay_check *c, unsigned node, int64_t offset, const char *hash)
{
    unsigned at = c->n_targets;
    if (at == c->n_nodes + SNAPSHOTS_KEPT) {
        return;
    }
    for (; at > 0 && c->targets[at - 1].offset > offset; at--) {
        c->targets[at] = c->targets[at - 1];
    }
    c->n_targets++;
    c->targets[at] = (struct replay_target){.node = node, .offset = offset};
    (void)snprintf(c->targets[at].hash, sizeof(c->targets[at].hash), "%s", hash);
}

/* NULL: out of memory. */
static struct replay_check *check_of(struct replay *r, unsigned node, enum view_topic topic,
                                     uint32_t partition)
{
    bool has_whole_pictures = topic == VIEW_PRIVATE && !r->nodes[node].has_picture_refs;
    for (size_t i = 0; i < r->n_checks; i++) {
        if (r->checks[i].topic == topic && r->checks[i].partition == partition &&
            r->checks[i].has_whole_pictures == has_whole_pictures) {
            return &r->checks[i];
        }
    }
    struct replay_check *checks = grow(r->checks, r->n_checks, &r->cap_checks, sizeof(*checks));
    if (checks == NULL) {
        return NULL;
    }
    r->checks = checks;
    checks[r->n_checks] = (struct replay_check){
        .topic = topic, .partition = partition, .has_whole_pictures = has_whole_pictures};
    if (r->partitions[topic] <= partition) {
        r->partitions[topic] = partition + 1;
    }
    return &checks[r->n_checks++];
}

static enum cli_exit add_view(struct replay *r, unsigned node, const json_t *view)
{
    const char *name = json_string_value(json_object_get(view, "topic"));
    json_int_t partition = json_integer_value(json_object_get(view, "partition"));
    enum view_topic topic = name != NULL ? view_topic_named(name) : VIEW_TOPICS;
    if (topic == VIEW_TOPICS || partition < 0 || partition >= PARTITIONS_MAX ||
        (r->topic != NULL && strcmp(name, r->topic) != 0)) {
        return CLI_OK;
    }
    struct replay_check *c = check_of(r, node, topic, (uint32_t)partition);
    if (c == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    if (json_is_false(json_object_get(view, "serves"))) {
        return CLI_OK;
    }
    unsigned *nodes = grow(c->nodes, c->n_nodes, &c->nodes_cap, sizeof(*nodes));
    if (nodes == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    c->nodes = nodes;
    nodes[c->n_nodes++] = node;
    if (json_integer_value(json_object_get(view, "rules")) >= VIEW_RULES_9) {
        c->has_snapshots = snapshot_is_for(c->topic);
    }
    return CLI_OK;
}

static enum cli_exit get_from(const struct replay *r, unsigned node, const char *path,
                              json_t **ret_answer)
{
    const struct web_ask ask = {.method = "GET", .path = path, .repeatable = true};
    struct cli_cluster one = r->cluster;
    one.http[0] = r->nodes[node].http;
    one.internal[0] = r->nodes[node].internal;
    one.n_http = 1;
    return web_ask(&one, &ask, ret_answer);
}

/* Fails only if the whole command must. */
static enum cli_exit list_node(struct replay *r, const struct config_address *http,
                               const struct config_address *internal)
{
    json_t *answer = NULL;
    struct replay_node *nodes = grow(r->nodes, r->n_nodes, &r->nodes_cap, sizeof(*nodes));
    if (nodes == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    r->nodes = nodes;
    unsigned node = (unsigned)r->n_nodes++;
    nodes[node] = (struct replay_node){.http = *http, .internal = *internal};
    enum cli_exit rv = get_from(r, node, "/internal/views", &answer);
    if (rv != CLI_OK) {
        return rv == CLI_FAILED ? rv : CLI_OK;
    }
    nodes[node].has_picture_refs = json_is_true(json_object_get(answer, "picture_refs"));
    const json_t *views = json_object_get(answer, "views");
    for (size_t i = 0; i < json_array_size(views) && rv == CLI_OK; i++) {
        rv = add_view(r, node, json_array_get(views, i));
    }
    json_decref(answer);
    nodes[node].answers = true;
    return rv;
}

static bool is_listed(const struct replay *r, const struct config_address *http)
{
    for (const struct replay_node *n = r->nodes; n < r->nodes + r->n_nodes; n++) {
        if (config_address_equals(&n->http, http)) {
            return true;
        }
    }
    return false;
}

static enum cli_exit list_front(struct replay *r, const struct front_node *front)
{
    const struct config_node *n = &front->node;
    if ((front->roles & CONFIG_ROLE_API) == 0 || is_listed(r, &n->http)) {
        return CLI_OK;
    }
    if (!front->is_live) {
        (void)fprintf(stderr, "weir: node %s is down, and is not compared\n", n->name);
        return CLI_OK;
    }
    return list_node(r, &n->http, r->cluster.tls_ca[0] != '\0' ? &n->internal : &n->http);
}

static enum cli_exit list_fronts(struct replay *r)
{
    struct cluster_homes homes = {0};
    enum cli_exit rv = cluster_homes_fetch(&r->cluster, &homes);
    for (uint32_t i = 0; rv == CLI_OK && homes.table != NULL && i < homes.table->n_slots; i++) {
        const struct home_front *slot = homes.table->fronts[i];
        if (slot != NULL && slot->state != FRONT_REMOVED) {
            rv = list_front(r, &slot->front);
        }
    }
    cluster_homes_close(&homes);
    return rv;
}

unsigned replay_count_nodes(const struct replay *r)
{
    unsigned n = 0;
    for (size_t i = 0; i < r->n_nodes; i++) {
        n += r->nodes[i].answers;
    }
    return n;
}

enum cli_exit replay_list_views(struct replay *r)
{
    enum cli_exit rv = CLI_OK;
    for (unsigned i = 0; rv == CLI_OK && i < r->cluster.n_http; i++) {
        rv = list_node(r, &r->cluster.http[i], &r->cluster.internal[i]);
    }
    if (rv == CLI_OK && r->cluster.http_text == NULL) {
        rv = list_fronts(r);
    }
    if (rv != CLI_OK || replay_count_nodes(r) == 0) {
        return rv != CLI_OK ? rv : CLI_UNAVAILABLE;
    }
    if (r->n_checks == 0) {
        return cli_fail(CLI_UNAVAILABLE, "no node knows its views' partitions yet");
    }
    for (struct replay_check *c = r->checks; c < r->checks + r->n_checks; c++) {
        c->targets = calloc(c->n_nodes + SNAPSHOTS_KEPT, sizeof(*c->targets));
        if (c->targets == NULL) {
            return cli_fail(CLI_FAILED, "out of memory");
        }
    }
    return CLI_OK;
}

void replay_close_checks(struct replay *r)
{
    for (size_t i = 0; i < r->n_checks; i++) {
        free(r->checks[i].nodes);
        free(r->checks[i].targets);
    }
    free(r->checks);
    free(r->nodes);
}

static enum cli_exit ask_hash(struct replay *r, struct replay_check *c, unsigned node)
{
    char path[128];
    json_t *answer = NULL;
    (void)snprintf(path, sizeof(path), "/internal/views?topic=%s&partition=%u",
                   view_topic_names[c->topic], c->partition);
    enum cli_exit rv = get_from(r, node, path, &answer);
    if (rv != CLI_OK) {
        return rv;
    }
    const char *hash = json_string_value(json_object_get(answer, "hash"));
    if (hash != NULL) {
        replay_add_target(c, node, json_integer_value(json_object_get(answer, "offset")), hash);
    }
    json_decref(answer);
    return CLI_OK;
}

enum cli_exit replay_ask_nodes(struct replay *r, struct replay_check *c)
{
    for (size_t i = 0; i < c->n_nodes; i++) {
        struct replay_node *node = &r->nodes[c->nodes[i]];
        enum cli_exit rv = node->answers ? ask_hash(r, c, c->nodes[i]) : CLI_OK;
        if (rv == CLI_FAILED) {
            return rv;
        }
        node->answers = node->answers && rv == CLI_OK;
    }
    return replay_count_nodes(r) > 0 ? CLI_OK : CLI_UNAVAILABLE;
}
