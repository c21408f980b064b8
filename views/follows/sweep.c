/* The walk over all follows of a partition, and how far it has come. */
#include "views/follows/priv.h"
#include "views/text.h"

static struct view_key sweep_key(const char *name)
{
    struct view_key k;
    view_key_begin(&k, 'G', name);
    return k;
}

static bool is_name_or_empty(const char *text)
{
    return text[0] == '\0' || name_valid(text);
}

int follows_fold_sweep(struct lifecycle_fold *f, const Weir__FollowsSweep *m)
{
    const struct view_key k = sweep_key(f->name);
    if (m->era <= 0 || !is_name_or_empty(m->owner) || !is_name_or_empty(m->other)) {
        return VERDICT_MALFORMED;
    }
    return value_put(f->txn, &k, &m->base);
}

int64_t follows_era(const struct views *views, uint32_t partition)
{
    return views_offset(views, VIEW_LIFECYCLE, partition) / FOLLOWS_ERA_OFFSETS;
}

int follows_sweep_get(struct views *views, const char *name, struct follows_sweep *ret_sweep)
{
    const struct view_key k = sweep_key(name);
    struct fold_txn *txn = NULL;
    Weir__FollowsSweep *m = NULL;
    int rc = views_read_name(views, VIEW_LIFECYCLE, name, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = value_get(txn, &k, &weir__follows_sweep__descriptor, &m);
    if (rc == 0) {
        *ret_sweep = (struct follows_sweep){.era = m->era, .is_done = m->done};
        ret_sweep->side = m->of_channel ? FOLLOWS_OF_CHANNEL : FOLLOWS_OF_USER;
        text_copy(ret_sweep->after.owner, sizeof(ret_sweep->after.owner), m->owner);
        text_copy(ret_sweep->after.other, sizeof(ret_sweep->after.other), m->other);
    }
    views_read_end(txn);
    return rc;
}

struct sweep_walk {
    enum follow_side side;
    follows_sweep_cb cb;
    void *data;
};

static int visit_present(void *data, const struct stored_key *kv)
{
    const struct sweep_walk *w = data;
    struct follow_names names = {0};
    Weir__FollowTotals *totals = NULL;
    struct cursor c = stored_key_rest(kv);
    text_take(&c, names.owner, sizeof(names.owner));
    text_take(&c, names.other, sizeof(names.other));
    if (!cursor_ok(&c)) {
        return WEIR_ECORRUPT;
    }
    int rc = follow_totals_get(kv->txn, w->side, names.owner, &totals);
    return rc != 0 ? rc : w->cb(w->data, &names, totals->account_ms);
}

int follows_sweep_next(struct views *views, uint32_t partition, const struct follows_sweep *sweep,
                       follows_sweep_cb cb, void *data)
{
    struct sweep_walk w = {sweep->side, cb, data};
    struct view_key from =
        follow_key_of(sweep->side, FOLLOW_PRESENT, sweep->after.owner, sweep->after.other);
    view_key_u8(&from, 0); /* the lowest key above it */
    return views_scan(views, VIEW_LIFECYCLE, partition, &from, 1, false, visit_present, &w);
}
