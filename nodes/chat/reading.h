/* Requests that read a room. They are repeated from their start while the source waits.
 *
 * A waiting request holds up its connection for CHAT_HOLD_MS. After that, it holds up only later
 * requests for its own room, and those that name no room. So a room whose homes don't answer does
 * not stop the others. Loop thread. */
#ifndef NODES_CHAT_READING_H
#define NODES_CHAT_READING_H

#include "nodes/chat/command.h"

/* Answers the request, or returns SOURCE_WAITS without any effect. */
typedef int (*reading_cb)(struct conn *c, const struct request *r, const struct room_info *info,
                          struct source_wait *wait);

/* Opens the request's room, checks the right to read it, and calls `read`. */
void reading_start(struct conn *c, const struct request *r, reading_cb read);
/* True while a request of the connection waits for this room. */
bool reading_waits(const struct conn *c, const char *room);
/* True: the request must not overtake one that waits. It runs later, or the client got an error. */
bool reading_holds(struct conn *c, const struct request *r);

#endif
