/* Turns the stored segments of a broadcast into one continuous timeline.
 *
 *   stored   0 1 2 x x 5 6 | 7 8        x: cut or unrecorded;  |: the encoder has reconnected
 *   listed   0 1 2 5 6 7 8              5 and 7 follow a seam
 *
 * Segments behind a seam are moved back until they touch the previous one. Their URLs say how far
 * (media/package/path.h), so a later cut changes the contents of none. Only a change of the
 * encoding remains a discontinuity. The source decides for all renditions. Front loop. */
#ifndef NODES_EDGE_HLS_SEAMS_H
#define NODES_EDGE_HLS_SEAMS_H

#include "media/package/omission.h"
#include "media/package/playlist.h"
#include "views/lifecycle/lifecycle.h"

/* What matters of a segment of the source. */
struct seam_source {
    uint64_t msn;
    int64_t start_us;
    uint64_t duration_us;
    uint32_t init;
    bool is_missing, is_gap, discontinuity, starts_with_key;
};
struct seam_source seam_source_of(const struct lifecycle_segment *segment);

/* Of one playlist. */
struct seams {
    struct views *views;
    const char *channel;
    uint64_t broadcast;
    uint32_t rendition;
    struct omission omission;
    /* Zero at first: */
    struct seam_position {
        bool has_previous, follows_omitted;
        struct seam_source source;
        struct playlist_segment listed;
        uint32_t stored_init; /* `listed` may name an earlier, equal one */
    } at;
};

/* Takes the next segment, as the rendition lists it without seams. 1: it has adapted `listed`;
 * 0: the segment is omitted; or an error of the views. */
int seams_next(struct seams *seams, const struct seam_source *source,
               struct playlist_segment *listed);

#endif
