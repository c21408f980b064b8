/* Finds the rows of the index that match a query, for query.c. A large index limits the processor
 * time of a query. The index's thread. */
#ifndef NODES_API_SEARCH_FIND_H
#define NODES_API_SEARCH_FIND_H

#include "nodes/api/search/index_priv.h"

struct search_hit {
    int64_t id;
    unsigned rank;   /* of the best column; 0: the phrases are in several columns */
    unsigned column; /* that column, from 0 */
    enum search_details details;
    struct search_cursor behind;
};
struct search_hits {
    struct search_hit at[SEARCH_ROWS_MAX];
    unsigned n, max;
};

struct search_finder {
    struct search_index *index;
    const char *scopes;      /* as in the query */
    bool reads_details;      /* the same */
    enum search_order order; /* the same */
    struct search_terms terms;
    bool is_limited;
    uint64_t left_ns;
    bool is_incomplete; /* the time has run out */
    /* Texts that contain all phrases. In `known`, a long beginning stands only for itself and for
     * some known words. */
    struct bytes all, known;
    bool has_long_beginning, has_frequent_beginning;
    struct bytes expression; /* of the running statement */
    struct error *err;
};

/* It must be closed also after a failure. All functions report to `err`. */
int search_finder_open(struct search_finder *finder, struct search_index *index, const char *scopes,
                       struct error *err);
void search_finder_close(struct search_finder *finder);
int search_finder_set_terms(struct search_finder *finder, const char *text);

/* These fill empty `hits` with what follows the cursor, and advance it. */
int search_find_matches(struct search_finder *finder, enum search_list list,
                        struct search_cursor *cursor, struct search_hits *hits);
int search_find_newest(struct search_finder *finder, struct search_cursor *cursor,
                       struct search_hits *hits);

#endif
