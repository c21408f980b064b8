/* Keeps the sums of a broadcast and of its months up to date. */
#include "views/statistics/priv.h"

#define ERASED_MAX 4096 /* keys of one record */
/* That one record adds time to. The last one takes the rest, which bounds a jump of the clock. */
#define MONTHS_MAX 24

static bool is_counting(const struct lifecycle_fold *f)
{
    return fold_rules(f->txn) >= statistics_migration.level;
}

static struct statistics_broadcast broadcast_new(const struct lifecycle_broadcast *b)
{
    return (struct statistics_broadcast){.id = b->id,
                                         .start_offset = b->start_offset,
                                         .started_ms = b->started_ms,
                                         .ended_ms = b->ended_ms,
                                         .counted_ms = b->started_ms};
}

static int store_new(struct fold_txn *txn, const char *channel,
                     const struct statistics_broadcast *s)
{
    const struct statistics_month more = {.broadcasts = 1, .sums = s->sums};
    int rc = statistics_month_add(txn, channel, statistics_month_of(s->started_ms), &more);
    return rc == 0 ? statistics_broadcast_put(txn, channel, s) : rc;
}

/* --- Broadcasts from before the level --- */

/* Only the highest count of each step is known. The last step of a running one is still open. */
static void estimate(struct statistics_broadcast *s, struct lifecycle_viewers *viewers)
{
    const bool has_ended = s->ended_ms != 0;
    if (has_ended) {
        lifecycle_viewers_extend(viewers, s->ended_ms - s->started_ms);
    }
    for (uint32_t i = 0; i < viewers->n; i++) {
        int64_t until_ms = s->counted_ms + viewers->step_ms;
        if (i + 1 == viewers->n) {
            until_ms = has_ended ? s->ended_ms : s->counted_ms;
        }
        statistics_sums_add(&s->sums, s->counted_ms, until_ms, viewers->figures[i]);
        s->counted_ms = until_ms;
    }
    s->viewers = viewers->now;
}

/* All of it counts for the month in which it began. One that has sums keeps them. */
static int adopt(struct fold_txn *txn, const char *channel, const struct lifecycle_broadcast *b)
{
    struct statistics_broadcast s;
    struct lifecycle_info info = {.views = 0};
    struct lifecycle_viewers viewers;
    if (lifecycle_is_upload(b)) {
        return 0;
    }
    int rc = statistics_broadcast_get(txn, channel, b->start_offset, &s);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    lifecycle_viewers_init(&viewers);
    rc = lifecycle_read_info(txn, channel, b->id, &info, &viewers);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    s = broadcast_new(b);
    s.views = info.views;
    s.sums.peak_viewers = info.peak_viewers;
    estimate(&s, &viewers);
    return store_new(txn, channel, &s);
}

static int adopt_stored(const struct view_migration *migration, const struct stored_key *stored)
{
    struct lifecycle_broadcast b;
    (void)migration;
    int rc = lifecycle_decode_broadcast(stored->value, stored->value_len, &b);
    return rc == 0 ? adopt(stored->txn, stored_text(stored, "channel"), &b) : rc;
}

const struct view_migration statistics_migration = {MIGRATION_STATISTICS, VIEW_RULES_10,
                                                    &broadcast_summaries, adopt_stored};

/* The migration may not have reached this broadcast. */
static int adopt_early(struct lifecycle_fold *f, const struct lifecycle_broadcast *b)
{
    int rc = migration_pending(f->txn, &statistics_migration);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return adopt(f->txn, f->name, b);
}

/* --- Counting --- */

/* WEIR_ENOTFOUND: its sums were erased. */
static int load(struct lifecycle_fold *f, const struct lifecycle_broadcast *b,
                struct statistics_broadcast *ret)
{
    int rc = adopt_early(f, b);
    return rc == 0 ? statistics_broadcast_get(f->txn, f->name, b->start_offset, ret) : rc;
}

/* Adds the time since the last count to the running broadcast, and to the months that it is in. */
static int advance(struct lifecycle_fold *f, struct statistics_broadcast *s)
{
    const int64_t until_ms = statistics_active_ms(f->channel);
    int rc = 0;
    for (unsigned n = 1; rc == 0 && s->counted_ms < until_ms; n++) {
        const uint32_t month = statistics_month_of(s->counted_ms);
        int64_t end_ms = statistics_month_start_ms(month + 1);
        if (end_ms > until_ms || end_ms <= s->counted_ms || n == MONTHS_MAX) {
            end_ms = until_ms;
        }
        struct statistics_month more = {0};
        statistics_sums_add(&more.sums, s->counted_ms, end_ms, s->viewers);
        statistics_sums_add(&s->sums, s->counted_ms, end_ms, s->viewers);
        s->counted_ms = end_ms;
        rc = statistics_month_add(f->txn, f->name, month, &more);
    }
    return rc;
}

/* A record's peak is that of the whole broadcast, so only a new one belongs to this month. */
static int take_count(struct lifecycle_fold *f, struct statistics_broadcast *s,
                      const Weir__BroadcastInfo *m)
{
    const uint32_t peak = m->peak_viewers > m->viewers ? m->peak_viewers : m->viewers;
    s->viewers = m->viewers;
    s->views = m->views > s->views ? m->views : s->views;
    if (peak <= s->sums.peak_viewers) {
        return 0;
    }
    s->sums.peak_viewers = peak;
    const struct statistics_month more = {.sums.peak_viewers = peak};
    return statistics_month_add(f->txn, f->name, statistics_month_of(s->counted_ms), &more);
}

int statistics_on_begin(struct lifecycle_fold *f)
{
    const struct statistics_broadcast s = broadcast_new(&f->channel->broadcast);
    return is_counting(f) ? store_new(f->txn, f->name, &s) : 0;
}

int statistics_on_info(struct lifecycle_fold *f, const Weir__BroadcastInfo *m)
{
    struct lifecycle_broadcast b;
    struct statistics_broadcast s;
    if (!is_counting(f)) {
        return 0;
    }
    int rc = lifecycle_read_broadcast(f->txn, f->name, m->broadcast_id, &b);
    rc = rc == 0 ? load(f, &b, &s) : rc;
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    if (f->channel != NULL && f->channel->broadcast.id == b.id) {
        rc = advance(f, &s);
    }
    rc = rc == 0 ? take_count(f, &s, m) : rc;
    return rc == 0 ? statistics_broadcast_put(f->txn, f->name, &s) : rc;
}

int statistics_on_end(struct lifecycle_fold *f)
{
    struct statistics_broadcast s;
    if (!is_counting(f)) {
        return 0;
    }
    int rc = load(f, &f->channel->broadcast, &s);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    s.ended_ms = f->channel->broadcast.ended_ms;
    rc = advance(f, &s);
    return rc == 0 ? statistics_broadcast_put(f->txn, f->name, &s) : rc;
}

int statistics_on_delete(struct lifecycle_fold *f, const struct lifecycle_broadcast *b)
{
    return is_counting(f) ? adopt_early(f, b) : 0;
}

/* --- Reports of players --- */

static bool take_playback(const Weir__BroadcastPlayback *m, struct statistics_playback *ret)
{
    if (m->stalled_ms > m->viewing_ms || m->n_starts > STATISTICS_START_CLASSES ||
        m->n_quality_lines != m->n_quality_ms || m->n_quality_ms > STATISTICS_QUALITIES_MAX) {
        return false;
    }
    *ret = (struct statistics_playback){.viewing_ms = m->viewing_ms, .stalled_ms = m->stalled_ms};
    for (size_t i = 0; i < m->n_starts; i++) {
        ret->starts[i] = m->starts[i];
    }
    for (size_t i = 0; i < m->n_quality_ms; i++) {
        statistics_playback_add_quality(ret, m->quality_lines[i], m->quality_ms[i]);
    }
    return true;
}

/* The last records arrive after the end, and count for its month. */
int statistics_fold_playback(struct lifecycle_fold *f, const Weir__BroadcastPlayback *m)
{
    struct statistics_month more = {0};
    struct lifecycle_broadcast b;
    struct statistics_broadcast s;
    if (!take_playback(m, &more.sums.playback)) {
        return VERDICT_MALFORMED;
    }
    int rc = lifecycle_read_broadcast(f->txn, f->name, m->broadcast_id, &b);
    if (rc == 0) {
        rc = load(f, &b, &s);
    }
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? VERDICT_NOT_FOUND : rc;
    }
    const int64_t at_ms = s.ended_ms != 0 ? s.counted_ms : f->record->append_ms;
    rc = statistics_month_add(f->txn, f->name, statistics_month_of(at_ms), &more);
    if (rc != 0) {
        return rc;
    }
    statistics_playback_add(&s.sums.playback, &more.sums.playback);
    return statistics_broadcast_put(f->txn, f->name, &s);
}

/* --- Erasing --- */

/* The months go first: the sender repeats the record while a broadcast is left. */
int statistics_fold_erase(struct lifecycle_fold *f, const Weir__StatisticsErase *m)
{
    unsigned left = ERASED_MAX;
    (void)m;
    int rc = view_delete_some(f->txn, KEY(statistics_by_month, f->name), &left);
    if (rc == 0) {
        rc = view_delete_some(f->txn, KEY(statistics_by_broadcast, f->name), &left);
    }
    return rc < 0 ? rc : VERDICT_OK;
}
