/* Two connected streams on one loop, in memory: a connection without system calls.
 *
 * They support reading, env_stream_send, env_stream_queued_bytes and env_stream_close. Queued bytes
 * are those that the other end has not read. Above ENV_PAIR_QUEUED_MAX the reader gets an error. */
#ifndef BASE_ENV_PAIR_H
#define BASE_ENV_PAIR_H

#include "base/env.h"

#define ENV_PAIR_QUEUED_MAX (256u << 20)

/* WEIR_ENOMEM. Each end must be closed. */
int env_pair_new(struct env *env, struct env_stream *ret_ends[2]);

#endif
