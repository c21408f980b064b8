/* Every frame that a viewer got is in the recording, in a cut, or in a gap of the right length.
 * Frames carry their own numbers, so this needs no duration that Weir reports.
 *
 *   :play and :playlist of the source have :frames [[msn session first last] ..]
 *   :vod of the source has the same, and :starts-ms of its places and of its end,
 *     :gaps [[from-ms to-ms length-ms or nil] ..], :cuts [[from-ms to-ms] ..], and :pending
 *
 *   discarded          seen frames are missing, and no fault explains it (losses.c)
 *   unmarked-loss      frames are missing, and the timeline has no gap or cut there
 *   wrong-gap-length   the gaps there have another length, or an unknown one without a crash
 *   still-pending      the disks lack video long after the faults
 *
 * A recording is a series of runs of consecutive frames. There is a hole before each run, and after
 * the last one. Most holes are empty. Within a session, the numbers give a hole's exact length.
 * Elsewhere, it has at least the frames that were seen. */
#include <stdlib.h>
#include <sys/param.h>

#include "jepsen/check/lifecycle_priv.h"
#include "jepsen/history/memory.h"

#define FRAME_US       62500
#define RUN_FRAMES_MAX 4096 /* no segment is so long */
#define POSITION_MS    10   /* rounding */
#define LENGTH_MS      100  /* Weir takes a shorter jump for a matter of timestamps */

struct run {
    int64_t msn, session, first, last;
};

struct seen_run {
    int64_t stream;
    struct run run;
};

struct hole {
    const struct run *before, *after; /* NULL at the recording's start, and at its end */
    int64_t n_seen;                   /* frames that no cut has touched */
    int64_t n_seen_cut;               /* frames of segments that the playlist has as cut */
};

/* What the timeline has within a hole. */
struct marks {
    unsigned n_gaps, n_unknown, n_cuts;
    int64_t length_ms;
};

struct frames {
    struct lifecycle *l;
    struct seen_run *seen;
    size_t n_seen, cap;
    /* Of the :vod that is judged: */
    const struct op *vod;
    struct run *runs;
    size_t n_runs;
    struct hole *holes;    /* n_runs + 1 */
    struct table counted;  /* session, frame -> 1: recorded, or counted in a hole */
    struct table segments; /* msn, SEGMENT_... -> value */
    /* Figures: */
    int64_t n_missing, n_gaps;
};

enum { SEGMENT_FROM_MS, SEGMENT_TO_MS, SEGMENT_IS_CUT };

/* Limits a number of the history, so that sums can't overflow. */
static int64_t number_at(const struct edn *list, uint32_t index)
{
    const int64_t n = edn_int(edn_at(list, index), 0);
    return MAX(0, MIN(n, INT32_MAX));
}

static const struct edn *first_of(const struct op *op, const char *name)
{
    return edn_at(edn_get(op->value, name), 0);
}

static struct run run_of(const struct edn *e)
{
    struct run run = {number_at(e, 0), number_at(e, 1), number_at(e, 2), number_at(e, 3)};
    run.last = MIN(run.last, run.first + RUN_FRAMES_MAX);
    return run;
}

static int64_t frames_ms(int64_t n)
{
    return n * FRAME_US / 1000;
}

/* --- What viewers got --- */

/* Returns the number of different frames. */
static size_t read_seen(struct frames *f)
{
    struct table known; /* stream and msn, session and frame -> 1 */
    table_open(&known);
    for (const struct op *op = f->l->ops->at; op < f->l->ops->at + f->l->ops->n; op++) {
        if (!op_is(op, HISTORY_OK, "play") && !op_is(op, HISTORY_OK, "playlist")) {
            continue;
        }
        for (const struct edn *e = first_of(op, "frames"); e != NULL; e = e->next) {
            const struct seen_run seen = {lifecycle_stream(op), run_of(e)};
            const size_t n_before = known.n;
            for (int64_t k = seen.run.first; k <= seen.run.last; k++) {
                (void)table_put(&known, table_key(seen.stream, 31, seen.run.msn),
                                table_key(seen.run.session, UINT32_MAX, k), 1);
            }
            if (known.n > n_before) {
                f->seen = memory_grow(f->seen, f->n_seen, &f->cap, sizeof(*f->seen));
                f->seen[f->n_seen++] = seen;
            }
        }
    }
    const size_t n = known.n;
    table_close(&known);
    return n;
}

/* --- A recording's holes --- */

static void read_segments(struct frames *f)
{
    const struct edn *start = first_of(f->vod, "starts-ms");
    const struct edn *s = first_of(f->vod, "segments");
    for (; s != NULL && start != NULL; s = s->next, start = start->next) {
        const int64_t msn = number_at(s, 0);
        (void)table_put(&f->segments, msn, SEGMENT_FROM_MS, edn_int(start, 0) & INT32_MAX);
        (void)table_put(&f->segments, msn, SEGMENT_TO_MS, edn_int(start->next, 0) & INT32_MAX);
        (void)table_put(&f->segments, msn, SEGMENT_IS_CUT, edn_is(edn_at(s, 2), "gone"));
    }
}

static void read_runs(struct frames *f)
{
    const size_t n = edn_get(f->vod->value, "frames")->n;
    f->runs = memory_need(calloc(n + 1, sizeof(*f->runs)));
    f->holes = memory_need(calloc(n + 1, sizeof(*f->holes)));
    f->n_runs = 0;
    for (const struct edn *e = first_of(f->vod, "frames"); e != NULL; e = e->next) {
        struct run *run = &f->runs[f->n_runs];
        *run = run_of(e);
        f->holes[f->n_runs++].after = run;
        f->holes[f->n_runs].before = run;
        for (int64_t k = run->first; k <= run->last; k++) {
            (void)table_put(&f->counted, run->session, k, 1);
        }
    }
}

static bool precedes(const struct run *run, const struct run *seen, int64_t frame)
{
    if (run->msn != seen->msn) {
        return run->msn < seen->msn;
    }
    return run->session != seen->session ? run->session < seen->session : run->first < frame;
}

/* A new worker may repeat lost frames in another segment, so any segment counts. */
static void count_missing(struct frames *f, const struct run *seen)
{
    for (int64_t k = seen->first; k <= seen->last; k++) {
        if (table_find(&f->counted, seen->session, k) != NULL) {
            continue;
        }
        (void)table_put(&f->counted, seen->session, k, 1);
        struct hole *hole = f->holes;
        while (hole->after != NULL && precedes(hole->after, seen, k)) {
            hole++;
        }
        const int64_t *is_cut = table_find(&f->segments, seen->msn, SEGMENT_IS_CUT);
        if (is_cut != NULL && *is_cut != 0) {
            hole->n_seen_cut++;
        } else if (!removals_cover(f->l, f->vod, seen->msn - 1, seen->msn + 1)) {
            hole->n_seen++;
        }
    }
}

/* -1: unknown. */
static int64_t exact_frames(const struct hole *h)
{
    if (h->before == NULL || h->after == NULL || h->before->session != h->after->session) {
        return -1;
    }
    return MAX(h->after->first - h->before->last - 1, 0);
}

static bool touches(const struct edn *range, int64_t from_ms, int64_t to_ms)
{
    return number_at(range, 0) <= to_ms + POSITION_MS &&
           number_at(range, 1) >= from_ms - POSITION_MS;
}

static struct marks marks_of(const struct frames *f, const struct hole *h)
{
    struct marks marks = {0};
    const int64_t end_ms =
        h->before != NULL ? table_get(&f->segments, h->before->msn, SEGMENT_TO_MS, 0) : 0;
    const int64_t start_ms =
        h->after != NULL ? table_get(&f->segments, h->after->msn, SEGMENT_FROM_MS, 0) : INT32_MAX;
    /* Within a segment, its end comes after its start. */
    const int64_t from_ms = MIN(end_ms, start_ms), to_ms = MAX(end_ms, start_ms);
    for (const struct edn *gap = first_of(f->vod, "gaps"); gap != NULL; gap = gap->next) {
        if (touches(gap, from_ms, to_ms)) {
            marks.n_gaps++;
            marks.n_unknown += !edn_is_int(edn_at(gap, 2));
            marks.length_ms += number_at(gap, 2);
        }
    }
    for (const struct edn *cut = first_of(f->vod, "cuts"); cut != NULL; cut = cut->next) {
        marks.n_cuts += touches(cut, from_ms, to_ms);
    }
    return marks;
}

/* --- Judging --- */

static void report(struct frames *f, const char *anomaly, const struct hole *h, int64_t gaps_ms)
{
    report_anomaly(f->l->r, anomaly,
                   "{:channel %lld :after-msn %lld :seen-ms %lld :missing-ms %lld :gaps-ms %lld "
                   ":index %lld}",
                   (long long)lifecycle_field(f->vod, "channel"),
                   (long long)(h->before != NULL ? h->before->msn : -1),
                   (long long)frames_ms(h->n_seen),
                   (long long)frames_ms(MAX(exact_frames(h), h->n_seen)), (long long)gaps_ms,
                   (long long)f->vod->index);
}

static void judge_hole(struct frames *f, const struct hole *h)
{
    const int64_t after = h->before != NULL ? h->before->msn : -1;
    const int64_t before = h->after != NULL ? h->after->msn : INT64_MAX;
    const struct marks marks = marks_of(f, h);
    const int64_t exact = exact_frames(h);
    if (h->n_seen > 0 && losses_reason(f->l, f->vod, after, before) == LOSS_NO_REASON) {
        report(f, "discarded", h, marks.length_ms);
    }
    if (f->l->losses.is_upgrade) {
        return;
    }

    const int64_t least_ms = frames_ms(marks.n_cuts > 0 ? h->n_seen : MAX(exact, h->n_seen));
    if (marks.n_gaps == 0) {
        if (h->n_seen > 0 || least_ms > LENGTH_MS || (h->n_seen_cut > 0 && marks.n_cuts == 0)) {
            report(f, "unmarked-loss", h, 0);
        }
        return;
    }
    const bool is_too_long = exact >= 0 && marks.length_ms > frames_ms(exact) + LENGTH_MS;
    const bool is_too_short = marks.n_unknown == 0 && marks.length_ms < least_ms - LENGTH_MS;
    const bool hides_length =
        marks.n_unknown > 0 && losses_reason(f->l, f->vod, after, before) != LOSS_CRASH;
    if (is_too_long || is_too_short || hides_length) {
        report(f, "wrong-gap-length", h, marks.length_ms);
    }
}

static bool is_last_read(const struct frames *f)
{
    const int64_t broadcast = lifecycle_name(edn_get(f->vod->value, "broadcast"), 0);
    return table_get(&f->l->source, lifecycle_field(f->vod, "channel"), broadcast, -1) ==
           f->vod - f->l->ops->at;
}

static void judge_vod(struct frames *f)
{
    const int64_t stream = lifecycle_stream(f->vod);
    if (edn_get(f->vod->value, "pending") != NULL) {
        report_anomaly(f->l->r, "still-pending", "{:channel %lld :index %lld}",
                       (long long)lifecycle_field(f->vod, "channel"), (long long)f->vod->index);
    }
    table_open(&f->counted);
    table_open(&f->segments);
    read_segments(f);
    read_runs(f);
    for (size_t i = 0; i < f->n_seen; i++) {
        if (f->seen[i].stream == stream) {
            count_missing(f, &f->seen[i].run);
        }
    }
    for (const struct hole *h = f->holes; h <= f->holes + f->n_runs; h++) {
        judge_hole(f, h);
        if (is_last_read(f)) {
            f->n_missing += h->n_seen;
            f->n_gaps += marks_of(f, h).n_gaps;
        }
    }
    free(f->holes);
    free(f->runs);
    table_close(&f->segments);
    table_close(&f->counted);
}

void frames_check(struct lifecycle *l)
{
    struct frames f = {.l = l};
    const size_t n_seen = read_seen(&f);
    bool has_frames = false;
    for (f.vod = l->ops->at; f.vod < l->ops->at + l->ops->n; f.vod++) {
        if (op_is(f.vod, HISTORY_OK, "vod") && edn_get(f.vod->value, "frames") != NULL) {
            has_frames = true;
            judge_vod(&f);
        }
    }
    if (has_frames && n_seen == 0) {
        l->r->unknown = "no viewer got a numbered frame";
    }
    if (has_frames) {
        report_figure(l->r, ":frames-seen %zu, :frames-missing %lld, :gaps %lld", n_seen,
                      (long long)f.n_missing, (long long)f.n_gaps);
    }
    free(f.seen);
}
