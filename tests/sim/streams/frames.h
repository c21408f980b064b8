/* What happened to each frame, as its encoder and the viewers know it. Nothing here comes from a
 * node. A stream's frames have consecutive numbers from 0, also across connections. */
#ifndef TESTS_SIM_STREAMS_FRAMES_H
#define TESTS_SIM_STREAMS_FRAMES_H

#include "base/bytes.h"
#include "shown.h"

#define FRAME_MS   64
#define FRAMES_MAX (SHOWN_SEGMENTS_MAX * 32)

struct frame_fate {
    const struct shown_segment *seen_in; /* NULL: no viewer has got it */
    unsigned connection;                 /* of its encoder */
    bool may_be_lost, may_be_cut, must_be_cut;
};

struct stream_frames {
    int n_sent;
    int newest_seen;
    unsigned n_connections;
    struct frame_fate fates[FRAMES_MAX];
};

struct stream_frames *frames_of(unsigned stream);
/* Appends an H.264 SEI unit with the next number. `is_first`: of a connection. */
void frames_put_number(unsigned stream, bool is_first, struct bytes *out);
/* The next number in a part or segment, from *at on. -1: there is none. */
int frames_next_number(const struct http_body *video, size_t *at);
void frames_note_seen(unsigned stream, const struct shown_segment *segment,
                      const struct http_body *part);
/* Memory was lost, or the disks were full. That excuses the frames sent so far, unless an audit has
 * found them recorded, and those of the next `ahead_ms`. */
void frames_allow_loss(int ahead_ms);

#endif
