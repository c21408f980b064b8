/* The job that deletes the ended follows of req->name, as a user and as a channel. */
#include "nodes/api/jobs.h"
#include "views/follows/follows.h"
#include "views/text.h"

struct batch {
    struct api_request *req;
    enum follow_side side;
    size_t n;
    char names[FOLLOWS_RECORD_MAX][NAME_LEN_MAX + 1];
};

/* While `accounts` has the follow, only its end keeps it from counting. The job then fails, and is
 * repeated. */
static int add_ended(void *data, const char *other, int64_t ended_ms)
{
    struct batch *b = data;
    const struct api_request *req = b->req;
    int64_t earlier_ms = 0;
    (void)ended_ms;
    int rc = b->side == FOLLOWS_OF_USER
                 ? accounts_follow(req->views, req->name, other, &earlier_ms)
                 : accounts_follow(req->views, other, req->name, &earlier_ms);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? WEIR_EUNAVAILABLE : rc;
    }
    text_copy(b->names[b->n], sizeof(b->names[b->n]), other);
    return ++b->n == FOLLOWS_RECORD_MAX;
}

/* The fold leaves those that have ended too recently. A later job deletes them. */
static bool forget_batch(struct api_request *req, struct batch *b)
{
    Weir__FollowsForget m = WEIR__FOLLOWS_FORGET__INIT;
    char *names[FOLLOWS_RECORD_MAX];
    for (size_t i = 0; i < b->n; i++) {
        names[i] = b->names[i];
    }
    m.of_channel = b->side == FOLLOWS_OF_CHANNEL;
    m.names = names;
    m.n_names = b->n;
    return api_submit(req, "follows", VIEW_LIFECYCLE, req->name, &m.base, 0);
}

static bool forget_side(struct api_request *req, enum follow_side side)
{
    char after[NAME_LEN_MAX + 1] = "";
    for (;;) {
        struct batch b = {.req = req, .side = side};
        int rc = follows_ended(req->views, side, req->name, after, add_ended, &b);
        if (!api_check(req, rc, "follows") || b.n == 0 || !forget_batch(req, &b)) {
            return !req->answered;
        }
        text_copy(after, sizeof(after), b.names[b.n - 1]);
    }
}

static void forget_both_sides(struct api_request *req)
{
    if (forget_side(req, FOLLOWS_OF_USER)) {
        forget_side(req, FOLLOWS_OF_CHANNEL);
    }
}

static uint64_t task_of_event(const struct view_event *event)
{
    const Weir__LifecycleRecord *record = event->record;
    bool ends = (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOW_CHANGE &&
                 !record->follow_change->follow) ||
                (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOWER_CHANGE &&
                 record->follower_change->since_ms == 0);
    return ends ? (uint64_t)follows_day(event->append_ms) : 0;
}

const struct api_job job_forget_follows = {
    .kind = TASK_FORGET_FOLLOWS, .run = forget_both_sides, .task_of_event = task_of_event};
