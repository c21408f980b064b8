/* Tells readers when this server does not receive their room, because a stalled room looks like a
 * quiet one. It closes no connection: the other servers may be no better. Loop thread. */
#ifndef NODES_CHAT_STALLS_H
#define NODES_CHAT_STALLS_H

#include "nodes/chat/chat_priv.h"

/* For a reader that joins with `stalls`. Adds `stalled` to its answer `joined`. */
void sub_watch_stalls(struct sub *sub, struct bytes *joined);
/* Twice a second. Sends `delivery` to such readers of each room whose state has changed. */
void rooms_check_stalls(struct chat *chat);

#endif
