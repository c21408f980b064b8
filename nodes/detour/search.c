#include "nodes/detour/search.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define THIRD_NODES_MAX   3
#define LIKELY_POLLS      (300000 / SEARCH_POLL_US)
#define COMPARE_POLLS     (2500000 / SEARCH_POLL_US)
#define CONFIRM_POLLS_MIN (500000 / SEARCH_POLL_US)

/* The other paths, best first. */
enum candidate {
    DIRECT,
    THROUGH_ITS_HTTP_PORT,
    THROUGH_THIRD_NODE,
    REVERSED = THROUGH_THIRD_NODE + THIRD_NODES_MAX,
    WITH_SMALL_PACKETS,
    CANDIDATES
};

struct path_search {
    const struct probe_target *target;
    const struct path_probe *current;
    struct path_probe candidates[CANDIDATES];
    struct path_probe confirmation;
    uint32_t third_nodes[THIRD_NODES_MAX];
    unsigned n_third_nodes;
    enum { COMPARING, CONFIRMING } state;
    unsigned n_polls, last_poll, fastest_polls;
};

static void try_path(struct path_search *s, unsigned candidate, struct detour_path path)
{
    if (path_probe_result(&s->candidates[candidate]) == PROBE_UNUSED &&
        !detour_path_equals(path, s->current->sockets.path)) {
        path_probe_start(&s->candidates[candidate], s->target, path);
    }
}

static void try_third_nodes(struct path_search *s, unsigned max)
{
    for (unsigned i = 0; i < MIN(max, s->n_third_nodes); i++) {
        try_path(s, THROUGH_THIRD_NODE + i, (struct detour_path){.via = s->third_nodes[i]});
    }
}

static void try_small_packets(struct path_search *s)
{
    const struct detour_path path = {.via = s->target->node.id, .has_small_packets = true};
    if (s->current->of_http != PROBE_PASSED) {
        try_path(s, WITH_SMALL_PACKETS, path);
    }
}

/* Each path costs TLS handshakes, and the node may only be busy. So the others come later. */
static void try_likely_paths(struct path_search *s)
{
    try_path(s, DIRECT, (struct detour_path){0});
    if (s->current->of_http == PROBE_PASSED) {
        try_path(s, THROUGH_ITS_HTTP_PORT, (struct detour_path){.via = s->target->node.id});
    } else {
        try_third_nodes(s, 1);
    }
}

static void try_other_paths(struct path_search *s)
{
    uint32_t rendezvous = detour_table_rendezvous(s->target->table, s->target->node.id);
    if (rendezvous != 0) {
        try_path(s, REVERSED, (struct detour_path){.via = rendezvous, .is_reversed = true});
    }
    try_third_nodes(s, THIRD_NODES_MAX);
    try_small_packets(s);
}

struct path_search *path_search_start(const struct probe_target *target,
                                      const struct path_probe *current)
{
    struct path_search *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return NULL;
    }
    s->target = target;
    s->current = current;
    s->last_poll = COMPARE_POLLS;
    s->n_third_nodes =
        detour_table_choose(target->table, target->node.id, env_random_u64(target->env),
                            THIRD_NODES_MAX, s->third_nodes);
    try_likely_paths(s);
    return s;
}

static const struct path_probe *first_with(const struct path_search *s, enum probe_result result)
{
    for (unsigned i = 0; i < CANDIDATES; i++) {
        if (path_probe_result(&s->candidates[i]) == result) {
            return &s->candidates[i];
        }
    }
    return NULL;
}

/* It has accepted a connection from its own node, and is silent there too. No path can help. */
static bool is_log_busy(const struct path_search *s)
{
    const struct path_probe *local = &s->candidates[THROUGH_ITS_HTTP_PORT];
    return local->is_log_connected && local->of_http == PROBE_PASSED &&
           local->of_log == PROBE_RUNNING;
}

static enum path_search_result compare(struct path_search *s)
{
    if (first_with(s, PROBE_PASSED) != NULL) {
        /* The current path gets at least the time that the other one has needed. */
        s->state = CONFIRMING;
        s->fastest_polls = s->n_polls;
        s->last_poll = s->n_polls + MAX(CONFIRM_POLLS_MIN, s->n_polls);
        path_probe_start(&s->confirmation, s->target, s->current->sockets.path);
        try_small_packets(s); /* tells the cause */
        return SEARCH_RUNNING;
    }
    if (s->n_polls == LIKELY_POLLS && !is_log_busy(s)) {
        try_other_paths(s);
    }
    return s->n_polls < s->last_poll ? SEARCH_RUNNING : SEARCH_FAILED;
}

enum path_search_result path_search_poll(struct path_search *s)
{
    s->n_polls++;
    if (path_probe_result(s->current) == PROBE_PASSED ||
        path_probe_result(&s->confirmation) == PROBE_PASSED) {
        return SEARCH_NEEDLESS;
    }
    if (s->state == COMPARING) {
        return compare(s);
    }
    return s->n_polls < s->last_poll ? SEARCH_RUNNING : SEARCH_FOUND;
}

struct detour_path path_search_best(const struct path_search *s)
{
    const struct path_probe *best = first_with(s, PROBE_PASSED);
    assert(best != NULL);
    return best->sockets.path;
}

bool path_search_small_packets_pass(const struct path_search *s)
{
    return path_probe_result(&s->candidates[WITH_SMALL_PACKETS]) == PROBE_PASSED;
}

unsigned path_search_fastest_polls(const struct path_search *s)
{
    return s->fastest_polls;
}

void path_search_free(struct path_search *s)
{
    if (s == NULL) {
        return;
    }
    for (unsigned i = 0; i < CANDIDATES; i++) {
        path_probe_close(&s->candidates[i]);
    }
    path_probe_close(&s->confirmation);
    free(s);
}
