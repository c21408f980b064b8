#include "nodes/broker/transactions/guard.h"

#include <sys/param.h>

static bool is_adder(const struct end_guard *g, uint64_t connected_ns)
{
    return g->adder_ns != 0 && connected_ns == g->adder_ns;
}

static bool has_reconnected(const struct end_guard *g, uint64_t connected_ns)
{
    return connected_ns > g->begun_ns && !is_adder(g, connected_ns);
}

static void refuse_older(struct end_guard *g, uint64_t oldest_ns)
{
    g->oldest_ns = MAX(g->oldest_ns, oldest_ns);
    g->adder_ns = 0;
}

bool end_guard_admits(const struct end_guard *g, uint64_t connected_ns)
{
    return connected_ns >= g->oldest_ns || is_adder(g, connected_ns);
}

void end_guard_add(struct end_guard *g, uint64_t connected_ns, bool begins, uint64_t now_ns)
{
    if (g->has_missed_end && has_reconnected(g, connected_ns)) {
        refuse_older(g, connected_ns);
    }
    g->has_missed_end = false;
    if (begins) {
        g->begun_ns = now_ns;
        g->adder_ns = 0;
    }
    g->adder_ns = MAX(g->adder_ns, connected_ns);
}

void end_guard_end(struct end_guard *g, uint64_t connected_ns)
{
    if (has_reconnected(g, connected_ns)) {
        refuse_older(g, connected_ns);
    }
}

void end_guard_leave(struct end_guard *g, uint64_t serial, bool is_planned, uint64_t now_ns)
{
    g->left_serial = serial;
    g->left_ns = now_ns;
    g->was_planned = is_planned;
}

void end_guard_resume(struct end_guard *g, uint64_t open_serial, uint64_t since_ns)
{
    if (g->begun_ns == 0) {
        g->begun_ns = since_ns;
    }
    if (g->left_serial != 0 && g->left_serial != open_serial) {
        g->has_missed_end = true;
        /* The client may first have sent that end to this shard. */
        if (since_ns < g->left_ns + END_GUARD_DELAY_MAX_NS) {
            refuse_older(g, g->was_planned ? g->left_ns : since_ns);
        }
    }
    g->left_serial = 0;
}
