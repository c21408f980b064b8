/* Sorts a worker's output into two broadcasts when its stream is divided.
 *
 * The worker runs on, so viewers in instant mode notice nothing. Its renditions reach the boundary
 * at different moments. Their frames behind it wait here until the log has the new broadcast. Each
 * rendition then starts again, because a broadcast has its own init segments. No I/O; any thread.
 *
 *   NONE     division_request                             -> WANTED
 *   WANTED   a segment of the source ends                 -> HOLDING
 *   HOLDING  the next one starts without a key frame      -> WANTED
 *            all renditions have reached the boundary     -> READY
 *   READY    division_end                                 -> NONE */
#ifndef NODES_TRANSCODE_DIVISION_H
#define NODES_TRANSCODE_DIVISION_H

#include "media/worker_wire.h"

/* Viewers wait for the source meanwhile. After the first time, a rendition that lags is divided at
 * any boundary of its own. After the second, it loses the rest of its open segment. */
#define DIVISION_LAG_BEATS  (1000 / WIRE_BEAT_MS)
#define DIVISION_WAIT_BEATS (4000 / WIRE_BEAT_MS)
/* A stream that has no key frame at so many boundaries is divided without one. */
#define DIVISION_KEYLESS_MAX 30

enum division_state { DIVISION_NONE, DIVISION_WANTED, DIVISION_HOLDING, DIVISION_READY };

struct division_lane {
    struct bytes start; /* its newest RENDITION frame; empty: none */
    int64_t end;        /* of the parts passed on, in ticks */
    uint64_t part_beat; /* when the last one came */
    bool is_open, is_held, needs_start;
    bool is_paused; /* until its next part is passed on */
};

/* Gets the frames that can be committed now. Its errors are returned to the caller. */
typedef int (*division_pass_cb)(void *data, const struct wire_frame *frame, struct error *err);

struct division {
    enum division_state state;
    division_pass_cb pass;
    void *data;
    struct division_lane lanes[WIRE_RENDITIONS];
    struct bytes held;
    uint64_t first_msn, boundary_msn; /* of the source, in this broadcast and in the next one */
    uint64_t beat, held_beat;         /* now; when the source began to wait */
    unsigned n_keyless;
};

void division_init(struct division *d, division_pass_cb pass, void *data);
void division_close(struct division *d);
/* No effect while one is under way. */
void division_request(struct division *d);
/* A RENDITION, PART or THUMBNAIL; `bytes` is the whole frame. After an error, the stream must
 * end. */
int division_take(struct division *d, const uint8_t *bytes, const struct wire_frame *frame,
                  struct error *err);
/* Call it every WIRE_BEAT_MS. */
void division_beat(struct division *d);
/* In READY: no rendition begins the new broadcast earlier. */
int64_t division_boundary_ticks(const struct division *d);
/* Passes on all that waits: for the new broadcast if `is_divided`, else for the same one. */
int division_end(struct division *d, bool is_divided, struct error *err);

#endif
