/* What a founding (founding.h), here or on another node, means for a node that starts.
 *
 *   <data>/replaced   empty; a recovered cluster has replaced the one of this folder's log
 *
 * Synchronous. */
#ifndef NODES_BOOTSTRAP_START_H
#define NODES_BOOTSTRAP_START_H

#include "base/env.h"
#include "config/config.h"

/* Why a node of a replaced cluster stops, with the remedy. */
#define FOUNDING_REPLACED_TEXT                                                                     \
    "weir cluster recover has replaced the cluster that this node's data belongs to; run `weir "   \
    "cluster recover --join` here, which keeps the video, and start the node again"

/* WEIR_ECONFIG: the node must not start, because its cluster was replaced, or because its folder
 * has only an unfinished founding. Changes nothing. */
int founding_check_start(const char *data_dir, struct error *err);
/* After locking the folder: completes an interrupted commit, and removes an unfinished founding. */
int founding_settle(struct env *env, const struct config *config, struct error *err);
/* Keeps the node from starting with this log again. */
int founding_mark_replaced(struct env *env, const char *data_dir, struct error *err);
bool founding_is_replaced(const char *data_dir);

#endif
