/* Passes bytes between two streams, with bounded memory. Front loop. */
#ifndef NODES_DETOUR_TUNNEL_H
#define NODES_DETOUR_TUNNEL_H

#include "base/env.h"
#include "base/metrics.h"

#define TUNNELS_MAX 2048

struct tunnels {
    struct env *env;
    struct list list;
    unsigned n;
    struct metric *open, *bytes;
};

void tunnels_init(struct tunnels *all, struct env *env);
void tunnels_close(struct tunnels *all);

/* Takes both streams, which are not being read; without room it closes them. The tunnel waits for
 * the client's start byte (protocol.h), which the last hop drops. */
void tunnel_open(struct tunnels *all, struct env_stream *client, struct env_stream *target,
                 bool is_last_hop);

/* For the steps before that, while nothing is queued. False: the stream is broken. */
bool tunnel_send_byte(struct env_stream *stream, uint8_t byte);

#endif
