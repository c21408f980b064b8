/* The viewers of channels that this node does not serve. It reports them to a home of each channel,
 * as a relay reports to a node, and learns the channel's figures from the answer.
 *
 * A key is CHANNEL, or CHANNEL/BROADCAST for viewers who count only while that broadcast is live. A
 * region is NULL for the viewers of this node and of its own processes. Loop thread. */
#ifndef NODES_SERVICES_VIEWERS_AWAY_H
#define NODES_SERVICES_VIEWERS_AWAY_H

#include "nodes/runtime/role.h"
#include "nodes/upstream/sketch.h"

struct away_viewers;
/* NULL: out of memory. */
struct away_viewers *away_viewers_new(const struct node *node);
void away_viewers_free(struct away_viewers *away); /* may be NULL */

void away_viewers_add(struct away_viewers *away, const char *key, uint64_t hash);
void away_viewers_add_report(struct away_viewers *away, const char *key, const char *region,
                             const struct sketch *hashes);

struct viewer_figures {
    uint64_t all, in_region;
};
/* From the last answer. The next reports ask for them again. */
struct viewer_figures away_viewers_figures(struct away_viewers *away, const char *key,
                                           const char *region);
/* Sends a report to the homes of each partition that has viewers here. */
void away_viewers_report(struct away_viewers *away);

/* False: the key begins with no name of a channel. Pure. */
bool viewers_channel_of_key(const char *key, char ret_channel[NAME_LEN_MAX + 1]);

#endif
