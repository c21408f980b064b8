/* The fold of a channel's side: it takes the newest version of each follow. */
#include "views/follows/priv.h"
#include "views/lifecycle/task.h"
#include "views/outbox.h"

/* With the time of the follow, a delivery after a restore causes no second webhook. */
static int announce(struct lifecycle_fold *f, const Weir__FollowerChange *m)
{
    Weir__ChatCopy event = WEIR__CHAT_COPY__INIT;
    event.user = m->user;
    event.posted_ms = m->since_ms;
    return outbox_post(f->txn, f->name, "follow", &event);
}

/* The user's side may have refused the record, and then delivers nothing by itself. */
static int request_check(struct lifecycle_fold *f, const Weir__FollowerChange *m)
{
    Weir__Task task = WEIR__TASK__INIT;
    task.channel = message_text(f->name);
    task.broadcast_id = (uint64_t)f->record->offset;
    task.subject = m->user;
    task.due_ms = f->record->append_ms + FOLLOWS_DELIVERY_MS;
    return task_put(f->txn, TASK_CHECK_FOLLOWER, &task);
}

int follows_fold_follower(struct lifecycle_fold *f, const Weir__FollowerChange *m)
{
    struct follow follow = {.txn = f->txn,
                            .side = FOLLOWS_OF_CHANNEL,
                            .owner = f->name,
                            .other = m->user,
                            .now_ms = f->record->append_ms};
    if (!name_valid(m->user) || m->version <= 0 || m->since_ms < 0 || m->earlier_ms < 0) {
        return VERDICT_MALFORMED;
    }
    int rc = follow_load(&follow);
    if (rc != 0) {
        return rc;
    }
    if (m->version <= follow.version) {
        return VERDICT_DUPLICATE;
    }
    rc = follow_import(&follow, m->earlier_ms);
    if (rc != 0) {
        return rc;
    }
    bool was_provisional = follow.since_ms != 0 && follows_is_provisional(follow.version);
    bool has_begun = m->since_ms != 0 && m->since_ms != follow.since_ms && !was_provisional;
    rc = follow_store(&follow, m->since_ms, m->version);
    if (rc == 0 && follows_is_provisional(m->version)) {
        rc = request_check(f, m);
    }
    return rc == 0 && has_begun ? announce(f, m) : rc;
}
