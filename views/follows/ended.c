/* Ended follows. They name a person, so they are kept only while a record can be late. */
#include <sys/param.h>

#include "views/follows/priv.h"
#include "views/lifecycle/task.h"

/* One task for the owner's follows that end on one day. It is due at the end of the next day. */
static int request_forgetting(const struct follow *follow)
{
    Weir__Task *task = NULL;
    int64_t day = follows_day(follow->now_ms);
    int rc = task_get(follow->txn, TASK_FORGET_FOLLOWS, follow->owner, (uint64_t)day, &task);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    task->due_ms = (day + 1) * FOLLOWS_DAY_MS;
    return task_put(follow->txn, TASK_FORGET_FOLLOWS, task);
}

int follow_keep_ended(const struct follow *follow, int64_t version)
{
    const struct view_table *ended = follow_tables[follow->side].ended;
    Weir__FollowState state = WEIR__FOLLOW_STATE__INIT;
    state.version = version;
    state.ended_ms = MAX(follow->now_ms, 1);
    int rc = view_put(follow->txn, KEY(*ended, follow->owner, follow->other), &state.base);
    return rc != 0 ? rc : request_forgetting(follow);
}

static int forget_if_old(struct lifecycle_fold *f, enum follow_side side, const char *other)
{
    Weir__FollowState *state = NULL;
    const struct table_key *key = KEY(*follow_tables[side].ended, f->name, other);
    int rc = view_get(f->txn, key, &state);
    if (rc != 0 || state->ended_ms > f->record->append_ms - FOLLOWS_DAY_MS) {
        return rc;
    }
    return view_delete(f->txn, key);
}

int follows_fold_forget(struct lifecycle_fold *f, const Weir__FollowsForget *m)
{
    enum follow_side side = m->of_channel ? FOLLOWS_OF_CHANNEL : FOLLOWS_OF_USER;
    int rc = follows_names_valid(m->names, m->n_names) ? 0 : VERDICT_MALFORMED;
    for (size_t i = 0; rc == 0 && i < m->n_names; i++) {
        rc = forget_if_old(f, side, m->names[i]);
    }
    return rc;
}

struct ended_walk {
    follows_cb cb;
    void *data;
};

static int visit_ended(void *data, const struct stored_key *kv)
{
    const struct ended_walk *w = data;
    const char *other = NULL;
    Weir__FollowState *state = NULL;
    int rc = follow_stored_take(kv, &other, &state);
    return rc != 0 ? rc : w->cb(w->data, other, state->ended_ms);
}

int follows_ended(struct views *views, enum follow_side side, const char *owner, const char *after,
                  follows_cb cb, void *data)
{
    struct ended_walk w = {cb, data};
    const struct table_key *from = KEY(*follow_tables[side].ended, owner, after);
    const struct view_range range = {KEY_PREFIX(from, 1), from, .skip_from = true};
    return lifecycle_scan(views, range, visit_ended, &w);
}
