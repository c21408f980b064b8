/* Following a channel, and ending that. The request runs at a home of the channel. */
#include <string.h>

#include "nodes/api/follows/follows.h"
#include "nodes/api/limits.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/audience/right.h"
#include "proto/lifecycle.pb-c.h"
#include "views/follows/follows.h"

/* The partitions reach a new level of rules one after the other, within seconds. */
#define LEVEL_PAUSE_US 250000
#define LEVEL_TRIES    40

/* Of one try. It has answered the request, unless a partition has another level of rules. */
enum attempt { ATTEMPT_ANSWERED, ATTEMPT_NEEDS_LEVEL };

static bool follows(const struct api_request *req)
{
    return strcmp(req->endpoint->method, "PUT") == 0;
}

static void reply_followers(struct api_request *req, bool is_above_limit)
{
    uint64_t n = 0;
    if (is_above_limit) {
        api_error(req, 409, "limit", "a user can follow at most %d channels", ACCOUNT_FOLLOWS_MAX);
    }
    if (follows(req) || watch_admits(req->node, req->name, req->who.user, NULL)) {
        (void)follows_count(req->views, FOLLOWS_OF_CHANNEL, req->name, &n);
    }
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("channel", req->name), JSON_FLAG("following", follows(req)),
                          JSON_INT("followers", n)));
}

/* --- While older nodes run --- */

static enum attempt try_earlier_change(struct api_request *req)
{
    Weir__FollowSet m = WEIR__FOLLOW_SET__INIT;
    m.user = req->who.user;
    m.channel = req->name;
    m.follow = follows(req);
    if (!api_submit(req, "follow", VIEW_ACCOUNTS, m.user, &m.base,
                    ACCEPT(DUPLICATE) | ACCEPT(LIMIT) | ACCEPT(FENCED))) {
        return ATTEMPT_ANSWERED;
    }
    if (req->verdict == VERDICT_FENCED) {
        return ATTEMPT_NEEDS_LEVEL;
    }
    reply_followers(req, req->verdict == VERDICT_LIMIT);
    return ATTEMPT_ANSWERED;
}

/* --- The user's side decides, and the channel's side gets the result --- */

struct decision {
    struct view_submit submit;
    int status;
};

static void on_decided(struct view_submit *submit, int status, enum verdict verdict)
{
    struct api_request *req = submit->data;
    struct decision *d = container_of(submit, struct decision, submit);
    d->status = status;
    req->verdict = verdict;
    req->may_have_stored |= status == WEIR_EUNKNOWN || (status == 0 && verdict == VERDICT_OK);
    api_resume(req);
}

/* Sets req->verdict. A failure of the log is no answer to the request. */
static bool await_decision(struct api_request *req, struct decision *ret_decision)
{
    Weir__FollowChange m = WEIR__FOLLOW_CHANGE__INIT;
    const char *user = req->who.user;
    uint64_t n_earlier = 0;
    int rc = accounts_follow(req->views, user, req->name, &m.earlier_ms);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = accounts_follows_count(req->views, user, &n_earlier);
    }
    if (!api_check(req, rc, "follow") || !api_find_self(req) || !api_wait(req)) {
        return false;
    }
    m.channel = req->name;
    m.follow = follows(req);
    m.account_ms = req->user.created_ms;
    m.earlier_count = (uint32_t)n_earlier;
    *ret_decision = (struct decision){.submit.data = req};
    struct view_submit *submit = &ret_decision->submit;
    rc = views_submit_message(req->views, VIEW_LIFECYCLE, user, &m.base, submit, on_decided);
    if (rc != 0) {
        on_decided(submit, rc, VERDICT_OK);
    }
    return api_await(req, "record");
}

/* The answer does not wait for this record. Without it, the change is delivered again. */
static void start_confirmation(struct api_request *req, int64_t version)
{
    Weir__FollowsConfirm m = WEIR__FOLLOWS_CONFIRM__INIT;
    char *channel = req->name;
    m.channels = &channel;
    m.n_channels = 1;
    m.version = version;
    api_start_submit_optional(req, "follow", VIEW_LIFECYCLE, req->who.user, &m.base);
}

/* True: the channel's side has what the request asks for. */
static bool is_delivered(const struct api_request *req)
{
    int64_t since_ms = 0;
    int rc = follows_since(req->views, FOLLOWS_OF_CHANNEL, req->name, req->who.user, &since_ms);
    return rc == (follows(req) ? 0 : WEIR_ENOTFOUND);
}

/* The log has the change, but the user's homes don't answer. The channel does not wait for them. */
static void deliver_provisionally(struct api_request *req, int64_t offset)
{
    const int64_t since_ms = follows(req) ? api_now_ms(req) : 0;
    if (is_delivered(req) || follows_deliver(req, req->who.user, req->name, since_ms,
                                             follows_provisional_version(offset))) {
        reply_followers(req, false);
    }
}

/* A duplicate may repeat a request that has failed before its delivery. */
static void deliver_decision(struct api_request *req, const struct decision *d)
{
    const int64_t since_ms = d->submit.detail;
    const int64_t version = follows_version(d->submit.offset);
    if (req->verdict != VERDICT_DUPLICATE || !is_delivered(req)) {
        if (!follows_deliver(req, req->who.user, req->name, since_ms, version)) {
            return;
        }
        start_confirmation(req, version);
    }
    reply_followers(req, follows(req) && since_ms == 0);
}

static enum attempt try_divided_change(struct api_request *req)
{
    struct decision d;
    if (!await_decision(req, &d)) {
        return ATTEMPT_ANSWERED;
    }
    if (d.status == WEIR_EUNKNOWN && d.submit.offset > 0) {
        deliver_provisionally(req, d.submit.offset);
    } else if (d.status != 0) {
        (void)api_check(req, d.status, "log");
    } else if (req->verdict == VERDICT_MALFORMED) {
        return ATTEMPT_NEEDS_LEVEL;
    } else if (req->verdict == VERDICT_OK || req->verdict == VERDICT_DUPLICATE) {
        deliver_decision(req, &d);
    } else {
        api_rejected(req, "follow");
    }
    return ATTEMPT_ANSWERED;
}

static enum attempt try_change(struct api_request *req)
{
    if (!follows_are_divided(req->views, req->who.user)) {
        return try_earlier_change(req);
    }
    if (!views_support(req->views, VIEW_LIFECYCLE, req->name, FOLLOWS_RULES)) {
        return ATTEMPT_NEEDS_LEVEL;
    }
    return try_divided_change(req);
}

static void set_follow(struct api_request *req)
{
    if (follows(req) && !api_find_channel(req, NULL)) {
        return;
    }
    for (unsigned n_pauses = 0; try_change(req) == ATTEMPT_NEEDS_LEVEL; n_pauses++) {
        if (n_pauses == LEVEL_TRIES) {
            api_error(req, 503, "unavailable", "the cluster is completing an upgrade; try again");
            return;
        }
        if (!api_sleep(req, LEVEL_PAUSE_US)) {
            return;
        }
    }
}

const struct endpoint api_follow[] = {
    API_ROW("PUT", "/api/channels/NAME/follow", API_USER, AT_HOME, NO_PURGE, set_follow, NULL,
            "Following", "follows the channel", .pass = true, .limit = LIMIT_FOLLOWS,
            .catch_up = WITH_LIFECYCLE, .takes_video_link = true),
    API_ROW("DELETE", "/api/channels/NAME/follow", API_USER, AT_HOME, NO_PURGE, set_follow, NULL,
            "Following", "unfollows the channel", .pass = true, .limit = LIMIT_UNFOLLOWS,
            .catch_up = WITH_LIFECYCLE),
    {0},
};
