/* Following a channel, and ending that. The request runs at a home of the channel. */
#include <string.h>

#include "nodes/api/follows/follows.h"
#include "nodes/api/limits.h"
#include "nodes/site/audience/right.h"
#include "proto/lifecycle.pb-c.h"
#include "views/follows/follows.h"

/* The partitions reach a new level of rules one after the other, within seconds. */
#define LEVEL_PAUSE_US 250000
#define LEVEL_TRIES    40

struct change {
    unsigned n_tries;
    bool is_above_limit;
    struct view_submit submit; /* to the user's side */
    int status;                /* of that */
};

static void submit_change(struct api_request *req);

static bool follows(const struct api_request *req)
{
    return strcmp(req->endpoint->method, "PUT") == 0;
}

static void reply_followers(struct api_request *req)
{
    const struct change *c = req->state;
    uint64_t n = 0;
    if (c->is_above_limit) {
        api_error(req, 409, "limit", "a user can follow at most %d channels", ACCOUNT_FOLLOWS_MAX);
    }
    if (follows(req) || watch_admits(req->node, req->name, req->who.user, NULL)) {
        (void)follows_count(req->views, FOLLOWS_OF_CHANNEL, req->name, &n);
    }
    api_reply(req, 200,
              json_pack("{s:s, s:b, s:I}", "channel", req->name, "following", follows(req),
                        "followers", (json_int_t)n));
}

static void await_level(struct api_request *req)
{
    struct change *c = req->state;
    if (++c->n_tries > LEVEL_TRIES) {
        api_error(req, 503, "unavailable", "the cluster is completing an upgrade; try again");
        return;
    }
    API_STEPS(req, submit_change);
    api_old_sleep(req, LEVEL_PAUSE_US);
}

/* --- While older nodes run --- */

static void after_earlier_change(struct api_request *req)
{
    struct change *c = req->state;
    c->is_above_limit = req->verdict == VERDICT_LIMIT;
    if (req->verdict == VERDICT_FENCED) {
        await_level(req);
    } else {
        reply_followers(req);
    }
}

static void submit_earlier_change(struct api_request *req)
{
    Weir__FollowSet m = WEIR__FOLLOW_SET__INIT;
    m.user = req->who.user;
    m.channel = req->name;
    m.follow = follows(req);
    API_STEPS(req, after_earlier_change);
    api_old_submit(req, "follow", VIEW_ACCOUNTS, m.user, &m.base,
                   ACCEPT(DUPLICATE) | ACCEPT(LIMIT) | ACCEPT(FENCED));
}

/* --- The user's side decides, and the channel's side gets the result --- */

/* The answer does not wait for this record. Without it, the change is delivered again. */
static void confirm_and_reply(struct api_request *req)
{
    const struct change *c = req->state;
    Weir__FollowsConfirm m = WEIR__FOLLOWS_CONFIRM__INIT;
    char *channel = req->name;
    m.channels = &channel;
    m.n_channels = 1;
    m.version = follows_version(c->submit.offset);
    api_old_submit_optional(req, "follow", VIEW_LIFECYCLE, req->who.user, &m.base);
    reply_followers(req);
}

/* True: the channel's side has what the request asks for. */
static bool is_delivered(const struct api_request *req)
{
    int64_t since_ms = 0;
    int rc = follows_since(req->views, FOLLOWS_OF_CHANNEL, req->name, req->who.user, &since_ms);
    return rc == (follows(req) ? 0 : WEIR_ENOTFOUND);
}

/* The log has the change, but the user's homes don't answer. The channel does not wait for them. */
static void deliver_provisionally(struct api_request *req)
{
    const struct change *c = req->state;
    API_STEPS(req, reply_followers);
    if (!is_delivered(req)) {
        follows_deliver(req, req->who.user, req->name, follows(req) ? api_now_ms(req) : 0,
                        follows_provisional_version(c->submit.offset));
    }
}

/* A duplicate may repeat a request that has failed before its delivery. */
static void deliver_decision(struct api_request *req)
{
    struct change *c = req->state;
    int64_t since_ms = c->submit.detail;
    c->is_above_limit = follows(req) && since_ms == 0;
    if (req->verdict == VERDICT_DUPLICATE && is_delivered(req)) {
        reply_followers(req);
        return;
    }
    API_STEPS(req, confirm_and_reply);
    follows_deliver(req, req->who.user, req->name, since_ms, follows_version(c->submit.offset));
}

static void after_change(struct api_request *req)
{
    const struct change *c = req->state;
    if (c->status == WEIR_EUNKNOWN && c->submit.offset > 0) {
        deliver_provisionally(req);
    } else if (c->status != 0) {
        (void)api_check(req, c->status, "log");
    } else if (req->verdict == VERDICT_MALFORMED) {
        await_level(req);
    } else if (req->verdict == VERDICT_OK || req->verdict == VERDICT_DUPLICATE) {
        deliver_decision(req);
    } else {
        api_rejected(req, "follow");
    }
}

static void on_decided(struct view_submit *submit, int status, enum verdict verdict)
{
    struct api_request *req = submit->data;
    struct change *c = req->state;
    c->status = status;
    req->verdict = verdict;
    req->may_have_stored |= status == WEIR_EUNKNOWN || (status == 0 && verdict == VERDICT_OK);
    api_resume(req);
}

static void submit_divided_change(struct api_request *req)
{
    struct change *c = req->state;
    Weir__FollowChange m = WEIR__FOLLOW_CHANGE__INIT;
    const char *user = req->who.user;
    uint64_t n_earlier = 0;
    int rc = accounts_follow(req->views, user, req->name, &m.earlier_ms);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = accounts_follows_count(req->views, user, &n_earlier);
    }
    if (!api_check(req, rc, "follow") || !api_find_self(req) || !api_wait(req)) {
        return;
    }
    m.channel = req->name;
    m.follow = follows(req);
    m.account_ms = req->user.created_ms;
    m.earlier_count = (uint32_t)n_earlier;
    API_STEPS(req, after_change);
    c->submit = (struct view_submit){.data = req};
    rc = views_submit_message(req->views, VIEW_LIFECYCLE, user, &m.base, &c->submit, on_decided);
    if (rc != 0) {
        on_decided(&c->submit, rc, VERDICT_OK);
    }
}

static void submit_change(struct api_request *req)
{
    if (!follows_are_divided(req->views, req->who.user)) {
        submit_earlier_change(req);
    } else if (views_support(req->views, VIEW_LIFECYCLE, req->name, FOLLOWS_RULES)) {
        submit_divided_change(req);
    } else {
        await_level(req);
    }
}

static void set_follow(struct api_request *req)
{
    if (api_old_state(req, sizeof(struct change)) != NULL &&
        (!follows(req) || api_find_channel(req, NULL))) {
        submit_change(req);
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
