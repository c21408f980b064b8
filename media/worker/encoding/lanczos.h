/* Resizes 8-bit 4:2:0 video with zimg, which needs less than half of swscale's CPU time for a
 * Lanczos filter. It converts nothing. One thread at a time. */
#ifndef MEDIA_WORKER_ENCODING_LANCZOS_H
#define MEDIA_WORKER_ENCODING_LANCZOS_H

#include "media/av.h"

#define LANCZOS_HALVINGS_MAX 3

/* Starts zeroed. */
struct lanczos {
    struct zimg_filter_graph *graph;
    void *scratch;
    int width, height; /* of the graph's input */
    bool is_cheap;     /* the graph's filter */
    AVFrame *halves[LANCZOS_HALVINGS_MAX];
};

void lanczos_close(struct lanczos *l);
bool lanczos_applies(const AVFrame *from, const AVFrame *to);
/* The size of `to` never changes. `is_cheap` halves a much larger frame first, and uses a shorter
 * filter, or none for exactly half the size. That saves time, and makes it a little softer.
 * Negative: an error of FFmpeg. */
int lanczos_run(struct lanczos *l, const AVFrame *from, AVFrame *to, bool is_cheap);

#endif
