#include "nodes/services/video/division.h"

#include "nodes/runtime/calls/calls.h"
#include "proto/calls/media.pb-c.h"
#include "proto/messages.h"

void request_division(const struct node *node, const struct lifecycle_channel *live)
{
    const struct config_node *worker = node_named(node, live->worker_node);
    Weir__DivideBroadcastRequest m = WEIR__DIVIDE_BROADCAST_REQUEST__INIT;
    if (worker == NULL) {
        return;
    }
    m.channel = message_text(live->name);
    m.broadcast = live->broadcast.id;
    (void)call_node(node, worker, &m.base, NULL, NULL, NULL);
}
