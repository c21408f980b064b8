/* The videos of one channel in memory. Records only mark entries as stale, and steps read them
 * again. Loop thread of the views. */
#ifndef NODES_EDGE_LIBRARY_INDEX_H
#define NODES_EDGE_LIBRARY_INDEX_H

#include "base/map.h"
#include "nodes/edge/library/video.h"
#include "views/lifecycle/lifecycle.h"

struct video_entry {
    struct map_link link;
    struct list in_all;
    struct list in_queue; /* `stale`, `undescribed` or none */
    uint64_t id;
    struct library_video *video; /* NULL only while it is stale */
};

struct video_index {
    struct views *views;
    char channel[NAME_LEN_MAX + 1];
    size_t bytes;
    struct list all; /* in no order */

    /* Internals */
    struct map by_id;
    struct list stale, undescribed;
    bool is_listed;               /* each broadcast has had an entry */
    struct lifecycle_place place; /* until then, how far that is true */
};

void video_index_init(struct video_index *index, struct views *views, const char *channel);
/* Frees its memory. It then reads everything again. */
void video_index_clear(struct video_index *index);

/* For the channel's accepted records. */
void video_index_note_lifecycle(struct video_index *index, const struct view_event *event);
void video_index_note_account(struct video_index *index, const struct view_event *event);

bool video_index_is_current(const struct video_index *index, enum video_depth depth);
/* Reads a little of an index that is not current. WEIR_ENOMEM; errors of the views. */
int video_index_step(struct video_index *index);
/* NULL: there is no such video. */
const struct library_video *video_index_find(const struct video_index *index, uint64_t id);

#endif
