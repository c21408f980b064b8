/* Asks the nodes which views they have, and for the hashes of their states. */
#include <string.h>

#include "base/grow.h"
#include "clients/cli/json.h"
#include "clients/cli/replay/replay.h"

#define PARTITIONS_MAX 1024

int replay_topic_of(const char *name)
{
    for (int t = 0; t < VIEW_TOPICS; t++) {
        if (name != NULL && strcmp(view_topic_names[t], name) == 0) {
            return t;
        }
    }
    return -1;
}

void replay_add_target(struct replay_check *c, unsigned node, int64_t offset, const char *hash)
{
    unsigned at = c->n_targets;
    if (at == REPLAY_TARGETS_MAX) {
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
static struct replay_check *check_of(struct replay *r, enum view_topic topic, uint32_t partition)
{
    for (size_t i = 0; i < r->n_checks; i++) {
        if (r->checks[i].topic == topic && r->checks[i].partition == partition) {
            return &r->checks[i];
        }
    }
    struct replay_check *checks = grow(r->checks, r->n_checks, &r->cap_checks, sizeof(*checks));
    if (checks == NULL) {
        return NULL;
    }
    r->checks = checks;
    checks[r->n_checks] = (struct replay_check){.topic = topic, .partition = partition};
    if (r->partitions[topic] <= partition) {
        r->partitions[topic] = partition + 1;
    }
    return &checks[r->n_checks++];
}

static enum cli_exit add_view(struct replay *r, unsigned node, const json_t *view)
{
    const char *name = json_string_value(json_object_get(view, "topic"));
    json_int_t partition = json_integer_value(json_object_get(view, "partition"));
    int topic = replay_topic_of(name);
    if (topic < 0 || partition < 0 || partition >= PARTITIONS_MAX ||
        (r->topic != NULL && strcmp(name, r->topic) != 0)) {
        return CLI_OK;
    }
    struct replay_check *c = check_of(r, (enum view_topic)topic, (uint32_t)partition);
    if (c == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    c->nodes |= 1u << node;
    if (json_integer_value(json_object_get(view, "rules")) >= VIEW_RULES_9) {
        c->has_snapshots = snapshot_is_for(c->topic);
    }
    return CLI_OK;
}

static enum cli_exit list_node(struct replay *r, unsigned node)
{
    json_t *answer = NULL;
    const struct web_ask ask = {
        .method = "GET", .path = "/internal/views", .repeatable = true, .node = (int)node};
    enum cli_exit rv = web_ask(&r->cluster, &ask, &answer);
    if (rv != CLI_OK) {
        return rv;
    }
    const json_t *views = json_object_get(answer, "views");
    for (size_t i = 0; i < json_array_size(views) && rv == CLI_OK; i++) {
        rv = add_view(r, node, json_array_get(views, i));
    }
    json_decref(answer);
    r->nodes |= 1u << node;
    return rv;
}

enum cli_exit replay_list_views(struct replay *r)
{
    for (unsigned i = 0; i < r->cluster.n_http; i++) {
        if (list_node(r, i) == CLI_FAILED) {
            return CLI_FAILED;
        }
    }
    if (r->nodes != 0 && r->n_checks == 0) {
        return cli_fail(CLI_UNAVAILABLE, "no node knows its views' partitions yet");
    }
    return r->nodes != 0 ? CLI_OK : CLI_UNAVAILABLE;
}

static enum cli_exit ask_hash(struct replay *r, struct replay_check *c, unsigned node)
{
    char path[128];
    json_t *answer = NULL;
    const struct web_ask ask = {
        .method = "GET", .path = path, .repeatable = true, .node = (int)node};
    (void)snprintf(path, sizeof(path), "/internal/views?topic=%s&partition=%u",
                   view_topic_names[c->topic], c->partition);
    enum cli_exit rv = web_ask(&r->cluster, &ask, &answer);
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
    for (unsigned i = 0; i < r->cluster.n_http; i++) {
        enum cli_exit rv = (c->nodes & r->nodes & 1u << i) != 0 ? ask_hash(r, c, i) : CLI_OK;
        if (rv == CLI_FAILED) {
            return rv;
        }
        if (rv != CLI_OK) {
            r->nodes &= ~(1u << i);
        }
    }
    return r->nodes != 0 ? CLI_OK : CLI_UNAVAILABLE;
}
