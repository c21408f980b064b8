#include "nodes/detour/search.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define THIRD_NODES_MAX   3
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
    enum { COMPARING, CONFIRMING } state;
    unsigned n_polls, last_poll;
};

static void try_path(struct path_search *s, unsigned candidate, struct detour_path path)
{
    if (!detour_path_equals(path, s->current->sockets.path)) {
        path_probe_start(&s->candidates[candidate], s->target, path);
    }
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
    const uint32_t id = target->node.id;
    try_path(s, DIRECT, (struct detour_path){0});
    if (current->of_http == PROBE_PASSED) {
        try_path(s, THROUGH_ITS_HTTP_PORT, (struct detour_path){.via = id});
    }
    uint32_t ids[THIRD_NODES_MAX];
    unsigned n =
        detour_table_choose(target->table, id, env_random_u64(target->env), THIRD_NODES_MAX, ids);
    for (unsigned i = 0; i < n; i++) {
        try_path(s, THROUGH_THIRD_NODE + i, (struct detour_path){.via = ids[i]});
    }
    uint32_t rendezvous = detour_table_rendezvous(target->table, id);
    if (rendezvous != 0) {
        try_path(s, REVERSED, (struct detour_path){.via = rendezvous, .is_reversed = true});
    }
    try_path(s, WITH_SMALL_PACKETS, (struct detour_path){.via = id, .has_small_packets = true});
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

static enum path_search_result compare(struct path_search *s)
{
    if (first_with(s, PROBE_PASSED) != NULL) {
        /* The current path gets at least the time that the other one has needed. */
        s->state = CONFIRMING;
        s->last_poll = s->n_polls + MAX(CONFIRM_POLLS_MIN, s->n_polls);
        path_probe_start(&s->confirmation, s->target, s->current->sockets.path);
        return SEARCH_RUNNING;
    }
    bool may_pass =
        path_probe_result(s->current) == PROBE_RUNNING || first_with(s, PROBE_RUNNING) != NULL;
    return may_pass && s->n_polls < s->last_poll ? SEARCH_RUNNING : SEARCH_FAILED;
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
