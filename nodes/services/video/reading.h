/* Reads what the lifecycle view names, from memory, a node's disk or the bucket. A reading keeps no
 * reference to its role. Loop thread.
 *
 * cb runs later, with a borrowed body. Bytes that nobody delivers are WEIR_EUNAVAILABLE, because
 * their nodes may be back soon. After an error is returned, cb does not run. */
#ifndef NODES_SERVICES_VIDEO_READING_H
#define NODES_SERVICES_VIDEO_READING_H

#include "nodes/runtime/role.h"
#include "views/lifecycle/lifecycle.h"

struct reader {
    const struct node *node;
    bool once; /* the bytes are not kept in memory */
    store_get_cb cb;
    void *data;
    const char *channel; /* used only during the call; NULL: its homes are not asked */
    bool is_live;        /* a running stream needs the bytes now */
    bool is_unrecorded;  /* the homes may have them in memory, and the bucket does not */
};
int reading_object(const struct reader *reader, const struct lifecycle_object *object);
/* The segment's parts joined; with `object`, only those in it. WEIR_ENOTFOUND: it is removed. */
int reading_segment(const struct reader *reader, const struct lifecycle_segment *segment,
                    const char *object);
/* Joins the adjacent parts of one extent, from `part` on. Returns the next part. Pure. */
unsigned reading_range(const struct lifecycle_segment *segment, unsigned part,
                       struct lifecycle_object *ret_range);

#endif
