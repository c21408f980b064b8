#include "nodes/services/video/division.h"

#include "nodes/runtime/calls/calls.h"
#include "proto/calls/media.pb-c.h"
#include "proto/messages.h"

static void request(const struct node *node, const struct lifecycle_channel *live, bool is_routine)
{
    const struct config_node *worker = node_named(node, live->worker_node);
    Weir__DivideBroadcastRequest m = WEIR__DIVIDE_BROADCAST_REQUEST__INIT;
    if (worker == NULL) {
        return;
    }
    m.channel = message_text(live->name);
    m.broadcast = live->broadcast.id;
    m.is_routine = is_routine;
    (void)call_node(node, worker, &m.base, NULL, NULL, NULL);
}

void request_division(const struct node *node, const struct lifecycle_channel *live)
{
    request(node, live, false);
}

void request_routine_division(const struct node *node, const struct lifecycle_channel *live)
{
    request(node, live, true);
}
