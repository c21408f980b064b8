/* Following channels. */
#include "nodes/api/endpoint.h"
#include "proto/accounts.pb-c.h"

static int list_follow(void *data, const char *channel, int64_t since_ms)
{
    json_t *o = json_pack("{s:s, s:I}", "channel", channel, "since_ms", (json_int_t)since_ms);
    return json_array_append_new(data, o) == 0 ? 0 : WEIR_ENOMEM;
}

static void get_follows(const struct api_call *call)
{
    json_t *list = json_array();
    int rc = accounts_follows(call->api->node->views, call->who.user, list_follow, list);
    if (rc != 0) {
        json_decref(list);
        api_failed(call->ex, rc, "user");
        return;
    }
    api_reply(call->ex, 200, json_pack("{s:o}", "follows", list));
}

static void followed(struct api_request *req, enum verdict verdict)
{
    uint64_t n = 0;
    /* DUPLICATE: it was so already. */
    if (verdict != VERDICT_OK && verdict != VERDICT_DUPLICATE) {
        api_rejected(req->ex, verdict, "follow");
        return;
    }
    (void)accounts_followers(req->api->node->views, req->channel, &n);
    json_t *answer = api_take_answer(req);
    (void)json_object_set_new(answer, "followers", json_integer((json_int_t)n));
    api_reply(req->ex, 200, answer);
}

static void set_follow(const struct api_call *call, bool follow)
{
    struct account_channel ch;
    Weir__FollowSet m = WEIR__FOLLOW_SET__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    int rc = follow ? accounts_channel(call->api->node->views, call->name, &ch) : 0;
    if (rc != 0) {
        api_failed(call->ex, rc, "channel");
        return;
    }
    struct api_request *req = api_request_new(call->api, call->ex);
    if (req == NULL) {
        return;
    }
    m.user = message_text(call->who.user);
    m.channel = message_text(call->name);
    m.follow = follow;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_FOLLOW_SET;
    r.follow_set = &m;
    (void)snprintf(req->channel, sizeof(req->channel), "%s", call->name);
    req->answer = json_pack("{s:s, s:b}", "channel", call->name, "following", follow);
    api_submit(req, VIEW_ACCOUNTS, call->who.user, &r.base, followed);
}

static void put_follow(const struct api_call *call)
{
    set_follow(call, true);
}

static void delete_follow(const struct api_call *call)
{
    set_follow(call, false);
}

const struct api_endpoint api_follow[] = {
    {"GET", "/api/me/follows", API_USER, get_follows, "", "the channels that the user follows"},
    {"PUT", "/api/channels/NAME/follow", API_USER, put_follow, "", "follows the channel"},
    {"DELETE", "/api/channels/NAME/follow", API_USER, delete_follow, "", "ends that"},
    {0},
};
