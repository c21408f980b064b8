/* Tasks: work that one node at a time does. A task is named by its kind, a channel and an id.
 *
 *   request -> claim -> progress ... -> done
 *                ^---------------------- failed, yielded, or the lease has ended
 *
 * The fold accepts one claim, and its offset is the epoch; steps of earlier epochs are rejected.
 * Each failure doubles the pause before the task's next claim. Tasks are in `lifecycle`, because
 * the fold of a compacted topic may not see every claim. nodes/runtime/task_queue.h runs them. */
#ifndef VIEWS_LIFECYCLE_TASK_H
#define VIEWS_LIFECYCLE_TASK_H

#include "proto/lifecycle.pb-c.h"
#include "views/views.h"

#define TASK_NEVER       INT64_MAX /* Task.due_ms of an export that has failed */
#define TASK_ERROR_MAX   200
#define TASK_SUBJECT_MAX 100

/* Both are stored in records. */
enum task_kind {
    TASK_EXPORT, /* of a recording, as the next one (views/recording/task.c) */
    TASK_BUCKET,
    /* From rules level 8 on. A claim creates them, too. */
    TASK_MAIL,         /* channel "mail"; the id of the mail */
    TASK_NOTIFY,       /* the followers of a broadcast */
    TASK_NOTIFY_AGAIN, /* one follower, whose service has failed */
    TASK_RETENTION,    /* channel "retention" */
    TASK_BRIDGE,       /* the events of one partition */
    TASK_STOP_PLANS,   /* the paid subscriptions of a user or a channel */
    /* From rules level 9 on. */
    TASK_DELETE_USER,   /* channel: the user; id: when the account was created */
    TASK_REFUND_TRIAL,  /* channel "trial"; id: 1 + a partition of the ledger */
    TASK_ERASE_CHANNEL, /* id: the end of its time in the trash */
    /* From rules level 10 on. */
    TASK_REMIND,  /* channel: the user; id: the event */
    TASK_COLLECT, /* events for webhooks; id: 1 + a partition of the homes */
    TASK_WEBHOOK, /* the deliveries of one webhook */
    /* The provider's events. Channel "payments"; id: from which time on. With a subject, only that
     * event (nodes/api/payments/stripe_unbooked.h). */
    TASK_FETCH_PAYMENTS,
    /* From rules level 13 on. */
    TASK_DELIVER_FOLLOWS, /* channel: the user; id: FOLLOWS_TASK_ID */
    TASK_MOVE_FOLLOWS,    /* channel "follows" */
    TASK_CHECK_FOLLOWER,  /* id: the offset of a provisional change; subject: its user */
    TASK_SWEEP_FOLLOWS,   /* channel: a name in the partition; id: FOLLOWS_TASK_ID */
    TASK_FORGET_FOLLOWS,  /* channel: a user or a channel; id: follows_day of their end */
    /* From rules level 14 on. */
    TASK_PULL,   /* keeps a channel's source connected */
    TASK_UPLOAD, /* converts an upload, or removes an abandoned one */
    TASK_RERUN,  /* plays the recordings of an event */
    /* From rules level 15 on. */
    TASK_LADDER,          /* encodes the renditions that a recording lacks */
    TASK_ERASE_THUMBNAIL, /* the uploaded image of a deleted recording */
    /* From rules level 16 on. */
    TASK_CONFIRM_USERS, /* channel "sso": asks the SSO provider about its accounts */
    TASK_TRANSCRIBE,    /* makes the captions of a recording from its speech */
    TASK_LISTEN,        /* the same for a live stream */
    TASK_KINDS
};
enum task_step {
    TASK_REQUEST,
    TASK_CLAIM,
    TASK_PROGRESS,
    TASK_DONE,
    TASK_FAILED,
    TASK_REFUSED,
    TASK_YIELDED, /* from rules level 14 on: it can be claimed at once, and has not failed */
    TASK_STEPS
};

/* The id of a TASK_STOP_PLANS; its channel is the name of the user or of the channel. Stored. */
enum stop_job { END_OF_USER = 1, END_OF_CHANNEL, STOP_OF_USER, STOP_OF_CHANNEL };

uint32_t task_lease_ms(enum task_kind kind);
/* The level of fold rules that accepts it. */
uint32_t task_level(enum task_kind kind);

/* A non-zero result of cb ends the walk and is returned. */
typedef int (*task_cb)(void *data, const Weir__Task *task);
int tasks_each(struct views *views, enum task_kind kind, task_cb cb, void *data);
/* WEIR_ENOTFOUND: cb does not run. */
int task_find(struct views *views, enum task_kind kind, const char *channel, uint64_t id,
              task_cb cb, void *data);

/* --- For folds; they return a verdict or an error of the store --- */

struct fold_txn;
struct fold_record;
struct lifecycle_fold;
int task_fold(struct lifecycle_fold *f, const Weir__TaskStep *step);
/* With WEIR_ENOTFOUND, *ret_task is a new one. */
int task_get(struct fold_txn *txn, enum task_kind kind, const char *channel, uint64_t id,
             Weir__Task **ret_task);
int task_put(struct fold_txn *txn, enum task_kind kind, const Weir__Task *task);
int task_delete(struct fold_txn *txn, enum task_kind kind, const Weir__Task *task);
/* Applies any step but a request to the task in memory. */
enum verdict task_advance(Weir__Task *task, const Weir__TaskStep *step,
                          const struct fold_record *record);

#endif
