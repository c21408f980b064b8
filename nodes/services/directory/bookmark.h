/* A bookmark says how far a reader has got the videos of a partition: it has the state of each at
 * some offsets of `accounts`, `lifecycle` and `chat`, or a later one. A home makes it, and the
 * reader stores it. From it on, any home of the partition can tell what has changed, as long as its
 * histories (views/changes/history.h) reach back to it. Front loop.
 *
 * Its bytes are a DirectoryBookmark behind a checksum (proto/checksummed.h). */
#ifndef NODES_SERVICES_DIRECTORY_BOOKMARK_H
#define NODES_SERVICES_DIRECTORY_BOOKMARK_H

#include "base/bytes.h"
#include "proto/directory.pb-c.h"
#include "views/changes/history.h"

/* Raise it when findable.c makes other entries of the same views. */
#define BOOKMARK_VERSION   2
#define BOOKMARK_HOMES_MAX 8
#define BOOKMARK_BYTES_MAX (128u << 10)

struct directory_part;

/* The caller frees it. NULL: it is damaged or of another version, or no memory is left. */
Weir__DirectoryBookmark *bookmark_unpack(ProtobufCBinaryData packed);
/* True if it is one of this partition, as this node numbers them. */
bool bookmark_is_of(ProtobufCBinaryData packed, const struct directory_part *part);

/* --- At a home --- */

/* Begins the histories that the partition lacks. The result identifies all of them; 0: it can't
 * have them now. */
uint64_t bookmark_begin_histories(const struct directory_part *part);
/* False: a view that the partition needs is stopped or behind, so its reads may mislead. */
bool bookmark_views_are_sound(const struct directory_part *part);
/* Puts one for the present offsets into the empty `out`. `previous` may be NULL. False: there is
 * none now. */
bool bookmark_make(const struct directory_part *part, const Weir__DirectoryBookmark *previous,
                   struct bytes *out);

/* The changes between a bookmark and the moment at which it was opened. Zeroed: none. */
struct missed_changes {
    struct missed_range *ranges;
    size_t n_ranges; /* that are left */
};
/* WEIR_EBUSY: the bookmark is ahead of this node's views. After any failure, *ret_reason is a
 * constant text. */
int missed_changes_open(const struct directory_part *part, const Weir__DirectoryBookmark *bookmark,
                        struct missed_changes *ret_missed, const char **ret_reason);
/* Takes one. 1: there was one; 0: none is left. */
int missed_changes_next(struct missed_changes *missed, struct views *views,
                        struct changed_videos *ret_change);
void missed_changes_close(struct missed_changes *missed);

#endif
