/* The settings of x264. `./dev bench picture` measures them.
 *
 * Both live presets have the same SPS and PPS, and the rate factor changes neither. So a rendition
 * keeps its init segment when its preset or its worker changes. Pure. */
#ifndef MEDIA_WORKER_ENCODING_PRESET_H
#define MEDIA_WORKER_ENCODING_PRESET_H

#include <stdbool.h>

/* The most frames by which B-frames delay the presentation. */
#define PRESET_REORDERED_FRAMES 2

enum preset_id {
    PRESET_LIVE,
    PRESET_LIVE_CHEAP, /* under load */
    PRESET_FILE,
    PRESET_FILE_IN_ORDER, /* without B-frames */
    PRESET_IDS,
};

struct preset {
    const char *base, *params; /* FFmpeg's options `preset` and `x264-params` */
    double crf;
    int b_frames;
    bool is_live; /* it adds no delay */
};

const struct preset *preset_get(enum preset_id id);

#endif
