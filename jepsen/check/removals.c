/* Cuts and deletions (jepsen/workloads/editor.h), compared with the final reads.
 *
 *   cut-served       an edge sends a segment of an acknowledged cut, in any rendition, or right
 *                    after a cut up to now, the newest part before it
 *   cut-too-much     a segment is gone that no cut has touched
 *   deleted-listed   an edge lists a broadcast after its acknowledged deletion
 *   not-erased       a disk has a sample of removed video */
#include "jepsen/check/lifecycle_priv.h"

#define WHOLE              (-1) /* in place of a segment's number */
#define IN_FLIGHT_SEGMENTS 17   /* 31 s: the most that a cut up to now takes of later video */
#define SEGMENTS_MAX       65536
#define NEAR_SEGMENTS      2 /* what it usually takes */
enum { UNTOUCHED, IF_DELAYED, PERHAPS, CERTAINLY };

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

/* A cut may touch the next `n` segments, whose numbers may come after skipped ones. */
static void note_following(struct lifecycle *l, const struct op *op, int64_t msn, int64_t n)
{
    int64_t source = table_get(&l->source, lifecycle_field(op, "channel"), broadcast_of(op), -1);
    if (source < 0) {
        if (n > 0 && msn < INT64_MAX) {
            note(l, op, msn + 1, PERHAPS);
        }
        return;
    }
    const struct edn *s = edn_at(edn_get(l->ops->at[source].value, "segments"), 0);
    for (int64_t i = 0; s != NULL && i < n; s = s->next) {
        if (edn_int(edn_at(s, 0), -1) > msn) {
            note(l, op, edn_int(edn_at(s, 0), -1), i < NEAR_SEGMENTS ? PERHAPS : IF_DELAYED);
            i++;
        }
    }
}

static void note_live_cut(struct lifecycle *l, const struct op *op, int64_t how)
{
    int64_t from = lifecycle_field(op, "msn"), live = lifecycle_field(op, "live-msn");
    if (from < 0 || live < 0 || live > SEGMENTS_MAX) {
        return;
    }
    for (int64_t msn = from; msn <= live; msn++) {
        note(l, op, msn, how);
    }
    note_following(l, op, live, IN_FLIGHT_SEGMENTS);
    if (lifecycle_field(op, "live-status") == 200) {
        report(l, "cut-served", op, live);
    }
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
            note_following(l, op, msn, cuts ? 1 : 0);
            note_live_cut(l, op, done ? CERTAINLY : PERHAPS);
        } else if (op_is(op, HISTORY_OK, "disk") && lifecycle_field(op, "found") > 0) {
            report(l, "not-erased", op, msn);
        }
    }
    report_figure(l->r, ":cuts %u, :deletions %u", n[1], n[0]);
}

void removals_segment(struct lifecycle *l, const struct op *op, int64_t msn, bool gone)
{
    int64_t how = msn < 0 ? UNTOUCHED : table_get(&l->removed, broadcast_of(op), msn, UNTOUCHED);
    if (how == (gone ? UNTOUCHED : CERTAINLY)) {
        report(l, gone ? "cut-too-much" : "cut-served", op, msn);
    }
}

bool removals_cover(struct lifecycle *l, const struct op *op, int64_t after, int64_t before)
{
    for (int64_t msn = after + 1; msn < before; msn++) {
        if (table_get(&l->removed, broadcast_of(op), msn, UNTOUCHED) < PERHAPS) {
            return false;
        }
    }
    return true;
}

bool removals_may_have_cut(struct lifecycle *l, const struct op *op, int64_t msn)
{
    return table_get(&l->removed, broadcast_of(op), msn, UNTOUCHED) != UNTOUCHED;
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
