/* The last seconds of a publisher's frames. A new transcode worker starts from them.
 *
 * Starts with a key frame, once one has come, and holds the configurations in force there. Frames
 * are reference-counted: a send in flight keeps its frame. Loop thread. */
#ifndef NODES_INGEST_BACKLOG_H
#define NODES_INGEST_BACKLOG_H

#include <stdbool.h>

#include "base/list.h"
#include "media/worker_wire.h"

#define BACKLOG_BYTES_MAX (64u << 20)
#define BACKLOG_US_MAX    (45 * 1000000ll)
#define BACKLOG_CONFIGS   (2 * (WIRE_LIVE_TRACK + 1))
#define BACKLOG_NONE      INT64_MIN

struct backlog_frame {
    struct list link;
    unsigned refs;
    uint8_t type; /* enum wire_type */
    uint8_t track;
    int64_t key_us; /* decoding time of a key frame of track 0, as in the log; else BACKLOG_NONE */
    uint32_t gop_ticks;        /* of a key frame: since the previous one; 0: it is the first */
    struct wire_video picture; /* of track 0; else zero */
    struct pool *pool; /* holds the picture, and `data` is empty; NULL: `data` is the frame */
    size_t len;
    uint8_t data[];
};

struct backlog {
    struct list frames;
    /* In force before the first frame: video and audio of each track; NULL: none yet. */
    struct backlog_frame *configs[BACKLOG_CONFIGS];
    size_t bytes;
    int64_t first_key_us, last_key_us; /* BACKLOG_NONE: no key frame has come */
    int64_t last_key_dts;
    bool awaits_worker; /* set by the owner: BACKLOG_US_MAX does not apply */
    struct bytes scratch;
    struct pool *pool; /* for the pictures of track 0; borrowed; may be NULL */
};

void backlog_init(struct backlog *b);
void backlog_close(struct backlog *b);
/* Keeps a frame and lends it out until the next call. NULL: dropped, as no key frame has come or
 * memory is short. */
struct backlog_frame *backlog_add(struct backlog *b, const struct wire_track *input);
/* Drops frames before the last key frame at or before `needed_us` (BACKLOG_NONE: keeps all). Over
 * the limits it drops further, key frame by key frame, except for the last one. */
void backlog_trim(struct backlog *b, int64_t needed_us);
/* The key frame at exactly key_us; NULL when there is none. */
struct backlog_frame *backlog_find(const struct backlog *b, int64_t key_us);
/* The first key frame at or after key_us (BACKLOG_NONE: the first of all). */
struct backlog_frame *backlog_find_after(const struct backlog *b, int64_t key_us);

/* A copy with one reference, outside of any backlog. NULL: out of memory. */
struct backlog_frame *backlog_frame_new(const struct bytes *frame);
struct backlog_frame *backlog_ref(struct backlog_frame *f);
void backlog_unref(struct backlog_frame *f); /* may be NULL */

/* Converts ticks to microseconds, rounded as in the log. */
int64_t backlog_us(int64_t ticks);

#endif
