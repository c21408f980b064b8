/* Cuts a publisher's frames into segments and parts: the source rendition, and the boundaries that
 * every other rendition follows.
 *
 * All cuts depend only on the frames since the last key frame that starts a segment, on their
 * order of arrival, and on the length of the GOP before. They use no clock. A replacement fed from
 * that key frame makes the same parts.
 *
 * Segment: ends at the first key frame that comes segment_ticks (less PACKAGER_SLACK_TICKS) after
 * its start, or that brings another configuration. The first segment of a broadcast ends after
 * PACKAGER_SEGMENT_MAX_S at the latest, and decides the target duration, which never changes (RFC 8216, 6.2.1). Later ones never round to
 * more. They end at an earlier key frame when the next one is likely to come too late, and between
 * key frames when it does. The segment after that can be played only behind its predecessor.
 *
 * Lead-in: keyframes that only cover the audio before a late first keyframe. Each is followed by the
 * unchanged video configuration, a mark that survives a replay and that workers of 0.4 ignore. Each
 * becomes a segment that fits any target duration. None counts as the first segment or as a GOP.
 *
 * Part: ends at a video frame, after an even share of the segment (part_length.h). Beside workers
 * of 0.4, it ends at the last frame that keeps it within part_ticks. When that would be below 85 %
 * of part_ticks (few frames a second) it ends after exactly part_ticks, in the middle of a frame.
 * The last part of a segment ends with it. When an encoder pauses, silence fills the time, so that
 * no part is empty. Only video without sound that has under three frames a second, or a pause,
 * makes longer parts, of one frame each. Sound is in the part of the picture it arrives with. Pure;
 * one thread at a time. */
#ifndef MEDIA_PACKAGE_PACKAGER_H
#define MEDIA_PACKAGE_PACKAGER_H

#include "media/package/cmaf.h"
#include "media/worker_wire.h"

#define PACKAGER_SLACK_TICKS   (CMAF_VIDEO_HZ / 20)
#define PACKAGER_LEAD_IN_TICKS CMAF_VIDEO_HZ /* the longest frame of a lead-in */
#define PACKAGER_SEGMENT_MAX_S 20            /* of the first one, without pauses */
#define PACKAGER_KEYLESS_MAX_S 70            /* between key frames, without pauses */
#define PACKAGER_PAUSE_MAX_S   55

struct packager;

struct packager_part {
    uint64_t msn;
    uint32_t part;
    int64_t start;       /* ticks */
    uint32_t duration;   /* ticks */
    int32_t composition; /* of its key frame, first shown at start + composition */
    bool independent, last;
    uint32_t target_ms; /* target duration; 0 before the first segment's last part */
    int64_t next_due;   /* as in a DUE frame */
    struct cmaf_run video, audio;
};

/* Called from packager_video and packager_finish; arguments are valid during the call. The calling
 * function returns a negative result. */
struct packager_events {
    void *data;
    /* Describes the parts that follow; `audio` may be NULL. `again`: replaces an earlier
     * configuration (a discontinuity). */
    int (*config)(void *data, const struct codec_video *video, const struct codec_audio *audio,
                  uint64_t first_msn, bool again);
    int (*part)(void *data, const struct packager_part *part);
};

struct packager_options {
    uint32_t part_ticks, segment_ticks;
    uint64_t msn; /* of the first segment */
    bool has_even_parts;
    uint32_t gop_ticks; /* from the previous key frame to the first one; 0: there was none */
};

int packager_new(const struct packager_options *options, const struct packager_events *events,
                 struct packager **ret_packager);
void packager_free(struct packager *p);
/* Pictures that lie in the pool are not copied: parts have them as lent. Before the first frame. */
void packager_set_pool(struct packager *p, struct pool_view pool);
/* The broadcast's declared target duration; 0: the first segment decides. */
void packager_set_target(struct packager *p, uint32_t target_ms);

/* A configuration applies from the next key frame on. A malformed or unsupported one is an error,
 * with a text for the streamer. */
int packager_video_config(struct packager *p, const uint8_t *config, size_t len, struct error *err);
int packager_audio_config(struct packager *p, const uint8_t *config, size_t len, struct error *err);
/* Of the key frame that follows. Another orientation is another configuration. */
void packager_orientation(struct packager *p, struct codec_orientation orientation);
/* Frames before the first key frame are dropped; so is sound without a configuration. WEIR_EPROTO,
 * WEIR_ETOOBIG, WEIR_ENOMEM. */
int packager_video(struct packager *p, const struct wire_video *frame, struct error *err);
int packager_audio(struct packager *p, const struct wire_audio *frame, struct error *err);
/* Closes the segment. */
int packager_finish(struct packager *p, struct error *err);

/* Ticks between the last two key frames, 0 before the second one. */
uint32_t packager_gop_ticks(const struct packager *p);
/* Of the open segment. */
uint64_t packager_msn(const struct packager *p);

#endif
