/* A view's store is not synced, and it may be rebuilt. So after a start, a view can be older than
 * the answers that this node has given before. Front loop. */
#ifndef VIEWS_START_LAG_H
#define VIEWS_START_LAG_H

#include "views/views.h"

/* True while the key's partition lacks records that the log had at the start. In the first seconds,
 * that is also assumed if the log has not answered. Later it is not, so that a node without a
 * majority serves what it has. False for a partition that is stopped, or that is not held. */
bool views_lag_since_start(const struct views *views, enum view_topic topic, const char *key);

#endif
