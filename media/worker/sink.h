/* Output of one rendition: its descriptions and parts as frames for the transcode role.
 *
 * The first segment of a broadcast is held back until it is complete: its target duration and
 * bandwidth are unknown before, and no player could start. So is a lead-in before it. Parts that
 * another worker has committed are left out. One thread at a time. */
#ifndef MEDIA_WORKER_SINK_H
#define MEDIA_WORKER_SINK_H

#include "media/package/join.h"
#include "media/package/packager.h"
#include "media/package/rendition.h"
#include "media/worker/chunker.h"
#include "media/worker/sound.h"

/*   RUNNING   nobody needs it         -> PAUSING
 *   PAUSING   a segment ends          -> STOPPED; it is needed again: RUNNING
 *   STOPPED   sink_pause              -> PAUSED
 *   PAUSED    sink_resume             -> RESUMING; a new configuration: STOPPED
 *   RESUMING  its configuration comes -> RUNNING
 * A rendition that begins paused is STOPPED. Then it drops all parts. */
enum sink_state { SINK_RUNNING, SINK_PAUSING, SINK_STOPPED, SINK_PAUSED, SINK_RESUMING };

struct sink {
    enum sink_state state;
    uint64_t resume_msn; /* the first segment with which it may resume */
    struct outlet *outlet;
    struct chunker chunker;
    struct sound converted; /* of a rendition that gets Opus or 5.1, unless it is the source */
    struct join join;
    bool has_begun;      /* it has had a part, or a pause */
    bool thin, was_thin; /* now; in the open segment */
    struct wire_rendition rendition;
    struct bytes init, fragment, ranges, held;
    uint64_t held_msn; /* of the first part in `held` */
    bool described;    /* the last RENDITION sent is still correct */
    bool known;        /* one was sent */
    /* Above 0 for encoded video, whose bitrate varies below the cap for this frame rate. The sink
     * then declares the cap, and measures only the audio. */
    uint32_t cap_fps;
    uint64_t segment_bytes; /* that are measured, of the open segment */
    int64_t segment_ticks;
    uint32_t segment_frames;
    uint32_t bps, frame_rate_milli; /* of the last complete segment; 0: none yet */
    uint64_t msn_offset;            /* number of a segment in this rendition minus the source's */
};

void sink_init(struct sink *s, struct outlet *outlet, uint8_t rendition);
void sink_close(struct sink *s);
/* As the events of a packager, with the sink as `data`. Sound alone has no `video`. */
int sink_config(void *data, const struct codec_video *video, const struct codec_audio *audio,
                uint64_t first_msn, bool again);
int sink_part(void *data, const struct packager_part *part);
/* The same for WebVTT, whose segments are one part each. */
int sink_text_config(struct sink *s, bool again);
int sink_text(struct sink *s, const struct packager_part *segment, const struct bytes *text);
/* A thin rendition is described with a frame rate of 0, from its next part on. */
void sink_set_thin(struct sink *s, bool thin);
/* Bits of enum rendition_trait, from its next part on. */
void sink_add_traits(struct sink *s, unsigned traits);
/* One that is not needed stops at the end of a segment. */
void sink_set_needed(struct sink *s, bool is_needed);
/* Describes it as paused, with its last configuration. The rates are estimates of what the sink
 * would measure. */
int sink_pause(struct sink *s, uint32_t bps, uint32_t frame_rate_milli, uint32_t target_ms);
/* A configuration must follow, and then part 0 of a segment. */
void sink_resume(struct sink *s);
/* True when that part, in the source's numbers, is committed already. */
bool sink_skips(const struct sink *s, uint64_t msn, uint32_t part);

#endif
