/* The pictures of instant mode's rendition `audio`. They are tiny and black, and only there because
 * a browser's SourceBuffer must keep both of its tracks.
 *
 * There is one about every 100 ms. Key chunks come with the source's key frames, and about every
 * second between them. One thread at a time. */
#ifndef MEDIA_WORKER_BLANK_H
#define MEDIA_WORKER_BLANK_H

#include "media/worker/chunker.h"

struct blank {
    struct chunker chunker;
    struct codec_video config;
    int64_t begin; /* of the picture whose sound is being collected; -1: none */
    int64_t key;   /* of the last key chunk, which may be that picture */
    int64_t shown; /* the source's highest presentation time */
    unsigned n_pictures;
};

void blank_init(struct blank *b, struct outlet *outlet);
void blank_close(struct blank *b);
/* Call it with each picture of the source, after chunker_moment. */
void blank_follow(struct blank *b, const struct wire_video *source, int64_t moment);

#endif
