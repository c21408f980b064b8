/* Requests that must fit a budget (nodes/site/budget/storage.h). Functions that return
 * bool wait. False: the request is answered, for example because the bytes don't fit. */
#ifndef NODES_API_BUDGET_BUDGET_H
#define NODES_API_BUDGET_BUDGET_H

#include "nodes/api/request.h"

/* What the size limit of the channel NAME leaves for its uploads. UINT64_MAX: it has none. */
bool budget_channel_left(struct api_request *req, uint64_t length, uint64_t *ret_bytes);
/* For a new upload to the channel NAME, which the request must create before it ends. */
bool budget_admit_upload(struct api_request *req, uint64_t length);
/* Counts bytes for the log, from rules level 15 on. The owner of the channel NAME pays for them;
 * without NAME, the user does. */
bool budget_charge_log(struct api_request *req, size_t bytes);
/* The same for texts. Short ones are free, so that a full account can still be put in order. */
bool budget_charge_text(struct api_request *req, size_t bytes);
/* The same for a live cue, but it does not wait, and counts only long ones. */
void budget_charge_cue(struct api_request *req, size_t bytes);
/* Answers with the use of req->user, which includes that much recognised audio. */
void budget_reply_use(struct api_request *req, int64_t recognised_ms);

#endif
