/* Reminds users of events, by web push and by mail.
 *
 * What a reminder needs follows from its records and the clock (reminder_plan.c). Each node sweeps
 * over all reminders when one is due or an event has changed, and offers a task for each one that
 * needs work (reminders.c). The task sends it, or erases it (reminder_task.c). Loop thread. */
#ifndef NODES_API_SCHEDULE_REMINDERS_H
#define NODES_API_SCHEDULE_REMINDERS_H

#include "base/fiber/routine.h"
#include "net/transfer.h"
#include "nodes/api/accounts/email.h"
#include "nodes/runtime/task_queue.h"
#include "nodes/site/schedule/readers.h"

struct reminders {
    struct api *api;
    struct task_queue *queue;
    struct view_listener listener;
    struct routine sweep;
    int64_t due_ms, rested_ms; /* the next sweep waits for both */
};

/* Free *ret_reminders after a failure, too. */
int reminders_new(struct api *api, struct reminders **ret_reminders, struct error *err);
void reminders_stop(struct reminders *reminders); /* may be NULL; the role frees it later */
/* A sweep begins at this time or earlier, unless the last one needs a longer rest. */
void reminders_sweep_at(struct reminders *reminders, int64_t due_ms);

/* --- reminder_plan.c --- */

enum reminder_action { REMINDER_WAIT, REMINDER_SEND, REMINDER_ERASE };
struct reminder_plan {
    enum reminder_action action;
    int64_t due_ms;   /* of REMINDER_WAIT; may be EVENT_NEVER */
    int64_t start_ms; /* of REMINDER_SEND, with the event */
    struct schedule_event event;
    struct event_periods periods;
    bool needs_home; /* of REMINDER_SEND: only if a home of the channel admits the user */
};
/* `id` is the event's. After an error of the views, it waits. */
void reminder_plan(struct api *api, const char *user, uint64_t id, struct reminder_plan *ret_plan);

/* --- reminder_right.c --- */

/* True if the user may watch the channel, and read an event of these periods. Only a home's refusal
 * is final. */
bool reminder_admits(const struct node *node, const char *channel, const char *user,
                     const struct event_periods *periods);
/* True if the channel's right suffices for the event. A home that runs 0.5 checks no more. */
bool reminder_is_for_channel(const struct node *node, const struct reminder_plan *plan);
/* The call `watch_right`. */
void reminder_right_serve(struct node *node);

/* --- reminder_message.c --- */

/* False: the user can't get mails. */
bool reminder_address(struct api *api, const char *user, char ret_address[EMAIL_MAX + 1]);
/* A push to a device, or a mail for "". WEIR_ENOTFOUND: the user has no such device or address. */
int reminder_transfer(struct api *api, const struct reminder_plan *plan, const char *user,
                      const char *device, struct transfer **ret_transfer);

/* --- reminder_task.c; its owner is the struct reminders --- */

extern const struct task_work reminder_work;

#endif
