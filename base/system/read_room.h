/* Reads from a stream straight into its reader's memory, which saves a copy of large messages. */
#ifndef BASE_SYSTEM_READ_ROOM_H
#define BASE_SYSTEM_READ_ROOM_H

#include "base/env.h"

/* Returns where the bytes of the next read belong. A length of 0 means anywhere, and a NULL base
 * only limits their number. It must change nothing: the read may find no bytes. */
typedef struct iovec (*env_room_cb)(struct env_stream *stream);
/* Like env_stream_read_start. Some streams never ask `room`, so `cb` compares the addresses. */
void env_stream_read_into(struct env_stream *stream, env_room_cb room, env_read_cb cb);

#endif
