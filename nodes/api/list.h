/* Lists of unbounded length. They are made in slices (base/scheduler.h), so that video doesn't
 * wait.
 *
 * The step function of a list adds items and returns 1 when api_list_add reports the end of a
 * slice. The next call continues from the position in the list's members. Between two slices the
 * views may change: items that exist throughout appear exactly once. */
#ifndef NODES_API_LIST_H
#define NODES_API_LIST_H

#include "nodes/api/list_blocks.h"
#include "nodes/api/request.h"

#define API_PAGE_MAX   1000
#define PAGE_FIELDS    LIMIT_FIELD(API_PAGE_MAX), AFTER_FIELD
#define API_SKIPS_MAX  1000 /* of a page */
#define API_CURSOR_MAX 64
/* Rationed lists that are being made beyond API_PAGE_MAX entries. A further one gets 503. */
#define API_LONG_LISTS_MAX 8
/* Of the lists that take turns, only one at a time grows beyond this. Side by side they would be no
 * faster, but need the sum of their memory, and make all other slices wait for each of them. */
#define API_LARGE_LIST_BYTES (1u << 20)

struct api_list;
/* 1: call again; 0: complete; negative: failed. A step may also answer the request with an
 * error. */
typedef int (*api_list_step)(struct api_list *list);

struct api_list {
    struct api_request *req;
    struct views *views;
    api_list_step step;
    const char *what; /* name of the member, and of the thing in errors */
    /* Writes the text behind the items, starting with a comma. May be NULL. */
    void (*end)(struct api_list *list);
    char bracket; /* '[' for an array; '{': items are members, by cursor; 0: `end` writes all */

    /* The position; its meaning is up to the step function. */
    char channel[NAME_LEN_MAX + 1], user[NAME_LEN_MAX + 1];
    uint32_t partition;
    int64_t from;
    void *state;

    /* A page: at most `limit` items after `cursor` (0: all). `cursor` is that of the last item. */
    uint64_t limit;
    char cursor[API_CURSOR_MAX];
    bool is_rationed; /* see API_LONG_LISTS_MAX */
    bool takes_turns; /* see API_LARGE_LIST_BYTES */

    uint64_t n; /* items so far */
    uint64_t n_skipped;
    struct bytes out; /* the answer so far: `end` appends to it */

    /* Internals */
    uint64_t version;
    unsigned left; /* items in this slice */
    bool more, shared, is_long;
    bool is_cut;                 /* `cursor` is that of a skipped item */
    char listed[API_CURSOR_MAX]; /* the cursor of the last item that was added */
    uint32_t crc;                /* of the first `summed` bytes of `out` */
    size_t summed;
    struct list link;

    /* Internals of the shared list */
    struct list_blocks blocks; /* of `out` */
    size_t old_block;          /* of the list before: it is copied or read next */
    const char *until;         /* the last cursor of that block; NULL: read to the end */
    bool is_at_block_end;
};

/* A list in the request's memory. The caller may set its position, and then sends it. NULL: the
 * request is answered, or nobody waits for it. */
struct api_list *api_list_new(struct api_request *req, const char *what, char bracket,
                              api_list_step step);
/* The same for an array with the query's `limit` (1 to 1000) and `after`. With either, the answer
 * is a page whose member `next` leads to the following page. */
struct api_list *api_list_new_paged(struct api_request *req, const char *what, api_list_step step);
/* Makes the list, which may be NULL, and answers with it. Its step function must not wait. */
void api_list_send(struct api_list *list);

/* Takes ownership of the item; NULL: out of memory. 0: continue; 1: the slice or the page is full
 * (with `more`: the item belongs to the next page); negative: failed. Return any value but 0. */
int api_list_add(struct api_list *list, json_t *item, const char *cursor);
/* Passes an item that a filter leaves out. After API_SKIPS_MAX of them a page ends, however short
 * it is. 0: continue; 1: return that. */
int api_list_skip(struct api_list *list, const char *cursor);
/* Counts work that added no item. True: the slice is over. */
bool api_list_spend(struct api_list *list, unsigned n);

/* One list may be `shared`: it is public, and is made once for each state of the channels. Its
 * cursors are the channels, in the view's order. An item may depend only on what `accounts` has
 * about its channel, and on the standing of users and of the site (list_blocks.h). */
struct api_lists;
int api_lists_new(struct api *api, struct api_lists **ret_lists, struct error *err);
void api_lists_free(struct api_lists *lists); /* may be NULL */

#endif
