/* In place of nodes/upstream: the test chooses the hop, and grants the lease. */
#ifndef TESTS_UNIT_NODES_CHAT_NEXT_HOP_H
#define TESTS_UNIT_NODES_CHAT_NEXT_HOP_H

#include "nodes/upstream/drain.h"
#include "nodes/upstream/health.h"

struct upstream {
    uint16_t port;     /* of the hop; 0: there is none */
    uint16_t fallback; /* replaces it after a failure; 0: none */
    uint64_t held_id, held_until_ns;
    bool is_confirmed, is_drained;
    struct list listeners;
};

#endif
