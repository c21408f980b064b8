/* A list in the order of a time, made of items that are found in any order.
 *
 * With `limit` or `after` it is a page, whose cursor is the time of its last item. Items of one
 * millisecond therefore stay on one page, even beyond the limit. */
#ifndef NODES_API_DATED_LIST_H
#define NODES_API_DATED_LIST_H

#include "nodes/api/request.h"

struct dated_list {
    const char *time_member;
    size_t max; /* `limit` may lower it */
    bool is_ascending;
    bool later_first; /* of items with one time, the one that is added later */

    /* Set by dated_list_begin */
    bool is_page;
    int64_t after_ms; /* 0: from the start */
    json_t *items;    /* they belong to the request */
};

/* Reads the `limit` and `after` of the query. False: the request is answered. */
bool dated_list_begin(struct api_request *req, struct dated_list *list);
/* Whether an item of this time belongs to an earlier page, or to a later one. */
bool dated_list_is_before(const struct dated_list *list, int64_t time_ms);
bool dated_list_is_beyond(const struct dated_list *list, int64_t time_ms);
/* Takes ownership of the item, and drops it if it belongs to another page. WEIR_ENOMEM. */
int dated_list_add(const struct dated_list *list, json_t *item);
bool dated_list_is_full(const struct dated_list *list);
/* The value of `next`, which the caller frees. NULL: the list is no page. */
json_t *dated_list_next(const struct dated_list *list);

#endif
