#include "views/accounts/restored.h"

#include "views/accounts/priv.h"

const char *restore_stage_name(enum restore_stage stage)
{
    static const char *const names[RESTORE_STAGES] = {"none", "held", "confirmed", "finished"};
    return names[stage];
}

/* Only a new restore starts a hold. The later stages follow in order, and keep its facts. */
int account_fold_restore_state(struct account_fold *f, const Weir__RestoreState *m)
{
    Weir__RestoreState *stored = NULL;
    if (m->stage == RESTORE_NONE || m->stage >= RESTORE_STAGES) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = view_get(f->txn, KEY(account_restore_state), &stored);
    if (rc != 0) {
        return rc;
    }
    if (m->stage == RESTORE_HELD) {
        /* The restored cluster books subscriptions without the index until it is divided anew. */
        rc = account_forget_indexed_partitions(f->txn);
        return rc == 0 ? view_put(f->txn, KEY(account_restore_state), &m->base) : rc;
    }
    if (m->stage <= stored->stage) {
        return account_refuse(f, VERDICT_DUPLICATE);
    }
    if (m->stage != stored->stage + 1) {
        return account_refuse(f, VERDICT_ORDER);
    }
    stored->stage = m->stage;
    return view_put(f->txn, KEY(account_restore_state), &stored->base);
}

int accounts_restore_state(struct views *views, Weir__RestoreState *ret_state)
{
    struct fold_txn *txn = NULL;
    Weir__RestoreState *stored = NULL;
    weir__restore_state__init(ret_state);
    if (!views_caught_up(views, VIEW_ACCOUNTS, RESTORE_STATE_KEY)) {
        return WEIR_EUNAVAILABLE;
    }
    int rc = views_read_key(views, VIEW_ACCOUNTS, RESTORE_STATE_KEY, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_get(txn, KEY(account_restore_state), &stored);
    if (rc == 0) {
        ret_state->stage = stored->stage;
        ret_state->restored_ms = stored->restored_ms;
        ret_state->backup_end_ms = stored->backup_end_ms;
        ret_state->time_ms = stored->time_ms;
        ret_state->original = stored->original;
    }
    views_read_end(txn);
    return rc;
}

bool accounts_restore_holds(struct views *views)
{
    Weir__RestoreState state;
    return accounts_restore_state(views, &state) != 0 || state.stage == RESTORE_HELD;
}
