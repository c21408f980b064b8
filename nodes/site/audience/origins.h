/* Which audiences a rerun's broadcast gets from the recordings that it has shown
 * (docs/internals/origins.md). Only a home knows any. Errors of the views. Loop thread. */
#ifndef NODES_SITE_AUDIENCE_ORIGINS_H
#define NODES_SITE_AUDIENCE_ORIGINS_H

#include "views/accounts/audience.h"

/* For OriginPoint.audience. It is stored, so it must stay the same between releases. */
uint64_t origin_audience_hash(const struct account_audience *audience);
/* True if a recording with this audience may play as a rerun for `viewers`. */
bool origin_plays_for(const struct account_audience *origin,
                      const struct account_audience *viewers);
/* The same for all origins of a broadcast. WEIR_EAUTH: one may not, or withholds it. */
int origins_play_for(struct views *views, const char *channel, uint64_t broadcast,
                     const struct account_audience *viewers);

/* `audience` NULL: the origin withholds its copy, which is then like a draft. A non-zero result
 * ends the walk and is returned. */
typedef int (*origin_audience_cb)(void *data, const struct account_audience *audience);
/* Those that a viewer needs in addition to the broadcast's `own`. */
int origin_audiences(struct views *views, const char *channel, uint64_t broadcast,
                     const struct account_audience *own, origin_audience_cb cb, void *data);
/* Replaces the broadcast's own audience with the one to name to its viewers. */
int origins_narrow(struct views *views, const char *channel, uint64_t broadcast,
                   struct account_audience *audience);

#endif
