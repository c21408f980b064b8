/* Searches the chapters and captions of the channels whose views this node has
 * (docs/internals/search.md). It knows no audiences: callers check each hit with decision.h, and
 * take its text from passages.h. Front loop. */
#ifndef NODES_SERVICES_TRANSCRIPTS_TRANSCRIPTS_H
#define NODES_SERVICES_TRANSCRIPTS_TRANSCRIPTS_H

#include "nodes/runtime/role.h"
#include "nodes/services/transcripts/passages.h"

#define TRANSCRIPTS_PAGE_MAX 25 /* videos whose passages one response has */
/* The parameter with which a search also reads descriptions, chapters and captions. */
#define PASSAGES_FIELD OPTIONAL("passages", INTEGER, .max = 1)

/* Sets node->transcripts. Without memory or threads the node starts all the same, and that stays
 * NULL. */
int transcripts_start(struct node *node, void **ret_state, struct error *err);
void transcripts_stop(void *state, void (*cb)(void *data), void *data);

/* For passages.h. */
struct search_text *transcripts_text(const struct transcripts *t);

/* Adds the channels that have rows and that `wants` accepts to the query. False: this node has
 * more than a query can take, so none is added. */
bool transcripts_choose_channels(const struct transcripts *t, struct transcript_query *query,
                                 bool (*wants)(void *data, const char *channel), void *data);
/* False: this node may not know all channels with rows in that partition of `lifecycle`. */
bool transcripts_know_channels(struct transcripts *t, uint32_t partition);

/* The callee frees hits->at. `is_certain` of a hit holds until its video's next event, and
 * `is_incomplete` is also set while the index lags or is missing. */
typedef void (*transcripts_cb)(void *data, struct transcript_hits *hits, uint64_t took_ns);
struct transcript_search;
/* Copies the query. WEIR_ENOMEM, WEIR_EBUSY: cb does not run. */
int transcripts_search(struct transcripts *t, const struct transcript_query *query,
                       transcripts_cb cb, void *data, struct transcript_search **ret_search);
/* True: it had not begun, and has ended without its callback. False: nothing has changed. */
bool transcripts_withdraw(struct transcript_search *search);
/* Its callback then does not run. A search must have ended or be cancelled before the stop. */
void transcripts_cancel(struct transcript_search *search);

#endif
