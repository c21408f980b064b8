/* Tells open pages when a stream that the site does not list begins or ends.
 *
 * The news give most admitted users the same key to a channel's signal, so relays can cache it. A
 * page asks a node only when the signal's state changes. A key ends within an hour, and when any of
 * its holders may have lost the right. A user with a role, or whose subscription ends sooner, gets
 * a personal key instead. Only at a home. Loop thread. */
#ifndef NODES_API_PERSONAL_SIGNAL_H
#define NODES_API_PERSONAL_SIGNAL_H

#include "nodes/api/request.h"
#include "views/lifecycle/lifecycle.h"

/* NULL unless the channel has such a stream, with video. */
const struct lifecycle_channel *signal_unlisted_live(struct views *views, const char *channel);
/* A NewsSignal. Without `shows_live`, its state changes only when its key ends. JSON's null:
 * the channel can't be read. NULL: out of memory. */
json_t *signal_json(const struct api *api, const char *channel, const char *user, bool shows_live);

#endif
