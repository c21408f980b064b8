/* The recordings and clips that the search may find, read from this node's views in slices. Drafts,
 * and the videos of suspended and closed channels, count as gone.
 *
 * Each is passed on as an entry with `is_past`. That of a clip has the clip's id in `broadcast`,
 * its creation in `started_ms`, and its object of /api/search in `json`. Front loop.
 *
 * Readers keep entries over their restarts. So changed_videos_of must report each record that
 * changes an entry, and a new field needs a new BOOKMARK_VERSION. */
#ifndef NODES_SERVICES_DIRECTORY_FINDABLE_H
#define NODES_SERVICES_DIRECTORY_FINDABLE_H

#include "base/list.h"
#include "proto/directory.pb-c.h"
#include "views/accounts/audience.h"
#include "views/changes/changed_videos.h"
#include "views/recording/recording.h"

#define FINDABLE_JOBS_MAX 65536

/* Who may find something, at most. The numbers are sent to other nodes. */
enum findable_reach { FINDABLE_BY_ALL, FINDABLE_BY_USERS, FINDABLE_BY_MEMBERS };
enum findable_reach findable_reach_of(enum audience_level channel, enum audience_level video);

/* The reach of a video may be a number above FINDABLE_BY_MEMBERS, which is a hash of its audience.
 * A channel's videos with the same such number admit the same names. False: nobody finds the
 * broadcast. It may be deleted. */
bool findable_video_reach(struct views *views, const char *channel, uint64_t broadcast,
                          uint32_t *ret_reach);

/* What the search reads of a recording, beside its title and category. */
#define FINDABLE_DESCRIPTION_MAX 2000 /* bytes */
#define FINDABLE_CHAPTERS_MAX    8000
struct findable_texts {
    char description[FINDABLE_DESCRIPTION_MAX + 1]; /* its beginning */
    char chapters[FINDABLE_CHAPTERS_MAX + 1];       /* the last titles that fit, each on a line */
};
int findable_texts_read(struct recording *r, struct findable_texts *ret_texts);

typedef int (*findable_cb)(void *data, const Weir__DirectoryEntry *entry);
struct findable {
    struct views *views;
    struct list singles, walks;
    unsigned n_jobs;
    findable_cb cb; /* of the running slice */
    void *data;
};

void findable_init(struct findable *f, struct views *views);
/* Drops what is not read yet. */
void findable_clear(struct findable *f);

/* These note what must be read, and return 1. WEIR_ENOMEM; WEIR_EBUSY: too many jobs wait. */
int findable_note_partition(struct findable *f, uint32_t lifecycle_partition);
/* Not for a change that names a user. */
int findable_note_change(struct findable *f, const struct changed_videos *change);

/* Reads a slice. 1: more waits; 0: nothing does. After an error, everything must be read again. */
int findable_read(struct findable *f, findable_cb cb, void *data);

/* Also true for a clip that is gone. */
static inline bool findable_is_clip(const Weir__DirectoryEntry *entry)
{
    return entry->is_past && entry->json.len > 0;
}

#endif
