/* What the handlers of a stage share. They run at a home of the channel NAME. As in request.h,
 * false or NULL says that the request is answered. */
#ifndef NODES_API_STAGE_SHARED_H
#define NODES_API_STAGE_SHARED_H

#include "nodes/api/request.h"
#include "nodes/site/stage/keys.h"

#define STAGE_PATH "/api/channels/NAME/stage"
/* "/-/stage/NAME/source/SEAT#KEY" is the longest. */
#define STAGE_PAGE_SIZE (NAME_LEN_MAX + STAGE_KEY_SIZE + 32)

/* The channel exists, and its upgrade is finalized. */
bool stage_require(struct api_request *req);
/* The same, and reads the stage into the request's memory. */
const struct stage *stage_of_request(struct api_request *req);
/* For a response with keys, which would outlast a limited pass. */
bool stage_require_full_login(struct api_request *req);

/* The speaker ID of the path. It belongs to the stage. */
const struct speaker *stage_speaker_of_path(struct api_request *req, const struct stage *stage);
/* False also after an error, without a response. */
bool stage_is_barred(const struct api_request *req, const struct speaker *speaker);
/* A speaker who has gone meanwhile is no error. */
bool stage_remove(struct api_request *req, const struct speaker *speaker);
bool stage_submit(struct api_request *req, const char *what, const ProtobufCMessage *record,
                  uint64_t accepted);
/* Frees the stage's place in the budget of the channel's owner. */
bool stage_give_place_back(struct api_request *req);
/* Ends the URLs of the seats. */
bool stage_reset_sources(struct api_request *req);
void stage_refuse_closed(struct api_request *req);
/* Random, and not 0. */
uint64_t stage_new_nonce(const struct api_request *req);

/* NULL: out of memory. */
json_t *stage_user_json(const char *user);
json_t *stage_url_json(const struct api_request *req, const char *page);
json_t *stage_speaker_json(const struct speaker *speaker);
json_t *stage_channels_json(const struct stage *stage);

#endif
