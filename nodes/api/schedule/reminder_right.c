/* Only the homes of a channel know its subscribers, and a reminder's task runs at the homes of the
 * user's name. So the task asks them whether the user may watch. */
#include <stdio.h>

#include "nodes/api/schedule/reminders.h"
#include "nodes/common/audience/right.h"
#include "nodes/common/homes/call.h"
#include "nodes/homes/homes.h"

#define PATH       "/internal/reminders/right"
#define TRY_MS     2000
#define ANSWER_MAX 256

bool reminder_needs_home(const struct node *node, const char *channel)
{
    struct account_audience audience;
    return !node_serves_channel(node, channel) &&
           watch_audience(node->views, channel, &audience) == 0 &&
           audience.level == AUDIENCE_SUBSCRIBERS;
}

static void answer(void *data, struct http_exchange *ex)
{
    const struct api *api = data;
    const char *channel = http_query(ex, "channel");
    const char *user = http_query(ex, "user");
    uint32_t partition = homes_partition(api->node->homes, channel != NULL ? channel : "");
    if (!home_admits(api->node, ex, partition)) {
        return;
    }
    if (channel == NULL || user == NULL || !name_valid(channel) || !name_valid(user)) {
        http_respond_text(ex, 400, "channel and user must be names\n");
    } else if (watch_admits(api->node, channel, user, NULL)) {
        http_respond_text(ex, 200, "admitted\n");
    } else {
        http_respond_text(ex, 403, "not admitted\n");
    }
}

int reminder_right_route(struct api *api, struct error *err)
{
    const struct http_route route = {.method = "GET", .path = PATH, .handler = answer, .data = api};
    return node_routes(api->node, &route, 1, err);
}

int reminder_ask_home(const struct node *node, const char *channel, const char *user,
                      http_call_cb cb, void *data, struct home_call **ret_call)
{
    char path[sizeof(PATH "?channel=&user=") + 2 * NAME_LEN_MAX];
    (void)snprintf(path, sizeof(path), PATH "?channel=%s&user=%s", channel, user);
    const struct home_request request = {.partition = homes_partition(node->homes, channel),
                                         .path = path,
                                         .is_repeatable = true,
                                         .try_ms = TRY_MS,
                                         .response_max = ANSWER_MAX};
    return home_call(node, &request, cb, data, ret_call);
}
