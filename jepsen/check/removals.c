/* Cuts and deletions (jepsen/workloads/editor.h), compared with the final reads.
 *
 *   cut-served       an edge sends a segment of an acknowledged cut, in any rendition
 *   cut-too-much     a segment is gone that no cut has touched
 *   deleted-listed   an edge lists a broadcast after its acknowledged deletion
 *   not-erased       a disk has a sample of removed video */
#include "jepsen/check/lifecycle_priv.h"

#define WHOLE (-1) /* in place of a segment's number */
enum { UNTOUCHED, PERHAPS, CERTAINLY };

static int64_t broadcast_of(const struct op *op)
{
    return lifecycle_name(edn_get(op->value, "broadcast"), 0);
}

static void note(struct lifecycle *l, const struct op *op, int64_t msn, int64_t how)
{
    int64_t *known = table_put(&l->removed, broadcast_of(op), msn, how);
    *known = how > *known ? how : *known;
}

static void report(struct lifecycle *l, const char *anomaly, const struct op *op, int64_t msn)
{
    report_anomaly(l->r, anomaly, "{:channel %lld :msn %lld :index %lld}",
                   (long long)lifecycle_field(op, "channel"), (long long)msn, (long long)op->index);
}

void removals_check(struct lifecycle *l)
{
    unsigned n[2] = {0};
    for (size_t i = 0; i < l->ops->n; i++) {
        const struct op *op = &l->ops->at[i];
        bool done = op_is(op, HISTORY_OK, "remove"), cuts = edn_get(op->value, "cut") != NULL;
        int64_t msn = lifecycle_field(op, "msn");
        n[cuts] += done;
        if (done || op_is(op, HISTORY_INFO, "remove")) {
            note(l, op, cuts ? msn : WHOLE, done ? CERTAINLY : PERHAPS);
            note(l, op, cuts && msn < INT64_MAX ? msn + 1 : WHOLE, PERHAPS);
        } else if (op_is(op, HISTORY_OK, "disk") && lifecycle_field(op, "found") > 0) {
            report(l, "not-erased", op, msn);
        }
    }
    report_figure(l->r, ":cuts %u, :deletions %u", n[1], n[0]);
}

void removals_segment(struct lifecycle *l, const struct op *op, int64_t place, bool gone)
{
    int64_t how =
        place < 0 ? UNTOUCHED : table_get(&l->removed, broadcast_of(op), place, UNTOUCHED);
    if (how == (gone ? UNTOUCHED : CERTAINLY)) {
        report(l, gone ? "cut-too-much" : "cut-served", op, place);
    }
}

void removals_listed(struct lifecycle *l, const struct op *op, int64_t broadcast)
{
    if (table_get(&l->removed, broadcast, WHOLE, UNTOUCHED) == CERTAINLY) {
        report(l, "deleted-listed", op, WHOLE);
    }
}

bool removals_may_lack(struct lifecycle *l, int64_t broadcast)
{
    return table_get(&l->removed, broadcast, WHOLE, UNTOUCHED) != UNTOUCHED;
}
