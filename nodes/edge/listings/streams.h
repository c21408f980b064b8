/* The live channels: one list for /api/streams, /api/categories and the site's first page. It is
 * rendered at most every EDGE_STREAMS_NS, for all requests. Loop thread. */
#ifndef NODES_EDGE_LISTINGS_STREAMS_H
#define NODES_EDGE_LISTINGS_STREAMS_H

#include <jansson.h>

#include "nodes/edge/edge.h"
#include "views/accounts/accounts.h"

#define EDGE_STREAMS_NS  500000000u
#define EDGE_STREAMS_MAX 1000 /* per page of the list */

struct edge_stream {
    char channel[NAME_LEN_MAX + 1];
    char category[ACCOUNT_CATEGORY_MAX + 1], language[ACCOUNT_LANGUAGE_MAX + 1];
    uint64_t broadcast, viewers, category_key;
    int64_t started_ms;
    bool has_thumbnail;
};

enum edge_order { EDGE_NEWEST, EDGE_VIEWERS, EDGE_SMALL, EDGE_ORDERS };
struct edge_streams_query {
    enum edge_order order;
    unsigned limit;
    const char *category;  /* NULL: all */
    uint64_t category_key; /* of `category` */
    const char *language;  /* "en" includes "en-GB"; NULL: all */
    /* The last stream of the page before, and its value in the order; NULL: the first page */
    const char *after;
    uint64_t after_value;
    bool spreads; /* the first page shares its places between accounts */
};

/* The list of the directory. It is complete only on its homes. */
int edge_streams_new(struct edge *e, struct edge_streams **ret_streams);
void edge_streams_free(struct edge_streams *streams); /* may be NULL */
/* Renders the list if it is too old; *ret_version changes with it. A long list is made in slices,
 * and the old one stays until then. */
int edge_streams_refresh(struct edge_streams *streams, uint64_t *ret_version);
/* Keeps a long list recent without requests. */
void edge_streams_tick(struct edge_streams *streams);
/* The present list. EDGE_NEWEST or EDGE_VIEWERS. Valid until the next refresh. */
const struct edge_stream *const *edge_streams_by(const struct edge_streams *streams,
                                                 enum edge_order order, size_t *ret_n);
/* The present list may lack the channels of a partition. */
bool edge_streams_are_incomplete(const struct edge_streams *streams);
/* A page of the present list as {"streams", "total", "next", "incomplete"}; a new reference. */
int edge_streams_page(struct edge_streams *streams, const struct edge_streams_query *query,
                      struct http_body **ret_body);

/* Negative: `a` comes first. EDGE_NEWEST or EDGE_VIEWERS. */
int edge_stream_compare(enum edge_order order, const struct edge_stream *a,
                        const struct edge_stream *b);
/* The categories of the present list, by their keys; borrowed. JSON's null: there is no list yet.
 * NULL: out of memory. */
json_t *edge_streams_categories(const struct edge_streams *streams);
/* Counts a stream in such an object. Streams must come with the most watched first. Takes the
 * object, and returns it or NULL. */
json_t *edge_categories_add(json_t *categories, const struct edge_stream *stream);

extern const char *const edge_order_names[EDGE_ORDERS];

#endif
