/* What a home may show of a live channel: the log's state, and the published entries of the
 * worker's journal (docs/internals/live.md). Recordings, clips and exports use the view instead.
 * Pointers are valid until the next loop iteration. Front loop. */
#ifndef NODES_SERVICES_JOURNAL_PUBLISHED_H
#define NODES_SERVICES_JOURNAL_PUBLISHED_H

#include "nodes/runtime/role.h"
#include "views/lifecycle/lifecycle.h"

/* As lifecycle_live, which it equals without an open journal or without node->journals. */
const struct lifecycle_channel *published_live(const struct node *node, const char *channel);
/* False: the journal is open, and this node may know less of it than it has shown before, as after
 * a restart. It must not serve live playlists then. */
bool published_is_known(const struct node *node, const char *channel);
/* As lifecycle_init. */
int published_init(const struct node *node, const char *channel, uint64_t broadcast,
                   uint32_t rendition, uint32_t init, struct lifecycle_object *ret_object);

/* This node is a member of each open journal of its channels that has room for it. After a start,
 * no other home should stop before that. */
bool journals_name_this_node(const struct node *node);

/* Learns of entries as a listener of the view learns of their records, and of a channel that has
 * become known. The outcome has the channel, the broadcast, and perhaps the rendition. */
struct published_listener {
    void *data;
    void (*cb)(void *data, const struct lifecycle_outcome *outcome);
    struct list link;
};
void published_listen(const struct node *node, struct published_listener *listener);
void published_unlisten(struct published_listener *listener);

#endif
