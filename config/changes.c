#include "config/changes.h"

#include <string.h>

#include "config/origin.h"

static bool node_differs(const struct config_node *a, const struct config_node *b)
{
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        if (!config_address_equals(node_address(a, i), node_address(b, i))) {
            return true;
        }
    }
    return a->id != b->id || a->no_log != b->no_log || strcmp(a->public_url, b->public_url) != 0;
}

static bool nodes_differ(const struct config *a, const struct config *b)
{
    for (uint32_t i = 0; i < a->n_nodes; i++) {
        const struct config_node *other = config_node_by_name(b, a->nodes[i].name);
        if (other == NULL || node_differs(&a->nodes[i], other)) {
            return true;
        }
    }
    return a->n_nodes != b->n_nodes;
}

static bool topic_differs(const struct config_topic *a, const struct config_topic *b)
{
    return strcmp(a->name, b->name) != 0 || a->partitions != b->partitions ||
           a->retain_ms != b->retain_ms || a->retain_mib != b->retain_mib ||
           a->compact != b->compact || a->tombstone_ms != b->tombstone_ms;
}

static bool topics_differ(const struct config *a, const struct config *b)
{
    for (uint32_t i = 0; i < a->n_topics && i < b->n_topics; i++) {
        if (topic_differs(&a->topics[i], &b->topics[i])) {
            return true;
        }
    }
    return a->n_topics != b->n_topics;
}

bool config_option_differs(const struct option_spec *spec, const struct config *a,
                           const struct config *b)
{
    const void *in_a = (const char *)a + spec->at;
    const void *in_b = (const char *)b + spec->at;
    switch (spec->type) {
    case OPTION_TEXT:
    case OPTION_PATH:
    case OPTION_SECRET:
    case OPTION_LADDER:
    case OPTION_ENCODER:
    case OPTION_GPU:
    case OPTION_URL:
        return strcmp(in_a, in_b) != 0;
    case OPTION_U32:
    case OPTION_ROLES:
    case OPTION_YES:
    case OPTION_LEVEL:
    case OPTION_SIGNUP:
    case OPTION_AUTO:
    case OPTION_HOME:
    case OPTION_ENCODE:
    case OPTION_BUDGET:
    case OPTION_PROCESSES:
        return memcmp(in_a, in_b, sizeof(uint32_t)) != 0;
    case OPTION_ADDRESS:
        return !config_address_equals(in_a, in_b);
    case OPTION_NODE:
        return nodes_differ(a, b);
    case OPTION_TOPIC:
        return topics_differ(a, b);
    }
    return false;
}
