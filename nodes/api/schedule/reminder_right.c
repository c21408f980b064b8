/* Only the homes of a channel know its subscribers and bans, and a reminder's task runs at the
 * homes of the user's name. So the task asks them whether the user may watch. */
#include "nodes/api/schedule/reminders.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/site/audience/right.h"
#include "proto/calls/api.pb-c.h"

bool reminder_needs_home(const struct node *node, const char *channel)
{
    return !node_serves_channel(node, channel) && watch_is_protected(node->views, channel);
}

static void serve(void *node, struct incoming *in, const void *message)
{
    const Weir__WatchRightRequest *request = message;
    Weir__WatchRightReply reply = WEIR__WATCH_RIGHT_REPLY__INIT;
    reply.is_admitted =
        name_valid(request->user) && watch_admits(node, request->channel, request->user, NULL);
    call_reply(in, &reply.base);
}

void reminder_right_serve(struct node *node)
{
    call_serve(node, &weir__watch_right_request__descriptor, serve, node);
}
