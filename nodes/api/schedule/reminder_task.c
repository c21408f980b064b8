/* The task of one reminder. It sends to all of the user's devices and to the mailbox at once, and
 * then stores who is served. So a failing service gets another try, and the others no second
 * message. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/notify/notifier.h"
#include "nodes/api/notify/user.h"
#include "nodes/api/schedule/reminders.h"
#include "nodes/runtime/await.h"
#include "proto/calls/api.pb-c.h"

#define AT_ONCE        64
#define RECIPIENTS_MAX (2 * NOTIFY_DEVICES_MAX)
#define CHECK_US       100000
#define WAIT_MIN_S     5u
#define WAIT_MAX_S     600u
#define REFUSED_MS     60000 /* the user may still subscribe */

struct recipient {
    struct sending *sending;
    char device[NOTIFY_ID_SIZE]; /* "": the mailbox */
    struct transfer *transfer;
    bool is_served;
};

struct sending {
    struct task *task;
    struct fiber *fiber;
    const struct reminder_plan *plan;
    struct recipient recipients[RECIPIENTS_MAX];
    unsigned n_recipients, n_open;
    uint32_t wait_s; /* that a service has asked for */
};

static struct api *api_of(const struct task *t)
{
    return ((const struct reminders *)t->owner)->api;
}

/* --- Sending --- */

static void on_sent(struct transfer *transfer)
{
    struct recipient *r = transfer->data;
    struct sending *s = r->sending;
    char name[PRIVATE_NAME_MAX + 1];
    (void)snprintf(name, sizeof(name), "%s%s%s", s->task->channel, r->device[0] != '\0' ? "." : "",
                   r->device);
    r->transfer = NULL;
    r->is_served = notify_sent(api_of(s->task)->notifier, name, transfer) != DELIVERY_LATER;
    s->wait_s = MAX(s->wait_s, transfer->retry_after_s);
    if (--s->n_open == 0) {
        fiber_wake(s->fiber);
    }
}

static int start_transfer(struct sending *s, struct recipient *r)
{
    struct transfer *transfer = NULL;
    int rc = reminder_transfer(api_of(s->task), s->plan, s->task->channel, r->device, &transfer);
    if (rc != 0) {
        return rc;
    }
    rc = transfer_start(transfer, on_sent);
    if (rc != 0) {
        return rc;
    }
    transfer->data = r;
    r->transfer = transfer;
    s->n_open++;
    return 0;
}

static void add_recipient(struct sending *s, const char *device)
{
    if (s->n_recipients < RECIPIENTS_MAX) {
        struct recipient *r = &s->recipients[s->n_recipients++];
        r->sending = s;
        (void)snprintf(r->device, sizeof(r->device), "%s", device);
    }
}

static int add_device(void *sending, const Weir__PrivateRecord *record)
{
    char user[NAME_LEN_MAX + 1];
    add_recipient(sending, notify_split(record->name, user));
    return 0;
}

static bool was_served(const Weir__PrivateReminded *earlier, int64_t start_ms, const char *device)
{
    for (size_t i = 0; earlier->start_ms == start_ms && i < earlier->n_served; i++) {
        if (strcmp(earlier->served[i], device) == 0) {
            return true;
        }
    }
    return false;
}

static void start_transfers(struct sending *s, const char *name)
{
    Weir__PrivateRecord *earlier = NULL;
    (void)private_get(s->task->node->views, PRIVATE_BODY(REMINDED), name, &earlier);
    for (unsigned i = 0; i < s->n_recipients; i++) {
        struct recipient *r = &s->recipients[i];
        r->is_served =
            earlier != NULL && was_served(earlier->reminded, s->plan->start_ms, r->device);
        if (!r->is_served) {
            r->is_served = start_transfer(s, r) == WEIR_ENOTFOUND;
        }
    }
    weir__private_record__free_unpacked(earlier, NULL);
}

static bool is_still_planned(const struct sending *s)
{
    struct reminder_plan now;
    reminder_plan(api_of(s->task), s->task->channel, s->task->id, &now);
    return now.action == REMINDER_SEND && now.start_ms == s->plan->start_ms;
}

/* A transfer may wait in its lane, and must not begin after the event's deletion. So this returns 0
 * with open transfers if the plan has changed. */
static int await_transfers(const struct sending *s)
{
    while (s->n_open > 0) {
        const int rc = fiber_sleep(CHECK_US);
        if (rc != 0 || !is_still_planned(s)) {
            return rc;
        }
    }
    return 0;
}

/* WEIR_EUNAVAILABLE: a recipient needs another try. */
static int save(struct sending *s, const char *name)
{
    char *served[RECIPIENTS_MAX];
    Weir__PrivateReminded m = WEIR__PRIVATE_REMINDED__INIT;
    for (unsigned i = 0; i < s->n_recipients; i++) {
        if (s->recipients[i].is_served) {
            served[m.n_served++] = s->recipients[i].device;
        }
    }
    const bool is_done = m.n_served == s->n_recipients;
    m.start_ms = s->plan->start_ms;
    m.done = is_done;
    m.served = served;
    m.n_served = is_done ? 0 : m.n_served;
    const int rc = task_write(s->task, VIEW_PRIVATE, name, &m.base);
    if (rc != 0) {
        return rc;
    }
    s->task->wait_ms = 1000 * MAX(WAIT_MIN_S, MIN(s->wait_s, WAIT_MAX_S));
    return is_done ? 0 : WEIR_EUNAVAILABLE;
}

static int send_all(struct task *t, const char *name, const struct reminder_plan *plan)
{
    struct sending s = {.task = t, .fiber = fiber_current(), .plan = plan};
    add_recipient(&s, "");
    int rc = private_each_of(t->node->views, PRIVATE_BODY(DEVICE), t->channel, add_device, &s);
    if (rc != 0) {
        return rc;
    }
    start_transfers(&s, name);
    rc = await_transfers(&s);
    for (unsigned i = 0; i < s.n_recipients; i++) {
        transfer_cancel(s.recipients[i].transfer);
    }
    if (rc != 0 || s.n_open > 0) {
        return rc;
    }
    return save(&s, name);
}

/* --- Asking a home of the channel --- */

struct home_answer {
    bool has_arrived, is_admitted, knows_events;
};

static void take_answer(void *ret_answer, int rc, const void *message)
{
    const Weir__WatchRightReply *reply = message;
    if (rc == 0) {
        *(struct home_answer *)ret_answer =
            (struct home_answer){.has_arrived = true,
                                 .is_admitted = reply->is_admitted,
                                 .knows_events = reply->knows_events};
    }
}

/* The event may have got another audience while the home was asked. */
static bool is_admitted(const struct node *node, const struct home_answer *answer,
                        const struct reminder_plan *asked, const struct reminder_plan *now)
{
    return answer->is_admitted && now->event.changes == asked->event.changes &&
           (answer->knows_events || reminder_is_for_channel(node, now));
}

static int send_if_admitted(struct task *t, const char *name, struct reminder_plan *plan)
{
    struct home_answer answer = {0};
    Weir__WatchRightRequest request = WEIR__WATCH_RIGHT_REQUEST__INIT;
    request.channel = plan->event.channel;
    request.user = t->channel;
    request.n_periods_ms = plan->periods.n;
    request.periods_ms = plan->periods.at_ms;
    const int rc = await_call(t->node, NULL, &request.base, take_answer, &answer);
    if (rc != 0) {
        return rc;
    }
    struct reminder_plan now;
    reminder_plan(api_of(t), t->channel, t->id, &now);
    if (now.action != REMINDER_SEND) {
        return 0;
    }
    if (!is_admitted(t->node, &answer, plan, &now)) {
        t->wait_ms = answer.has_arrived ? REFUSED_MS : 0;
        return WEIR_EUNAVAILABLE;
    }
    return send_all(t, name, &now);
}

/* --- Erasing --- */

/* One record at a time: the task is wanted again while the other one is left. A reminder that is
 * cancelled already is not erased again, because the user may just be asking for a new one. */
static int erase(struct task *t, const char *name)
{
    Weir__PrivateRecord *asked = NULL;
    union record_body empty;
    int rc = private_get(t->node->views, PRIVATE_BODY(REMINDER), name, &asked);
    weir__private_record__free_unpacked(asked, NULL);
    Weir__PrivateRecord__BodyCase kind = rc == 0 ? PRIVATE_BODY(REMINDER) : PRIVATE_BODY(REMINDED);
    return task_write(t, VIEW_PRIVATE, name, record_body_init(&empty, VIEW_PRIVATE, kind));
}

/* --- The task --- */

static int catch_up_with(struct task *t, Weir__PrivateRecord__BodyCase kind, const char *name)
{
    char key[PRIVATE_KEY_MAX];
    private_key(kind, name, key);
    return task_catch_up(t, VIEW_PRIVATE, key);
}

/* The event comes last, so that the plan knows every deletion that has been answered. */
static int catch_up_with_schedule(struct task *t, const char *channel)
{
    char event[PRIVATE_NAME_MAX + 1];
    const int rc = catch_up_with(t, PRIVATE_BODY(HOLIDAYS), channel);
    if (rc != 0) {
        return rc;
    }
    event_record_name(channel, t->id, event);
    return catch_up_with(t, PRIVATE_BODY(EVENT), event);
}

static int catch_up_for_plan(struct task *t, const char *name)
{
    Weir__PrivateRecord *asked = NULL;
    int rc = catch_up_with(t, PRIVATE_BODY(REMINDED), name);
    if (rc != 0) {
        return rc;
    }
    rc = catch_up_with(t, PRIVATE_BODY(REMINDER), name);
    if (rc != 0 || private_get(t->node->views, PRIVATE_BODY(REMINDER), name, &asked) != 0) {
        return rc;
    }
    rc = catch_up_with_schedule(t, asked->reminder->channel);
    weir__private_record__free_unpacked(asked, NULL);
    return rc;
}

static int run(struct task *t)
{
    char name[PRIVATE_NAME_MAX + 1]; /* of the records */
    struct reminder_plan plan;
    event_record_name(t->channel, t->id, name);
    const int rc = catch_up_for_plan(t, name);
    if (rc != 0) {
        return rc;
    }
    reminder_plan(api_of(t), t->channel, t->id, &plan);
    if (plan.action == REMINDER_SEND) {
        return plan.needs_home ? send_if_admitted(t, name, &plan) : send_all(t, name, &plan);
    }
    return plan.action == REMINDER_ERASE ? erase(t, name) : 0;
}

/* The queue forgets a task that is not wanted, so a sweep must offer it again in time. */
static bool is_wanted(const struct task *t)
{
    struct reminder_plan plan;
    reminder_plan(api_of(t), t->channel, t->id, &plan);
    if (plan.action == REMINDER_WAIT) {
        reminders_sweep_at(t->owner, plan.due_ms);
    }
    return plan.action != REMINDER_WAIT || t->stored.exists;
}

static int load(void *reminders)
{
    reminders_sweep_at(reminders, 0);
    return 0;
}

const struct task_work reminder_work = {.kind = TASK_REMIND,
                                        .running_max = AT_ONCE,
                                        .writes_outside = true,
                                        .load = load,
                                        .wanted = is_wanted,
                                        .run = run};
