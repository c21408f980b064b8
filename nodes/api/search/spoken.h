/* The site's search in captions. Only the homes have transcripts, so it works while a few of them
 * cover all partitions, and each has few channels with captions or chapters. Loop thread. */
#ifndef NODES_API_SEARCH_SPOKEN_H
#define NODES_API_SEARCH_SPOKEN_H

#include "nodes/api/homes.h"
#include "nodes/api/search/index.h"

#define SPOKEN_HOMES_MAX 4 /* that one search asks */

extern const struct api_home_step home_search_spoken;

/* The fields `spoken` and `captions` of the shape `Found`. They belong to the request. Replaces
 * req->body. NULL: the request is answered. */
json_t *search_ask_spoken(struct api_request *req, const char *text, enum search_order order,
                          unsigned limit);

#endif
