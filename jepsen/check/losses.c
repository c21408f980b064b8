/* When a recording may lack video that was live.
 *
 *   of the nemesis: :cluster {:nodes 3}, with :upgrade true if they begin with an older build;
 *     :boot {:node "n1"}; :exit {:node "n1", :how :killed}
 *   :recording {:edge "n1", :channel 1, :rendition "source", :broadcast "63f5.."}
 *     -> and :recorded [[first-msn last-msn] ..]
 *
 *   lost-recorded   the final recording lacks a segment that it has listed before
 *   lost-too-much   a crash of all nodes, and no other fault, has cost more than two segments
 *   lost-too-long   the loss continues after its reason has ended
 *   unrecorded      (reported) a loss with one of the reasons below
 *
 * Video is at risk from the time when the segment before it is shown, until the segment after it
 * is, or until slow disks have recovered. In that time, all disks must have been full, or two
 * nodes, or the only one, must have crashed. A silent or cleanly stopped node keeps its video, so
 * it counts only if it outlasts a settler's wait, from the other node's failure on. Slow disks and
 * clean stops alone are no reason. Every other loss is a vod-gap or a lost-part (archive.c), and
 * discarded (frames.c). */
#include <stdlib.h>
#include <sys/param.h>

#include "jepsen/check/lifecycle_priv.h"
#include "jepsen/history/memory.h"

#define SECOND_NS INT64_C(1000000000)
/* A node has started, or noticed its free space, and readers have seen a segment. */
#define DELAY_NS (4 * SECOND_NS)
/* A settler's wait for silent members, and the same once a quorum has stopped or restarted. */
#define SILENCE_NS             (15 * SECOND_NS)
#define SILENCE_AFTER_STOPS_NS (3 * SECOND_NS)
/* A recorder has tried the disks again. Readers that return later still see a few old segments. */
#define RESUME_NS          (15 * SECOND_NS)
#define LATE_SEGMENTS_MAX  4
#define DIVIDED_NODES      7
#define CRASH_SEGMENTS_MAX 2

struct outage {
    int64_t node, from_ns, to_ns;
    enum outage_kind { OUTAGE_STOPPED, OUTAGE_KILLED, OUTAGE_SILENT, OUTAGE_FULL } kind;
    bool leaves_no_disk; /* OUTAGE_FULL: the other homes are full too */
};

struct risk {
    int64_t from_ns, to_ns;
    int64_t n_shown; /* of the missing segments */
};

/* --- Outages --- */

static void add_outage(struct losses *s, struct outage outage)
{
    s->outages = memory_grow(s->outages, s->n_outages, &s->cap, sizeof(*s->outages));
    s->outages[s->n_outages++] = outage;
}

static void begin_outage(struct losses *s, const struct op *op, const struct edn *node,
                         enum outage_kind kind)
{
    add_outage(s, (struct outage){lifecycle_name(node, 0), op->time_ns, INT64_MAX, kind, false});
}

/* Without a node, those of all full disks. */
static void end_outages(struct losses *s, const struct op *op, const struct edn *node)
{
    for (size_t i = 0; i < s->n_outages; i++) {
        struct outage *o = &s->outages[i];
        if (o->kind == OUTAGE_FULL ? node == NULL : o->node == lifecycle_name(node, 0)) {
            o->to_ns = MIN(o->to_ns, op->time_ns);
        }
    }
}

/* In a divided cluster, the one disk with space may be none of the channel's homes. */
static void begin_full(struct losses *s, const struct op *op)
{
    const bool leaves_no_disk =
        edn_is(op->f, "start-disk-full-all") || s->n_nodes == 1 ||
        (edn_is(op->f, "start-disk-full-but-one") && s->n_nodes == DIVIDED_NODES);
    for (const struct edn *node = edn_at(op->value, 0); node != NULL; node = node->next) {
        begin_outage(s, op, node, OUTAGE_FULL);
        s->outages[s->n_outages - 1].leaves_no_disk = leaves_no_disk;
    }
}

/* These faults may damage the video that a stopping node has saved. */
static bool is_being_damaged(const struct losses *s, int64_t ns)
{
    for (const struct window *w = s->faults.at; w < s->faults.at + s->faults.n; w++) {
        if ((window_is(w, "disk-flip") || window_is(w, "disk-truncate")) && w->start_ns <= ns &&
            ns <= w->stop_ns) {
            return true;
        }
    }
    return false;
}

static void read_event(struct losses *s, const struct op *op)
{
    const struct edn *node = edn_get(op->value, "node");
    if (edn_is(op->f, "cluster")) {
        s->n_nodes = lifecycle_field(op, "nodes");
        s->is_upgrade = edn_get(op->value, "upgrade") != NULL;
    } else if (edn_is(op->f, "exit")) {
        bool is_killed =
            edn_is(edn_get(op->value, "how"), "killed") || is_being_damaged(s, op->time_ns);
        begin_outage(s, op, node, is_killed ? OUTAGE_KILLED : OUTAGE_STOPPED);
    } else if (edn_is(op->f, "boot")) {
        end_outages(s, op, node);
    } else if (edn_is(op->f, "start-disk-full") || edn_is(op->f, "start-disk-full-all") ||
               edn_is(op->f, "start-disk-full-but-one")) {
        begin_full(s, op);
    } else if (edn_is(op->f, "stop-disk-full") || edn_is(op->f, "stop-disk-full-all") ||
               edn_is(op->f, "stop-disk-full-but-one")) {
        end_outages(s, op, NULL);
    }
}

static bool silences(const struct window *w)
{
    static const char *const names[] = {"pause-one",     "pause-minority",   "pause-cut",
                                        "partition-one", "partition-halves", "partition-one-way",
                                        "homes-pause",   "homes-cut-log"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (window_is(w, names[i])) {
            return true;
        }
    }
    return false;
}

/* Only in a divided cluster can the log work without most of a channel's homes. So elsewhere, a
 * minority counts as one node. */
static void read_silence(struct losses *s, const struct window *w)
{
    const struct edn *node = silences(w) ? edn_at(w->targets, 0) : NULL;
    while (node != NULL && node->type == EDN_STRING) {
        add_outage(s, (struct outage){lifecycle_name(node, 0), w->start_ns, w->stop_ns,
                                      OUTAGE_SILENT, false});
        node = s->n_nodes == DIVIDED_NODES ? node->next : NULL;
    }
}

void losses_open(struct lifecycle *l)
{
    windows_find(&l->losses.faults, l->ops);
    for (size_t i = 0; i < l->ops->n; i++) {
        if (l->ops->at[i].process == HISTORY_NEMESIS) {
            read_event(&l->losses, &l->ops->at[i]);
        }
    }
    for (size_t i = 0; l->losses.n_nodes > 1 && i < l->losses.faults.n; i++) {
        read_silence(&l->losses, &l->losses.faults.at[i]);
    }
}

void losses_close(struct lifecycle *l)
{
    windows_free(&l->losses.faults);
    free(l->losses.outages);
}

/* --- Missing segments --- */

static bool slows_disks(const struct window *w)
{
    static const char *const names[] = {"sync-slow-all",    "sync-frozen-all",
                                        "sync-video-slow",  "sync-video-frozen",
                                        "backlog-kill-all", "backlog-stop-all"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (window_is(w, names[i])) {
            return true;
        }
    }
    return false;
}

/* When the disks can have the video that was shown until then. An end does not wait for them. */
static int64_t stored_ns(const struct losses *s, int64_t shown_ns)
{
    for (const struct window *w = s->faults.at; w < s->faults.at + s->faults.n; w++) {
        if (slows_disks(w) && w->start_ns <= shown_ns && shown_ns <= w->stop_ns) {
            return MIN(w->stop_ns, INT64_MAX - DELAY_NS) + DELAY_NS;
        }
    }
    return shown_ns;
}

static struct risk risk_of(const struct lifecycle *l, const struct op *vod, int64_t after,
                           int64_t before)
{
    const int64_t stream = lifecycle_stream(vod);
    const int64_t broadcast = lifecycle_name(edn_get(vod->value, "broadcast"), 0);
    struct risk risk = {.to_ns = MIN(table_get(&l->ended, stream, 0, INT64_MAX),
                                     table_get(&l->replaced, broadcast, 0, INT64_MAX))};
    int64_t earlier_ns = -1, first_ns = INT64_MAX;
    for (size_t i = 0; l->seen.n > 0 && i <= l->seen.mask; i++) {
        const struct table_entry *e = &l->seen.entries[i];
        if (!e->used || e->a != stream) {
            continue;
        }
        if (e->b <= after) {
            earlier_ns = MAX(earlier_ns, e->value);
        } else if (e->b >= before) {
            risk.to_ns = MIN(risk.to_ns, e->value);
        } else {
            first_ns = MIN(first_ns, e->value);
            risk.n_shown++;
        }
    }
    if (earlier_ns >= 0) {
        first_ns = MIN(first_ns, earlier_ns);
    }
    risk.from_ns = first_ns != INT64_MAX ? MAX(first_ns, 0) - DELAY_NS : 0;
    risk.to_ns = stored_ns(&l->losses, risk.to_ns);
    return risk;
}

static bool overlaps(const struct risk *risk, int64_t from_ns, int64_t to_ns)
{
    return from_ns <= risk->to_ns && to_ns >= risk->from_ns;
}

static bool lasts(int64_t from_ns, int64_t to_ns, int64_t length_ns)
{
    return to_ns > from_ns && (uint64_t)to_ns - (uint64_t)from_ns >= (uint64_t)length_ns;
}

/* A silent node returns with its video. One that has restarted does not. */
static bool outlasts(const struct outage *o, int64_t since_ns, int64_t wait_ns)
{
    return o->kind != OUTAGE_SILENT || lasts(MAX(o->from_ns, since_ns), o->to_ns, wait_ns);
}

/* An older release keeps no video across a stop, and needs space for all copies. */
static bool are_reason_in_upgrade(const struct losses *s, const struct risk *risk,
                                  const struct outage *a, const struct outage *b)
{
    const int64_t since_ns = MAX(a->from_ns, b->from_ns);
    if (a->kind != OUTAGE_STOPPED || b->kind != OUTAGE_STOPPED) {
        return outlasts(a, since_ns, SILENCE_NS) && outlasts(b, since_ns, SILENCE_NS);
    }
    for (size_t i = 0; i < s->n_outages; i++) {
        const struct outage *o = &s->outages[i];
        if (o->kind == OUTAGE_SILENT && o->node != a->node && o->node != b->node &&
            overlaps(risk, o->from_ns, o->to_ns) && outlasts(o, since_ns, SILENCE_AFTER_STOPS_NS)) {
            return true;
        }
    }
    return false;
}

/* A settler waits less when a quorum has stopped or restarted. */
static bool keeps_video_away(const struct outage *o, const struct outage *other)
{
    const int64_t since_ns = MAX(o->from_ns, other->from_ns);
    const bool is_short = o->kind == OUTAGE_STOPPED && other->kind == OUTAGE_KILLED;
    return o->kind == OUTAGE_KILLED ||
           lasts(since_ns, o->to_ns, is_short ? SILENCE_AFTER_STOPS_NS : SILENCE_NS);
}

static bool are_reason(const struct losses *s, const struct risk *risk, const struct outage *a,
                       const struct outage *b)
{
    if (s->is_upgrade) {
        return are_reason_in_upgrade(s, risk, a, b);
    }
    if (a->kind == OUTAGE_FULL || b->kind == OUTAGE_FULL ||
        (a->kind == OUTAGE_STOPPED && b->kind == OUTAGE_STOPPED)) {
        return false;
    }
    return keeps_video_away(a, b) && keeps_video_away(b, a);
}

static bool is_in_reason(const struct losses *s, const struct risk *risk, const struct outage *a)
{
    if (a->leaves_no_disk) {
        return true;
    }
    if (s->n_nodes == 1) {
        return a->kind != OUTAGE_STOPPED;
    }
    for (size_t i = 0; i < s->n_outages; i++) {
        const struct outage *b = &s->outages[i];
        if (b->node != a->node && overlaps(risk, b->from_ns, b->to_ns) &&
            are_reason(s, risk, a, b)) {
            return true;
        }
    }
    return false;
}

/* When the last reason has ended. -1: there is none. */
static int64_t reasons_end_ns(const struct losses *s, const struct risk *risk)
{
    int64_t end_ns = -1;
    for (size_t i = 0; i < s->n_outages; i++) {
        const struct outage *o = &s->outages[i];
        if (overlaps(risk, o->from_ns, o->to_ns) && is_in_reason(s, risk, o)) {
            end_ns = MAX(end_ns, o->to_ns);
        }
    }
    return end_ns;
}

/* The missing segments that were first shown long after that time. */
static int64_t count_late(const struct lifecycle *l, int64_t stream, int64_t after, int64_t before,
                          int64_t end_ns)
{
    int64_t n = 0;
    for (size_t i = 0; l->seen.n > 0 && i <= l->seen.mask; i++) {
        const struct table_entry *e = &l->seen.entries[i];
        n += e->used && e->a == stream && e->b > after && e->b < before &&
             lasts(end_ns, e->value, RESUME_NS);
    }
    return n;
}

/* Any other fault may have caused a backlog. */
static int64_t segments_max(const struct losses *s, const struct risk *risk)
{
    int64_t n = 0;
    for (size_t i = 0; i < s->faults.n; i++) {
        const struct window *w = &s->faults.at[i];
        if (!overlaps(risk, w->start_ns, w->stop_ns)) {
            continue;
        }
        if (!window_is(w, "power-all") && !window_is(w, "kill-all")) {
            return INT64_MAX;
        }
        n += CRASH_SEGMENTS_MAX;
    }
    return n;
}

bool losses_has_shown(const struct lifecycle *l, const struct op *vod, int64_t before)
{
    return risk_of(l, vod, -1, before).n_shown > 0;
}

enum loss_reason losses_reason(const struct lifecycle *l, const struct op *vod, int64_t after,
                               int64_t before)
{
    const struct losses *s = &l->losses;
    const struct risk risk = risk_of(l, vod, after, before);
    enum loss_reason reason = LOSS_NO_REASON;
    for (const struct outage *o = s->outages; o < s->outages + s->n_outages; o++) {
        if (!overlaps(&risk, o->from_ns, o->to_ns) || !is_in_reason(s, &risk, o)) {
            continue;
        }
        if (o->kind != OUTAGE_FULL) {
            return LOSS_CRASH;
        }
        reason = LOSS_FULL_DISKS;
    }
    return reason;
}

bool losses_excuse(struct lifecycle *l, const struct op *vod, int64_t after, int64_t before,
                   int64_t n_omitted)
{
    const struct risk risk = risk_of(l, vod, after, before);
    const int64_t end_ns = reasons_end_ns(&l->losses, &risk);
    if (end_ns < 0) {
        return false;
    }
    char text[REPORT_TEXT_MAX];
    (void)snprintf(text, sizeof(text), "{:channel %lld :after %lld :segments %lld :index %lld}",
                   (long long)lifecycle_field(vod, "channel"), (long long)after,
                   (long long)risk.n_shown, (long long)vod->index);
    if (risk.n_shown - n_omitted > segments_max(&l->losses, &risk)) {
        report_anomaly(l->r, "lost-too-much", "%s", text);
    } else if (count_late(l, lifecycle_stream(vod), after, before, end_ns) - n_omitted >
               LATE_SEGMENTS_MAX) {
        report_anomaly(l->r, "lost-too-long", "%s", text);
    } else {
        report_harmless(l->r, "unrecorded", "%s", text);
    }
    return true;
}

/* --- Recorded segments --- */

void losses_check_recorded(struct lifecycle *l, const struct op *vod, int64_t after, int64_t before)
{
    for (size_t i = 0; before > after + 1 && i < l->ops->n; i++) {
        const struct op *op = &l->ops->at[i];
        if (!op_is(op, HISTORY_OK, "recording") || lifecycle_stream(op) != lifecycle_stream(vod)) {
            continue;
        }
        const struct edn *range = edn_at(edn_get(op->value, "recorded"), 0);
        for (; range != NULL; range = range->next) {
            if (edn_int(edn_at(range, 0), before) < before &&
                edn_int(edn_at(range, 1), after) > after) {
                report_anomaly(l->r, "lost-recorded", "{:after %lld :indexes [%lld %lld]}",
                               (long long)after, (long long)op->index, (long long)vod->index);
                return;
            }
        }
    }
}
