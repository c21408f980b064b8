/* The walk over all follows of a partition, and how far it has come. */
#include "base/text/strbuf.h"
#include "views/follows/priv.h"
#include "views/text.h"

static bool is_name_or_empty(const char *text)
{
    return text[0] == '\0' || name_valid(text);
}

int follows_fold_sweep(struct lifecycle_fold *f, const Weir__FollowsSweep *m)
{
    if (m->era <= 0 || !is_name_or_empty(m->owner) || !is_name_or_empty(m->other)) {
        return VERDICT_MALFORMED;
    }
    return view_put(f->txn, KEY(follows_sweeps, f->name), &m->base);
}

int64_t follows_era(const struct views *views, uint32_t partition)
{
    return views_offset(views, VIEW_LIFECYCLE, partition) / FOLLOWS_ERA_OFFSETS;
}

int follows_sweep_get(struct views *views, const char *name, struct follows_sweep *ret_sweep)
{
    struct fold_txn *txn = NULL;
    Weir__FollowsSweep *m = NULL;
    int rc = lifecycle_read_begin(views, name, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_get(txn, KEY(follows_sweeps, name), &m);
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
    if (!str_copy(names.owner, sizeof(names.owner), kv->parts->values[0].data) ||
        !str_copy(names.other, sizeof(names.other), kv->parts->values[1].data)) {
        return WEIR_ECORRUPT;
    }
    int rc = follow_totals_get(kv->txn, w->side, names.owner, &totals);
    return rc != 0 ? rc : w->cb(w->data, &names, totals->account_ms);
}

int follows_sweep_next(struct views *views, uint32_t partition, const struct follows_sweep *sweep,
                       follows_sweep_cb cb, void *data)
{
    struct sweep_walk w = {sweep->side, cb, data};
    const struct view_table *present = follow_tables[sweep->side].present;
    const struct view_range range = {
        KEY(*present), KEY(*present, sweep->after.owner, sweep->after.other), .skip_from = true};
    return views_scan_range(views, VIEW_LIFECYCLE, partition, range, visit_present, &w);
}
