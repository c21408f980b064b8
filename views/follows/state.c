/* The stored state of follows, which has the same form on both sides. */
#include "views/follows/priv.h"
#include "views/text.h"

static const char kinds[][FOLLOW_TOTALS + 1] = {
    [FOLLOWS_OF_USER] = {'f', 'a', 'U'},
    [FOLLOWS_OF_CHANNEL] = {'v', 'y', 'F'},
};

static struct view_key key_of(char kind, const char *owner, const char *other)
{
    struct view_key k;
    view_key_begin(&k, kind, owner);
    if (other != NULL) {
        view_key_text(&k, other);
    }
    return k;
}

struct view_key follow_key_of(enum follow_side side, enum follow_key what, const char *owner,
                              const char *other)
{
    return key_of(kinds[side][what], owner, other);
}

struct view_key follow_undelivered_key(const char *user, const char *channel)
{
    return key_of('q', user, channel);
}

struct view_key follow_times_prefix(const char *channel)
{
    return key_of('z', channel, NULL);
}

int follow_stored_take(const struct stored_key *kv, char ret_other[NAME_LEN_MAX + 1],
                       Weir__FollowState **ret_state)
{
    struct cursor c = stored_key_rest(kv);
    text_take(&c, ret_other, NAME_LEN_MAX + 1);
    if (!cursor_ok(&c)) {
        return WEIR_ECORRUPT;
    }
    return value_unpack(kv->txn, kv->value, kv->value_len, &weir__follow_state__descriptor,
                        ret_state);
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
    const struct view_key k = follow_key_of(side, FOLLOW_TOTALS, owner, NULL);
    return value_get(txn, &k, &weir__follow_totals__descriptor, ret_totals);
}

int follow_totals_put(struct fold_txn *txn, enum follow_side side, const char *owner,
                      const Weir__FollowTotals *totals)
{
    const struct view_key k = follow_key_of(side, FOLLOW_TOTALS, owner, NULL);
    return value_put(txn, &k, &totals->base);
}

/* Earlier follows are dropped only when all are imported. `n_earlier` then falls below
 * `imported`. */
uint64_t follow_totals_count(const Weir__FollowTotals *totals, uint64_t n_earlier)
{
    return totals->present + (n_earlier > totals->imported ? n_earlier - totals->imported : 0);
}

/* --- One follow --- */

static struct view_key key_for(const struct follow *follow, enum follow_key what)
{
    return follow_key_of(follow->side, what, follow->owner, follow->other);
}

int follow_load(struct follow *follow)
{
    Weir__FollowState *state = NULL;
    struct view_key k = key_for(follow, FOLLOW_PRESENT);
    int rc = value_get(follow->txn, &k, &weir__follow_state__descriptor, &state);
    if (rc == 0 && state->since_ms == 0) {
        k = key_for(follow, FOLLOW_ENDED);
        rc = value_get(follow->txn, &k, &weir__follow_state__descriptor, &state);
    }
    if (rc != 0) {
        return rc;
    }
    follow->is_known = state->since_ms != 0 || state->ended_ms != 0;
    follow->since_ms = state->since_ms;
    follow->version = follow->is_known ? state->version : -1;
    return 0;
}

static struct view_key time_key(const struct follow *follow, int64_t since_ms)
{
    struct view_key k = follow_times_prefix(follow->owner);
    view_key_number(&k, since_ms);
    view_key_text(&k, follow->other);
    return k;
}

static int index_by_time(const struct follow *follow, int64_t since_ms)
{
    if (follow->side != FOLLOWS_OF_CHANNEL) {
        return 0;
    }
    struct view_key k = time_key(follow, follow->since_ms);
    int rc = follow->since_ms != 0 ? fold_delete(follow->txn, k.data, k.len) : 0;
    if (rc != 0 || since_ms == 0) {
        return rc;
    }
    k = time_key(follow, since_ms);
    return fold_put(follow->txn, k.data, k.len, "", 0);
}

static int put_state(const struct follow *follow, int64_t since_ms, int64_t version)
{
    const struct view_key k = key_for(follow, FOLLOW_PRESENT);
    if (since_ms != 0) {
        Weir__FollowState state = WEIR__FOLLOW_STATE__INIT;
        state.since_ms = since_ms;
        state.version = version;
        return value_put(follow->txn, &k, &state.base);
    }
    int rc = fold_delete(follow->txn, k.data, k.len);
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
    return follow_totals_put(follow->txn, follow->side, follow->owner, totals);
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
