/* Keeps the index in step with the partitions of `lifecycle` that this node holds, and knows where
 * it lags. Loop thread. */
#ifndef NODES_SERVICES_TRANSCRIPTS_FEED_H
#define NODES_SERVICES_TRANSCRIPTS_FEED_H

#include "nodes/runtime/role.h"
#include "nodes/services/transcripts/catalog.h"
#include "nodes/services/transcripts/worker.h"

struct transcript_feed;
int transcript_feed_new(const struct node *node, struct transcript_feed **ret_feed,
                        struct error *err);
/* `cb` is that of transcript_worker_free. */
void transcript_feed_free(struct transcript_feed *feed, void (*cb)(void *data), void *data);

/* Both are valid until transcript_feed_free. */
struct transcript_worker *transcript_feed_worker(const struct transcript_feed *feed);
const struct catalog *transcript_feed_catalog(const struct transcript_feed *feed);

/* Call it before the following questions, in the same turn of the loop. */
void transcript_feed_check_views(struct transcript_feed *feed);
/* True if the catalog has each video of the partition that has rows. */
bool transcript_feed_knows(const struct transcript_feed *feed, uint32_t partition);
/* These two are about an index that has had `n_applied` changes. True: it has the video's rows as
 * the view has them. */
bool transcript_feed_has_video(const struct transcript_feed *feed,
                               const struct catalog_video *video, uint64_t n_applied);
/* True: it lacks nothing of the channel, except the live cues of the last seconds. */
bool transcript_feed_has_channel(const struct transcript_feed *feed, const char *channel,
                                 uint64_t n_applied);

#endif
