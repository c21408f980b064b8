/* Shown names in chat (nodes/site/shown_name.h). A message has only the version of its author's
 * name, so the name can be erased, and a later one can't avoid a room's filters. On a node. */
#ifndef NODES_CHAT_SHOWN_NAMES_H
#define NODES_CHAT_SHOWN_NAMES_H

#include "nodes/chat/command.h"
#include "nodes/site/gate/gate.h"

/* Starts chat->shown_names. */
void shown_names_listen(struct chat *chat);
/* The version for a message of this request; 0: the author has no name, or a filter of the room
 * matches it. A connection whose user has none looks that up only once. */
uint32_t shown_names_screen(struct conn *c, const struct request *r,
                            const struct gate_policy *policy);
/* The member `shown_name`, if the author still has the name of this message. */
void shown_names_put(struct bytes *out, struct views *views, const Weir__ChatMessage *m);

#endif
