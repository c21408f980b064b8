/* The pictures of one rendition, for any number of viewers. One link fills a ring: on a home from
 * the channel's worker (from_worker.c), elsewhere from the next hop (from_upstream.c). Loop
 * thread. */
#ifndef NODES_EDGE_INSTANT_SOURCE_H
#define NODES_EDGE_INSTANT_SOURCE_H

#include "media/package/path.h"
#include "media/worker_wire.h"
#include "net/ring.h"
#include "nodes/edge/instant/cues.h"
#include "nodes/runtime/role.h"

#define INSTANT_NO_KEY      UINT64_MAX
#define INSTANT_RING_BYTES  (32u << 20)
#define INSTANT_POLL_MS     50
#define INSTANT_TICKS_PER_S 90000

enum instant_state {
    INSTANT_OPENING, /* the next hop has not said yet whether there is such a video */
    INSTANT_LIVE,
    INSTANT_UNREACHABLE, /* no hop has sent it for a while; the source keeps trying */
    /* These are final. */
    INSTANT_ENDED,      /* there is no such live video */
    INSTANT_OFF,        /* the cluster does not offer it in instant mode */
    INSTANT_UNCONFIRMED /* the relay has no lease */
};

/* For whom the pictures are. A link to the worker causes encoding, so strangers get none. */
enum instant_demand {
    INSTANT_FOR_ANYONE, /* the stream is not known to be protected */
    INSTANT_FOR_ADMITTED,
    INSTANT_FOR_STRANGERS,
};

struct instant_source;

struct instant_source_ops {
    /* Call it every INSTANT_POLL_MS: it dials, and replaces a link. */
    void (*poll)(struct instant_source *s);
    enum instant_state (*state)(const struct instant_source *s);
    /* True while the newest key frame may be in a cut: new viewers must wait. */
    bool (*is_cut)(const struct instant_source *s);
    void (*destroy)(struct instant_source *s);
};

struct instant_source {
    const struct instant_source_ops *ops;
    struct node *node;
    char channel[NAME_LEN_MAX + 1];
    char rendition[EDGE_RENDITION_MAX + 1];
    /* WebSocket frames; their offset is the time of arrival, ms. They begin at a key frame that is
     * not the newest, and is older than `keep_ms`. */
    struct ring ring;
    struct instant_cues cues;
    int64_t keep_ms;            /* the owner sets it */
    enum instant_demand demand; /* the same; it counts from the next poll */
    uint64_t key;               /* number of the newest key frame */
    uint64_t expected; /* number of the link's next picture; INSTANT_NO_KEY: it owes a key frame */
    bool is_from_worker;
    bool is_withdrawn; /* nobody may get what the ring holds */
    bool is_protected; /* its hop has said so */
    bool is_dropped;   /* the broadcast goes on without this rendition */
    bool has_moved;    /* its link works, but a new source would dial another home */
    /* The owner's. Pictures have arrived, or the state has changed. It must not destroy the source. */
    void (*changed)(struct instant_source *s);
    void *data;
};

struct instant_picture {
    int64_t dts, pts; /* decoding and presentation time, ticks */
    bool is_key;
};

/* True for the rendition that has sound with a blank picture. */
bool instant_is_sound(const char *rendition);
/* True where the channel's pictures come from its worker. */
bool instant_is_home(const struct node *node, const char *channel);
/* NULL: no such live video, or no memory. */
struct instant_source *instant_from_worker(struct node *node, const struct edge_path *path);
/* NULL: no memory. */
struct instant_source *instant_from_upstream(struct node *node, const struct edge_path *path);

/* True when `s` has received the newest picture of `old`, so that it can succeed without a gap. */
bool instant_source_has_reached(const struct instant_source *s, const struct instant_source *old);
/* A new source takes the pictures and the owner of an old one, so viewers keep their cursors. What
 * it has received beyond them follows. */
void instant_source_succeed(struct instant_source *s, struct instant_source *old);

int64_t instant_source_now_ms(const struct instant_source *s);
/* The frame for a viewer who has those before `cursor`: the newest key frame if that viewer is new
 * (INSTANT_NO_KEY) or late. INSTANT_NO_KEY: none yet. Pure. */
uint64_t instant_source_next(const struct instant_source *s, uint64_t cursor, int64_t patience_ms,
                             int64_t now_ms);
/* True when the ring has that frame. */
static inline bool instant_source_has(const struct instant_source *s, uint64_t number)
{
    return number >= s->ring.tail && number < s->ring.head;
}
/* The ring must have that frame. */
struct instant_picture instant_source_picture(const struct instant_source *s, uint64_t number);
/* The last key frame below `end`, which is at most the ring's head. INSTANT_NO_KEY: none. */
uint64_t instant_source_key_before(const struct instant_source *s, uint64_t end);
/* True when no picture has arrived in the last `span_ms`. */
bool instant_source_is_silent(const struct instant_source *s, int64_t span_ms, int64_t now_ms);

/* --- For the two kinds of sources --- */

void instant_source_init(struct instant_source *s, const struct edge_path *path);
void instant_source_close(struct instant_source *s);
/* A new link begins. It starts with a key frame, and may repeat pictures that the ring has. */
void instant_source_relink(struct instant_source *s);
/* The ring may hold cut or false pictures. Only those that the next link repeats stay. */
void instant_source_withdraw(struct instant_source *s);
/* Stores a message of the link, unless the ring has it. WEIR_EPROTO, WEIR_ENOMEM. */
int instant_source_take(struct instant_source *s, const struct wire_frame *frame,
                        const uint8_t *bytes, int64_t now_ms);

#endif
