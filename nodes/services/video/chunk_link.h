/* A home's link to a channel's worker, for the chunks of one rendition (media/worker_wire.h). It
 * follows the view to each new worker. Each connection begins with the newest key frame, so it may
 * repeat chunks. Loop thread. */
#ifndef NODES_SERVICES_VIDEO_CHUNK_LINK_H
#define NODES_SERVICES_VIDEO_CHUNK_LINK_H

#include "media/worker_wire.h"
#include "nodes/runtime/role.h"
#include "views/lifecycle/lifecycle.h"

#define CHUNK_LINK_SILENT_MS 3000 /* a silent connection is replaced after this time */

/* The callbacks must not close the link. */
struct chunk_link_options {
    const struct node *node;
    uint32_t rendition; /* its id, or WIRE_SOUND_CHUNKS */
    size_t frame_bytes_max;
    /* It may change `bytes`, which are the whole frame. An error ends the connection. */
    int (*frame)(void *data, const struct wire_frame *frame, uint8_t *bytes);
    void (*received)(void *data); /* after the frames of one read; may be NULL */
    void *data;
};

struct chunk_link {
    struct chunk_link_options options;
    int64_t epoch;    /* of the worker that is dialled or linked */
    int64_t heard_ms; /* of the last read or dial, on the monotonic clock */
    struct http_call *dial;
    struct env_stream *stream;
    struct bytes in;
};

void chunk_link_init(struct chunk_link *l, const struct chunk_link_options *options);
void chunk_link_close(struct chunk_link *l);
/* Call it several times a second. True: it has begun a new connection. */
bool chunk_link_poll(struct chunk_link *l, const struct lifecycle_channel *channel);
/* Until the next poll. */
void chunk_link_hang_up(struct chunk_link *l);

#endif
