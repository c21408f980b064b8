/* Keeps the search index in step with the views and the directory, on the homes of the directory.
 * It resumes from the index's file if that fits the views, and fills a new one otherwise. After an
 * error of the disk, the new one is in memory. Loop thread. */
#ifndef NODES_API_SEARCH_FEED_H
#define NODES_API_SEARCH_FEED_H

#include "nodes/api/search/worker.h"
#include "nodes/runtime/role.h"

struct search_feed;
int search_feed_new(const struct node *node, struct search_feed **ret_feed, struct error *err);
/* Valid until search_feed_free. */
struct search_worker *search_feed_worker(const struct search_feed *feed);
/* True: a search that begins now may lack the videos of a partition. */
bool search_feed_lacks_partition(const struct search_feed *feed);
/* `cb` is that of search_worker_free. */
void search_feed_free(struct search_feed *feed, void (*cb)(void *data), void *data);

#endif
