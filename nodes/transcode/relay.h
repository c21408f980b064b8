/* Sends the chunks of a worker to the edges that have viewers in instant mode. Each edge begins
 * with a key frame. One that does not read is disconnected. Loop thread. */
#ifndef NODES_TRANSCODE_RELAY_H
#define NODES_TRANSCODE_RELAY_H

#include "base/env.h"
#include "media/worker_wire.h"

#define RELAY_QUEUED_MAX (24u << 20)

struct relay {
    struct list edges;
    int64_t first_pts; /* no edge begins with an earlier key frame */
    void (*watch)(void *data, const struct wire_watch *watch); /* the worker must get it */
    void *data;
};

void relay_init(struct relay *r, void (*watch)(void *data, const struct wire_watch *watch),
                void *data);
void relay_close(struct relay *r);
/* Takes ownership of the link. */
void relay_add(struct relay *r, struct env_stream *link, uint8_t rendition);
/* Bits of the renditions that edges get. */
uint32_t relay_wanted(const struct relay *r);
/* A CHUNK, with the bytes of the whole frame. WEIR_EPROTO. */
int relay_chunk(struct relay *r, const struct wire_frame *frame, const uint8_t *bytes);
/* Sends a copy. False: out of memory. */
bool relay_send(struct env_stream *link, const uint8_t *bytes, size_t len);

#endif
