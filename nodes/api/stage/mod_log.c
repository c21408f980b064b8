#include "nodes/api/stage/mod_log.h"

#include "proto/chat.pb-c.h"
#include "proto/messages.h"
#include "views/stage/stage.h"

void stage_log_start(struct api_request *req, const char *action, uint32_t speaker,
                     const char *user)
{
    Weir__ChatStageAction m = WEIR__CHAT_STAGE_ACTION__INIT;
    m.action = message_text(action);
    m.speaker = speaker;
    m.user = message_text(user);
    m.by = api_author(req);
    if (views_support(req->views, VIEW_CHAT, req->name, STAGE_RULES)) {
        api_start_submit_optional(req, "moderation log", VIEW_CHAT, req->name, &m.base);
    }
}
