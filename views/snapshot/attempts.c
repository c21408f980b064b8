/* Decides when this node writes a mark, and when it checks another node's snapshot. Nodes wait by
 * their rank, so that usually one of them acts. It is harmless if two do. */
#include <sys/param.h>

#include "base/backoff.h"
#include "base/system/lost_records.h"
#include "views/snapshot/priv.h"

#define RECORD_BYTES_ASSUMED 200
#define TIGHT_GROWTH_BYTES   (4U << 20U)
#define NOTES_PER_ABANDON    4
#define RANK_MAX             16

void attempt_release(struct snapshot_partition *sp)
{
    snapshot_packer_free(sp->attempt.state);
    sp->attempt.state = NULL;
}

static bool is_confirmed(const struct snapshot_partition *sp)
{
    return snapshots_kept_of(sp)->newer.offset >= sp->attempt.offset;
}

/* Spreads the partitions over the nodes. After a failure another node is first. */
static uint32_t rank_of(const struct snapshot_partition *sp)
{
    const struct snapshots_options *options = &sp->s->options;
    const struct view_partition *p = sp->view;
    uint64_t turn = (uint64_t)p->topic + p->partition + sp->attempt.unconfirmed;
    return options->rank(options->data, p->topic, p->partition, turn);
}

static uint64_t delay_ns(const struct snapshot_partition *sp)
{
    return MIN(rank_of(sp), RANK_MAX) * sp->s->rank_ns;
}

void snapshots_on_mark(struct snapshots *s, struct view_partition *p, int64_t mark_ms,
                       uint32_t writer)
{
    struct snapshot_partition *sp = snapshots_partition(s, p->topic, p->partition);
    compare_on_mark(s, p);
    if (sp == NULL) {
        return;
    }
    struct attempt *a = &sp->attempt;
    attempt_release(sp);
    a->offset = p->next;
    a->mark_ms = mark_ms;
    a->writer = writer;
    a->marked_ns = a->alive_ns = env_now_ns(s->env);
    a->due_ns = 0;
    if (!is_confirmed(sp)) {
        a->unconfirmed++;
        a->state = snapshot_packer_new(s->views, p->topic, p->partition);
    }
    write_on_mark(sp);
}

void attempt_on_note(struct snapshot_partition *sp, const struct snapshot_note *note)
{
    struct snapshots *s = sp->s;
    struct attempt *a = &sp->attempt;
    uint64_t now_ns = env_now_ns(s->env);
    if (note->snapshot.offset < a->offset) {
        return; /* of a replaced mark */
    }
    a->alive_ns = now_ns;
    if (note->step == SNAPSHOT_CONFIRMED) {
        a->unconfirmed = 0;
    } else if (note->step == SNAPSHOT_WRITTEN) {
        a->written = note->snapshot;
        a->check_ns = now_ns + delay_ns(sp);
        snapshots_wake(s);
    } else if (note->step == SNAPSHOT_WORKING && note->snapshot.offset == a->written.offset) {
        a->check_ns = now_ns + s->abandon_ns / 2 + delay_ns(sp); /* another node checks it */
    }
}

void attempt_keep_alive(struct snapshots *s, const struct snapshot *of, uint64_t *noted_ns)
{
    uint64_t now_ns = env_now_ns(s->env);
    if (now_ns - *noted_ns >= s->abandon_ns / NOTES_PER_ABANDON) {
        *noted_ns = now_ns;
        snapshots_put_note(s, SNAPSHOT_WORKING, of);
    }
}

/* --- Checking --- */

static bool is_abandoned(const struct snapshot_partition *sp, uint64_t now_ns)
{
    return now_ns > MAX(sp->attempt.alive_ns, sp->attempt.check_ns) + sp->s->abandon_ns;
}

static void tend_attempt(struct snapshot_partition *sp, uint64_t now_ns)
{
    struct snapshots *s = sp->s;
    struct attempt *a = &sp->attempt;
    if (is_confirmed(sp)) {
        a->unconfirmed = 0;
        attempt_release(sp);
        return;
    }
    bool may_check = a->state != NULL && a->written.offset == a->offset &&
                     (a->writer != s->options.node_id || s->options.is_alone(s->options.data));
    if (may_check && now_ns >= a->check_ns && s->check == NULL) {
        check_begin(sp);
    } else if (!may_check && is_abandoned(sp, now_ns)) {
        attempt_release(sp);
    }
}

/* --- Writing --- */

/* An estimate, because only the number of records is known. */
static bool has_grown(const struct snapshot_partition *sp, const struct snapshot *last)
{
    const struct view_partition *p = sp->view;
    uint64_t record_bytes = RECORD_BYTES_ASSUMED;
    if (p->folded_records > 0) {
        record_bytes = MAX(p->folded_bytes / p->folded_records, 1);
    }
    uint64_t least = sp->s->options.growth_bytes_min;
    if (p->topic == VIEW_LIFECYCLE && sp->s->options.is_tight()) {
        least = MIN(least, TIGHT_GROWTH_BYTES);
    }
    uint64_t enough = MAX(last->bytes, least);
    return p->next > last->offset && (uint64_t)(p->next - last->offset) >= enough / record_bytes;
}

/* The monotonic clock bounds what a wrong wall clock can do, in both directions. */
static bool has_aged(const struct snapshot_partition *sp, const struct snapshot *last,
                     uint64_t now_ns)
{
    const struct snapshots *s = sp->s;
    uint64_t every_ms = s->options.every_ms;
    uint64_t quiet_ms = (now_ns - MAX(sp->attempt.marked_ns, s->started_ns)) / SNAPSHOT_NS_PER_MS;
    if (last->offset == 0) {
        return sp->attempt.offset != 0 || quiet_ms >= MIN(every_ms, SNAPSHOT_FIRST_MS_MAX);
    }
    if (quiet_ms >= every_ms || !is_confirmed(sp)) {
        return true;
    }
    bool was_just_marked =
        sp->attempt.offset != 0 && quiet_ms < every_ms / 2 && sp->attempt.offset > sp->view->target;
    return !was_just_marked && env_wall_ms(s->env) - last->mark_ms >= (int64_t)every_ms;
}

/* Each failed attempt doubles the pause, because its chunks stay in the log for a while. */
static bool awaits_attempt(const struct snapshot_partition *sp, uint64_t now_ns)
{
    const struct snapshots *s = sp->s;
    const struct attempt *a = &sp->attempt;
    if (is_confirmed(sp)) {
        return false;
    }
    uint64_t longest_ns = MAX(s->options.every_ms * SNAPSHOT_NS_PER_MS, s->abandon_ns);
    uint64_t pause_ns = backoff(s->abandon_ns, MAX(a->unconfirmed, 1) - 1, longest_ns);
    return !is_abandoned(sp, now_ns) || now_ns < a->alive_ns + pause_ns;
}

/* Then this view may be the only copy of its state, and backups wait for a snapshot. */
static bool precedes_loss(const struct snapshot_partition *sp, const struct snapshot *last)
{
    const struct view_partition *p = sp->view;
    return last->offset < lost_records_end(view_topic_names[p->topic], p->partition) ||
           last->first_chunk < lost_records_end(SNAPSHOT_TOPIC, last->chunk_partition) ||
           last->note_offset < lost_records_end(SNAPSHOT_TOPIC, SNAPSHOT_CATALOG);
}

static bool is_due(const struct snapshot_partition *sp, uint64_t now_ns, int64_t crowded_below)
{
    const struct snapshots_kept *kept = snapshots_kept_of(sp);
    const struct snapshot *last = &kept->newer;
    const struct snapshot *oldest = kept->older.offset != 0 ? &kept->older : last;
    if (sp->view->stop.is_stopped || sp->view->rules < VIEW_RULES_9 ||
        sp->view->next < last->offset || awaits_attempt(sp, now_ns)) {
        return false;
    }
    return has_aged(sp, last, now_ns) || has_grown(sp, last) ||
           oldest->first_chunk < crowded_below || precedes_loss(sp, last);
}

void attempts_tick(struct snapshots *s)
{
    uint64_t now_ns = env_now_ns(s->env);
    bool may_mark = s->current && views_current(s->views);
    int64_t crowded_below = snapshot_catalog_crowded_below(&s->catalog);
    struct snapshot_partition *first = NULL; /* has waited longest */
    for (struct snapshot_partition *sp = NULL; (sp = snapshots_next(s, sp)) != NULL;) {
        struct attempt *a = &sp->attempt;
        tend_attempt(sp, now_ns);
        if (!may_mark || !is_due(sp, now_ns, crowded_below) || rank_of(sp) == SNAPSHOTS_NO_RANK) {
            a->due_ns = 0;
            continue;
        }
        if (a->due_ns == 0) {
            a->due_ns = now_ns;
        }
        if (now_ns >= a->due_ns + delay_ns(sp) &&
            (first == NULL || a->due_ns < first->attempt.due_ns)) {
            first = sp;
        }
    }
    if (first != NULL && s->write == NULL) {
        first->attempt.due_ns = 0;
        write_begin(first);
    }
}
