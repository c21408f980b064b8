/* The origins of reruns, in the lifecycle view. docs/internals/origins.md has the invariants.
 *
 * A copy is a broadcast of a rerun. Its origins are the recordings that it has shown, and their
 * origins. All belong to one channel. Results and callbacks are as in views/recording/recording.h.
 * Loop thread of the views. */
#ifndef VIEWS_ORIGIN_ORIGIN_H
#define VIEWS_ORIGIN_ORIGIN_H

#include "views/views.h"

#define ORIGIN_RULES VIEW_RULES_15
/* A rerun's timestamps are whole milliseconds, so a shorter overlap contains no frame. */
#define ORIGIN_SLACK_US 3000

struct copy_origin {
    uint64_t broadcast; /* it may have expired */
    int64_t started_ms;
    uint64_t audience; /* OriginPoint.audience */
    bool withholds;    /* it is in the trash, or a cut has yet to reach the copy */
};
typedef int (*copy_origin_cb)(void *data, const struct copy_origin *origin);
int origins_of_copy(struct views *views, const char *channel, uint64_t copy, copy_origin_cb cb,
                    void *data);

typedef int (*origin_copy_cb)(void *data, uint64_t copy);
int copies_of_origin(struct views *views, const char *channel, uint64_t origin, origin_copy_cb cb,
                     void *data);

/* 1: this channel of the partition needs a CopiesCut. 0: none does. */
int copies_find_pending(struct views *views, uint32_t partition,
                        char ret_channel[NAME_LEN_MAX + 1]);

#endif
