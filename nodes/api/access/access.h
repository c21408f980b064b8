/* Whether a request may watch the channel req->name and its broadcasts. */
#ifndef NODES_API_ACCESS_ACCESS_H
#define NODES_API_ACCESS_ACCESS_H

#include "nodes/api/request.h"
#include "views/accounts/audience.h"

#define AUDIENCE_PASSWORD_MAX 200

/* Tickets for viewers, and signed addresses (tickets.c). */
/* After a transfer, ends the signed URLs that older fold rules leave valid. False: the request was
 * answered. */
bool channel_end_first_addresses(struct api_request *req);
/* The epoch of the channel's password if the request's ticket has it; else 0. */
uint64_t channel_password_at_hand(struct api_request *req);
/* The same for the password of the live audience. */
uint64_t channel_live_password_at_hand(struct api_request *req);

/* False: the request was answered. */
bool audience_hash_password(struct api_request *req, const char *password, const uint8_t *salt,
                            uint8_t ret_hash[AUDIENCE_HASH_SIZE]);

/* Refuses a user who may watch the channel, but not this broadcast or WATCH_LIVE. False: the
 * request was answered. */
bool channel_require_broadcast(struct api_request *req, uint64_t broadcast);

/* A channel's title, category and tags are those of its live broadcast. For a row for anyone. */
bool channel_admits_to_live(struct api_request *req);
/* Empties them in the channel's JSON. */
json_t *channel_hide_title(json_t *channel);

#endif
