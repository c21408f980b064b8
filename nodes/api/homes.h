/* Steps of a request that run at a home, which may be this node (docs/internals/homes.md).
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

/* Its subject lists it (subject.h). */
struct api_home_step {
    const char *name;
    api_handler run;
    const struct field *takes; /* as in the row of the caller's endpoint */
    enum api_freshness freshness;
    bool is_of_ledger;         /* it needs only that topic, which may have fewer partitions */
    bool is_slow;              /* it may take a minute */
    bool has_large_answer;     /* it is sent with api_reply_large */
    bool calls_provider;       /* after a failure, no other home is asked */
    bool works_without_quorum; /* it only reads; see api_step_may_be_stale */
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
extern const struct api_home_step home_follows, home_erase_follows, home_clear_channel;

/* --- At the home (home_steps.c) --- */

/* The status of a step at a node that is no home. The caller tries the next one. */
#define API_MISDIRECTED 421

void api_serve_steps(struct api *api);
/* Replies to the request's call, if it has one. Takes the reference; NULL: out of memory. */
void api_end_call(struct api_request *req, int status, struct http_body *body);
/* True for the request that a step runs in. */
bool api_is_at_home(const struct api_request *req);
/* 0: not known yet. */
uint32_t api_step_partitions(const struct api_request *req, const struct api_home_step *step);
/* True: the step goes on with this node's views, though they could not catch up. */
bool api_step_may_be_stale(const struct api_request *req);
/* False outside the partition of a home's request. Other requests cover all channels, and the
 * partitions that this node serves. */
bool api_covers(const struct api_request *req, const char *channel);
bool api_covers_partition(const struct api_request *req, enum view_topic topic, uint32_t partition);

/* --- One home. Its error, or 503 if none is reached, is the request's answer --- */

/* Returns the step's answer, which belongs to the request. NULL: the request is answered. At the
 * home, req->name is the channel. */
json_t *api_ask_home(struct api_request *req, const struct api_home_step *step,
                     const char *channel);
/* The same, but if none is reached, it returns JSON's null. */
json_t *api_try_home(struct api_request *req, const struct api_home_step *step,
                     const char *channel);
/* True: this node does not serve the channel, and the step at a home has answered the request. */
bool api_hand_to_home(struct api_request *req, const struct api_home_step *step,
                      const char *channel);
/* The same for a partition of a topic. */
bool api_hand_to_partition(struct api_request *req, const struct api_home_step *step,
                           enum view_topic topic, uint32_t partition);

/* True: the directory answers the whole request, which has changed nothing so far. */
bool api_hand_to_directory(struct api_request *req);

/* --- One home of each partition ---
 *
 * These return an array of the answers, by partition, which belongs to the request. NULL: the
 * request is answered. A request that is at a home does the work itself instead. */

/* All partitions are asked. If one has failed, the request is then answered with its error. */
json_t *api_ask_partitions(struct api_request *req, const struct api_home_step *step);
/* A partition without a home that answers is null, and sets req->is_incomplete. */
json_t *api_ask_reachable(struct api_request *req, const struct api_home_step *step);
#define PARTIAL_FIELD OPTIONAL("partial", INTEGER, .max = 1)
/* For a list: api_ask_reachable if the client expects `incomplete`, else api_ask_partitions. */
json_t *api_gather(struct api_request *req, const struct api_home_step *step);
/* The same for only the partitions of these channels. */
json_t *api_ask_homes_of(struct api_request *req, const struct api_home_step *step,
                         const json_t *channels);
/* The same, always as api_ask_reachable. */
json_t *api_try_homes_of(struct api_request *req, const struct api_home_step *step,
                         const json_t *channels);
/* The same for an array of the numbers of partitions. */
json_t *api_try_partitions(struct api_request *req, const struct api_home_step *step,
                           const json_t *partitions);
/* For a paged list whose cursor is the member `channel` of an item, and then "/" and the
 * member `second`, unless that is NULL. The first function sends the list of those answers. The
 * step at the homes makes its list as usual, calls the second, and leaves out what it does not
 * cover. */
struct api_list;
void api_list_answers(struct api_request *req, const json_t *answers, const char *what,
                      const char *second);
void api_list_in_partition(struct api_list *list);
/* Moves the arrays `member` of those answers into one. NULL: out of memory. */
json_t *api_joined(const json_t *answers, const char *member);
/* Those calls cost other nodes some work. */
bool api_needs_other_homes(const struct api_request *req);

#endif
