/* The videos that the index has or must get, and how far it has each of them. With this, the loop
 * knows which hits are outdated, without reading the views. Loop thread. */
#ifndef NODES_SERVICES_TRANSCRIPTS_CATALOG_H
#define NODES_SERVICES_TRANSCRIPTS_CATALOG_H

#include "base/map.h"
#include "nodes/services/transcripts/rows.h"

struct catalog_channel {
    struct map_link link;
    char name[NAME_LEN_MAX + 1];
    uint32_t partition; /* of `lifecycle` */
    size_t n_videos;
    size_t n_lagging;     /* of those */
    uint64_t last_change; /* the worker's number of the last one for a video that lagged */
};

/* Cues that start in this range may have changed, and so may the chapters. */
struct catalog_span {
    int64_t from_ms, to_ms; /* both inclusive */
};
#define CATALOG_WHOLE_VIDEO ((struct catalog_span){0, CUE_START_MS_MAX})

/* One walk over a video's rows. */
struct catalog_reading {
    bool is_running;
    int64_t from_number, last_number; /* of the rows of each language */
    int64_t next_key;
    uint64_t stamp;
};

struct catalog_video {
    struct map_link link;
    struct list in_partition, in_queue; /* the lists are the caller's */
    struct catalog_channel *channel;
    uint64_t broadcast;
    int64_t started_ms;
    uint32_t pass; /* the partition's, when it was last compared with the view */

    /* What the worker has been given */
    bool is_stored;
    uint32_t slots;
    uint64_t stamp, last_change;

    /* What it lacks */
    bool is_changed; /* within `changed`, since a reading last began */
    bool is_urgent;  /* that is more than live cues */
    bool is_lagging; /* it lacks more than the newest live cues */
    struct catalog_span changed;
    uint64_t queued_ns;
    struct catalog_reading reading;
};

/* Zeroed: empty. */
struct catalog {
    struct map channels, videos;
};

/* NULL: there is none. */
struct catalog_channel *catalog_channel(const struct catalog *catalog, const char *name);
struct catalog_video *catalog_video(const struct catalog *catalog, const char *channel,
                                    uint64_t broadcast);
/* The same, but it adds a missing one. NULL: out of memory. */
struct catalog_video *catalog_add(struct catalog *catalog, const char *channel, uint32_t partition,
                                  uint64_t broadcast);
void catalog_set_lagging(struct catalog_video *video, bool is_lagging);
/* Takes it from its lists, and frees it. A channel goes with its last video. */
void catalog_remove(struct catalog *catalog, struct catalog_video *video);
void catalog_clear(struct catalog *catalog);

#endif
