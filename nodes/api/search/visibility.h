/* Decides which rows of the index a reader sees. The index follows changes only a little later, and
 * its protected rows are only candidates. So each row is checked against the views: a public one on
 * this node, and a protected one at its channel's home. Loop thread. */
#ifndef NODES_API_SEARCH_VISIBILITY_H
#define NODES_API_SEARCH_VISIBILITY_H

#include "nodes/api/homes.h"
#include "nodes/api/search/index.h"

extern const struct api_home_step home_search_rights;

/* Both belong to the request. */
struct search_rights {
    const json_t *questions;
    const json_t *answers; /* of the homes; NULL: none was asked */
};

/* Asks the homes about the rows of an answer, if any needs that. Replaces req->body. False: the
 * request is answered. */
bool search_ask_rights(struct api_request *req, const struct search_query *query,
                       const json_t *answer, struct search_rights *ret_rights);
/* False: the reader must not see the row, or the request was answered. True: it has its remaining
 * fields. */
bool search_admit_row(struct api_request *req, const struct search_rights *rights,
                      enum search_list list, const struct search_note *note, json_t *row);
/* The same for a public row that needs no byline. */
bool search_admit_public_row(struct api_request *req, enum search_list list, json_t *row);
/* True: the homes were asked about the channel, and the reader sees nothing of it. */
bool search_refuses_channel(const struct search_rights *rights, const char *channel);
/* Adds the channel's audiences that have refused the reader. */
void search_note_refusals(const struct search_rights *rights, const char *channel,
                          struct search_refusals *refusals);

/* Not for a category. */
const char *search_row_channel(enum search_list list, const json_t *row);

#endif
