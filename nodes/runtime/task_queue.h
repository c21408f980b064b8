/* Runs the tasks of one kind (views/lifecycle/task.h) on this node: claims them, renews their
 * leases and reports their ends. Each task has its own pause after a failure, so it delays no other
 * one.
 *
 * A queue finds the tasks that the view has. Its owner offers those that follow from other state,
 * such as a stored mail. Every node does that; the first claim in the log wins. Only the homes of
 * the task's channel run it. Other nodes ignore offers, and `load` runs again when this node serves
 * other partitions.
 *
 * A run is a function on its own fiber (base/fiber/fiber.h). That is cancelled when the claim or
 * the place is lost, or the node stops. Its waits then return WEIR_ECLOSED, and it returns.
 *
 * While older nodes run, the log accepts no claims for newer kinds. A task then runs without one,
 * `unclaimed_ms` after its first offer: that leaves it to an older node which works on it. Loop
 * thread. */
#ifndef NODES_RUNTIME_TASK_QUEUE_H
#define NODES_RUNTIME_TASK_QUEUE_H

#include "base/fiber/fiber.h"
#include "base/limits/shares.h"
#include "base/map.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/runtime/role.h"
#include "views/lifecycle/task.h"
#include "views/record.h"

struct task;

/* Which task gets a place among the running ones. An account is the owner of the task's channel. */
enum task_order {
    TASK_BY_ARRIVAL,
    /* Heavy work. An account runs one task at a time, and the account that has used the least time
     * is next. The tasks pause while their channel is suspended or closed. */
    TASK_BY_TIME,
    /* Work without an end, in the slots of base/limits/shares.h. A displaced task is cancelled, and
     * waits again. */
    TASK_BY_SLOTS,
};

struct task_work {
    enum task_kind kind;
    enum task_order order;
    unsigned running_max;  /* on this node */
    uint32_t unclaimed_ms; /* for the first node; the second one waits twice as long, and so on */
    bool writes_outside;   /* it waits while a restored cluster is on hold */
    /* For TASK_BY_TIME, if a run can't be continued. While all places are taken, the newest task
     * gives way after this time, and starts again later. The others run to their end. 0: none. */
    uint32_t last_place_turn_ms;
    /* Offers the tasks that exist at the start, once the views are ready. May be NULL. */
    int (*load)(void *owner);
    /* False: there is nothing to do, or not for this queue. NULL: true while the view has the
     * task. */
    bool (*wanted)(const struct task *task);
    /* True: it is not claimed yet, and this is asked again in a second. May be NULL. */
    bool (*must_wait)(const struct task *task);
    /* 0: it is done; else it is tried again. */
    int (*run)(struct task *task);
    unsigned (*percent)(const struct task *task); /* may be NULL */
    /* For TASK_BY_SLOTS. True: it makes no use of its slot now. May be NULL. */
    bool (*is_idle)(const struct task *task);
};

/*   waiting -> ready -> claiming -> running -> reporting -> waiting
 *
 * A task with a free place skips `ready`, and one beside older nodes `claiming`. It waits again if
 * it is no longer due, or its claim has failed. */
enum task_phase {
    TASK_WAITING, /* for its time */
    TASK_READY,   /* for a place among the running ones */
    TASK_CLAIMING,
    TASK_RUNNING,
    TASK_REPORTING, /* its end */
};

struct task_record {
    char key[RECORD_KEY_MAX];
    struct bytes value;
    enum verdict verdict; /* once it is written */

    /* Internals */
    struct view_submit submit;
    uint32_t partition;
    int status;
};

struct task {
    void *owner;
    const struct node *node;
    char channel[NAME_LEN_MAX + 1];
    uint64_t id;
    int64_t epoch;  /* 0: it runs without a claim */
    void *progress; /* set by `run`; `percent` and `is_idle` are called only while it is not NULL */
    bool takes_over; /* from a holder whose lease has ended */
    enum verdict write_verdict;
    struct {
        bool exists, erases, again;
        uint32_t failures;
        int64_t epoch, due_ms;
        char subject[TASK_SUBJECT_MAX + 1];
    } stored; /* as the view had it last */

    /* For the end of a run */
    uint32_t wait_ms;               /* the least pause after this failure */
    const char *refusal;            /* static; another try would fail, too */
    char error[TASK_ERROR_MAX + 1]; /* is stored with the failure; "": the name of its status */

    /* Internals */
    struct task_queue *queue;
    enum task_phase phase;
    const char *reason; /* why it is in TASK_WAITING; static; NULL: it was never checked */
    uint64_t known_ns, entered_ns; /* its first offer, and the start of its phase */
    struct map_link in_map;
    struct list link;
    struct channel_owner account; /* unless TASK_BY_ARRIVAL */
    struct share_slot slot;
    uint64_t started_ns; /* of this run */
    struct env_timer timer;
    struct fiber *fiber; /* of this run */
    int status;
    uint64_t offered_ns, reported_ns, confirmed_ns;
    struct view_submit report;
    enum task_step reported;
    bool reporting, late, yields;
};

struct task_queue;
int task_queue_new(const struct node *node, const struct task_work *work, void *owner,
                   struct task_queue **ret_queue, struct error *err);
/* Cancels its tasks; their leases end by themselves. cb runs now or later. May be NULL. */
void task_queue_free(struct task_queue *queue, void (*cb)(void *data), void *data);
/* While the node stops: its running tasks yield, so that another node need not wait for their
 * leases. Call it until it returns true. Needs rules level 14. */
bool task_queue_hand_over(struct task_queue *queue);
/* `load` runs again soon. */
void task_queue_reload(struct task_queue *queue);
/* The task may be wanted, or has changed. After WEIR_ENOMEM, the queue loads its tasks again. */
int task_offer(struct task_queue *queue, const char *channel, uint64_t id);
/* The same for a sign that an older node works on it: `unclaimed_ms` begin again. */
int task_offer_later(struct task_queue *queue, const char *channel, uint64_t id);

/* --- For a running task --- */

/* For TASK_BY_TIME. True: it is the turn of a task that waits for this place. */
bool task_delays_others(const struct task *task);
/* `return task_yield(task)` ends this run without a failure; the task waits for a place again.
 * Needs rules level 14. */
int task_yield(struct task *task);
/* False: another node may have taken over. Begin nothing that must not be done twice. */
bool task_holds_lease(const struct task *task);

/* These four wait, and return WEIR_ECLOSED if the run was cancelled before or meanwhile. The run
 * ends after any error of theirs. */

/* Produces a record (views_submit_message) until the log has it. The verdict is in
 * task->write_verdict. */
int task_write(struct task *task, enum view_topic topic, const char *name,
               const ProtobufCMessage *message);
/* The same for packed records, which share syncs. Each is stored only after those before it in its
 * partition, but may be stored again. Closes their values. */
int task_write_all(struct task *task, enum view_topic topic, struct task_record *records, size_t n);
/* Until this node has everything that the task's previous holder wrote under this key. */
int task_catch_up(struct task *task, enum view_topic topic, const char *key);
int task_catch_up_partition(struct task *task, enum view_topic topic, uint32_t partition);

/* Fills in the task and its epoch. */
void task_fill_step(const struct task *task, enum task_step what, Weir__TaskStep *step);

#endif
