/* GET /api/search. The index (nodes/api/search/index.h) is a cache of this node's views: it is filled
 * from them at start, in slices, and follows their events. When it fails, searches are answered with
 * 503 until it is filled again. In a divided cluster, only the homes of the directory have an index,
 * and its broadcasts and clips come from the directory. Loop thread. */
#ifndef NODES_API_SEARCH_SEARCH_H
#define NODES_API_SEARCH_SEARCH_H

#include "nodes/api/api.h"

struct search;
/* Without memory or threads the node starts all the same; *ret_search is then NULL. */
int search_new(struct api *api, struct search **ret_search, struct error *err);
/* While the API stops, it waits for the end of this. */
void search_free(struct search *search); /* may be NULL */

#endif
