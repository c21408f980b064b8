#include "nodes/detour/monitor.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/map.h"
#include "nodes/detour/link.h"

/* All front nodes check the log's nodes, so a large cluster checks less often. */
#define ROUTINE_TICKS_MIN (5000000 / DETOUR_TICK_US)
#define ROUTINE_TICKS_MAX (20000000 / DETOUR_TICK_US)
#define NODES_PER_TICK    8

/* A check starts only while fewer than `running` run. Dead nodes thus leave room for new faults. */
static const struct {
    unsigned per_tick, running;
} limits[CHECK_NOT_NEEDED] = {
    [CHECK_STALLED] = {16, 32},
    [CHECK_FAILED_BEFORE] = {4, 8},
    [CHECK_ROUTINE] = {2, 16},
};

struct watched {
    struct map_link by_id; /* which is its hash */
    struct list in_turn;
    struct detour_link *link;
};

struct detour_monitor {
    struct env *env;
    struct detour_sockets *sockets;
    struct detour_table *table;
    struct map by_id;
    struct list in_turn; /* the link with the oldest check first */
    struct env_timer tick;
};

/* NULL: no memory. */
static struct detour_link *link_of(struct detour_monitor *m, uint32_t id)
{
    struct map_link *known = map_find(&m->by_id, NULL, id);
    if (known != NULL) {
        return container_of(known, struct watched, by_id)->link;
    }
    const struct probe_target target = {
        .env = m->env, .sockets = m->sockets, .table = m->table, .node.id = id};
    struct watched *w = malloc(sizeof(*w));
    struct detour_link *link = w != NULL ? detour_link_new(&target) : NULL;
    if (link == NULL) {
        free(w);
        return NULL;
    }
    w->link = link;
    map_add(&m->by_id, &w->by_id, id);
    list_push_back(&m->in_turn, &w->in_turn);
    return link;
}

static void forget(struct detour_monitor *m, struct watched *w)
{
    map_remove(&m->by_id, &w->by_id);
    list_remove(&w->in_turn);
    detour_link_free(w->link);
    free(w);
}

/* Returns the number of checks that it has started. */
static unsigned start_checks(struct detour_monitor *m, enum check_reason reason, unsigned n_running)
{
    size_t scaled_ticks = ROUTINE_TICKS_MIN + detour_table_size(m->table) / NODES_PER_TICK;
    unsigned routine_ticks = (unsigned)MIN(scaled_ticks, ROUTINE_TICKS_MAX);
    unsigned n = 0;
    LIST_FOREACH_SAFE(it, next, &m->in_turn)
    {
        struct detour_link *link = list_entry(it, struct watched, in_turn)->link;
        if (n == limits[reason].per_tick || n_running + n >= limits[reason].running) {
            break;
        }
        if (detour_link_check_reason(link, routine_ticks) == reason) {
            detour_link_check(link);
            list_remove(it);
            list_push_back(&m->in_turn, it);
            n++;
        }
    }
    return n;
}

static void on_tick(struct env_timer *timer)
{
    struct detour_monitor *m = container_of(timer, struct detour_monitor, tick);
    struct detour_observations seen;
    while (detour_table_take(m->table, &seen)) {
        struct detour_link *link = link_of(m, seen.id);
        if (link != NULL) {
            detour_link_observe(link, &seen);
        }
    }
    unsigned n_running = 0;
    LIST_FOREACH_SAFE(it, next, &m->in_turn)
    {
        struct watched *w = list_entry(it, struct watched, in_turn);
        if (!detour_link_tick(w->link)) {
            detour_table_set_path(m->table, w->by_id.hash, (struct detour_path){0});
            forget(m, w);
        } else if (detour_link_is_checking(w->link)) {
            n_running++;
        }
    }
    for (enum check_reason reason = 0; reason < CHECK_NOT_NEEDED; reason++) {
        n_running += start_checks(m, reason, n_running);
    }
    env_timer_start_aligned(timer, DETOUR_TICK_US, on_tick);
}

struct detour_monitor *detour_monitor_new(struct env *env, struct detour_sockets *sockets,
                                          struct detour_table *table)
{
    struct detour_monitor *m = calloc(1, sizeof(*m));
    if (m == NULL || env_timer_init(env, &m->tick) != 0) {
        free(m);
        return NULL;
    }
    m->env = env;
    m->sockets = sockets;
    m->table = table;
    list_init(&m->in_turn);
    env_timer_start_aligned(&m->tick, DETOUR_TICK_US, on_tick);
    return m;
}

void detour_monitor_free(struct detour_monitor *m)
{
    if (m == NULL) {
        return;
    }
    while (!list_empty(&m->in_turn)) {
        forget(m, list_entry(m->in_turn.next, struct watched, in_turn));
    }
    env_timer_close(&m->tick);
    free(m);
}

void detour_monitor_each_bad_link(const struct detour_monitor *m,
                                  void (*cb)(void *data, const struct bad_link *bad), void *data)
{
    if (m == NULL) {
        return;
    }
    MAP_FOREACH(it, &m->by_id)
    {
        struct bad_link bad;
        if (detour_link_describe(container_of(it, struct watched, by_id)->link, &bad)) {
            cb(data, &bad);
        }
    }
}
