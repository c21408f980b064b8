/* The kernel's send buffer of a connection. It holds megabytes, and takes more only when a third of
 * it is free. So a slow reader can make steady progress that no write shows. */
#ifndef NET_HTTP_SEND_BUFFER_H
#define NET_HTTP_SEND_BUFFER_H

#include "base/env.h"

/* Bytes that wait for the reader's window. 0 for what is no TCP socket. */
uint32_t send_buffer_unsent(const struct env_stream *stream);
/* Keeps few unsent bytes in it from now on, so that writes follow the reader closely. */
void send_buffer_limit(const struct env_stream *stream);

#endif
