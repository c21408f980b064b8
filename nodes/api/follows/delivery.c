/* Brings a user's changes to the sides of their channels. The job and the home step run at a home
 * of the user, whose name is req->name. */
#include <sys/param.h>

#include "nodes/api/follows/follows.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "views/follows/follows.h"
#include "views/text.h"

#define AT_ONCE 64

struct batch {
    size_t n;
    struct {
        char channel[NAME_LEN_MAX + 1];
        int64_t since_ms, version;
    } changes[AT_ONCE];
};

static void start_delivery(struct api_request *req, const char *user, const char *channel,
                           int64_t since_ms, int64_t version)
{
    Weir__FollowerChange m = WEIR__FOLLOWER_CHANGE__INIT;
    m.user = message_text(user);
    m.since_ms = since_ms;
    m.version = version;
    int rc = accounts_follow(req->views, user, channel, &m.earlier_ms);
    if (rc == WEIR_ENOTFOUND || api_check(req, rc, "follow")) {
        api_start_submit(req, "follow", VIEW_LIFECYCLE, channel, &m.base, ACCEPT(DUPLICATE));
    }
}

bool follows_deliver(struct api_request *req, const char *user, const char *channel,
                     int64_t since_ms, int64_t version)
{
    start_delivery(req, user, channel, since_ms, version);
    return api_await(req, "record");
}

/* --- All undelivered changes --- */

static int add_change(void *data, const char *channel, int64_t since_ms, int64_t version)
{
    struct batch *b = data;
    text_copy(b->changes[b->n].channel, sizeof(b->changes[b->n].channel), channel);
    b->changes[b->n].since_ms = since_ms;
    b->changes[b->n].version = version;
    return ++b->n == AT_ONCE;
}

/* A change that the batch lacks is newer than all in it, so one version confirms them. */
static bool confirm_batch(struct api_request *req, struct batch *b)
{
    Weir__FollowsConfirm m = WEIR__FOLLOWS_CONFIRM__INIT;
    char *channels[AT_ONCE];
    for (size_t i = 0; i < b->n; i++) {
        channels[i] = b->changes[i].channel;
        m.version = MAX(m.version, b->changes[i].version);
    }
    m.channels = channels;
    m.n_channels = b->n;
    return api_submit(req, "follows", VIEW_LIFECYCLE, req->name, &m.base, 0);
}

static bool deliver_batch(struct api_request *req, const struct batch *b)
{
    for (size_t i = 0; i < b->n; i++) {
        start_delivery(req, req->name, b->changes[i].channel, b->changes[i].since_ms,
                       b->changes[i].version);
    }
    return api_await(req, "records");
}

/* Below the level, this node may not know the last state of the earlier follows. */
static void deliver_all(struct api_request *req)
{
    if (!api_require_rules(req, VIEW_ACCOUNTS, req->name, FOLLOWS_RULES)) {
        return;
    }
    for (;;) {
        struct batch b = {0};
        int rc = follows_undelivered(req->views, req->name, add_change, &b);
        if (!api_check(req, rc, "follows") || b.n == 0) {
            return;
        }
        if (!deliver_batch(req, &b) || !confirm_batch(req, &b)) {
            return;
        }
    }
}

static uint64_t task_of_event(const struct view_event *event)
{
    const Weir__LifecycleRecord *record = event->record;
    bool may_request = record->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOW_CHANGE ||
                       record->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOW_CHECK ||
                       record->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOWS_ERASE ||
                       (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOWS_IMPORT &&
                        !record->follows_import->of_channel);
    return may_request ? FOLLOWS_TASK_ID : 0;
}

const struct api_job job_deliver_follows = {
    .kind = TASK_DELIVER_FOLLOWS, .run = deliver_all, .task_of_event = task_of_event};

/* --- Deleted accounts --- */

/* A partition below the level has no follows. */
static void erase_at_home(struct api_request *req)
{
    Weir__FollowsErase m = WEIR__FOLLOWS_ERASE__INIT;
    m.account_ms = req->user.created_ms;
    if (views_support(req->views, VIEW_LIFECYCLE, req->name, FOLLOWS_RULES) &&
        api_submit(req, "follows", VIEW_LIFECYCLE, req->name, &m.base, ACCEPT(NOT_FOUND))) {
        deliver_all(req);
    }
}

const struct api_home_step home_erase_follows = {
    .name = "erase_follows", .run = erase_at_home, .freshness = FRESH_ACCOUNTS, .is_slow = true};

/* The record that deletes the account has ended its earlier follows. */
bool follows_erase(struct api_request *req)
{
    if (follows_are_divided(req->views, req->user.name) && req->user.created_ms > 0) {
        (void)api_ask_home(req, &home_erase_follows, req->user.name);
    }
    return !req->answered;
}
