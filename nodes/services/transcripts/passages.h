/* The places in a video where the terms of a query occur. They are read from the view, so an index
 * that lags can't show erased words. The caller checks the reader's right. Loop thread. */
#ifndef NODES_SERVICES_TRANSCRIPTS_PASSAGES_H
#define NODES_SERVICES_TRANSCRIPTS_PASSAGES_H

#include <jansson.h>

#include "nodes/services/transcripts/index.h"
#include "views/recording/recording.h"

#define PASSAGES_MAX 3 /* of one video */
/* A passage's position is at most so much before its words. A link in whole seconds adds one. */
#define PASSAGE_LEAD_MS 2000

struct passage_finder {
    struct search_text *text;
    struct search_terms terms;
    unsigned prefix_letters; /* a shorter term must be a whole word */
    struct bytes words;      /* used within one call */
};

/* It must be closed also after a failure. WEIR_ENOMEM. */
int passage_finder_open(struct passage_finder *finder, struct search_text *text, const char *query,
                        unsigned prefix_letters);
void passage_finder_close(struct passage_finder *finder);

/* Looks into the chapters and rows that the hit names, and gives an array of the shape `Passage`.
 * WEIR_ENOTFOUND: the view does not have the terms there. WEIR_ENOMEM; errors of the views. */
int passages_of_video(struct passage_finder *finder, struct views *views, const char *channel,
                      const struct transcript_hit *hit, json_t **ret_passages);
/* 1: each term is in one of these texts; 0: not. The list ends with NULL. WEIR_ENOMEM. */
int passages_match_texts(struct passage_finder *finder, const char *const *texts);

#endif
