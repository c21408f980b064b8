/* An env whose outgoing connections take the paths of a table (table.h).
 *
 * It wraps the sockets of another env, and reports connections that stall. When the path to a node
 * changes, connections that must move report -ECONNRESET. Their owners then connect again.
 * Listeners and their streams are those of the wrapped env. One loop thread. */
#ifndef NODES_DETOUR_SOCKETS_H
#define NODES_DETOUR_SOCKETS_H

#include "base/env_ops.h"
#include "nodes/detour/table.h"

#define DETOUR_TICK_US 250000

struct detour_sockets;

/* `inner` is `env`, or has TLS. The table is borrowed. WEIR_ENOMEM. */
int detour_sockets_new(struct env *env, struct env *inner, struct detour_table *table,
                       struct detour_sockets **ret_sockets, struct error *err);
/* After env_stream_close was called for its streams, and before the loop ends. May be NULL. */
void detour_sockets_free(struct detour_sockets *sockets);
struct env *detour_sockets_env(struct detour_sockets *sockets);

/* An env that only connects, always on one path, and reports nothing. Its streams may outlive
 * it. */
struct detour_fixed_path {
    struct env env;
    struct detour_sockets *sockets;
    struct detour_path path;
};
void detour_fixed_path_init(struct detour_fixed_path *fixed, struct detour_sockets *sockets,
                            struct detour_path path);

#endif
