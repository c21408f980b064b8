/* Feeds a span of a recording to `weir mp4` (media/package/mp4_worker.h). Loop thread. */
#ifndef NODES_SERVICES_VIDEO_MOVIE_H
#define NODES_SERVICES_VIDEO_MOVIE_H

#include "nodes/runtime/role.h"
#include "views/recording/recording.h"

struct movie_result {
    struct http_body *body; /* borrowed */
    bool more;              /* a piece: the movie waits for movie_resume */
    /* Not 0, at the end: the video is converted. Its bytes come first, then those of the index. */
    uint64_t video_bytes;
};

struct movie_options {
    const char *channel;
    uint64_t broadcast;
    struct recording_span span; /* cuts in it are left out */
    uint32_t rendition;         /* its segments have the numbers of the source's */
    bool poster;                /* its first picture instead of the index */
    bool is_large;              /* that picture */
    /* Open GOPs and changes of format are converted (media/worker/convert.h). */
    bool converts;
    size_t piece_bytes; /* not 0: the result comes in pieces of this size */
    /* Runs later. Unless there is more, the movie is gone then. WEIR_EVERSION: the codec changes.
     * WEIR_ETOOBIG. */
    void (*cb)(void *data, int status, const struct movie_result *result);
    void *data;
};
/* The rendition for the file of a clip. Browsers can't start in the middle of a source with open
 * GOPs, so it is the source's copy, if that has all segments. Else it is the source, 0. */
uint32_t movie_clip_rendition(struct views *views, const struct recording *r,
                              struct recording_span span);
/* Calls cb for each segment of a clip that is not cut, as lifecycle_segments does.
 * WEIR_ENOTFOUND: the rendition lacks one. */
int movie_clip_segments(struct views *views, const struct recording *r, struct recording_span span,
                        uint32_t rendition, lifecycle_segment_cb cb, void *data);

struct movie;
int movie_start(const struct node *node, const struct movie_options *options,
                struct movie **ret_movie);
void movie_resume(struct movie *m);
/* cb does not run. NULL is allowed. */
void movie_cancel(struct movie *m);
unsigned movie_percent(const struct movie *m);
/* Why no further try can succeed; NULL: one may. */
const char *movie_refusal(int status);

#endif
