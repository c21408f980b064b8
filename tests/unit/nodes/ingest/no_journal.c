/* For the linker: records go to the log, and find no open journal there. */
#include <protobuf-c/protobuf-c.h>

#include "nodes/services/journal/submit.h"

__typeof__(journal_submit) __wrap_journal_submit;
int __wrap_journal_submit(const struct node *node, const char *channel,
                          const ProtobufCMessage *message, uint32_t wait_ms,
                          struct view_submit *submit, view_submit_cb cb)
{
    (void)wait_ms;
    return views_submit_message(node->views, VIEW_LIFECYCLE, channel, message, submit, cb);
}
