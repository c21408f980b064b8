/* The past broadcasts and clips that the search may find, read from this node's views in slices.
 * What is protected or unlisted counts as gone, so that not even its words are in an index.
 *
 * Each is passed on as an entry with `is_past`. That of a clip has the clip's id in `broadcast`,
 * its creation in `started_ms`, and its object of /api/search in `json`. Front loop. */
#ifndef NODES_COMMON_DIRECTORY_FINDABLE_H
#define NODES_COMMON_DIRECTORY_FINDABLE_H

#include "base/list.h"
#include "proto/directory.pb-c.h"
#include "views/views.h"

#define FINDABLE_JOBS_MAX 65536

struct findable {
    struct views *views;
    void *data;
    /* Both return 0 or an error. A cut removes clips without naming them: then all clips of the
     * channel are forgotten, and the remaining ones are put again. */
    int (*put)(void *data, const Weir__DirectoryEntry *entry);
    int (*forget_clips)(void *data, const char *channel);
    /* Private: */
    struct list singles, walks;
    unsigned n_jobs;
};

/* After the public members are set. */
void findable_init(struct findable *f);
/* Drops what is not read yet. */
void findable_clear(struct findable *f);

/* These note what must be read. WEIR_ENOMEM; WEIR_EBUSY: FINDABLE_JOBS_MAX jobs wait. */
int findable_note_partition(struct findable *f, uint32_t lifecycle_partition);
int findable_note_channel(struct findable *f, const char *channel);
/* For an event of VIEW_LIFECYCLE. 1: it has changed something findable. */
int findable_note_event(struct findable *f, const struct view_event *event);

/* Reads a slice. 1: more waits; 0: nothing does. After an error, everything must be read again. */
int findable_read(struct findable *f);

/* The channel whose audience an event of VIEW_ACCOUNTS may have changed, or NULL. */
const char *findable_changed_channel(const struct view_event *event);

/* Also true for a clip that is gone. */
static inline bool findable_is_clip(const Weir__DirectoryEntry *entry)
{
    return entry->is_past && entry->json.len > 0;
}
/* The entry that removes a clip. It borrows `channel`. */
Weir__DirectoryEntry findable_gone_clip(const char *channel, uint64_t id);

#endif
