/* Everything that the log has about a user or a channel, as rows of one table. The export, the
 * deletion and the suspension of both walk over it. A test fails for a type of record that no row
 * names. */
#ifndef NODES_API_ACCOUNTS_OWNED_H
#define NODES_API_ACCOUNTS_OWNED_H

#include "nodes/api/request.h"
#include "views/user_slices.h"

#define OWNED_SLICE_ITEMS 32

/* A long array of an export, while it is made. */
struct owned_list {
    struct api_request *req;
    json_t *items;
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

struct owned_kind {
    const char *name; /* its member in the export */
    /* Types of records, as "TOPIC/BODY" between blanks. */
    const char *records;
    /* For req->user, and in a channel's table for the channel req->name. All may be NULL. */
    json_t *(*export)(struct api_request *req);
    api_step erase, suspend;
    const char *exception; /* why it is not exported or not erased */
    bool is_in_channels;   /* of a user: its export is an array with a part from each partition */
    /* In place of `export`: adds the next items. 1: call again; 0: complete; negative: failed. */
    int (*export_slice)(struct owned_list *list);
    size_t exported_max;                    /* items, if the API has all of them in pages; 0: all */
    Weir__PrivateRecord__BodyCase personal; /* in place of `erase`: this one record is erased */
    /* Of a user, in place of `export`: the next step finds the row's member in req->remote. */
    api_step fetch;
};
/* In the order of their erasure; each ends with an empty row. */
extern const struct owned_kind owned_by_user[], owned_by_channel[];
/* Types of records that are about nobody, in the same form. */
extern const char owned_by_nobody[];

/* The channels in which req->user was given a role. */
json_t *owned_roles_json(struct api_request *req);
/* Adds the members for req->user, and `channel_data` for the user's channels. The answer is
 * complete in the next step. */
void owned_export(struct api_request *req, json_t *answer);
/* Steps, for req->user with all channels, or for the channel req->name. What makes the user or the
 * channel unreachable comes last, so a failed deletion can be repeated. */
void owned_erase_user(struct api_request *req);
void owned_erase_channel(struct api_request *req);
/* A step of owned_erase_user: requests the task that finishes the deletion after a failure. */
void owned_ensure_end(struct api_request *req);
/* True once that task is stored. */
bool owned_end_is_ensured(const struct api_request *req);
/* Only the chat messages of req->user. */
void owned_erase_messages(struct api_request *req);
/* A step. Answers 503 until the chat view has indexed all messages by user. */
void owned_require_message_index(struct api_request *req);
void owned_suspend_user(struct api_request *req);
void owned_suspend_channel(struct api_request *req);

#endif
