/* Checks the links that this node uses, and sets their paths in the table. It limits how many
 * checks run, so that the loss of many nodes causes no load of its own. Front loop. */
#ifndef NODES_DETOUR_MONITOR_H
#define NODES_DETOUR_MONITOR_H

#include "base/env.h"
#include "nodes/detour/table.h"

struct detour_monitor;
struct detour_sockets;

/* The arguments are borrowed. NULL: no memory. */
struct detour_monitor *detour_monitor_new(struct env *env, struct detour_sockets *sockets,
                                          struct detour_table *table);
/* The paths stay as they are. May be NULL. */
void detour_monitor_free(struct detour_monitor *m);

struct bad_link {
    char peer[CONFIG_NAME_MAX];
    uint16_t port;                    /* at which the fault was found */
    char state[CONFIG_NAME_MAX + 64]; /* "unreachable, detoured via n3" */
};
/* `m` may be NULL. */
void detour_monitor_each_bad_link(const struct detour_monitor *m,
                                  void (*cb)(void *data, const struct bad_link *bad), void *data);

#endif
