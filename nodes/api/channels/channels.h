/* What other endpoints need of channels. The functions are about the channel req->name. Those that
 * return bool wait, and return false if the request is answered. */
#ifndef NODES_API_CHANNELS_CHANNELS_H
#define NODES_API_CHANNELS_CHANNELS_H

#include "nodes/api/request.h"

json_t *channel_json(const struct account_channel *channel);
/* Gives the channel a new stream key. */
bool channel_replace_key(struct api_request *req, char ret_key[ACCOUNT_SECRET_MAX]);
/* Appends the names of the channels of req->user to the list. */
void channels_owned(struct api_request *req, json_t *list);
/* The same without those in the trash. */
void channels_in_use(struct api_request *req, json_t *list);
/* Also one in the trash; all zeros if there is none. Negative: an error of the view. */
struct lifecycle_broadcast;
int channel_newest_broadcast(const struct api_request *req, struct lifecycle_broadcast *ret);

struct ingest_figures {
    int rc;       /* of the call; WEIR_ENOTFOUND: no node was asked */
    json_t *json; /* it belongs to the request; may be NULL */
};
/* Asks the node that receives its stream, if there is one. */
bool channel_ask_ingest(struct api_request *req, struct ingest_figures *ret_figures);

/* Afterwards, the channel is hidden, accepts nothing new, and can't be restored. A job
 * finishes its erasure after a failure, and erases what was still on its way. */
bool channel_begin_erasure(struct api_request *req);

/* For the deletion of an account. Each returns when nothing is left. */
bool channel_erase_settings(struct api_request *req);
bool channel_erase_refusal(struct api_request *req);
bool channel_erase_targets(struct api_request *req);
bool channel_erase_emotes(struct api_request *req);
bool channel_erase_broadcasts(struct api_request *req);
bool channel_erase_clips(struct api_request *req);
bool channel_erase_goal(struct api_request *req);
bool channel_end_broadcast(struct api_request *req);
/* The clips that req->user has made in any channel. */
void user_erase_clips(struct api_request *req);

#endif
