#include "consensus/contact.h"

#include "consensus/group_impl.h"
#include "consensus/transport_impl.h"

static bool is_heard(const struct group *g, uint32_t id, uint64_t now_ns)
{
    if (id == g->self_id) {
        return true;
    }
    const struct peer *peer = transport_peer(g->transport, id);
    uint64_t limit_ns = (uint64_t)g->options.election_ms * 1000000 / 2;
    return transport_connected(g->transport, id) && now_ns < peer->link->heard_ns + limit_ns;
}

bool group_hears_majority(const struct group *g)
{
    const struct raft_configuration *c = &g->raft.configuration;
    uint64_t now_ns = env_now_ns(g->env);
    unsigned voters = 0, heard = 0;
    for (unsigned i = 0; g->raft_started && i < c->n; i++) {
        if (c->servers[i].role == RAFT_VOTER) {
            voters++;
            heard += is_heard(g, (uint32_t)c->servers[i].id, now_ns);
        }
    }
    return heard > voters / 2;
}
