#include "nodes/maintenance/transcription/encoder.h"

#include "base/fiber/fiber.h"
#include "media/package/rendition.h"
#include "media/text/webvtt.h"

#define PAUSE_US_MAX   (INT64_C(1000) * CAPTION_AUTHOR_IDLE_MS)
#define EMPTY_BYTES    (sizeof(WEBVTT_SEGMENT_HEADER) - 1)
#define SLICE_SEGMENTS 500

enum { WALK_PAUSE_FOUND = 1, WALK_SLICE_OVER };

struct walk {
    uint32_t rendition;
    uint64_t next_msn;
    unsigned n_left;  /* in this slice */
    int64_t shown_us; /* on the timeline: the end of the last segment with a cue */
};

static int find_rendition(void *data, const struct lifecycle_rendition *rendition)
{
    struct walk *w = data;
    w->rendition = rendition->id;
    return rendition_of(rendition->name).kind == RENDITION_CAPTIONS;
}

static int visit_segment(void *data, const struct lifecycle_segment *s)
{
    struct walk *w = data;
    if (s->start_us - w->shown_us > PAUSE_US_MAX) {
        return WALK_PAUSE_FOUND;
    }
    if (s->size > EMPTY_BYTES && lifecycle_segment_is_recorded(s)) {
        w->shown_us = s->start_us + (int64_t)s->duration_us;
    }
    w->next_msn = s->msn + 1;
    return --w->n_left == 0 ? WALK_SLICE_OVER : 0;
}

static int read_whole(struct views *views, const char *channel, uint64_t broadcast,
                      struct recording_span *ret_whole)
{
    struct recording r;
    int rc = recording_open(views, channel, broadcast, &r);
    if (rc == 0) {
        rc = recording_whole(&r, ret_whole);
    }
    recording_close(&r);
    return rc;
}

bool encoder_captions_cover(struct views *views, const char *channel, uint64_t broadcast)
{
    struct walk w = {0};
    struct recording_span whole;
    if (lifecycle_renditions(views, channel, broadcast, find_rendition, &w) != 1 ||
        read_whole(views, channel, broadcast, &whole) != 0) {
        return false;
    }
    w.shown_us = whole.from.us;
    int rc = 0;
    do {
        w.n_left = SLICE_SEGMENTS;
        rc = lifecycle_segments_from(views, channel, broadcast, w.rendition, w.next_msn,
                                     visit_segment, &w);
    } while (rc == WALK_SLICE_OVER && fiber_pace() == 0);
    return rc == 0 && whole.to.us - w.shown_us <= PAUSE_US_MAX;
}
