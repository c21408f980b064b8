/* The task of one broadcast: walks over the channel's followers and members. A routine sends,
 * while the task's own fiber writes the records, so that a slow log delays no notification.
 *
 * The record PrivateLive has the place of the walk, and the recipients before it that are still
 * open. It is written after every change, at most ten times a second. A node that continues for
 * another one therefore repeats only what that one sent since its last record; browsers and mail
 * programs show such a repetition once. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fiber/routine.h"
#include "base/logging.h"
#include "nodes/api/notify/members.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/notify/user.h"
#include "nodes/site/audience/right.h"
#include "views/follows/follows.h"

#define WALKS_MAX     256
#define OPEN_MAX      256 /* recipients in memory, and in the record */
#define SLICE_RECORDS 32
#define SLICE_MEMBERS 8
#define FOLLOWER_ROOM (2 * NOTIFY_DEVICES_MAX) /* parallel requests can exceed the limit */
#define SAVE_US       100000
#define BEAT_US       5000000 /* nodes of data format 2 take over after 20 s without a record */
#define UNCLAIMED_MS  20000
#define BY_NAME       UINT32_MAX /* as the partition of a place: all followers have one order */
#define LATE_MS       1800000    /* later, nobody is notified of a broadcast any more */

/* Pushes come before mails, which are slower. Until followers are indexed, the walk visits all
 * devices and all settings instead. Members come last, because a node before 0.5 ends a walk at
 * their passes. Stored: never renumber. */
enum walk_pass {
    PASS_ALL_DEVICES,
    PASS_ALL_SETTINGS,
    PASS_NONE,
    PASS_PUSHES,
    PASS_MAILS,
    PASS_MEMBER_PUSHES,
    PASS_MEMBER_MAILS,
    PASSES
};
static const enum walk_pass pass_after[PASSES] = {
    [PASS_ALL_DEVICES] = PASS_ALL_SETTINGS,
    [PASS_ALL_SETTINGS] = PASS_NONE,
    [PASS_PUSHES] = PASS_MAILS,
    [PASS_MAILS] = PASS_MEMBER_PUSHES,
    [PASS_MEMBER_PUSHES] = PASS_MEMBER_MAILS,
    [PASS_MEMBER_MAILS] = PASS_NONE,
};

enum recipient_state { RECIPIENT_FREE, RECIPIENT_NEW, RECIPIENT_SENDING, RECIPIENT_FAILED };
struct recipient {
    struct walk *walk;
    enum recipient_state state;
    char name[PRIVATE_NAME_MAX + 1];
    struct transfer *transfer;
    uint32_t wait_s;
};

struct walk {
    struct task *task;
    struct fiber *writer;
    struct routine sender;
    enum walk_pass pass;
    struct private_place place;
    struct recipient open[OPEN_MAX];
    unsigned n_open, n_sent, n_postponed;
    uint64_t beat, saved_ns;
    bool has_changed, is_writing, is_complete;
};

/* --- Recipients --- */

/* False: there is no room now. */
static bool open_recipient(struct walk *w, const char *name)
{
    for (struct recipient *r = w->open; r < w->open + OPEN_MAX; r++) {
        if (r->state == RECIPIENT_FREE) {
            *r = (struct recipient){.walk = w, .state = RECIPIENT_NEW};
            (void)snprintf(r->name, sizeof(r->name), "%s", name);
            w->n_open++;
            w->has_changed = true;
            return true;
        }
    }
    return false;
}

static void close_recipient(struct walk *w, struct recipient *r)
{
    r->state = RECIPIENT_FREE;
    w->n_open--;
    w->has_changed = true;
}

static struct recipient *find_recipient(struct walk *w, enum recipient_state state)
{
    for (struct recipient *r = w->open; r < w->open + OPEN_MAX; r++) {
        if (r->state == state) {
            return r;
        }
    }
    return NULL;
}

static void on_sent(struct transfer *transfer)
{
    struct recipient *r = transfer->data;
    struct walk *w = r->walk;
    enum delivery delivery = notify_sent(w->task->owner, r->name, transfer);
    r->transfer = NULL;
    r->wait_s = transfer->retry_after_s;
    w->n_sent += delivery == DELIVERY_SENT;
    if (delivery == DELIVERY_LATER) {
        r->state = RECIPIENT_FAILED;
    } else {
        close_recipient(w, r);
    }
    routine_start(&w->sender, 0);
}

static void send_to(struct walk *w, const struct lifecycle_channel *live, struct recipient *r)
{
    int rc = notify_send(w->task->owner, live, r->name, on_sent, r, &r->transfer);
    if (rc == WEIR_ENOTFOUND) {
        close_recipient(w, r);
    } else {
        r->state = rc == 0 ? RECIPIENT_SENDING : RECIPIENT_FAILED;
    }
}

static void cancel_transfers(struct walk *w)
{
    for (struct recipient *r = w->open; r < w->open + OPEN_MAX; r++) {
        transfer_cancel(r->transfer);
        r->transfer = NULL;
    }
}

static int visit(void *data, const Weir__PrivateRecord *record)
{
    struct walk *w = data;
    const struct task *t = w->task;
    struct notify_settings wants;
    char user[NAME_LEN_MAX + 1];
    int64_t since_ms = 0;
    bool is_device = record->body_case == PRIVATE_BODY(DEVICE);
    if (notify_split(record->name, user)[0] == '\0' && is_device) {
        return 0; /* it names the user of a browser */
    }
    int rc = follows_since(t->node->views, FOLLOWS_OF_CHANNEL, t->channel, user, &since_ms);
    if (rc == 0) {
        rc = notify_settings(t->node->views, user, &wants);
    }
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    bool wanted = is_device ? wants.push : wants.mail;
    return wanted && watch_lists_live(t->node, t->channel, user) &&
           !open_recipient(w, record->name);
}

static int open_device(void *walk, const Weir__PrivateRecord *record)
{
    (void)open_recipient(walk, record->name);
    return 0;
}

static int visit_user(void *data, const char *user)
{
    struct walk *w = data;
    const struct task *t = w->task;
    struct notify_settings wants;
    if (w->n_open + FOLLOWER_ROOM > OPEN_MAX) {
        return 1;
    }
    if (!watch_lists_live(t->node, t->channel, user)) {
        return 0;
    }
    int rc = notify_settings(t->node->views, user, &wants);
    bool is_push = w->pass == PASS_PUSHES || w->pass == PASS_MEMBER_PUSHES;
    if (rc == 0 && is_push && wants.push) {
        return private_each_of(t->node->views, PRIVATE_BODY(DEVICE), user, open_device, w);
    }
    if (rc == 0 && !is_push && wants.mail) {
        (void)open_recipient(w, user);
    }
    return rc;
}

static int visit_by_name(void *walk, const char *user, int64_t since_ms)
{
    (void)since_ms;
    return visit_user(walk, user);
}

/* An older node may continue the walk, and it goes by the partitions of `accounts`. Once there is
 * no such node, a pass that has begun in another order than by name starts again. */
static int visit_followers(struct walk *w, struct user_place *place)
{
    const struct task *t = w->task;
    struct views *views = t->node->views;
    if (place->partition != BY_NAME && !follows_are_divided(views, t->channel)) {
        return accounts_followers_slice(views, t->channel, place, SLICE_RECORDS, visit_user, w);
    }
    if (place->partition != BY_NAME && views_partitions(views, VIEW_ACCOUNTS) > 1) {
        place->user[0] = '\0';
    }
    place->partition = BY_NAME;
    return follows_slice(views, FOLLOWS_OF_CHANNEL, t->channel, place->user, SLICE_RECORDS,
                         visit_by_name, w);
}

/* Results as private_slice. */
static int visit_slice(struct walk *w)
{
    const struct task *t = w->task;
    struct views *views = t->node->views;
    if (w->pass == PASS_ALL_DEVICES) {
        return private_slice(views, PRIVATE_BODY(DEVICE), &w->place, SLICE_RECORDS, visit, w);
    }
    if (w->pass == PASS_ALL_SETTINGS) {
        return private_slice(views, PRIVATE_BODY(NOTIFY), &w->place, SLICE_RECORDS, visit, w);
    }
    if (w->pass == PASS_MEMBER_PUSHES || w->pass == PASS_MEMBER_MAILS) {
        return notify_members_slice(t->node, t->channel, w->place.name, SLICE_MEMBERS, visit_user,
                                    w);
    }
    struct user_place place = {.partition = w->place.partition};
    memcpy(place.user, w->place.name, NAME_LEN_MAX);
    int rc = visit_followers(w, &place);
    w->place.partition = place.partition;
    memcpy(w->place.name, place.user, sizeof(place.user));
    return rc;
}

/* False: it has to wait. */
static bool advance(struct walk *w)
{
    const struct task *t = w->task;
    const struct lifecycle_channel *live = notifier_broadcast(t->node->views, t->channel, t->id);
    if (live == NULL || !task_holds_lease(t)) {
        return false;
    }
    struct recipient *next = find_recipient(w, RECIPIENT_NEW);
    if (next != NULL) {
        send_to(w, live, next);
        return true;
    }
    if (w->pass == PASS_NONE || w->n_open + FOLLOWER_ROOM > OPEN_MAX) {
        return false;
    }
    int rc = visit_slice(w);
    if (rc == 0) {
        w->pass = pass_after[w->pass];
        w->place = (struct private_place){0};
    }
    return rc >= 0;
}

/* After each advance, the writer looks whether a record is due. */
static void send_while_possible(void *walk)
{
    struct walk *w = walk;
    bool has_advanced = false;
    do {
        if (fiber_was_cancelled(w->writer)) { /* it still waits for a record */
            cancel_transfers(w);
            return;
        }
        has_advanced = advance(w);
        if (!w->is_writing) {
            fiber_wake(w->writer);
        }
    } while (has_advanced && fiber_sleep(0) == 0);
    routine_start(&w->sender, SAVE_US);
}

/* --- Records --- */

static int save(struct walk *w)
{
    struct task *t = w->task;
    char *names[OPEN_MAX];
    Weir__PrivateLive m = WEIR__PRIVATE_LIVE__INIT;
    for (struct recipient *r = w->open; r < w->open + OPEN_MAX; r++) {
        if (r->state != RECIPIENT_FREE) {
            names[m.n_open++] = r->name;
        }
    }
    m.open = names;
    m.broadcast = t->id;
    m.sender = t->node->self->id;
    m.beat = ++w->beat;
    m.done = w->is_complete = w->pass == PASS_NONE && w->n_open == 0;
    m.kind = w->pass;
    m.partition = w->place.partition;
    m.after = w->place.name;
    w->saved_ns = env_now_ns(t->node->env);
    w->has_changed = false;
    w->is_writing = true;
    const int rc = task_write(t, VIEW_PRIVATE, t->channel, &m.base);
    w->is_writing = false;
    routine_start(&w->sender, 0);
    return rc;
}

static int postpone(struct walk *w, struct recipient *failed)
{
    if (w->task->epoch == 0) { /* older nodes run, and the log takes no tasks */
        close_recipient(w, failed);
        return 0;
    }
    w->is_writing = true;
    const int rc = notify_again(w->task, failed->name, failed->wait_s);
    w->is_writing = false;
    if (rc != 0) {
        return rc;
    }
    close_recipient(w, failed);
    w->n_postponed++;
    routine_start(&w->sender, 0);
    return 0;
}

static int write_if_due(struct walk *w)
{
    const uint64_t since_us = (env_now_ns(w->task->node->env) - w->saved_ns) / 1000;
    if ((w->pass == PASS_NONE && w->n_open == 0) ||
        since_us > (w->has_changed ? SAVE_US : BEAT_US)) {
        return save(w);
    }
    struct recipient *failed = find_recipient(w, RECIPIENT_FAILED);
    return failed != NULL ? postpone(w, failed) : 0;
}

static int write_until_complete(struct walk *w)
{
    const struct task *t = w->task;
    while (!w->is_complete) {
        int rc = fiber_sleep(BEAT_US); /* the sender ends it early */
        if (rc != 0 || notifier_broadcast(t->node->views, t->channel, t->id) == NULL) {
            return rc;
        }
        rc = task_holds_lease(t) ? write_if_due(w) : 0;
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* --- The task --- */

/* What an earlier holder has left; NULL: nothing. The caller frees it. */
static Weir__PrivateRecord *saved_record(const struct task *t)
{
    Weir__PrivateRecord *r = NULL;
    if (private_get(t->node->views, PRIVATE_BODY(LIVE), t->channel, &r) == 0 &&
        r->live->broadcast != t->id) {
        weir__private_record__free_unpacked(r, NULL);
        return NULL;
    }
    return r;
}

static bool is_wanted(const struct task *t)
{
    const struct lifecycle_channel *live = notifier_broadcast(t->node->views, t->channel, t->id);
    if (t->stored.exists) {
        return true;
    }
    if (live == NULL || env_wall_ms(t->node->env) - live->broadcast.since_ms > LATE_MS) {
        return false;
    }
    Weir__PrivateRecord *r = saved_record(t);
    bool done = r != NULL && r->live->done;
    weir__private_record__free_unpacked(r, NULL);
    return !done;
}

static void load_saved(struct walk *w)
{
    const struct task *t = w->task;
    Weir__PrivateRecord *r = saved_record(t);
    w->pass = accounts_followers_indexed(t->node->views) ? PASS_PUSHES : PASS_ALL_DEVICES;
    if (r != NULL) {
        w->is_complete = r->live->done;
        w->beat = r->live->beat;
        w->pass = r->live->kind < PASSES ? (enum walk_pass)r->live->kind : PASS_NONE;
        w->place.partition = r->live->partition;
        (void)snprintf(w->place.name, sizeof(w->place.name), "%s", r->live->after);
        for (size_t i = 0; i < r->live->n_open; i++) {
            (void)open_recipient(w, r->live->open[i]);
        }
    }
    weir__private_record__free_unpacked(r, NULL);
}

static int notify_all(struct walk *w)
{
    const struct task *t = w->task;
    int rc = routine_init(t->node->env, &w->sender, "notifications", send_while_possible, w);
    if (rc != 0) {
        return rc;
    }
    log_info("notifying", "channel=%s broadcast=%016" PRIx64, t->channel, t->id);
    routine_start(&w->sender, 0);
    rc = write_until_complete(w);
    routine_close(&w->sender, NULL, NULL);
    cancel_transfers(w);
    log_info("notified", "channel=%s broadcast=%016" PRIx64 " sent=%u postponed=%u end=%s",
             t->channel, t->id, w->n_sent, w->n_postponed, w->is_complete ? "complete" : "early");
    return rc;
}

static int run(struct task *t)
{
    char key[PRIVATE_KEY_MAX];
    private_key(PRIVATE_BODY(LIVE), t->channel, key);
    int rc = task_catch_up(t, VIEW_PRIVATE, key);
    if (rc != 0) {
        return rc;
    }
    struct walk *w = calloc(1, sizeof(*w));
    if (w == NULL) {
        return WEIR_ENOMEM;
    }
    w->task = t;
    w->writer = fiber_current();
    load_saved(w);
    rc = w->is_complete ? 0 : notify_all(w);
    free(w);
    return rc;
}

static int load(void *owner)
{
    const struct notifier *n = owner;
    return lifecycle_live_each(n->api->node->views, notify_offer_live, owner);
}

const struct task_work notify_walk_work = {.kind = TASK_NOTIFY,
                                           .running_max = WALKS_MAX,
                                           .unclaimed_ms = UNCLAIMED_MS,
                                           .writes_outside = true,
                                           .load = load,
                                           .wanted = is_wanted,
                                           .run = run};
