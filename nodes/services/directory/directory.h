/* The site's live channels, recordings and clips. A node reads those of the partitions that it
 * serves from its views. A home of HOMES_DIRECTORY also fetches those of all other partitions
 * (docs/internals/homes.md). Only listed live channels are kept: videos pass through to the reader.
 * Entries are valid in this turn of the front loop. */
#ifndef NODES_SERVICES_DIRECTORY_DIRECTORY_H
#define NODES_SERVICES_DIRECTORY_DIRECTORY_H

#include "nodes/runtime/role.h"
#include "nodes/services/directory/bookmarks.h"
#include "proto/directory.pb-c.h"
#include "views/lifecycle/lifecycle.h"

/* Sets node->live_channels. */
int directory_start(struct node *node, void **ret_state, struct error *err);
void directory_stop(void *state);

/* Like home_forward, for a request that needs all partitions. It also forwards while this node
 * fetches them for the first time. */
bool directory_forward(const struct node *node, struct http_exchange *ex);

/* This node is a home of the directory, or joins it. */
bool directory_is_kept(const struct node_directory *d);
/* Each partition with a running home has been read once, or has failed for a while. */
bool directory_is_filled(const struct node_directory *d);
/* The live channels may lack those of a partition. On a node that does not keep the directory, this
 * is about its copy of the set. */
bool directory_lacks_channels(const struct node_directory *d);
/* Some of the entries come from other nodes. */
bool directory_is_fetching(const struct node_directory *d);

/* --- Live channels --- */

/* Adds the details that only the role `edge` knows. They stay valid until the next call. While the
 * gist stays the same, other nodes may get a change half a minute later. WEIR_ENOMEM. */
typedef int (*directory_describe_cb)(void *data, const struct lifecycle_channel *channel,
                                     Weir__DirectoryEntry *entry, uint64_t *ret_gist);
/* NULL: entries have no details. */
void directory_set_describer(struct node_directory *d, directory_describe_cb cb, void *data);
/* Updates the details of the served channels. They come and go without this. WEIR_ENOMEM. */
int directory_refresh(struct node_directory *d);

/* NULL: the channel is not live. */
const Weir__DirectoryEntry *directory_live(const struct node_directory *d, const char *channel);
size_t directory_live_count(const struct node_directory *d);
/* The only walk over the live channels; it may take many turns of the loop. It gives each channel
 * once that is live from its beginning to its end, and none that comes later. NULL: the end. */
void directory_walk_begin(struct node_directory *d);
const Weir__DirectoryEntry *directory_walk_next(struct node_directory *d);
/* Grows with each change of the live channels. */
uint64_t directory_live_version(const struct node_directory *d);

/* --- On every front node --- */

/* The whole site's live channels (live_set.h). It is complete while one of these holds:
 * directory_is_filled, or directory_has_live_copy. */
struct live_set;
const struct live_set *directory_live_set(const struct node_directory *d);
/* This node is no home of the directory, and has fetched the set from one in the last minute. */
bool directory_has_live_copy(const struct node_directory *d);

/* --- Changes --- */

struct directory_change {
    enum {
        DIRECTORY_ENTRY,    /* a video (findable.h), or a live channel that has come or gone */
        DIRECTORY_RESTART,  /* the partition's videos are stale, and all remaining ones follow */
        DIRECTORY_SWEEP,    /* they have followed: those that are still stale are gone */
        DIRECTORY_BOOKMARK, /* it stands for the earlier changes; DIRECTORY_RESTART voids it */
    } kind;
    uint32_t partition; /* not for a live channel */
    const Weir__DirectoryEntry *entry;
    ProtobufCBinaryData bookmark;
};
typedef int (*directory_change_cb)(void *data, const struct directory_change *change);

/* The only reader gets each change, while this node keeps the directory. */
struct directory_reader {
    void *data;
    /* There is something to read, or directory_is_kept or directory_is_filled has changed. */
    void (*wake)(void *data);
    /* The directory does not move to this node meanwhile. */
    bool (*is_filling)(void *data);
};
/* Borrowed; NULL: none. */
void directory_set_reader(struct node_directory *d, const struct directory_reader *reader);
/* Everything is unread again, except the videos that the reader's `bookmarks` stand for. Those may
 * be NULL, and are empty afterwards. The reader gets no videos before the first call. */
void directory_rewind(struct node_directory *d, struct directory_bookmarks *bookmarks);
/* Passes a slice of the unread changes to cb. 1: more may wait; 0: none do; negative: the result of
 * cb, after which the reader must rewind. */
int directory_read(struct node_directory *d, directory_change_cb cb, void *data);
/* Since it rewound, the reader has got the videos of each partition that is not missing. */
bool directory_videos_are_read(const struct node_directory *d);
/* False: the channel's partition is missing, so the reader may have videos that are gone. */
bool directory_follows_videos_of(struct node_directory *d, const char *channel);
/* That holds for all channels. It becomes true only in directory_read. */
bool directory_follows_all_videos(const struct node_directory *d);

#endif
