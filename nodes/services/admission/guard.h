/* Applies the check of right.h to HTTP requests. Loop thread. */
#ifndef NODES_SERVICES_ADMISSION_GUARD_H
#define NODES_SERVICES_ADMISSION_GUARD_H

#include "nodes/site/audience/right.h"

/* For a request about a channel, or with "" about the site. Its log-in, its ticket or the cluster
 * secret may admit it. `ticket` NULL: that of the query. No cache keeps the answer about anything
 * that is protected. False: the request was answered, or returns to its handler once a quorum has
 * confirmed this node. */
bool watch_guard(const struct node *node, struct http_exchange *ex, const char *channel,
                 const char *ticket);
/* The same for the channel and one of its broadcasts, or WATCH_LIVE. */
bool watch_guard_broadcast(const struct node *node, struct http_exchange *ex, const char *channel,
                           uint64_t broadcast, const char *ticket);
/* As watch_guard, but a guest link for one video is enough. */
bool watch_guard_any_video(const struct node *node, struct http_exchange *ex, const char *channel);

/* For a request that has passed a guard. True: it has no right to the whole channel, and its
 * response may only be about *ret_broadcast, the video of its guest link. That is 0 if the link has
 * ended since. Otherwise a cache that shares the response checks the channel's right. */
bool watch_is_confined(const struct node *node, struct http_exchange *ex, const char *channel,
                       uint64_t *ret_broadcast);

/* For protected state that is the same for all who have the right to the broadcast, or
 * RIGHTS_OF_x. True: a trusted cache asks, and will check that right. The last call counts. */
bool watch_leave_to_cache(const struct node *node, struct http_exchange *ex, uint64_t broadcast);

/* Answers 403 with the error `protected`, and says which right is needed. */
void watch_refuse(const struct node *node, struct http_exchange *ex, const char *channel);
/* The same for a visitor who has the channel's right. */
void watch_refuse_broadcast(const struct node *node, struct http_exchange *ex, const char *channel,
                            uint64_t broadcast);

/* "": the request has no valid log-in. */
void watch_user_of(const struct node *node, const struct http_exchange *ex,
                   char ret_user[NAME_LEN_MAX + 1]);

#endif
