/* Records that replace a channel's worker, from any node. Front loop. */
#ifndef NODES_SERVICES_JOURNAL_SUBMIT_H
#define NODES_SERVICES_JOURNAL_SUBMIT_H

#include "nodes/runtime/role.h"
#include "proto/messages.h"

/* As views_submit_message, for a SessionClaim, TranscodeAssign or BroadcastEnd. If an open journal
 * rejects it, a home settles the journal, and the record is sent again. cb never gets
 * VERDICT_JOURNAL_OPEN; its status is WEIR_ETIMEOUT if the journal is open after `wait_ms`. */
int journal_submit(const struct node *node, const char *channel, const ProtobufCMessage *message,
                   uint32_t wait_ms, struct view_submit *submit, view_submit_cb cb);

#endif
