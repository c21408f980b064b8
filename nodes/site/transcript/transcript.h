/* What a speech server has heard in one piece of audio. It is read from a response in the format
 * verbose_json, which is not trusted. Pure; any thread. */
#ifndef NODES_SITE_TRANSCRIPT_TRANSCRIPT_H
#define NODES_SITE_TRANSCRIPT_TRANSCRIPT_H

#include <stddef.h>
#include <stdint.h>

#define SPEECH_TEXT_MAX     8000 /* bytes */
#define SPEECH_SEGMENTS_MAX 256

/* The last segment of a stream's previous piece. It starts zeroed. */
struct speech_memory {
    uint64_t digest;
};

struct speech_transcript {
    /* All segments as one line, with single blanks. A word can continue in the next segment. */
    char text[SPEECH_TEXT_MAX + 1];
    size_t len;
    /* Their times are within the piece, and their starts don't decrease. */
    struct speech_segment {
        size_t at; /* in `text` */
        uint32_t start_ms, end_ms;
    } segments[SPEECH_SEGMENTS_MAX];
    unsigned n_segments;
};

enum speech_reading {
    SPEECH_READ,
    SPEECH_NOT_JSON,
    SPEECH_IS_ERROR,    /* an object with `error` */
    SPEECH_OTHER_JSON,  /* no transcription at all */
    SPEECH_LACKS_TIMES, /* a text without timed segments */
};

/* Leaves out markers, repeats, what is probably no speech, and more text than anybody can say in
 * `duration_ms`. `memory` may be NULL. After a failure, the transcript is empty. */
enum speech_reading speech_transcript_read(const char *body, size_t len, uint32_t duration_ms,
                                           struct speech_memory *memory,
                                           struct speech_transcript *ret_transcript);

#endif
