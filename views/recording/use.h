/* The bytes that channels store, without replicas. A rerun that is not recorded counts nowhere.
 * Results are those of recording.h. Loop thread of the views. */
#ifndef VIEWS_RECORDING_USE_H
#define VIEWS_RECORDING_USE_H

#include "views/recording/recording.h"

struct storage_use {
    int64_t stored; /* broadcasts, the trash, exports, and what only the owner's clips keep */
    /* Of unfinished uploads. */
    int64_t announced; /* their lengths, or their video if that is more */
    int64_t converted; /* their video so far */
    int64_t pending;   /* what they will still write: the rest of the file, and of its video */
    int64_t granted;   /* quotas that the operator has given to single channels */
    /* These have their own shares, beside the limits. */
    int64_t cached, cached_on_disks; /* of ended broadcasts (views/ladder/cache.h) */
    int64_t originals;               /* that uploads keep */
};
/* `times` is 1 or -1. */
void storage_use_add(struct storage_use *sum, const struct storage_use *use, int times);

/* A channel's use has two parts. This one reads all its ended broadcasts. */
int storage_use_ended(struct views *views, const char *channel, struct storage_use *ret_use);
/* Adds one of them. */
int storage_use_add_ended(struct views *views, const char *channel, uint64_t id,
                          struct storage_use *use);
/* This one changes often: the running broadcast, the uploads and the quota. */
int storage_use_running(struct views *views, const char *channel, struct storage_use *ret_use);

/* The deleted recordings whose segments clips keep, as recordings_stored_in (stored.h). Only the
 * owner's clips count, because a viewer must not cost the owner a recording. Clips from before
 * rules level 15 don't count, so that an upgrade takes no site above its size limit. */
typedef int (*storage_kept_cb)(void *data, const char *channel, int64_t bytes);
int storage_kept_by_clips(struct views *views, struct lifecycle_place *place, unsigned max,
                          storage_kept_cb cb, void *data);

#endif
