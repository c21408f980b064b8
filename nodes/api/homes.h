/* Steps of a request that run at a home, in a divided cluster (docs/internals/homes.md).
 *
 * The home makes a request of its own. It has the caller's `name`, `who`, `body` and query, and the
 * name and age of its `user`. The step answers as usual; without an answer, it is 200. A step that
 * waits must use api_prepare: its answer counts only if the node is still a home afterwards. A step
 * may run more than once. Loop thread. */
#ifndef NODES_API_HOMES_H
#define NODES_API_HOMES_H

#include "nodes/api/request.h"

enum api_freshness {
    FRESH_AS_IT_IS,
    FRESH_PARTITION, /* the home first catches up with the partition */
    FRESH_ACCOUNTS,  /* and with `accounts` and `private` */
};

/* Each is a row of the table in homes.c. */
struct api_home_step {
    const char *name;
    api_step run;
    enum api_freshness freshness;
    bool is_of_ledger;   /* its partitions are those of the ledger, not those of the homes */
    bool is_slow;        /* it may take a minute */
    bool calls_provider; /* after a failure, no other home is asked */
};
extern const struct api_home_step home_reach, home_export_user, home_export_channel;
extern const struct api_home_step home_erase_channel, home_suspend_channel, home_erase_messages;
extern const struct api_home_step home_erase_clips, home_trash, home_purges, home_report;
extern const struct api_home_step home_grant, home_refund, home_subs;
extern const struct api_home_step home_balances, home_check, home_entries, home_own_subs;
extern const struct api_home_step home_reset_user, home_end_plans, home_stop_plans;
extern const struct api_home_step home_stripe_event, home_restored_event, home_test_payment;
extern const struct api_home_step home_recordings, home_paid;
extern const struct api_home_step home_copy_event, home_shared_ban, home_message_index;

int api_homes_route(struct api *api, struct error *err);

/* Also true while this node does not know the homes. */
bool api_is_divided(const struct api_request *req);
/* False for a channel outside the partition of a home's request. */
bool api_covers(const struct api_request *req, const char *channel);

/* --- One home. Its error, or 503 if none is reached, is the request's answer --- */

/* The next step finds the answer in req->remote. At the home, req->name is the channel. */
void api_ask_home(struct api_request *req, const struct api_home_step *step, const char *channel);
/* The same, but if none is reached, the request goes on, and req->remote is NULL. */
void api_try_home(struct api_request *req, const struct api_home_step *step, const char *channel);
/* True: this node does not serve the channel, and the step at a home answers the request. */
bool api_hand_to_home(struct api_request *req, const struct api_home_step *step,
                      const char *channel);
/* The same for a partition of the ledger. */
bool api_hand_to_partition(struct api_request *req, const struct api_home_step *step,
                           uint32_t partition);

/* True: the directory answers the whole request, which has changed nothing so far. */
bool api_hand_to_directory(struct api_request *req);

/* --- One home of each partition ---
 *
 * False: the cluster is not divided, or this is a home's request already. The caller does the work.
 * True: the next step finds the answers in the array req->remote, by partition. */

/* All partitions are asked. If one has failed, the request is then answered with its error. */
bool api_ask_partitions(struct api_request *req, const struct api_home_step *step);
/* A partition without a home that answers is null, and sets req->is_incomplete. */
bool api_ask_reachable(struct api_request *req, const struct api_home_step *step);
/* The same for only the partitions of these channels, in a divided cluster. */
void api_ask_homes_of(struct api_request *req, const struct api_home_step *step,
                      const json_t *channels);
/* For a paged list whose cursor is the member `channel` of an item, and then "/" and the
 * member `second`, unless that is NULL. The first call is for the next step. The step at the homes
 * makes its list as usual, calls the second, and leaves out what it does not cover. */
struct api_list;
void api_list_answers(struct api_request *req, const char *what, const char *second);
void api_list_in_partition(struct api_list *list);
/* The arrays `member` of those answers as one. NULL: out of memory. */
json_t *api_joined(const struct api_request *req, const char *member);

/* --- All nodes, for a rare job of one of them: the members, then the other front nodes --- */

uint32_t api_nodes_end(const struct node *node);
/* NULL: none has this index. */
const struct config_node *api_node_at(const struct node *node, uint32_t index);

/* Stops waiting for homes, for the end of the role. The request may be freed. */
void api_cancel_asking(struct api_request *req);

#endif
