/* What other endpoints need of channels. The functions are about the channel req->name. Those that
 * return bool wait, and return false if the request is answered. */
#ifndef NODES_API_CHANNELS_CHANNELS_H
#define NODES_API_CHANNELS_CHANNELS_H

#include "nodes/api/request.h"

#define CHANNEL_TITLE_FIELD                                                                        \
    OPTIONAL("title", TEXT, .max = ACCOUNT_TITLE_MAX / 4, PRINTABLE, DEFERRED)
#define CHANNEL_FIELDS                                                                             \
    CHANNEL_TITLE_FIELD, OPTIONAL("category", STRING, .max = ACCOUNT_CATEGORY_MAX, DEFERRED),      \
        OPTIONAL("language", STRING, .max = ACCOUNT_LANGUAGE_MAX),                                 \
        OPTIONAL("tags", STRINGS, .items_max = ACCOUNT_TAGS_MAX, .max = ACCOUNT_TAG_MAX),          \
        OPTIONAL("description", STRING, .max = ACCOUNT_DESCRIPTION_MAX)

/* Stores the CHANNEL_FIELDS that the request has, and responds. */
void channel_change(struct api_request *req);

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

/* For the deletion of an account. Each returns when nothing is left. */
bool channel_erase_settings(struct api_request *req);
bool channel_erase_refusal(struct api_request *req);
bool channel_erase_targets(struct api_request *req);
bool channel_erase_emotes(struct api_request *req);

#endif
