/* Resolves the host names on which a node listens, before any loop runs. The name of a new
 * container may be unknown at first, or lead to the address of its predecessor. */
#ifndef NODES_PROGRAM_OWN_NAMES_H
#define NODES_PROGRAM_OWN_NAMES_H

#include "config/config.h"

/* Replaces these names in config->listen by addresses of this machine. Tries for five minutes, then
 * returns WEIR_ENOTFOUND. WEIR_ECLOSED: SIGINT or SIGTERM has ended the wait. Call it while the
 * process has one thread. */
int own_names_resolve(struct config *config, struct error *err);

#define OWN_LISTENERS 12
struct own_listeners {
    struct own_listener {
        const char *option;
        struct config_address *address;
        bool is_used; /* by the node's roles; the port may still be 0 */
        bool is_udp;
    } at[OWN_LISTENERS];
};
struct own_listeners own_listeners_of(struct config *config);

#endif
