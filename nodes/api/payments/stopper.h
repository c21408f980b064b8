/* Stops the paid subscriptions of users and channels that are deleted or suspended. A task does it,
 * and repeats it until the provider has accepted each one. Loop thread. */
#ifndef NODES_API_PAYMENTS_STOPPER_H
#define NODES_API_PAYMENTS_STOPPER_H

#include "nodes/api/request.h"
#include "views/accounts/standing.h"

struct plan_stopper;
/* *ret_stopper is NULL without payments.provider. */
int plan_stopper_new(struct api *api, struct plan_stopper **ret_stopper, struct error *err);
void plan_stopper_stop(struct plan_stopper *stopper); /* may be NULL; the role frees it later */

/* These request the tasks for req->user or for the channel req->name. An end is at once. A stop
 * lets the paid time run out. False: the request is answered. */
bool plans_end_of_user(struct api_request *req);
bool plans_end_of_channel(struct api_request *req);
bool plans_stop_of_user(struct api_request *req);
bool plans_stop_of_channel(struct api_request *req);

/* The worse of the states of the channel and of the subscriber. */
enum account_state plan_standing(struct views *views, const char *channel, const char *user);

#endif
