/* All video that any viewer was shown. Every node must show the same, and record it. */
#ifndef TESTS_SIM_STREAMS_SHOWN_H
#define TESTS_SIM_STREAMS_SHOWN_H

#include "net/http.h"

#define SHOWN_PARTS_MAX    16
#define SHOWN_SEGMENTS_MAX 512

struct part {
    uint64_t broadcast, msn, index, duration_ns;
};

struct shown_part {
    uint64_t duration_ns;
    struct http_body *bytes; /* NULL: no viewer has fetched it */
};

enum shown_fate { FATE_UNKNOWN, FATE_RECORDED, FATE_LOST };

struct shown_segment {
    uint64_t msn, n_parts;
    bool is_complete;
    enum shown_fate fate;
    struct shown_part parts[SHOWN_PARTS_MAX];
};

struct shown_stream {
    uint64_t broadcast, newest_msn;
    unsigned n_segments;
    struct shown_segment segments[SHOWN_SEGMENTS_MAX];
};

struct shown_stream *shown_stream(unsigned stream);
/* `previous` is the part before it in the same playlist, or all zero. */
void shown_listed(unsigned stream, const struct part *previous, const struct part *part);
void shown_fetched(unsigned stream, const struct part *part, struct http_body *bytes);
/* The bytes consist of the segment's parts, as far as those are known. */
bool shown_segment_equals(const struct shown_segment *s, const struct http_body *bytes);

#endif
