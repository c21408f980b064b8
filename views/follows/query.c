/* Queries of follows. They join the state in `lifecycle` with the earlier follows in `accounts`. */
#include <assert.h>
#include <string.h>

#include "views/follows/priv.h"
#include "views/text.h"

bool follows_are_divided(const struct views *views, const char *user)
{
    return views_support(views, VIEW_ACCOUNTS, user, FOLLOWS_RULES);
}

/* Below the level, every node has all follows. *ret_txn is then NULL without the partition. */
static int read_begin(struct views *views, const char *owner, struct fold_txn **ret_txn)
{
    int rc = lifecycle_read_begin(views, owner, ret_txn);
    if (rc == WEIR_EUNAVAILABLE && !follows_are_divided(views, owner)) {
        *ret_txn = NULL;
        return 0;
    }
    return rc;
}

static void read_end(struct fold_txn *txn)
{
    if (txn != NULL) {
        views_read_end(txn);
    }
}

static int count_earlier(struct views *views, enum follow_side side, const char *owner,
                         uint64_t *ret_n)
{
    return side == FOLLOWS_OF_USER ? accounts_follows_count(views, owner, ret_n)
                                   : accounts_followers(views, owner, ret_n);
}

int follows_since(struct views *views, enum follow_side side, const char *owner, const char *other,
                  int64_t *ret_since_ms)
{
    struct follow follow = {.side = side, .owner = owner, .other = other};
    int rc = name_valid(other) ? read_begin(views, owner, &follow.txn) : WEIR_ENOTFOUND;
    if (rc != 0) {
        return rc;
    }
    rc = follow.txn != NULL ? follow_load(&follow) : 0;
    read_end(follow.txn);
    if (rc != 0) {
        return rc;
    }
    if (!follow.is_known) {
        return side == FOLLOWS_OF_USER ? accounts_follow(views, owner, other, ret_since_ms)
                                       : accounts_follow(views, other, owner, ret_since_ms);
    }
    *ret_since_ms = follow.since_ms;
    return follow.since_ms != 0 ? 0 : WEIR_ENOTFOUND;
}

int follows_count(struct views *views, enum follow_side side, const char *owner, uint64_t *ret_n)
{
    struct fold_txn *txn = NULL;
    Weir__FollowTotals *totals = NULL;
    uint64_t n_earlier = 0;
    int rc = count_earlier(views, side, owner, &n_earlier);
    if (rc != 0) {
        return rc;
    }
    rc = read_begin(views, owner, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = txn != NULL ? follow_totals_get(txn, side, owner, &totals) : 0;
    if (rc == 0) {
        *ret_n = totals != NULL ? follow_totals_count(totals, n_earlier) : n_earlier;
    }
    read_end(txn);
    return rc;
}

/* --- Slices: each source adds its next follows, and the lowest names stay --- */

struct slice {
    struct fold_txn *txn; /* may be NULL */
    enum follow_side side;
    const char *owner;
    unsigned n, max;
    struct slice_entry {
        char other[NAME_LEN_MAX + 1];
        int64_t since_ms; /* 0: an earlier follow that has ended */
    } entries[FOLLOWS_SLICE_MAX];
};

/* 1: the name is behind the slice, and so is the rest of its source. */
static int slice_add(struct slice *s, const char *other, int64_t since_ms)
{
    unsigned at = s->n;
    while (at > 0 && strcmp(s->entries[at - 1].other, other) > 0) {
        at--;
    }
    if (at > 0 && strcmp(s->entries[at - 1].other, other) == 0) {
        return 0;
    }
    if (at == s->max) {
        return 1;
    }
    s->n += s->n < s->max;
    memmove(&s->entries[at + 1], &s->entries[at], (s->n - at - 1) * sizeof(s->entries[0]));
    text_copy(s->entries[at].other, sizeof(s->entries[at].other), other);
    s->entries[at].since_ms = since_ms;
    return 0;
}

static int add_present(void *slice, const struct stored_key *kv)
{
    const char *other = NULL;
    Weir__FollowState *state = NULL;
    int rc = follow_stored_take(kv, &other, &state);
    return rc != 0 ? rc : slice_add(slice, other, state->since_ms);
}

static int add_earlier(void *slice, const struct follow_names *names, int64_t since_ms)
{
    struct slice *s = slice;
    struct follow follow = {
        .txn = s->txn, .side = s->side, .owner = s->owner, .other = names->other};
    if (strcmp(names->owner, s->owner) != 0) {
        return 1;
    }
    int rc = s->txn != NULL ? follow_load(&follow) : 0;
    if (rc != 0) {
        return rc;
    }
    return slice_add(s, names->other, follow.is_known ? follow.since_ms : since_ms);
}

static int fill_with_present(struct slice *s, const char *after)
{
    const struct table_key *from = KEY(*follow_tables[s->side].present, s->owner, after);
    const struct view_range range = {KEY_PREFIX(from, 1), from, .skip_from = true};
    int rc = view_scan_range(s->txn, range, add_present, s);
    return rc < 0 ? rc : 0;
}

static int fill_with_earlier(struct views *views, struct slice *s, const char *after)
{
    struct follow_names from;
    uint64_t n = 0;
    int rc = count_earlier(views, s->side, s->owner, &n);
    text_copy(from.owner, sizeof(from.owner), s->owner);
    text_copy(from.other, sizeof(from.other), after);
    for (uint32_t i = 0; rc >= 0 && n > 0 && i < views_partitions(views, VIEW_ACCOUNTS); i++) {
        if (s->side == FOLLOWS_OF_CHANNEL || i == views_partition(views, VIEW_ACCOUNTS, s->owner)) {
            rc = accounts_follows_after(views, s->side, i, &from, add_earlier, s);
        }
    }
    return rc < 0 ? rc : 0;
}

static int fill(struct views *views, struct slice *s, const char *after)
{
    s->n = 0;
    int rc = read_begin(views, s->owner, &s->txn);
    if (rc != 0) {
        return rc;
    }
    rc = s->txn != NULL ? fill_with_present(s, after) : 0;
    if (rc == 0) {
        rc = fill_with_earlier(views, s, after);
    }
    read_end(s->txn);
    return rc;
}

/* A caller may take its position from cb alone, so a slice with more behind it calls cb. */
int follows_slice(struct views *views, enum follow_side side, const char *owner,
                  char after[NAME_LEN_MAX + 1], unsigned max, follows_cb cb, void *data)
{
    struct slice s = {.side = side, .owner = owner, .max = max};
    bool has_called = false;
    assert(max > 0 && max <= FOLLOWS_SLICE_MAX);
    do {
        int rc = fill(views, &s, after);
        for (const struct slice_entry *e = s.entries; rc == 0 && e < s.entries + s.n; e++) {
            has_called = has_called || e->since_ms != 0;
            rc = e->since_ms != 0 ? cb(data, e->other, e->since_ms) : 0;
            if (rc == 0) {
                memcpy(after, e->other, sizeof(e->other));
            }
        }
        if (rc != 0) {
            return rc;
        }
    } while (s.n == max && !has_called);
    return s.n == max;
}

struct user_walk {
    follows_cb cb;
    void *data;
    int result; /* of cb */
};

static int walk_one(void *data, const char *channel, int64_t since_ms)
{
    struct user_walk *w = data;
    w->result = w->cb(w->data, channel, since_ms);
    return w->result;
}

int follows_of_user(struct views *views, const char *user, follows_cb cb, void *data)
{
    char after[NAME_LEN_MAX + 1] = "";
    struct user_walk w = {.cb = cb, .data = data};
    int rc = 1;
    while (rc == 1 && w.result == 0) {
        rc = follows_slice(views, FOLLOWS_OF_USER, user, after, FOLLOWS_SLICE_MAX, walk_one, &w);
    }
    return rc;
}

/* --- Only in `lifecycle` --- */

struct newest_walk {
    follows_cb cb;
    void *data;
};

static int visit_time(void *data, const struct stored_key *kv)
{
    const struct newest_walk *w = data;
    const char *user = stored_text(kv, "user");
    return name_valid(user) ? w->cb(w->data, user, stored_number(kv, "since_ms")) : WEIR_ECORRUPT;
}

int follows_newest(struct views *views, const char *channel, follows_cb cb, void *data)
{
    const struct view_range all = {KEY(follows_by_time, channel), .reverse = true};
    return lifecycle_scan(views, all, visit_time, &(struct newest_walk){cb, data});
}

struct change_walk {
    follows_change_cb cb;
    void *data;
};

static int visit_change(void *data, const struct stored_key *kv)
{
    const struct change_walk *w = data;
    const char *channel = NULL;
    Weir__FollowState *state = NULL;
    int rc = follow_stored_take(kv, &channel, &state);
    return rc != 0 ? rc : w->cb(w->data, channel, state->since_ms, state->version);
}

int follows_undelivered(struct views *views, const char *user, follows_change_cb cb, void *data)
{
    const struct view_range all = {.prefix = KEY(follows_deliveries, user)};
    return lifecycle_scan(views, all, visit_change, &(struct change_walk){cb, data});
}
