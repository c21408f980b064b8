/* The line with a cue's times, in SubRip and WebVTT. Pure; any thread. */
#ifndef MEDIA_TEXT_TIMING_H
#define MEDIA_TEXT_TIMING_H

#include "base/text/cues.h"

enum timing {
    TIMING_NONE, /* the line is text */
    TIMING_VALID,
    TIMING_BROKEN, /* it is meant as times */
};

/* Hours and fractions are optional, and so are leading zeros. What follows the times is ignored. */
enum timing cue_timing_parse(const char *line, struct cue *ret_times);

#endif
