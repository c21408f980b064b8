/* The timeline of a broadcast, and the only place that corrects a live source's timestamps. It
 * converts their 32-bit milliseconds to one continuous 64-bit timeline. Each track's clock may wrap,
 * restart at 0, step either way, or run at the wrong speed.
 *
 * Video times count TIMELINE_HZ ticks and are strictly increasing.
 *
 * Audio times count samples without gaps or overlaps: players stumble over either. The encoder's
 * times only decide which frames to drop, and how many are missing. Sound cards and the clocks that
 * stamp packets run at different speeds, so the counter and the encoder's times drift apart. When
 * the mean distance over TIMELINE_ALIGN_FRAMES frames exceeds about a frame's length, one frame is
 * dropped or repeated. That keeps sound within 40 ms of the picture. It costs a frame every 3.5
 * minutes at 100 ppm.
 *
 * After a step of its clock, a track continues where it was. If the other clock then steps too, it
 * gets the same correction, which keeps the source's own sync. A track that was only paused keeps
 * its timestamps. Beyond TIMELINE_BACK_MS and TIMELINE_AHEAD_MS, a step needs no further evidence.
 * Smaller ones are told from gaps by arrival times. sync.h measures the error that remains, and
 * wrong speeds. No frame waits for any of this. Pure. */
#ifndef MEDIA_INTAKE_TIMELINE_H
#define MEDIA_INTAKE_TIMELINE_H

#include <stdbool.h>
#include <stdint.h>

#include "media/intake/sync.h"

#define TIMELINE_HZ           90000
#define TIMELINE_BACK_MS      1000
#define TIMELINE_AHEAD_MS     5000
#define TIMELINE_SLIDE_MS     16000 /* the same for pictures without sound */
#define TIMELINE_STEP_MS      100   /* less is disorder: times of B-frames, or of threads */
#define TIMELINE_STEP_PACKETS 4     /* late sound in a row: the clock was set back */
#define TIMELINE_GAP_MS       100   /* longer gaps in the sound are filled at once */
#define TIMELINE_ALIGN_FRAMES 48
#define TIMELINE_MISSING_MAX  4096 /* frames: a minute and more */

/* Distance between the sample counter and the encoder's times. */
struct timeline_align {
    int64_t late_sum; /* samples */
    int64_t begin_ms;
    unsigned n;
    int correct;      /* frames to drop; negative: to repeat */
    unsigned n_since; /* frames since the last correction */
};

struct timeline {
    int64_t start_ms;
    bool has_arrivals;
    int64_t arrival_ms;
    struct timeline_track video, audio;
    uint32_t open_step_ms; /* removed from the video's clock lately, minus that of the audio's */
    bool had_shared_clock; /* before that step */
    struct sync sync;
    int64_t last_pts;    /* as the source has stamped it ... */
    int64_t n_same_pts;  /* ... also on so many frames before */
    int64_t video_ticks; /* last result, -1 before the first */
    uint32_t sample_rate, frame_samples;
    int64_t audio_samples; /* due time of the next frame, -1 before the first */
    struct timeline_align align;
    unsigned n_overlap; /* frames that may still be dropped because of an overlap */
};

/* The first packet gets start_ms (>= 0): 1 s for a new broadcast, the committed end for a continued
 * one. */
void timeline_init(struct timeline *t, int64_t start_ms);
/* When the next frames arrive. Without it, only large steps are corrected. */
void timeline_set_arrival(struct timeline *t, int64_t now_ms);
/* From a source whose tracks have clocks of their own. The values need not be trustworthy. */
void timeline_add_rtp_sample(struct timeline *t, const struct sync_sample *sample);
/* Call it with each audio configuration. */
void timeline_set_audio(struct timeline *t, uint32_t sample_rate, uint32_t frame_samples);
/* *ret_dts is strictly above the last one's; pts = dts + *ret_composition is the encoder's time. */
void timeline_video(struct timeline *t, uint32_t wire_ms, int32_t composition_ms, int64_t *ret_dts,
                    int32_t *ret_composition);
/* Requires timeline_set_audio. *ret_samples is the last frame's end. Returns the number of missing
 * frames to add before this one, which follows them; negative: drop this frame. */
int timeline_audio(struct timeline *t, uint32_t wire_ms, int64_t *ret_samples);

/* Makes both tracks earlier, including their last frames. Requires a video frame. */
void timeline_move_back(struct timeline *t, int64_t by_ms);

/* Where the next packet of a track will be, in ms. */
int64_t timeline_predict(const struct timeline *t, bool is_video, uint32_t wire_ms);
/* The same for the packet that has just come. */
int64_t timeline_last(const struct timeline *t, bool is_video, uint32_t wire_ms);

/* To fill a silent track. */
/* A picture at `at_ms` of the timeline, or just after the last one. */
int64_t timeline_fill_video(struct timeline *t, int64_t at_ms);
/* Silence from the last frame's end, at first from from_ms, up to until_ms: returns the number of
 * frames. Real sound for that time is dropped if it comes later. */
unsigned timeline_fill_audio(struct timeline *t, int64_t from_ms, int64_t until_ms,
                             int64_t *ret_samples);
/* The end of the sound so far; -1 before the first. */
int64_t timeline_audio_end_ms(const struct timeline *t);

#endif
