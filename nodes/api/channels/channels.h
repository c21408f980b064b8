/* What other endpoints need of channels. The steps are about the channel req->name. */
#ifndef NODES_API_CHANNELS_CHANNELS_H
#define NODES_API_CHANNELS_CHANNELS_H

#include "nodes/api/request.h"

json_t *channel_json(const struct account_channel *channel);
/* Gives the channel a new stream key. */
void channel_replace_key(struct api_request *req, char ret_key[ACCOUNT_SECRET_MAX]);
/* Appends the names of the channels of req->user to the list. */
void channels_owned(struct api_request *req, json_t *list);
/* The same without those in the trash. */
void channels_in_use(struct api_request *req, json_t *list);
/* Also one in the trash; all zeros if there is none. Negative: an error of the view. */
struct lifecycle_broadcast;
int channel_newest_broadcast(const struct api_request *req, struct lifecycle_broadcast *ret);
/* Asks the node that receives its stream for the figures, if there is one: req->remote. */
void channel_ask_ingest(struct api_request *req);

/* After this step, the channel is hidden, accepts nothing new, and can't be restored. A job
 * finishes its erasure after a failure, and erases what was still on its way. */
void channel_begin_erasure(struct api_request *req);

/* Steps for the deletion of an account. Each repeats itself until nothing is left. */
void channel_erase_settings(struct api_request *req);
void channel_erase_refusal(struct api_request *req);
void channel_erase_targets(struct api_request *req);
void channel_erase_emotes(struct api_request *req);
void channel_erase_broadcasts(struct api_request *req);
void channel_erase_clips(struct api_request *req);
void channel_erase_goal(struct api_request *req);
void channel_end_broadcast(struct api_request *req);
/* The clips that req->user has made in any channel. */
void user_erase_clips(struct api_request *req);

#endif
