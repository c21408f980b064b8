/* How much audio the speech server has recognised for an account. */
#ifndef NODES_API_CAPTIONS_USAGE_H
#define NODES_API_CAPTIONS_USAGE_H

#include "nodes/api/homes.h"

extern const struct api_home_step home_speech_usage;

/* The sum of the channels of req->user. It waits for their homes, and sets req->is_incomplete if
 * some don't reply. False: the request was answered. */
bool captions_sum_recognised(struct api_request *req, int64_t *ret_ms);

#endif
