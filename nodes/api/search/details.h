/* The site's search in descriptions and chapters. The index has only their words, and follows a cut
 * or an edit a little later. So a video's home reads them again: it confirms a row that is found
 * only by them, and gives the chapters that match. Loop thread. */
#ifndef NODES_API_SEARCH_DETAILS_H
#define NODES_API_SEARCH_DETAILS_H

#include "nodes/api/homes.h"
#include "nodes/api/search/index.h"

extern const struct api_home_step home_search_details;

/* Asks the homes about the videos of an answer, if any needs that. *ret_answers belongs to the
 * request, or is NULL. Replaces req->body. False: the request is answered. */
bool search_ask_details(struct api_request *req, const struct search_query *query,
                        const json_t *answer, const json_t **ret_answers);
/* For a video's row. False: it does not match any more, no home has said so, or the request was
 * answered. True: it has its passages. */
bool search_confirm_details(struct api_request *req, const json_t *answers,
                            const struct search_note *note, json_t *row);

#endif
