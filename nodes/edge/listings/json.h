/* Objects of the page's API, also part of the pages themselves. NULL: out of memory. */
#ifndef NODES_EDGE_LISTINGS_JSON_H
#define NODES_EDGE_LISTINGS_JSON_H

#include <jansson.h>

#include "nodes/edge/edge.h"
#include "views/accounts/accounts.h"

/* As in /api/streams; text, because there may be thousands. */
void edge_stream_put(const struct edge *e, const struct lifecycle_channel *c, struct bytes *out);
json_t *edge_tags_json(const struct account_channel *channel);
/* As in /api/channels/NAME. */
json_t *edge_channel_json(const struct edge *e, const struct account_channel *channel);
/* The path of a broadcast's newest picture. */
json_t *edge_thumb_json(const char *channel, uint64_t broadcast);
/* The user's display name; without such a user, the name itself. */
void edge_display_name(struct views *views, const char *user, char ret_name[NAME_LEN_MAX + 1]);

/* Owns the value, which may be NULL. */
struct http_body *edge_json_body(json_t *value);
/* Takes the reference. */
void edge_send_json(struct http_exchange *ex, struct http_body *body);
/* Both of these. */
void edge_answer_json(struct http_exchange *ex, json_t *answer);

#endif
