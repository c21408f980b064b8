/* What the library needs to find, sort and count a video without reading the views. */
#ifndef NODES_EDGE_LIBRARY_VIDEO_H
#define NODES_EDGE_LIBRARY_VIDEO_H

#include "views/accounts/audience.h"

#define VIDEO_SEARCHED_MAX 2000 /* bytes of its description */

/* Folding descriptions takes most of the time, and only a search needs them. */
enum video_depth { FOR_LISTS, FOR_SEARCH };

struct library_video {
    uint64_t id;
    int64_t start_offset, started_ms, ended_ms, date_ms, duration_ms, views;
    bool is_upload, is_rerun, is_draft, is_imported;
    bool lacks_description; /* it has one, but was read FOR_LISTS */
    enum audience_level level;
    /* Videos with the same number admit the same users, apart from their guests. */
    uint64_t rule;
    const char *title, *description, *sort_key; /* words.h */
    size_t bytes;                               /* of its allocation */
    size_t n_guests;
    uint64_t guests[]; /* library_guest_hash; the texts follow */
};

/* Release it with free(). WEIR_ENOTFOUND: it is no recording, or is in the trash. Loop thread. */
int library_video_read(struct views *views, const char *channel, uint64_t id,
                       enum video_depth depth, struct library_video **ret_video);
/* The same for the running broadcast, FOR_LISTS. WEIR_ENOTFOUND: none runs that will stay. */
int library_running_read(struct views *views, const char *channel,
                         struct library_video **ret_video);
uint64_t library_guest_hash(const char *user);

#endif
