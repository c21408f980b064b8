/* Notes an action on a stage in the channel's moderation log, which is a part of its chat. The
 * entry has a speaker's id and account, but not the name, which has an age of its own. */
#ifndef NODES_API_STAGE_MOD_LOG_H
#define NODES_API_STAGE_MOD_LOG_H

#include "nodes/api/request.h"

/* `action` is that of a ChatStageAction. `user` may be "". A failure is only logged. */
void stage_log_start(struct api_request *req, const char *action, uint32_t speaker,
                     const char *user);

#endif
