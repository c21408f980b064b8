/* Services on the front loop, in order of start: the log's client, store, views, then the roles of
 * nodes/runtime/role.h that the configuration switches on. Stopped in reverse. */
#ifndef NODES_PROGRAM_SERVICES_H
#define NODES_PROGRAM_SERVICES_H

#include "nodes/runtime/role.h"

struct services;

/* The caller sets config, self, env and http of `node`; the rest is set here. After a failure, call
 * services_stop if *ret_services is set. */
int services_start(struct node *node, struct services **ret_services, struct error *err);
/* As `hand_over` of a role, for all roles and services. */
bool services_hand_over(struct services *services, uint64_t elapsed_ms);
/* Stops and frees all of them, then calls cb. */
void services_stop(struct services *services, void (*cb)(void *data), void *data);

#endif
