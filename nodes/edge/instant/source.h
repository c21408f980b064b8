/* The chunks of one rendition at an edge: one link to the channel's worker, for any number of
 * viewers. It follows the view to each new worker. Loop thread. */
#ifndef NODES_EDGE_INSTANT_SOURCE_H
#define NODES_EDGE_INSTANT_SOURCE_H

#include "net/ring.h"
#include "nodes/common/role.h"

#define INSTANT_NO_KEY UINT64_MAX

struct instant_source {
    struct node *node;
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast;
    uint32_t rendition;
    /* WebSocket frames from the last key frame but one; their offset is the time of arrival, ms. */
    struct ring ring;
    uint64_t key; /* number of the newest key frame */
    void (*arrived)(struct instant_source *s);
    int64_t epoch; /* of the worker that is dialled or linked */
    int64_t heard_ms;
    struct http_call *dial;
    struct env_stream *link;
    struct bytes in;
};

/* The caller has set the members up to `rendition`, and `arrived`; the rest is zero. */
void instant_source_init(struct instant_source *s);
void instant_source_close(struct instant_source *s);
/* Call it often: it dials, and replaces a link. False: the broadcast has ended. */
bool instant_source_poll(struct instant_source *s);
int64_t instant_source_now_ms(const struct instant_source *s);
/* True while the newest key frame may be in a cut: new viewers must wait. */
bool instant_source_is_cut(const struct instant_source *s);
/* The frame for a viewer who has those before `cursor`: the newest key frame if that viewer is new
 * (INSTANT_NO_KEY) or late. INSTANT_NO_KEY: none yet. Pure. */
uint64_t instant_source_next(const struct instant_source *s, uint64_t cursor, int64_t now_ms);

#endif
