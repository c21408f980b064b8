/* The stored state of follows, which has the same form on both sides. */
#include "views/follows/priv.h"

const struct follow_tables follow_tables[] = {
    [FOLLOWS_OF_USER] = {&follows_by_user, &follows_ended_by_user, &follows_user_totals},
    [FOLLOWS_OF_CHANNEL] = {&follows_by_channel, &follows_ended_by_channel,
                            &follows_channel_totals},
};

int follow_stored_take(const struct stored_key *kv, const char **ret_other,
                       Weir__FollowState **ret_state)
{
    *ret_other = kv->parts->values[1].data;
    return name_valid(*ret_other) ? stored_message(kv, ret_state) : WEIR_ECORRUPT;
}

bool follows_names_valid(char *const *names, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (!name_valid(names[i])) {
            return false;
        }
    }
    return n <= FOLLOWS_RECORD_MAX;
}

/* --- Totals --- */

int follow_totals_get(struct fold_txn *txn, enum follow_side side, const char *owner,
                      Weir__FollowTotals **ret_totals)
{
    return view_get(txn, KEY(*follow_tables[side].totals, owner), ret_totals);
}

/* Earlier follows are dropped only when all are imported. `n_earlier` then falls below
 * `imported`. */
uint64_t follow_totals_count(const Weir__FollowTotals *totals, uint64_t n_earlier)
{
    return totals->present + (n_earlier > totals->imported ? n_earlier - totals->imported : 0);
}

/* --- One follow --- */

int follow_load(struct follow *follow)
{
    const struct follow_tables *tables = &follow_tables[follow->side];
    Weir__FollowState *state = NULL;
    int rc = view_get(follow->txn, KEY(*tables->present, follow->owner, follow->other), &state);
    if (rc == 0 && state->since_ms == 0) {
        rc = view_get(follow->txn, KEY(*tables->ended, follow->owner, follow->other), &state);
    }
    if (rc != 0) {
        return rc;
    }
    follow->is_known = state->since_ms != 0 || state->ended_ms != 0;
    follow->since_ms = state->since_ms;
    follow->version = follow->is_known ? state->version : -1;
    return 0;
}

static int index_by_time(const struct follow *follow, int64_t since_ms)
{
    if (follow->side != FOLLOWS_OF_CHANNEL) {
        return 0;
    }
    const struct table_key *old =
        KEY(follows_by_time, follow->owner, follow->since_ms, follow->other);
    int rc = follow->since_ms != 0 ? view_delete(follow->txn, old) : 0;
    if (rc != 0 || since_ms == 0) {
        return rc;
    }
    return view_set(follow->txn, KEY(follows_by_time, follow->owner, since_ms, follow->other),
                    true);
}

static int put_state(const struct follow *follow, int64_t since_ms, int64_t version)
{
    const struct table_key *key =
        KEY(*follow_tables[follow->side].present, follow->owner, follow->other);
    if (since_ms != 0) {
        Weir__FollowState state = WEIR__FOLLOW_STATE__INIT;
        state.since_ms = since_ms;
        state.version = version;
        return view_put(follow->txn, key, &state.base);
    }
    int rc = view_delete(follow->txn, key);
    if (rc != 0 || (follow->side == FOLLOWS_OF_USER && follow->version != 0)) {
        return rc;
    }
    return follow_keep_ended(follow, version);
}

/* Version 0 is an import. */
static int count(const struct follow *follow, int64_t since_ms, int64_t version)
{
    Weir__FollowTotals *totals = NULL;
    int rc = follow_totals_get(follow->txn, follow->side, follow->owner, &totals);
    if (rc != 0) {
        return rc;
    }
    totals->present += since_ms != 0;
    totals->present -= follow->since_ms != 0;
    totals->imported += version == 0;
    return view_put(follow->txn, KEY(*follow_tables[follow->side].totals, follow->owner),
                    &totals->base);
}

int follow_store(struct follow *follow, int64_t since_ms, int64_t version)
{
    int rc = put_state(follow, since_ms, version);
    if (rc != 0) {
        return rc;
    }
    rc = index_by_time(follow, since_ms);
    if (rc != 0) {
        return rc;
    }
    rc = count(follow, since_ms, version);
    follow->is_known = true;
    follow->since_ms = since_ms;
    follow->version = version;
    return rc;
}

int follow_import(struct follow *follow, int64_t earlier_ms)
{
    return follow->is_known || earlier_ms == 0 ? 0 : follow_store(follow, earlier_ms, 0);
}
