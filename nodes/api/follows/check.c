/* Jobs for follows whose sides may differ. They make the user's side deliver its state again. */
#include <stdio.h>

#include "nodes/api/jobs.h"
#include "views/follows/follows.h"

#define AT_ONCE 64

/* Below the level, this node may not know the last state of the earlier follows. */
static void start_check(struct api_request *req, const char *user, const char *channel)
{
    Weir__FollowCheck m = WEIR__FOLLOW_CHECK__INIT;
    if (!api_require_rules(req, VIEW_ACCOUNTS, user, FOLLOWS_RULES)) {
        return;
    }
    m.channel = message_text(channel);
    int rc = accounts_follow(req->views, user, channel, &m.earlier_ms);
    if (rc == WEIR_ENOTFOUND || api_check(req, rc, "follow")) {
        api_start_submit(req, "follow", VIEW_LIFECYCLE, user, &m.base, 0);
    }
}

/* --- A provisional change --- */

/* A claim after the task's end makes a new one, without a subject. */
static void check_follower(struct api_request *req)
{
    if (name_valid(req->task->stored.subject)) {
        start_check(req, req->task->stored.subject, req->name);
        api_await(req, "record");
    }
}

static uint64_t task_of_event(const struct view_event *event)
{
    const Weir__LifecycleRecord *record = event->record;
    bool is_provisional = record->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOWER_CHANGE &&
                          follows_is_provisional(record->follower_change->version);
    return is_provisional ? (uint64_t)event->offset : 0;
}

const struct api_job job_check_follower = {
    .kind = TASK_CHECK_FOLLOWER, .run = check_follower, .task_of_event = task_of_event};

/* --- All follows of a partition, in a new era: each partition has lost other records ---
 *
 * One run checks one batch. The job is needed until the sweep is done. */

struct batch {
    struct follows_sweep sweep;
    size_t n;
    struct follow_names names[AT_ONCE];
    int64_t account_ms[AT_ONCE];
};

static int find_place(struct views *views, const char *name, struct follows_sweep *ret_sweep)
{
    int64_t era = follows_era(views, views_partition(views, VIEW_LIFECYCLE, name));
    int rc = follows_sweep_get(views, name, ret_sweep);
    if (rc == 0 && (ret_sweep->era < era || era == 0)) {
        *ret_sweep =
            (struct follows_sweep){.era = era, .side = FOLLOWS_OF_USER, .is_done = era == 0};
    }
    return rc;
}

static int add_follow(void *data, const struct follow_names *names, int64_t account_ms)
{
    struct batch *b = data;
    b->names[b->n] = *names;
    b->account_ms[b->n] = account_ms;
    return ++b->n == AT_ONCE;
}

/* `accounts` may have kept a deletion whose FollowsErase is lost. */
static void start_check_of_user(struct api_request *req, const struct follow_names *names,
                                int64_t account_ms)
{
    Weir__FollowsErase m = WEIR__FOLLOWS_ERASE__INIT;
    struct account_user user = {0};
    int rc = accounts_user(req->views, names->owner, &user);
    if (rc == WEIR_ENOTFOUND || (rc == 0 && user.created_ms > account_ms)) {
        m.account_ms = account_ms;
        api_start_submit(req, "follows", VIEW_LIFECYCLE, names->owner, &m.base, ACCEPT(NOT_FOUND));
    } else if (api_check(req, rc, "user")) {
        start_check(req, names->owner, names->other);
    }
}

static bool check_batch(struct api_request *req, const struct batch *b)
{
    for (size_t i = 0; i < b->n; i++) {
        if (b->sweep.side == FOLLOWS_OF_USER) {
            start_check_of_user(req, &b->names[i], b->account_ms[i]);
        } else {
            start_check(req, b->names[i].other, b->names[i].owner);
        }
    }
    return api_await(req, "records");
}

static void note_progress(struct api_request *req, struct batch *b)
{
    Weir__FollowsSweep m = WEIR__FOLLOWS_SWEEP__INIT;
    m.era = b->sweep.era;
    m.of_channel = b->sweep.side == FOLLOWS_OF_CHANNEL;
    if (b->n == AT_ONCE) {
        m.owner = b->names[b->n - 1].owner;
        m.other = b->names[b->n - 1].other;
    } else {
        m.done = m.of_channel;
        m.of_channel = true;
    }
    api_submit(req, "follows", VIEW_LIFECYCLE, req->name, &m.base, 0);
}

/* The catch-up comes after the read, so that no account of the batch is too new for this node. */
static void sweep_batch(struct api_request *req)
{
    struct batch b = {0};
    if (!api_check(req, find_place(req->views, req->name, &b.sweep), "follows") ||
        b.sweep.is_done) {
        return;
    }
    uint32_t partition = views_partition(req->views, VIEW_LIFECYCLE, req->name);
    int rc = follows_sweep_next(req->views, partition, &b.sweep, add_follow, &b);
    if (api_check(req, rc, "follows") && api_catch_up(req, VIEW_ACCOUNTS, NULL) &&
        check_batch(req, &b)) {
        note_progress(req, &b);
    }
}

/* After an error of the view, the job runs, fails and is repeated. */
static bool is_needed(struct api *api, const struct task *task)
{
    struct follows_sweep sweep;
    return task->stored.exists || find_place(api->node->views, task->channel, &sweep) != 0 ||
           !sweep.is_done;
}

/* The homes of the task's name have the partition. */
static int offer_sweep(struct views *views, struct task_queue *queue, uint32_t partition)
{
    char name[NAME_LEN_MAX + 1];
    unsigned number = 0;
    if (views_rules(views, VIEW_LIFECYCLE, partition) < FOLLOWS_RULES) {
        return WEIR_EUNAVAILABLE;
    }
    do {
        (void)snprintf(name, sizeof(name), "follows_%u", number++);
    } while (views_partition(views, VIEW_LIFECYCLE, name) != partition);
    return task_offer(queue, name, FOLLOWS_TASK_ID);
}

/* The queue repeats this until it succeeds. */
static int offer_sweeps(struct api *api, struct task_queue *queue)
{
    struct views *views = api->node->views;
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < views_partitions(views, VIEW_LIFECYCLE); i++) {
        if (!views_hold(views, VIEW_LIFECYCLE, i)) {
            continue;
        }
        if (!views_partition_caught_up(views, VIEW_LIFECYCLE, i)) {
            rc = WEIR_EUNAVAILABLE;
        } else if (follows_era(views, i) > 0) {
            rc = offer_sweep(views, queue, i);
        }
    }
    return rc;
}

const struct api_job job_sweep_follows = {
    .kind = TASK_SWEEP_FOLLOWS, .run = sweep_batch, .offer = offer_sweeps, .is_needed = is_needed};
