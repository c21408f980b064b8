/* The chat workload's requests as JSON, and the events that it sees as EDN (jepsen/check/chat.c). Pure. */
#ifndef JEPSEN_WORKLOADS_CHAT_WIRE_H
#define JEPSEN_WORKLOADS_CHAT_WIRE_H

#include <jansson.h>

#include "base/bytes.h"

#define OWNER_USER 9999
#define CHAT_MODES 4

enum action { SAY, BAN, UNBAN, SLOW, MODE, UNDO };

/* `value`: a message's id, seconds, twice a mode's number plus 1 for on, or the offset to undo. */
json_t *chat_wire_request(enum action action, unsigned user, unsigned value);
/* False: it is no event that the checker knows. */
bool chat_wire_event(struct bytes *out, const char *type, json_t *m);

#endif
