/* Serves the call `stage_pairs`: passes a room's pairs to the WHIP process, which forwards their
 * packets (media/input/stage/forwarder.h), and replies with this node's candidates.
 *
 * A room repeats its call each second, so a new process needs nothing from here. A room with pairs
 * takes one of stage.per_node slots. Loop thread. */
#ifndef NODES_INGEST_UDP_STAGE_FORWARDING_H
#define NODES_INGEST_UDP_STAGE_FORWARDING_H

#include "nodes/ingest/udp/input.h"

struct stage_forwarding;

int stage_forwarding_new(struct udp_input *whip, struct stage_forwarding **ret_forwarding,
                         struct error *err);
/* While the node stops. True: all rooms know that, and look for another node. May be NULL. */
bool stage_forwarding_is_idle(const struct stage_forwarding *f);
/* Before `whip`. May be NULL. */
void stage_forwarding_free(struct stage_forwarding *f);

#endif
