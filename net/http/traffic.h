/* Signs that this process's line is full: what it sends, and how many clients are in trouble.
 *
 * A client is in trouble when its bytes wait in a queue, or when a limit of the whole process
 * refuses it. Addresses are counted instead of events, so that one client can't pose as a crowd.
 * The state belongs to the calling thread. */
#ifndef NET_HTTP_TRAFFIC_H
#define NET_HTTP_TRAFFIC_H

#include <stddef.h>
#include <stdint.h>

#define TRAFFIC_PERIOD_NS UINT64_C(5000000000)

/* Of HTTP and WebSockets, without TLS. Not for Unix sockets. */
void traffic_count_sent(size_t bytes);
uint64_t traffic_sent_bytes(void);

/* `peer` as in env_stream_peer. Unix sockets don't count. */
void traffic_note_trouble(const char *peer);
/* The addresses of this period and of the last one; of very many, a little fewer. Call it
 * regularly: it begins the periods. */
unsigned traffic_count_troubled(uint64_t now_ns);

#endif
