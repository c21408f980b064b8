#include "nodes/maintenance/eraser.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/fiber/routine.h"
#include "base/system/period.h"
#include "nodes/runtime/await.h"
#include "nodes/site/site_limits.h"
#include "proto/chat.pb-c.h"
#include "proto/messages.h"
#include "views/accounts/standing.h"
#include "views/chat/erasure.h"
#include "views/chat/replay.h"
#include "views/erasure/age.h"
#include "views/erasure/erasure.h"
#include "views/lifecycle/tables.h"
#include "views/lifecycle/task.h"
#include "views/migrate.h"
#include "views/recording/tables.h"
#include "views/rules.h"
#include "views/schema/entry.h"
#include "views/text.h"
#include "views/upload/tables.h"

#define POLL_US          1000000u
#define PAUSE_US         20000u /* between records: the loops of all nodes have other work */
#define RANK_MS          2000
#define FIRST_MS         60000 /* from the start to the first round */
#define ROUND_MS         3600000
#define RESTS            20      /* times as long as the last round has worked */
#define SWEEP_TASK       1       /* the ids of other erasures of a channel are times */
#define REPLAY_AGE_MS    3600000 /* newer chat stays, even without a broadcast */
#define DAY_MS           INT64_C(86400000)
#define EXPIRY_BYTES_MAX ((size_t)AGE_ENTRIES_MAX * 2 * FOLD_KEY_MAX)

struct eraser {
    struct node *node;
    struct routine routine;
    int64_t age_ms;
    /* Of the last round */
    bool had_round;
    bool was_indexed; /* at its start */
    uint64_t rest_began_ns;
    uint64_t busy_ns, busy_since_ns;
};

/* --- Expiry of deleted text --- */

static uint64_t until_next_poll_us(const struct eraser *e)
{
    return period_left_us(env_now_ns(e->node->env), POLL_US);
}

static uint64_t pause_us(bool has_succeeded)
{
    return has_succeeded ? PAUSE_US : POLL_US;
}

static bool submit(const struct eraser *e, enum view_topic topic, const char *name,
                   const ProtobufCMessage *body)
{
    enum verdict verdict = VERDICT_OK;
    return await_submit(e->node->views, topic, name, body, &verdict) == 0 && verdict == VERDICT_OK;
}

static bool is_expiry_due(const struct eraser *e, uint32_t partition)
{
    const uint32_t rank = node_rank_in(e->node, VIEW_CHAT, partition, 0);
    if (rank == NODE_RANK_NEVER) {
        return false;
    }
    const int64_t now_ms = env_wall_ms(e->node->env) - (int64_t)rank * RANK_MS;
    int64_t due_ms = 0;
    /* One record then has the deletions of a whole second. */
    return chat_expiry_due(e->node->views, partition, e->age_ms, &due_ms) == 0 &&
           due_ms + 1000 <= now_ms;
}

static bool find_due_expiry(const struct eraser *e, uint32_t *ret_partition)
{
    for (uint32_t i = 0; i < views_partitions(e->node->views, VIEW_CHAT); i++) {
        if (is_expiry_due(e, i)) {
            *ret_partition = i;
            return true;
        }
    }
    return false;
}

static bool expire(const struct eraser *e, uint32_t partition)
{
    Weir__ChatExpire m = WEIR__CHAT_EXPIRE__INIT;
    char room[NAME_LEN_MAX + 1];
    unsigned n = 0;
    do {
        (void)snprintf(room, sizeof(room), "expiry_%u", n++);
    } while (chat_partition(e->node->views, room) != partition);
    m.age_ms = e->age_ms;
    return submit(e, VIEW_CHAT, room, &m.base);
}

static void update_retention(struct eraser *e)
{
    const uint32_t short_ms = site_limits(e->node).chat_retain_ms;
    e->age_ms = short_ms != 0 ? short_ms : CHAT_DELETED_MS;
    views_set_retention(e->node->views, e->age_ms);
}

/* 0: the views are ready, and no expiry is due. */
static int expire_all(struct eraser *e)
{
    for (;;) {
        uint64_t us = until_next_poll_us(e);
        if (views_ready(e->node->views)) {
            uint32_t partition = 0;
            update_retention(e);
            if (!find_due_expiry(e, &partition)) {
                return 0;
            }
            us = pause_us(expire(e, partition));
        }
        const int rc = fiber_sleep(us);
        if (rc != 0) {
            return rc;
        }
    }
}

/* --- Waits of the round --- */

/* Before each wait. */
static void count_busy_time(struct eraser *e)
{
    e->busy_ns += env_now_ns(e->node->env) - e->busy_since_ns;
}

/* A round can be long, so expiries are written in its pauses. */
static int pause_round(struct eraser *e, uint64_t us)
{
    int rc = fiber_sleep(us);
    if (rc != 0) {
        return rc;
    }
    rc = expire_all(e);
    e->busy_since_ns = env_now_ns(e->node->env);
    return rc;
}

static int pace_round(struct eraser *e)
{
    if (fiber_has_time()) {
        return fiber_pace();
    }
    count_busy_time(e);
    return pause_round(e, 0);
}

/* An operation of the views. It can't be interrupted. */
struct request {
    const struct eraser *eraser;
    struct fiber *fiber;
    bool has_succeeded;
};

static void end_request(void *data, int status)
{
    struct request *r = data;
    r->has_succeeded = status == 0;
    fiber_end_operation(r->fiber);
}

static bool serves(void *data, enum view_topic topic, uint32_t partition)
{
    const struct eraser *e = data;
    return node_serves(e->node, topic, partition);
}

/* --- Deleted users and closed channels. After a failure, one is left to the next round --- */

static int stop_at_first(void *data, const struct stored_key *kv)
{
    (void)data;
    (void)kv;
    return 1;
}

static bool has_leftovers(struct views *views, const char *channel)
{
    const struct view_table *const tables[] = {&upload_states, &broadcast_order, &clip_order};
    uint32_t partition = views_partition(views, VIEW_LIFECYCLE, channel);
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        const struct view_range range = {.prefix = KEY(*tables[i], channel)};
        if (views_scan_range(views, VIEW_LIFECYCLE, partition, range, stop_at_first, NULL) > 0) {
            return true;
        }
    }
    return chat_room_needs_erasure(views, channel) > 0;
}

/* The role `api` runs the task, and checks again that the channel is closed. */
static int request_sweep(struct eraser *e, const char *channel)
{
    Weir__TaskStep m = WEIR__TASK_STEP__INIT;
    if (!node_serves_channel(e->node, channel) || !has_leftovers(e->node->views, channel)) {
        return 0;
    }
    m.broadcast_id = SWEEP_TASK;
    m.kind = TASK_ERASE_CHANNEL;
    m.step = TASK_REQUEST;
    count_busy_time(e);
    return pause_round(e, pause_us(submit(e, VIEW_LIFECYCLE, channel, &m.base)));
}

static bool is_served(void *data, enum view_topic topic, uint32_t partition)
{
    const struct request *r = data;
    return node_serves(r->eraser->node, topic, partition);
}

enum erased { ERASED_NOTHING, ERASED_SOME, ERASING_FAILED };

/* Accounts that were deleted before 0.3 keep their messages. */
static enum erased erase_some(struct eraser *e, enum owner_kind kind, const char *name)
{
    struct views *views = e->node->views;
    struct request r = {.eraser = e, .fiber = fiber_current()};
    const bool with_messages = kind == OWNER_USER && accounts_hides_author(views, name, 0);
    struct erasure_step step = {.views = views,
                                .kind = kind,
                                .with_messages = with_messages,
                                .data = &r,
                                .covers = is_served,
                                .done = end_request};
    text_copy(step.name, sizeof(step.name), name);
    if (fiber_begin_operation(r.fiber) != 0) {
        return ERASING_FAILED;
    }
    if (erasure_step_start(&step) != 0) {
        fiber_end_operation(r.fiber);
        return ERASED_NOTHING;
    }
    count_busy_time(e);
    fiber_await("record");
    return r.has_succeeded ? ERASED_SOME : ERASING_FAILED;
}

static int visit_owner(struct eraser *e, enum owner_kind kind, const char *name)
{
    for (;;) {
        const enum erased erased = erase_some(e, kind, name);
        if (erased == ERASED_NOTHING) {
            return kind == OWNER_CHANNEL ? request_sweep(e, name) : 0;
        }
        const int rc = pause_round(e, pause_us(erased == ERASED_SOME));
        if (rc != 0 || erased == ERASING_FAILED) {
            return rc;
        }
    }
}

static int visit_users(struct eraser *e)
{
    struct views *views = e->node->views;
    struct user_place place = {0};
    while (accounts_next_deleted(views, &place) == 0) {
        const bool is_closed = accounts_user_state(views, place.user) == ACCOUNT_CLOSED;
        int rc = is_closed ? visit_owner(e, OWNER_USER, place.user) : 0;
        if (rc != 0) {
            return rc;
        }
        rc = pace_round(e);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

struct found_channel {
    char name[NAME_LEN_MAX + 1];
    bool is_closed;
};

static int take_channel(void *data, const struct account_channel *channel)
{
    struct found_channel *found = data;
    text_copy(found->name, sizeof(found->name), channel->name);
    found->is_closed = channel->closed;
    return 1;
}

static int visit_channels(struct eraser *e)
{
    struct found_channel last = {0}, next = {0};
    while (accounts_channels_after(e->node->views, last.name, take_channel, &next) > 0) {
        int rc = next.is_closed ? visit_owner(e, OWNER_CHANNEL, next.name) : 0;
        if (rc != 0) {
            return rc;
        }
        rc = pace_round(e);
        if (rc != 0) {
            return rc;
        }
        last = next;
    }
    return 0;
}

/* --- Replays. After a failure, a room is left to the next round --- */

/* A view that lags may lack a recording. */
static bool catch_up(struct eraser *e, const char *room)
{
    struct views *views = e->node->views;
    count_busy_time(e);
    return await_catch_up(views, VIEW_LIFECYCLE, views_partition(views, VIEW_LIFECYCLE, room)) == 0;
}

static bool drop_replay(struct eraser *e, const char *room, struct chat_span span)
{
    Weir__ChatDropReplay m = WEIR__CHAT_DROP_REPLAY__INIT;
    m.from_ms = span.from_ms;
    m.to_ms = span.to_ms;
    count_busy_time(e);
    return submit(e, VIEW_CHAT, room, &m.base);
}

static int visit_room(struct eraser *e, const char *room)
{
    struct views *views = e->node->views;
    struct chat_span unused = {0};               /* confirmed after a catch-up; empty: none */
    bool has_caught_up = false;                  /* each span needs that again */
    while (node_serves_channel(e->node, room)) { /* or its recordings are unknown here */
        const int64_t before_ms = env_wall_ms(e->node->env) - REPLAY_AGE_MS;
        struct chat_span span = unused;
        const bool has_rest = span.to_ms != 0 && chat_replay_within(views, room, &span) == 0;
        if (!has_rest && chat_replay_unused(views, room, before_ms, &span) != 0) {
            return 0;
        }
        bool has_succeeded = false;
        if (has_rest || has_caught_up) {
            has_caught_up = has_caught_up && has_rest;
            unused = span;
            has_succeeded = drop_replay(e, room, span);
        } else {
            has_succeeded = has_caught_up = catch_up(e, room);
        }
        const int rc = pause_round(e, pause_us(has_succeeded));
        if (rc != 0 || !has_succeeded) {
            return rc;
        }
    }
    return 0;
}

static int visit_rooms(struct eraser *e)
{
    struct views *views = e->node->views;
    for (uint32_t i = 0; i < views_partitions(views, VIEW_CHAT); i++) {
        char room[NAME_LEN_MAX + 1] = "";
        while (node_serves(e->node, VIEW_CHAT, i) && chat_replay_next_room(views, i, room) == 0) {
            int rc = visit_room(e, room);
            if (rc != 0) {
                return rc;
            }
            rc = pace_round(e);
            if (rc != 0) {
                return rc;
            }
        }
    }
    return 0;
}

/* --- Entries with an age --- */

static void on_submitted(struct view_submit *submission, int status, enum verdict verdict)
{
    struct request *r = submission->data;
    r->has_succeeded = status == 0 && verdict == VERDICT_OK;
    fiber_end_operation(r->fiber);
}

static bool submit_aged(struct eraser *e, const struct age_walk *walk, const struct bytes *record)
{
    struct request r = {.fiber = fiber_current()};
    struct view_submit submission = {.data = &r};
    count_busy_time(e);
    if (bytes_error(record) != 0 || fiber_begin_operation(r.fiber) != 0) {
        return false;
    }
    if (views_submit_rules(e->node->views, walk->topic, walk->partition, record->data, record->len,
                           &submission, on_submitted) != 0) {
        fiber_end_operation(r.fiber);
    }
    fiber_await("record");
    return r.has_succeeded;
}

/* 1: the walk is complete. */
static int continue_walk(struct eraser *e, struct age_walk *walk, struct bytes *record)
{
    if (!views_current(e->node->views)) { /* it may lack a new webhook, or a name's new owner */
        count_busy_time(e);
        return pause_round(e, until_next_poll_us(e));
    }
    if (age_walk_step(walk, env_wall_ms(e->node->env), record) != 0) {
        return 1;
    }
    if (record->len == 0) {
        return pace_round(e);
    }
    return pause_round(e, pause_us(submit_aged(e, walk, record)));
}

static void visit_ages(struct eraser *e)
{
    struct age_walk walk = {
        .views = e->node->views,
        .site = {.retention_ms = e->age_ms,
                 .history_ms = e->node->config->accounts_watch_history_days * DAY_MS},
        .data = e,
        .covers = serves};
    int rc = 0;
    while (rc == 0) {
        struct bytes record;
        bytes_init(&record, EXPIRY_BYTES_MAX);
        rc = continue_walk(e, &walk, &record);
        bytes_close(&record);
    }
}

/* --- The round --- */

/* In the first partition that this node serves. */
static uint32_t rank_for_rounds(const struct eraser *e)
{
    uint32_t rank = NODE_RANK_NEVER;
    uint32_t n = views_partitions(e->node->views, VIEW_CHAT);
    for (uint32_t i = 0; i < n && rank == NODE_RANK_NEVER; i++) {
        rank = node_rank_in(e->node, VIEW_CHAT, i, 0);
    }
    return rank;
}

static bool round_is_due(const struct eraser *e)
{
    uint32_t rank = rank_for_rounds(e);
    if (rank == NODE_RANK_NEVER) {
        return false;
    }
    bool is_first = !e->had_round || (!e->was_indexed && erasure_is_indexed(e->node->views));
    int64_t rest_ms = MIN(is_first ? FIRST_MS : ROUND_MS, e->age_ms);
    uint64_t rest_ns = (uint64_t)(rest_ms + (int64_t)rank * RANK_MS) * 1000000;
    return env_now_ns(e->node->env) - e->rest_began_ns >= MAX(rest_ns, RESTS * e->busy_ns) &&
           views_migrated(e->node->views, VIEW_CHAT, CHAT_ERASURE_RULES);
}

static void visit_all(struct eraser *e)
{
    if (visit_users(e) != 0) {
        return;
    }
    if (e->was_indexed && visit_channels(e) != 0) {
        return;
    }
    if (visit_rooms(e) != 0) {
        return;
    }
    visit_ages(e);
}

static void run_round(struct eraser *e)
{
    e->had_round = true;
    e->was_indexed = erasure_is_indexed(e->node->views);
    e->busy_ns = 0;
    e->busy_since_ns = env_now_ns(e->node->env);
    visit_all(e);
    count_busy_time(e);
    e->rest_began_ns = env_now_ns(e->node->env);
}

/* --- The service --- */

static void run(void *data)
{
    struct eraser *e = data;
    if (expire_all(e) == 0 && round_is_due(e)) {
        run_round(e);
    }
    routine_start(&e->routine, until_next_poll_us(e));
}

int eraser_start(struct node *node, void **ret_state, struct error *err)
{
    struct eraser *e = calloc(1, sizeof(*e));
    if (e == NULL || routine_init(node->env, &e->routine, "eraser", run, e) != 0) {
        free(e);
        return error_set(err, WEIR_ENOMEM, "erasure of chat: out of memory");
    }
    e->node = node;
    e->rest_began_ns = env_now_ns(node->env);
    routine_start(&e->routine, POLL_US);
    *ret_state = e;
    return 0;
}

/* A record that is under way must not delay the stop. Closing the views ends it. */
void eraser_stop(void *state)
{
    struct eraser *e = state;
    routine_close(&e->routine, free, e);
}
