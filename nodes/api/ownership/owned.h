/* The export, deletion and suspension of users and channels. The rows here are the parts that need
 * code of their own. Tables that the engine erases need none (owned_entries.c). */
#ifndef NODES_API_OWNERSHIP_OWNED_H
#define NODES_API_OWNERSHIP_OWNED_H

#include "nodes/api/owned_list.h"
#include "nodes/api/request.h"

struct owned_kind {
    const char *name; /* its member in the export */
    /* For req->user, and in a channel's table for the channel req->name. All may be NULL. */
    json_t *(*export)(struct api_request *req);
    /* These may wait. False: the request is answered. */
    bool (*erase)(struct api_request *req);
    bool (*suspend)(struct api_request *req);
    bool ensures_end;    /* of a user: here, the task that finishes the deletion is requested */
    bool is_erased_once; /* of a channel: owned_sweep_channel skips it */
    bool is_in_channels; /* of a user: its export is an array with a part from each partition */
    /* In place of `export`: adds the next items. 1: call again; 0: complete; negative: failed. */
    int (*export_slice)(struct owned_list *list);
    size_t exported_max;                    /* items, if the API has all of them in pages; 0: all */
    Weir__PrivateRecord__BodyCase personal; /* in place of `erase`: this one record is erased */
    /* Of a user, in place of `export`: waits for an object with the row's member. NULL: the
     * request is answered. */
    json_t *(*fetch)(struct api_request *req);
};
/* In the order of their erasure; each ends with an empty row. */
extern const struct owned_kind owned_by_user[], owned_by_channel[];

/* The channels in which req->user was given a role. */
json_t *owned_roles_json(struct api_request *req);
/* Adds the members for req->user, and `channel_data` for the user's channels. */
bool owned_export(struct api_request *req, json_t *answer);
/* For req->user with all channels, or for the channel req->name. A channel is hidden first
 * (channel_begin_erasure). The account goes last, so its user can repeat a failed deletion. Those
 * for a user change req->name. */
bool owned_erase_user(struct api_request *req);
bool owned_erase_channel(struct api_request *req);
bool owned_suspend_user(struct api_request *req);
bool owned_suspend_channel(struct api_request *req);
/* owned_erase_user, which calls `on_ensured` once a task is stored that finishes the deletion after
 * a failure. It may be NULL. */
bool owned_erase_user_with(struct api_request *req, void (*on_ensured)(struct api_request *req));
/* At a home of the closed channel req->name: erases what has arrived too late for its erasure. */
bool owned_sweep_channel(struct api_request *req);

/* Afterwards, the channel req->name is hidden, accepts nothing new, and can't be restored. A job
 * finishes its erasure after a failure, and erases what was still on its way. */
bool channel_begin_erasure(struct api_request *req);

/* --- Entries that the engine erases (owned_entries.c) --- */

/* Joins the arrays of these tables in the homes' `parts`. */
void owned_join_entries(struct api_request *req, const json_t *parts, json_t *answer);
/* Moves `incomplete` from a home's part of the export to the whole. */
void owned_take_incomplete(struct api_request *req, json_t *part, json_t *answer);
/* At a home, into req->prepared. */
void owned_export_user_entries(struct api_request *req);
void owned_export_channel_entries(struct api_request *req);
/* The chat messages and entries of req->user, who is deleted. */
bool owned_erase_user_entries(struct api_request *req);
/* At the home of the closed channel req->name. */
bool owned_erase_channel_entries(struct api_request *req);
/* Erases them in all partitions, before that channel gets a new owner. */
bool owned_clear_channel(struct api_request *req);
/* Answers 503 until all messages are indexed by user. For a request with `reuse`, also while the
 * new owner of req->user would inherit entries. */
bool owned_require_index(struct api_request *req);

#endif
