/* The past broadcasts and clips that the search may find, read from this node's views in slices.
 * What is protected or unlisted counts as gone, so that not even its words are in an index.
 *
 * Each is passed on as an entry with `is_past`. That of a clip has the clip's id in `broadcast`,
 * its creation in `started_ms`, and its object of /api/search in `json`. Front loop. */
#ifndef NODES_SERVICES_DIRECTORY_FINDABLE_H
#define NODES_SERVICES_DIRECTORY_FINDABLE_H

#include "base/list.h"
#include "proto/directory.pb-c.h"
#include "views/views.h"

#define FINDABLE_JOBS_MAX 65536

struct directory_part;
struct findable {
    struct views *views;
    struct directory_part *part; /* gets the entries */
    struct list singles, walks;
    unsigned n_jobs;
};

void findable_init(struct findable *f, struct views *views, struct directory_part *part);
/* Drops what is not read yet. */
void findable_clear(struct findable *f);

/* These note what must be read, and return 1. WEIR_ENOMEM; WEIR_EBUSY: too many jobs wait. */
int findable_note_partition(struct findable *f, uint32_t lifecycle_partition);
int findable_note_channel(struct findable *f, const char *channel);
/* For an accepted record of VIEW_LIFECYCLE. 0: it has changed nothing findable. */
int findable_note_event(struct findable *f, const struct view_event *event);

/* Reads a slice. 1: more waits; 0: nothing does. After an error, everything must be read again. */
int findable_read(struct findable *f);

/* Also true for a clip that is gone. */
static inline bool findable_is_clip(const Weir__DirectoryEntry *entry)
{
    return entry->is_past && entry->json.len > 0;
}

#endif
