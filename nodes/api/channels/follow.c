/* Following channels. */
#include "nodes/api/request.h"
#include <string.h>

#include "nodes/api/channels/channels.h"
#include "nodes/api/limits.h"
#include "nodes/common/audience/right.h"
#include "proto/accounts.pb-c.h"

static int list_follow(void *data, const char *channel, int64_t since_ms)
{
    json_t *o = json_pack("{s:s, s:I}", "channel", channel, "since_ms", (json_int_t)since_ms);
    return json_array_append_new(data, o) == 0 ? 0 : WEIR_ENOMEM;
}

json_t *channels_followed(struct api_request *req, const char *what, const char *user)
{
    json_t *list = json_array();
    (void)api_check(req, accounts_follows(req->views, user, list_follow, list), what);
    return list;
}

static void get_follows(struct api_request *req)
{
    api_reply(req, 200,
              json_pack("{s:o}", "follows", channels_followed(req, "user", req->who.user)));
}

static bool follows(const struct api_request *req)
{
    return strcmp(req->endpoint->method, "PUT") == 0;
}

static void reply_followers(struct api_request *req)
{
    uint64_t n = 0;
    if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "a user can follow at most %d channels", ACCOUNT_FOLLOWS_MAX);
    }
    if (follows(req) || watch_admits(req->node, req->name, req->who.user, NULL)) {
        (void)accounts_followers(req->views, req->name, &n);
    }
    api_reply(req, 200,
              json_pack("{s:s, s:b, s:I}", "channel", req->name, "following", follows(req),
                        "followers", (json_int_t)n));
}

static void set_follow(struct api_request *req)
{
    Weir__FollowSet m = WEIR__FOLLOW_SET__INIT;
    m.user = req->who.user;
    m.channel = req->name;
    m.follow = follows(req);
    if (!m.follow || api_find_channel(req, NULL)) {
        API_STEPS(req, reply_followers);
        /* DUPLICATE: it was so already. */
        api_submit(req, "follow", VIEW_ACCOUNTS, m.user, &m.base,
                   ACCEPT(DUPLICATE) | ACCEPT(LIMIT));
    }
}

const struct endpoint api_follow[] = {
    API_ROW("GET", "/api/me/follows", API_USER, AT_ANY, UNCACHED, get_follows, "", "Follows",
            "the channels that the user follows"),
    API_ROW("PUT", "/api/channels/NAME/follow", API_USER, AT_HOME, NO_PURGE, set_follow, "",
            "Following", "follows the channel", .pass = true, .limit = LIMIT_FOLLOWS),
    API_ROW("DELETE", "/api/channels/NAME/follow", API_USER, AT_HOME, NO_PURGE, set_follow, "",
            "Following", "ends that", .pass = true),
    {0},
};
