/* Selects which of Weir's own topics a node has, when its log.topic lines do not name all of them.
 *
 * A new cluster gets all of them. A cluster that was made with fewer, or with other numbers of
 * partitions, keeps exactly those, as recorded in the data folder. */
#ifndef NODES_PROGRAM_TOPICS_H
#define NODES_PROGRAM_TOPICS_H

#include "base/env.h"
#include "config/config.h"

/* Completes config->topics and adds a warning for omitted ones. Only reads the data folder.
 * WEIR_ECONFIG: the node is configured for a site, and its cluster is for records only. */
int topics_settle(struct env *env, struct config *config, struct error *err);

#endif
