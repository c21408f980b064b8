/* Decides where a viewer leaves one rendition and enters another. Pure.
 *
 *   old      K . . . . K . .           K . . . . K . .
 *            ----------+               ------+
 *                      +---->          +-----+
 *                                      +-------------->
 *   target   K . . . . K . .           K . . . . K . .
 *               seamless                   urgent
 *
 * An encoded rendition arrives later than its source. A viewer of the source would pass each of its
 * key frames before it exists, so the old rendition is held there until the target catches up. */
#ifndef NODES_EDGE_INSTANT_SPLICE_H
#define NODES_EDGE_INSTANT_SPLICE_H

#include "nodes/edge/instant/source.h"

enum splice_step {
    SPLICE_CONTINUE, /* send one picture of the old rendition, then ask again */
    SPLICE_WAIT,     /* send nothing */
    SPLICE_ENTER,    /* continue at `key` of the target */
    SPLICE_REFUSE    /* the target does not deliver */
};

struct splice {
    bool is_urgent;
    bool is_unaligned; /* the target may have a key frame at any picture of the old rendition */
    bool is_held;
    int64_t asked_ms, held_ms;
    uint64_t key;         /* in the target's ring; INSTANT_NO_KEY: not chosen yet */
    uint64_t overlap_end; /* with SPLICE_ENTER: the first frame whose time is new to the viewer */
};

struct splice_input {
    const struct instant_source *old;
    uint64_t cursor;                     /* in `old`; may be INSTANT_NO_KEY */
    const struct instant_source *target; /* NULL: nobody may begin there now */
    int64_t patience_ms, now_ms;
};

struct splice splice_begin(bool is_urgent, bool is_unaligned, int64_t now_ms);
enum splice_step splice_advance(struct splice *sp, const struct splice_input *in);
/* The viewer has skipped pictures of the old rendition. */
void splice_note_skip(struct splice *sp);

#endif
