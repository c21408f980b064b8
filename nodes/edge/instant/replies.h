/* The texts that are due to one viewer: answers to its commands, and its probe. Loop thread.
 *
 *   PROBE_NONE --command--> PROBE_DUE --"probe"--> PROBE_FILLING --"probed"--> PROBE_NONE */
#ifndef NODES_EDGE_INSTANT_REPLIES_H
#define NODES_EDGE_INSTANT_REPLIES_H

#include "net/ws.h"

#define REPLIES_BYTES 256

/* Starts as zero. */
struct replies {
    enum { PROBE_NONE, PROBE_DUE, PROBE_FILLING } probe;
    uint32_t n_fills; /* that the probe still has to send */
    int64_t probe_asked_ms;
    size_t n_bytes;
    uint8_t frames[REPLIES_BYTES]; /* that wait for the socket */
};

/* Sends or queues "WORD NAME", or "WORD" if `name` is NULL. A full queue closes the connection. */
void replies_say(struct replies *r, struct ws_conn *conn, const char *word, const char *name);
/* Sends the queued texts. False: the socket is blocked, and `writable` follows. */
bool replies_flush(struct replies *r, struct ws_conn *conn);

/* Ends the last probe first. */
void replies_begin_probe(struct replies *r, struct ws_conn *conn, uint32_t n_fills, int64_t now_ms);
void replies_end_probe(struct replies *r, struct ws_conn *conn);
/* Ends a probe for which the line has had no room. */
void replies_expire_probe(struct replies *r, struct ws_conn *conn, int64_t now_ms);
/* Sends about `room` bytes of the probe, and returns how many. */
size_t replies_fill(struct replies *r, struct ws_conn *conn, size_t room);

#endif
