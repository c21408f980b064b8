/* The fold of a user's side. It decides each change, and keeps it until it is delivered. */
#include <sys/param.h>

#include "views/follows/priv.h"
#include "views/lifecycle/task.h"

/* --- Deliveries --- */

static int request_delivery(struct lifecycle_fold *f)
{
    Weir__Task *task = NULL;
    int rc = task_get(f->txn, TASK_DELIVER_FOLLOWS, f->name, FOLLOWS_TASK_ID, &task);
    if (rc == WEIR_ENOTFOUND) {
        task->due_ms = f->record->append_ms + FOLLOWS_DELIVERY_MS;
    } else if (rc == 0) {
        task->again = task->epoch != 0; /* its holder may have looked already */
    } else {
        return rc;
    }
    return task_put(f->txn, TASK_DELIVER_FOLLOWS, task);
}

static int keep_undelivered(struct lifecycle_fold *f, const char *channel, int64_t since_ms)
{
    Weir__FollowState state = WEIR__FOLLOW_STATE__INIT;
    state.since_ms = since_ms;
    state.version = follows_version(f->record->offset);
    return view_put(f->txn, KEY(follows_deliveries, f->name, channel), &state.base);
}

static int stop_at_first(void *data, const struct stored_key *kv)
{
    (void)data;
    (void)kv;
    return 1;
}

/* A task that has a holder is left to it. */
static int cancel_needless_delivery(struct lifecycle_fold *f)
{
    Weir__Task *task = NULL;
    int rc = view_scan(f->txn, KEY(follows_deliveries, f->name), stop_at_first, NULL);
    if (rc != 0) {
        return MIN(rc, 0);
    }
    rc = task_get(f->txn, TASK_DELIVER_FOLLOWS, f->name, FOLLOWS_TASK_ID, &task);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return task->epoch == 0 ? task_delete(f->txn, TASK_DELIVER_FOLLOWS, task) : 0;
}

static int confirm_one(struct lifecycle_fold *f, const char *channel, int64_t version)
{
    Weir__FollowState *state = NULL;
    int rc = view_get(f->txn, KEY(follows_deliveries, f->name, channel), &state);
    if (rc != 0 || state->version > version) {
        return rc;
    }
    return view_delete(f->txn, KEY(follows_deliveries, f->name, channel));
}

int follows_fold_confirm(struct lifecycle_fold *f, const Weir__FollowsConfirm *m)
{
    if (!follows_names_valid(m->channels, m->n_channels)) {
        return VERDICT_MALFORMED;
    }
    for (size_t i = 0; i < m->n_channels; i++) {
        int rc = confirm_one(f, m->channels[i], m->version);
        if (rc != 0) {
            return rc;
        }
    }
    return cancel_needless_delivery(f);
}

/* --- Accounts --- */

static int end_one(void *fold, const struct stored_key *kv)
{
    int rc = keep_undelivered(fold, stored_text(kv, "channel"), 0);
    return rc != 0 ? rc : view_delete(kv->txn, kv->parts);
}

/* Ends all follows of the name, which then belongs to this account. */
static int begin_anew(struct lifecycle_fold *f, const Weir__FollowTotals *old, int64_t account_ms,
                      bool is_erased)
{
    Weir__FollowTotals totals = WEIR__FOLLOW_TOTALS__INIT;
    totals.account_ms = account_ms;
    totals.erased = is_erased;
    int rc = view_put(f->txn, KEY(follows_user_totals, f->name), &totals.base);
    if (rc != 0 || old->account_ms == 0) {
        return rc;
    }
    rc = view_delete_all(f->txn, KEY(follows_ended_by_user, f->name));
    if (rc != 0 || old->present == 0) {
        return rc;
    }
    rc = view_scan(f->txn, KEY(follows_by_user, f->name), end_one, f);
    return rc != 0 ? rc : request_delivery(f);
}

static int check_account(struct lifecycle_fold *f, int64_t account_ms,
                         Weir__FollowTotals **ret_totals)
{
    if (account_ms <= 0) {
        return VERDICT_MALFORMED;
    }
    int rc = follow_totals_get(f->txn, FOLLOWS_OF_USER, f->name, ret_totals);
    if (rc != 0) {
        return rc;
    }
    const Weir__FollowTotals *t = *ret_totals;
    bool is_deleted = account_ms < t->account_ms || (account_ms == t->account_ms && t->erased);
    return is_deleted ? VERDICT_NOT_FOUND : 0;
}

int follows_enter_account(struct lifecycle_fold *f, int64_t account_ms)
{
    Weir__FollowTotals *totals = NULL;
    int rc = check_account(f, account_ms, &totals);
    if (rc != 0 || totals->account_ms == account_ms) {
        return rc;
    }
    return begin_anew(f, totals, account_ms, false);
}

int follows_fold_erase(struct lifecycle_fold *f, const Weir__FollowsErase *m)
{
    Weir__FollowTotals *totals = NULL;
    int rc = check_account(f, m->account_ms, &totals);
    return rc != 0 ? rc : begin_anew(f, totals, m->account_ms, true);
}

/* --- Changes --- */

static struct follow follow_of(const struct lifecycle_fold *f, const char *channel)
{
    return (struct follow){.txn = f->txn,
                           .side = FOLLOWS_OF_USER,
                           .owner = f->name,
                           .other = channel,
                           .now_ms = f->record->append_ms};
}

/* Sets the detail, and changes nothing. What an earlier account of the name has left does not
 * count. */
static int decide(struct lifecycle_fold *f, const Weir__FollowChange *m, struct follow *follow)
{
    static const Weir__FollowTotals none = WEIR__FOLLOW_TOTALS__INIT;
    Weir__FollowTotals *totals = NULL;
    int rc = check_account(f, m->account_ms, &totals);
    if (rc != 0) {
        return rc;
    }
    bool is_new = totals->account_ms != m->account_ms;
    rc = is_new ? 0 : follow_load(follow);
    if (rc != 0) {
        return rc;
    }
    f->detail = follow->is_known ? follow->since_ms : m->earlier_ms;
    if ((f->detail != 0) == (m->follow != 0)) {
        return VERDICT_DUPLICATE;
    }
    uint64_t n = follow_totals_count(is_new ? &none : totals, m->earlier_count);
    f->detail = m->follow && n < ACCOUNT_FOLLOWS_MAX ? MAX(f->record->append_ms, 1) : 0;
    return 0;
}

static int apply(struct lifecycle_fold *f, const Weir__FollowChange *m, struct follow *follow)
{
    int rc = follows_enter_account(f, m->account_ms);
    if (rc != 0 || (m->follow && f->detail == 0)) {
        return rc;
    }
    rc = follow_import(follow, m->earlier_ms);
    return rc != 0 ? rc : follow_store(follow, f->detail, follows_version(f->record->offset));
}

/* A follow above the limit is delivered as an ended one, because it may have been provisional. */
int follows_fold_change(struct lifecycle_fold *f, const Weir__FollowChange *m)
{
    struct follow follow = follow_of(f, m->channel);
    if (!name_valid(m->channel) || m->earlier_ms < 0) {
        return VERDICT_MALFORMED;
    }
    int rc = decide(f, m, &follow);
    if (rc != 0) {
        return rc;
    }
    rc = apply(f, m, &follow);
    if (rc != 0) {
        return rc;
    }
    rc = keep_undelivered(f, m->channel, f->detail);
    return rc != 0 ? rc : request_delivery(f);
}

/* The writer may not have seen a deletion yet, and then names an earlier follow that is gone. */
int follows_fold_check(struct lifecycle_fold *f, const Weir__FollowCheck *m)
{
    struct follow follow = follow_of(f, m->channel);
    Weir__FollowTotals *totals = NULL;
    if (!name_valid(m->channel) || m->earlier_ms < 0) {
        return VERDICT_MALFORMED;
    }
    int rc = follow_totals_get(f->txn, FOLLOWS_OF_USER, f->name, &totals);
    if (rc != 0) {
        return rc;
    }
    rc = follow_load(&follow);
    if (rc != 0) {
        return rc;
    }
    bool is_earlier = !follow.is_known && !totals->erased;
    rc = keep_undelivered(f, m->channel, is_earlier ? m->earlier_ms : follow.since_ms);
    return rc != 0 ? rc : request_delivery(f);
}
