/* Lists the recordings that have media, also deleted ones whose clips are left. Loop thread of the
 * views. */
#ifndef VIEWS_RECORDING_STORED_H
#define VIEWS_RECORDING_STORED_H

#include "views/recording/recording.h"

/* Visits at most `max` of them from `place` on, and advances it; only those of `channel`, unless
 * that is NULL. 1: there are more; 0: that was the end; negative: an error of the store or of
 * cb. */
typedef int (*recording_stored_cb)(void *data, const struct recording *r);
int recordings_stored(struct views *views, const char *channel, struct lifecycle_place *place,
                      unsigned max, recording_stored_cb cb, void *data);
/* The same for all channels, but it ends with the place's partition. */
int recordings_stored_in(struct views *views, struct lifecycle_place *place, unsigned max,
                         recording_stored_cb cb, void *data);
/* The same for the clips of the place's partition. */
typedef int (*clip_stored_cb)(void *data, const char *channel, uint64_t clip);
int clips_stored_in(struct views *views, struct lifecycle_place *place, unsigned max,
                    clip_stored_cb cb, void *data);

#endif
