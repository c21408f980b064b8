/* Moves the follows from before rules level 13 out of `accounts` (views/follows/follows.h). Two
 * tasks do that for the whole site:
 *
 *     import: all users' sides, then all channels' sides --- VIEWS_BEHIND_MS ---> drop
 *
 * Both can be repeated from their start. Loop thread. */
#ifndef NODES_API_FOLLOWS_MOVER_H
#define NODES_API_FOLLOWS_MOVER_H

#include "nodes/api/api.h"

struct follows_mover;
int follows_mover_new(struct api *api, struct follows_mover **ret_mover, struct error *err);
void follows_mover_stop(struct follows_mover *mover); /* may be NULL; the role frees it later */

#endif
