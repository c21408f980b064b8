/* What a subject needs to add a long array to the export of a user or channel. */
#ifndef NODES_API_OWNED_LIST_H
#define NODES_API_OWNED_LIST_H

#include "nodes/api/request.h"
#include "views/user_slices.h"

#define OWNED_SLICE_ITEMS 32

/* A long array of an export, while it is made. */
struct owned_list {
    struct api_request *req;
    json_t *items;
    size_t max; /* exported_max of its row */
    /* The position; the row chooses its kind */
    int64_t before; /* starts with INT64_MAX, the others with 0 */
    uint64_t after;
    struct user_index_place in_index;
    struct private_place in_private;
};
/* Takes ownership of the item. 1: the slice is over; else 0 or WEIR_ENOMEM. */
int owned_list_add(struct owned_list *list, json_t *item);
/* The next slice of an index of req->user. */
struct user_slice owned_list_slice(struct owned_list *list);

#endif
