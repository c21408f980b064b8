/* Applies the cut or the deletion of a recording to its copies. A short loop can contain it
 * thousands of times, so one record does a limited amount of work. The rest stays pending for
 * further CopiesCut records, and withholds its copy until then. */
#include <sys/param.h>

#include "views/origin/priv.h"

#define WORK_MAX  4096 /* of one record; reading a range costs 1 */
#define CUT_WORK  32
#define DROP_WORK 512 /* for the segments of a copy that has lost its last clip */

enum { OUT_OF_WORK = 1 };

int copies_report(struct lifecycle_fold *f, uint64_t copy)
{
    struct lifecycle_copy *item = fold_alloc(f->txn, sizeof(*item));
    if (item == NULL) {
        return WEIR_ENOMEM;
    }
    *item = (struct lifecycle_copy){copy, f->outcome->copies};
    f->outcome->copies = item;
    f->outcome->removed = true;
    return 0;
}

static int count_pending(struct lifecycle_fold *f, uint64_t copy, int change)
{
    Weir__CopyOrigins *origins = NULL;
    int rc = origins_read(f->txn, f->name, copy, &origins);
    if (rc != 0) {
        return rc;
    }
    origins->pending_cuts += (uint32_t)change;
    return origins_write(f, copy, origins);
}

/* --- Applying --- */

struct cutting {
    struct lifecycle_fold *f;
    int work_left;
    uint64_t copy;
    int64_t offset;
    Weir__PendingCut *cut;
};

static int cut_range(void *data, const struct stored_key *kv)
{
    struct cutting *c = data;
    Weir__CopyRange *range = NULL, part;
    int rc = stored_message(kv, (void *)&range);
    if (rc != 0) {
        return rc;
    }
    c->cut->next_is_still = range->is_still;
    c->cut->next_us = range->from_us;
    if (c->work_left-- <= 0) {
        return OUT_OF_WORK;
    }
    if (!copy_range_select(range, c->cut->from_us, c->cut->to_us, &part)) {
        return 0;
    }
    c->work_left -= CUT_WORK;
    return recording_cut_copy(c->f, c->copy, part.from_us, part.to_us);
}

/* Only its clips have kept a deleted copy. */
static int release_if_deleted(struct cutting *c)
{
    struct recording r;
    int rc = recording_load(c->f->txn, c->f->name, c->copy, &r);
    if (rc != 0 || !r.deleted || r.n_clips > 0) {
        return rc;
    }
    struct lifecycle_outcome of_copy = {0};
    struct lifecycle_fold dropping = *c->f;
    dropping.outcome = &of_copy;
    c->work_left -= DROP_WORK;
    rc = lifecycle_drop_segments(&dropping, c->copy);
    c->f->outcome->more |= of_copy.more;
    return rc;
}

static int finish_cut(struct cutting *c)
{
    int rc = view_delete(c->f->txn, KEY(copy_pending_cuts, c->f->name, c->copy, c->offset));
    if (rc == 0 && c->cut->is_deletion) {
        rc = origins_remove(c->f, c->copy, c->cut->origin);
    }
    return rc == 0 ? count_pending(c->f, c->copy, -1) : rc;
}

static int continue_cut(struct cutting *c)
{
    struct lifecycle_fold *f = c->f;
    const struct table_key *next =
        KEY(copy_ranges, f->name, c->copy, c->cut->origin, c->cut->next_is_still, c->cut->next_us);
    const struct view_range rest = {.prefix = KEY_PREFIX(next, 3), .from = next};
    int rc = view_scan_range(f->txn, rest, cut_range, c);
    if (rc == OUT_OF_WORK) {
        rc = view_put(f->txn, KEY(copy_pending_cuts, f->name, c->copy, c->offset), &c->cut->base);
    } else if (rc == 0) {
        rc = finish_cut(c);
    }
    if (rc != 0) {
        return rc;
    }
    c->work_left -= CUT_WORK;
    rc = release_if_deleted(c);
    return rc == 0 ? copies_report(f, c->copy) : rc;
}

static int take_pending(void *data, const struct stored_key *kv)
{
    struct cutting *c = data;
    c->copy = (uint64_t)stored_number(kv, "broadcast");
    c->offset = stored_number(kv, "offset");
    int rc = stored_message(kv, (void *)&c->cut);
    return rc == 0 ? 1 : rc;
}

/* 1: there is one. The running rerun comes first, so that its viewers notice nothing. */
static int find_next(struct cutting *c)
{
    const struct lifecycle_fold *f = c->f;
    const uint64_t running = f->channel != NULL ? f->channel->broadcast.id : 0;
    int rc = view_scan(f->txn, KEY(copy_pending_cuts, f->name, running), take_pending, c);
    return rc == 0 ? view_scan(f->txn, KEY(copy_pending_cuts, f->name), take_pending, c) : rc;
}

static int apply_pending(struct lifecycle_fold *f)
{
    struct cutting c = {.f = f, .work_left = WORK_MAX};
    int rc = find_next(&c);
    while (rc == 1 && c.work_left > 0) {
        rc = continue_cut(&c);
        if (rc == 0) {
            rc = find_next(&c);
        }
    }
    f->outcome->more |= rc == 1;
    return MIN(rc, 0);
}

int copies_fold_cut(struct lifecycle_fold *f, const Weir__CopiesCut *m)
{
    (void)m;
    int rc = apply_pending(f);
    if (rc != 0 || f->outcome->copies == NULL) {
        return rc != 0 ? rc : VERDICT_NOT_FOUND;
    }
    f->outcome->broadcast = f->outcome->copies->broadcast;
    return VERDICT_OK;
}

/* --- Beginning --- */

static int add_pending(void *data, const struct stored_key *kv)
{
    const struct cutting *c = data;
    struct lifecycle_fold *f = c->f;
    const uint64_t copy = (uint64_t)stored_number(kv, "broadcast");
    const struct table_key *key = KEY(copy_pending_cuts, f->name, copy, f->record->offset);
    int rc = view_put(f->txn, key, &c->cut->base);
    return rc == 0 ? count_pending(f, copy, 1) : rc;
}

static int begin_cut(struct lifecycle_fold *f, Weir__PendingCut *cut)
{
    struct cutting c = {.f = f, .cut = cut};
    int rc = view_scan(f->txn, KEY(copy_index, f->name, cut->origin), add_pending, &c);
    return rc == 0 ? apply_pending(f) : rc;
}

int copies_on_cut(struct lifecycle_fold *f, uint64_t origin, const struct recording_span *cut)
{
    Weir__PendingCut m = WEIR__PENDING_CUT__INIT;
    m.origin = origin;
    m.from_us = cut->from.us;
    m.to_us = cut->to.us;
    return begin_cut(f, &m);
}

int copies_on_delete(struct lifecycle_fold *f, uint64_t origin)
{
    Weir__PendingCut m = WEIR__PENDING_CUT__INIT;
    m.origin = origin;
    m.to_us = INT64_MAX;
    m.is_deletion = true;
    return begin_cut(f, &m);
}

/* --- Query --- */

static int take_channel(void *ret_channel, const struct stored_key *kv)
{
    return stored_name(kv, "channel", ret_channel) ? 1 : WEIR_ECORRUPT;
}

int copies_find_pending(struct views *views, uint32_t partition, char ret_channel[NAME_LEN_MAX + 1])
{
    const struct view_range all = {.prefix = KEY(copy_pending_cuts)};
    return views_scan_range(views, VIEW_LIFECYCLE, partition, all, take_channel, ret_channel);
}
