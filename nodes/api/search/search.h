/* The search, on the homes of the directory. The index (nodes/api/search/index.h) is a cache of
 * the accounts and the directory, which feed.h keeps up to date. While there is none, other homes
 * answer, or searches get 503. Loop thread. */
#ifndef NODES_API_SEARCH_SEARCH_H
#define NODES_API_SEARCH_SEARCH_H

#include "nodes/api/request.h"
#include "nodes/api/search/worker.h"

extern const struct endpoint api_search[]; /* pages.c */

/* True: another node answers the request. */
bool search_hand_over(struct api_request *req);
/* True: the index may lack the videos of a partition now, or have outdated ones. */
bool search_lacks_partition(const struct api *api);
/* Waits for the index, and sets job->answer, which the request owns. False: the request is
 * answered. */
bool search_ask(struct api_request *req, struct search_query *query, struct search_job *job);
/* The same for a step of search_index_map. NULL: the request is answered. */
json_t *search_ask_map(struct api_request *req, struct search_map *map);

#define SEARCH_NAMES_MAX 128

struct search_names {
    json_t *names;   /* the caller's; with fewer than SEARCH_NAMES_MAX, these are the last ones */
    bool has_failed; /* the index can't be asked */
};
/* Begins to find the next listed channels that may have a language, in the order of
 * accounts_channels_after. True: *ret_names is set after the next wait, or the request was
 * answered. A node without an index forwards the whole request. False: that is impossible too. */
bool search_start_names_in_language(struct api_request *req, const char *language,
                                    const char *after, struct search_names *ret_names);

#endif
