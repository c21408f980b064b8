/* No relay has a token yet, so no link is accepted. */
#ifndef NODES_CHAT_LINK_NO_RELAYS_H
#define NODES_CHAT_LINK_NO_RELAYS_H

struct relay_handle {
    int unused;
};
#define relays_identify_link(relays, ex, handle) false
#define relays_still_valid(relays, handle)       false
#define relays_node_is_current(relays)           true

#endif
