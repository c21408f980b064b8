/* Makes the sorted list of the directory's live channels in small steps. With 100,000 channels, the
 * whole work takes too long for one turn of the loop. Loop thread. */
#ifndef NODES_EDGE_LISTINGS_DIRECTORY_LIST_H
#define NODES_EDGE_LISTINGS_DIRECTORY_LIST_H

#include "nodes/edge/listings/streams.h"
#include "nodes/services/directory/directory.h"

struct directory_list {
    /* The result */
    struct edge_stream *all;
    size_t n;
    const struct edge_stream **by[2]; /* EDGE_NEWEST, EDGE_VIEWERS */
    json_t *categories;               /* edge_categories_add */

    /* Internals */
    struct node_directory *directory;
    enum { LIST_COLLECTING, LIST_SORTING, LIST_COUNTING, LIST_COMPLETE } phase;
    /* A merge sort, whose passes join runs of `width` from by[order] into `merged` */
    enum edge_order order;
    const struct edge_stream **merged;
    size_t width, left, right;
    size_t next; /* in `merged`, or the stream to count */
};

/* It uses the directory's walk. WEIR_ENOMEM: the list is closed. */
int directory_list_begin(struct directory_list *list, struct node_directory *directory);
/* Takes about 0.1 ms. False: the list is complete. */
bool directory_list_step(struct directory_list *list);
/* Safe on a zeroed or closed list. */
void directory_list_close(struct directory_list *list);

#endif
