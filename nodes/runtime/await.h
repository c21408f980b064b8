/* Operations on the log and on other nodes that a fiber waits for (base/fiber/fiber.h). A cancelled
 * fiber gets WEIR_ECLOSED, and begins none. Front loop. */
#ifndef NODES_RUNTIME_AWAIT_H
#define NODES_RUNTIME_AWAIT_H

#include "nodes/runtime/calls/calls.h"
#include "views/views.h"

/* views_submit_message. A record that is under way keeps its result despite a cancellation. */
int await_submit(struct views *views, enum view_topic topic, const char *name,
                 const ProtobufCMessage *message, enum verdict *ret_verdict);
/* views_catch_up_partition. */
int await_catch_up(struct views *views, enum view_topic topic, uint32_t partition);

/* call_node. 0: `take` has got the outcome, whatever that is; it must not wait. */
int await_call(const struct node *node, const struct config_node *to,
               const ProtobufCMessage *request, call_cb take, void *data);
/* fanout_start. The events have no `done`, and must not wait. */
int await_fanout(const struct node *node, const ProtobufCMessage *request,
                 struct fanout_events events);

#endif
