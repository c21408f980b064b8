/* Reads the recording of the broadcast that a stream's viewers watch, as any client would. After a
 * violation, the results are empty or NULL. */
#ifndef TESTS_SIM_STREAMS_RECORDED_H
#define TESTS_SIM_STREAMS_RECORDED_H

#include <jansson.h>

#include "shown.h"

struct recorded_segment {
    uint64_t msn;
    int64_t from_ms, to_ms;
};

/* Its playlist. */
struct recorded {
    uint64_t end_msn; /* after the last listed segment, which may be a gap */
    int64_t end_ms;
    unsigned n;
    struct recorded_segment segments[SHOWN_SEGMENTS_MAX]; /* without gaps and cuts */
};

void recorded_read(unsigned stream, struct recorded *ret);
struct http_body *recorded_segment(unsigned stream, uint64_t msn);
json_t *recorded_timeline(unsigned stream);
/* Polls until the timeline's flag is false or absent. False: the requests' limit has passed. */
bool recorded_await_not(unsigned stream, const char *flag);

#endif
