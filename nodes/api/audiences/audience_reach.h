/* Which video a change of an audience reaches.
 *
 * A broadcast has one audience. So a change for new video first divides the running stream, and
 * then begins a period with the new broadcast. A failure in between admits nobody new. */
#ifndef NODES_API_AUDIENCES_AUDIENCE_REACH_H
#define NODES_API_AUDIENCES_AUDIENCE_REACH_H

#include "nodes/api/request.h"
#include "views/accounts/audience.h"

enum audience_target { AUDIENCE_OF_CHANNEL, AUDIENCE_OF_LIVE, AUDIENCE_OF_RECORDING };

/* Values of the field `applies_to`. The whole channel has only the first two. */
enum applies_to { APPLIES_TO_NEW, APPLIES_TO_ALL, APPLIES_TO_STREAM, APPLIES_TO_SAME };

/* The record replaces `old`, and belongs to the request. *ret_has_split: the running show has
 * continued in a new broadcast. False: the request is answered. */
bool audience_submit(struct api_request *req, enum audience_target target,
                     const struct account_audience *old, Weir__AudienceSet *record,
                     bool *ret_has_split);
/* Answers with what that would do. */
void audience_preview(struct api_request *req, enum audience_target target,
                      const struct account_audience *old, Weir__AudienceSet *record);

#endif
