#include "views/lifecycle/task.h"

#include <assert.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "proto/messages.h"
#include "views/captions/priv.h"
#include "views/ladder/priv.h"
#include "views/recording/priv.h"
#include "views/stop/stop.h"
#include "views/text.h"

#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS   512000

/* Part of the fold rules: a row never changes. */
static const struct {
    uint32_t level, lease_ms;
} kinds[TASK_KINDS] = {
    [TASK_EXPORT] = {VIEW_RULES_7, 10000},
    [TASK_BUCKET] = {VIEW_RULES_7, 10000},
    /* Longer than a transfer, so that a node that is cut off ends it first. */
    [TASK_MAIL] = {VIEW_RULES_8, 40000},
    [TASK_NOTIFY] = {VIEW_RULES_8, 20000},
    [TASK_NOTIFY_AGAIN] = {VIEW_RULES_8, 40000},
    [TASK_RETENTION] = {VIEW_RULES_8, 10000},
    [TASK_BRIDGE] = {VIEW_RULES_8, 2000},
    [TASK_STOP_PLANS] = {VIEW_RULES_8, 20000},
    [TASK_DELETE_USER] = {VIEW_RULES_9, 10000},
    [TASK_REFUND_TRIAL] = {VIEW_RULES_9, 10000},
    [TASK_ERASE_CHANNEL] = {VIEW_RULES_9, 10000},
    [TASK_REMIND] = {VIEW_RULES_10, 20000},
    [TASK_COLLECT] = {VIEW_RULES_10, 2000},
    [TASK_WEBHOOK] = {VIEW_RULES_10, 6000},
    [TASK_FETCH_PAYMENTS] = {VIEW_RULES_10, 10000},
    [TASK_DELIVER_FOLLOWS] = {VIEW_RULES_13, 10000},
    [TASK_MOVE_FOLLOWS] = {VIEW_RULES_13, 10000},
    [TASK_CHECK_FOLLOWER] = {VIEW_RULES_13, 10000},
    [TASK_SWEEP_FOLLOWS] = {VIEW_RULES_13, 10000},
    [TASK_FORGET_FOLLOWS] = {VIEW_RULES_13, 10000},
    [TASK_PULL] = {VIEW_RULES_14, 4000},
    [TASK_UPLOAD] = {VIEW_RULES_14, 10000},
    [TASK_RERUN] = {VIEW_RULES_14, 4000},
    [TASK_LADDER] = {VIEW_RULES_15, 10000},
    [TASK_ERASE_THUMBNAIL] = {VIEW_RULES_15, 10000},
    [TASK_CONFIRM_USERS] = {VIEW_RULES_16, 10000},
    [TASK_TRANSCRIBE] = {VIEW_RULES_16, 10000},
    [TASK_LISTEN] = {VIEW_RULES_16, 4000},
};

uint32_t task_lease_ms(enum task_kind kind)
{
    return kinds[kind].lease_ms;
}

uint32_t task_level(enum task_kind kind)
{
    return kinds[kind].level;
}

/* --- State --- */

int task_get(struct fold_txn *txn, enum task_kind kind, const char *channel, uint64_t id,
             Weir__Task **ret_task)
{
    int rc = view_get(txn, KEY(lifecycle_tasks, kind, channel, id), ret_task);
    if (rc != 0 || (*ret_task)->broadcast_id != 0) {
        return rc;
    }
    (*ret_task)->channel = message_text(channel);
    (*ret_task)->broadcast_id = id;
    return WEIR_ENOTFOUND;
}

int task_put(struct fold_txn *txn, enum task_kind kind, const Weir__Task *task)
{
    return view_put(txn, KEY(lifecycle_tasks, kind, task->channel, task->broadcast_id),
                    &task->base);
}

int task_delete(struct fold_txn *txn, enum task_kind kind, const Weir__Task *task)
{
    return view_delete(txn, KEY(lifecycle_tasks, kind, task->channel, task->broadcast_id));
}

/* --- The fold --- */

static void release(Weir__Task *t, const Weir__TaskStep *m, int64_t now_ms)
{
    t->epoch = 0;
    t->due_ms = 0;
    if (!t->again && m->step != TASK_YIELDED) {
        /* The holder of a source chooses the pause: a camera may return after a night. */
        const bool is_live = m->kind == TASK_PULL || m->kind == TASK_LISTEN;
        uint64_t max_ms = is_live ? RETRY_FIRST_MS : RETRY_MAX_MS;
        t->error = m->error;
        t->due_ms = now_ms + (int64_t)backoff(RETRY_FIRST_MS, t->failures++, max_ms);
    }
}

enum verdict task_advance(Weir__Task *t, const Weir__TaskStep *m, const struct fold_record *record)
{
    assert(m->step != TASK_REQUEST);
    if (m->step == TASK_CLAIM && record->append_ms < t->due_ms) {
        return VERDICT_FENCED;
    }
    if (m->step != TASK_CLAIM && (t->epoch == 0 || m->epoch != t->epoch)) {
        return VERDICT_FENCED;
    }
    t->due_ms = record->append_ms + task_lease_ms(m->kind);
    if (m->step == TASK_CLAIM) {
        t->epoch = record->offset;
        t->again = false;
        t->percent = 0;
    } else if (m->step == TASK_PROGRESS) {
        t->percent = m->percent;
    } else if (m->step != TASK_DONE || t->again) {
        release(t, m, record->append_ms);
    }
    return VERDICT_OK;
}

static int fold_step(struct lifecycle_fold *f, const Weir__TaskStep *m)
{
    Weir__Task *t = NULL;
    if (m->broadcast_id == 0 || !text_valid_within(m->subject, TASK_SUBJECT_MAX)) {
        return VERDICT_MALFORMED;
    }
    int rc = task_get(f->txn, m->kind, f->name, m->broadcast_id, &t);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if (m->step == TASK_REQUEST && rc == 0) {
        return VERDICT_EXISTS;
    }
    if (m->step == TASK_REQUEST) {
        t->subject = m->subject;
    } else if (task_advance(t, m, f->record) != VERDICT_OK) {
        return VERDICT_FENCED;
    }
    if ((m->step == TASK_DONE && !t->again) || m->step == TASK_REFUSED) {
        return task_delete(f->txn, m->kind, t);
    }
    t->due_ms = MAX(t->due_ms, f->record->append_ms + m->wait_ms);
    return task_put(f->txn, m->kind, t);
}

static bool may_yield(enum task_kind kind, uint32_t level)
{
    return kind != TASK_EXPORT && level >= (kind == TASK_BUCKET ? VIEW_RULES_16 : VIEW_RULES_14);
}

int task_fold(struct lifecycle_fold *f, const Weir__TaskStep *m)
{
    if (m->kind >= TASK_KINDS || fold_rules(f->txn) < task_level(m->kind) ||
        m->step >= TASK_STEPS || m->percent > 100 || !text_valid_within(m->error, TASK_ERROR_MAX)) {
        return VERDICT_MALFORMED;
    }
    if (m->step == TASK_YIELDED && !may_yield(m->kind, fold_rules(f->txn))) {
        return VERDICT_MALFORMED;
    }
    if (m->kind == TASK_EXPORT || m->kind == TASK_BUCKET) {
        return recording_fold_task(f, m);
    }
    if (m->kind == TASK_LADDER) {
        return ladder_fold_task(f, m);
    }
    if (m->kind == TASK_TRANSCRIBE) {
        return transcription_fold_task(f, m);
    }
    return fold_step(f, m);
}

/* --- Queries --- */

int task_find(struct views *views, enum task_kind kind, const char *channel, uint64_t id,
              task_cb cb, void *data)
{
    struct fold_txn *txn = NULL;
    Weir__Task *t = NULL;
    int rc = views_read_key(views, VIEW_LIFECYCLE, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = task_get(txn, kind, channel, id, &t);
    if (rc == 0) {
        rc = cb(data, t);
    }
    views_read_end(txn);
    return rc;
}

struct tasks {
    task_cb cb;
    void *data;
};

static int visit_task(void *data, const struct stored_key *kv)
{
    const struct tasks *w = data;
    Weir__Task *t = NULL;
    int rc = stored_message(kv, &t);
    return rc == 0 ? w->cb(w->data, t) : rc;
}

int tasks_each(struct views *views, enum task_kind kind, task_cb cb, void *data)
{
    struct tasks w = {.cb = cb, .data = data};
    const struct view_range all = {.prefix = KEY(lifecycle_tasks, kind)};
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < views_partitions(views, VIEW_LIFECYCLE); i++) {
        if (views_can_read(views, VIEW_LIFECYCLE, i)) {
            rc = views_scan_range(views, VIEW_LIFECYCLE, i, all, visit_task, &w);
        }
    }
    return rc;
}
