/* A pass: finds the ends of all partitions, copies up to them, and commits. */
#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "clients/backup/settings.h"
#include "clients/backup/writer_priv.h"
#include "views/views.h"

#define PASS_TRIES         10 /* when the log is trimmed or compacted during a pass */
#define CLOCK_AHEAD_MAX_MS (60 * 60 * 1000)
#define SKEW_MAX_MS        5000 /* twice that is left of an idle writer's lease */
#define FAILED_PASSES_MAX  3

int64_t writer_now_ms(const struct writer *w)
{
    return w->o.source->ops->now_ms(w->o.source);
}

void writer_warn(struct writer *w, const char *fmt, ...)
{
    char text[TARGET_TEXT_MAX + ERROR_TEXT_MAX];
    va_list args;
    va_start(args, fmt);
    (void)str_vshorten(text, sizeof(text), fmt, args);
    va_end(args);
    w->o.warn(w->o.data, text);
}

void writer_show_progress(struct writer *w)
{
    w->o.progress(w->o.data, &w->progress);
}

int writer_no_memory(struct error *err)
{
    return error_set(err, WEIR_ENOMEM, "out of memory");
}

bool writer_is_divided(const struct writer *w)
{
    return w->o.divides || w->m.n_shares != 0;
}

/* --- Checks after a start --- */

static int check_streams(struct writer *w, struct error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < w->m.n_streams; i++) {
        struct stream *s = &w->m.streams[i];
        rc = copy_check_history(w, s, err);
        s->checked |= s->failure == 0;
    }
    return rc == 0 ? audit_records(w, err) : rc;
}

/* --- The configuration --- */

static void warn_of_setting(void *data, const char *text)
{
    writer_warn(data, "%s", text);
}

static int store_settings(struct writer *w, int64_t now_ms, struct error *err)
{
    const struct block block = {.kind = BLOCK_FILES, .backup_id = w->m.id};
    struct extent e = {.from = now_ms};
    struct bytes plain, sealed;
    bytes_init(&plain, SETTINGS_BYTES_MAX);
    bytes_init(&sealed, FILE_BYTES_MAX);
    int rc = settings_collect(w->o.config_path, &plain, warn_of_setting, w, &e.to, err);
    if (rc == 0) {
        block_seal(w->o.env, w->m.public_key, &block, plain.data, plain.len, &sealed);
        rc = writer_store(w, &sealed, &e, err);
    }
    if (rc == 0 && extents_add(&w->m.settings, &e) != 0) {
        rc = writer_no_memory(err);
    }
    if (plain.len > 0) {
        sodium_memzero(plain.data, plain.len);
    }
    bytes_close(&plain);
    bytes_close(&sealed);
    return rc;
}

/* A mistake in the configuration must not stop the backup of the records. */
static int copy_settings(struct writer *w, int64_t now_ms, struct error *err)
{
    struct extents *list = &w->m.settings;
    struct error why;
    int64_t stamp = 0;
    if (list->n == 0) {
        return store_settings(w, now_ms, err);
    }
    int rc = settings_collect(w->o.config_path, NULL, warn_of_setting, w, &stamp, &why);
    if (rc != 0 && !w->settings_failed) {
        writer_warn(w, "the backup keeps the earlier configuration: %s", why.text);
    }
    w->settings_failed = rc != 0;
    return rc == 0 && stamp != list->at[list->n - 1].to ? store_settings(w, now_ms, err) : 0;
}

/* --- A pass --- */

static void skip_gap(struct writer *w, struct stream *s, int64_t start)
{
    if (start <= s->copied) {
        return;
    }
    if (w->m.newest_ms != 0) {
        writer_warn(
            w, "%s-%u: the log deleted offsets %" PRId64 " to %" PRId64 " before they were copied",
            s->p.topic, s->p.partition, s->copied, start - 1);
    }
    s->copied = s->gap_to = start;
    s->last_ms = 0;
}

static int copy_stream(struct writer *w, struct stream *s, struct error *err)
{
    int64_t end = stream_may_have_positions(s) ? s->log_end : INT64_MAX;
    skip_gap(w, s, MIN(stream_start(s), s->log_start));
    int rc = copy_new(w, s, err);
    if (rc == WEIR_ERANGE && s->copied < s->log_start) { /* the log has not held them */
        skip_gap(w, s, s->log_start);
        rc = copy_new(w, s, err);
    }
    while (rc == WEIR_ERANGE) {
        rc = stream_catch_up(w, s, s->copied, err);
        if (rc != 0) {
            return rc;
        }
        /* It moves only once, or a topic that outruns the backup would never end. */
        s->log_end = end = MIN(end, s->log_end);
        skip_gap(w, s, s->log_start);
        rc = copy_new(w, s, err);
    }
    return rc;
}

/* Returns true if the pass has ended a gap in a topic with a view. */
static bool complete_stream(const struct writer *w, struct stream *s, bool first_pass)
{
    bool gap = s->gap_to > s->p.whole_from;
    if ((!s->served && stream_may_have_positions(s)) || (w->cut.is_void && cut_binds(w, s))) {
        return false;
    }
    if (cut_keeps_start(w, s)) {
        s->p.end = gap ? s->p.end : s->copied; /* a restored program would skip the gap */
        return false;
    }
    s->p.end = s->copied;
    s->p.whole_from = MAX(s->p.whole_from, s->gap_to);
    s->p.whole_from = MAX(s->p.whole_from, stream_deleted_below(s));
    if (first_pass) {
        s->p.start = s->p.whole_from;
    }
    return gap && stream_view(s) != VIEW_TOPICS;
}

static void complete(struct writer *w, int64_t time_ms)
{
    struct manifest *m = &w->m;
    bool first_pass = m->newest_ms == 0, gap = false;
    ends_hold_positions(m);
    cut_end(w, time_ms);
    for (size_t i = 0; i < m->n_streams; i++) {
        gap |= complete_stream(w, &m->streams[i], first_pass);
    }
    m->newest_ms = time_ms;
    if (gap && first_pass) {
        m->oldest_ms = time_ms;
    } else if (gap) {
        m->gap_ms = time_ms;
    }
}

static int copy_streams(struct writer *w, bool positions, struct error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < w->m.n_streams; i++) {
        if (stream_may_have_positions(&w->m.streams[i]) == positions) {
            rc = copy_stream(w, &w->m.streams[i], err);
            w->progress.partitions_done++;
        }
    }
    return rc;
}

static bool is_meta(const struct stream *s)
{
    return strcmp(s->p.topic, CONFIG_TOPIC_META) == 0;
}

/* A topic that is deleted during the copy lacks its last records. The first pass is then repeated,
 * to get the transactions that have finished with it. But topics may be deleted all the time. So a
 * repeated pass copies `meta` up to the deletion instead, and a restore leaves the topic out. */
static int copy_deletions(struct writer *w, struct error *err)
{
    const struct bounds_round round = {is_meta, stream_take_bounds, PAUSE_NONE, HOLD_NONE};
    struct stream *meta = manifest_stream(&w->m, CONFIG_TOPIC_META, 0);
    bool has_vanished = false;
    if (!w->is_repeated || meta == NULL) {
        return 0;
    }
    for (size_t i = 0; i < w->m.n_streams; i++) {
        has_vanished |= w->m.streams[i].cut.has_vanished;
        w->m.streams[i].cut.has_vanished = false;
    }
    if (!has_vanished) {
        return 0;
    }
    int rc = streams_ask(w, &round, err);
    return rc == 0 ? copy_stream(w, meta, err) : rc;
}

static int store_pass(struct writer *w, int64_t time_ms, struct error *err)
{
    w->progress.partitions = (unsigned)w->m.n_streams;
    w->progress.partitions_done = 0;
    w->committed_ms = writer_now_ms(w);  /* only a long pass commits before its end */
    int rc = copy_streams(w, true, err); /* first, before compaction replaces them */
    if (rc == 0) {
        rc = cut_check_compaction(w, err);
    }
    if (rc == 0) {
        rc = copy_streams(w, false, err);
    }
    if (rc == 0) {
        rc = cut_check_policies(w, err);
    }
    if (rc == 0) {
        rc = copy_deletions(w, err);
    }
    if (rc == 0) {
        rc = cut_check_inputs(w, err);
    }
    if (rc == 0) {
        rc = losses_require_snapshots(w, err);
    }
    if (rc != 0) {
        return rc;
    }
    complete(w, time_ms);
    rc = writer_commit(w, err);
    if (rc == 0) {
        idle_note_stored(w);
    }
    return rc;
}

static int copy_all(struct writer *w, int64_t time_ms, struct error *err)
{
    int rc = copy_settings(w, time_ms, err);
    if (rc == 0) {
        rc = idle_skip_pass(w, err);
    }
    if (rc == 0) {
        rc = store_pass(w, time_ms, err);
    } else if (rc == 1) {
        w->m.cut_ms = time_ms; /* nothing was committed since the last one */
        rc = cut_check_compaction(w, err);
    }
    if (rc < 0) {
        return rc;
    }
    w->m.newest_ms = w->progress.newest_ms = time_ms;
    w->overtaken_ms = 0;
    writer_report(w);
    return 0;
}

static int prepare(struct writer *w, const struct source_cluster *cluster, struct error *err)
{
    int rc = streams_follow(&w->m, cluster, err);
    if (rc == 0) {
        rc = overview_follow(w, err);
    }
    if (rc == 0 && !w->checked && (w->m.newest_ms == 0 || w->overtaken_ms != 0)) {
        writer_report(w); /* trimming waits for the first pass, and for one that it has overtaken */
    }
    if (rc == 0) {
        rc = ends_find(w, cluster, err);
    }
    if (rc == 0) {
        rc = check_streams(w, err);
    }
    w->is_resumed = !w->checked;
    if (w->is_resumed) {
        losses_recall(w);
    }
    w->checked = rc == 0;
    return rc;
}

/* The cluster has read its clock at some time during the call, so a slow answer is no skew. */
int writer_describe(struct source *source, struct source_cluster *ret_cluster, struct error *err)
{
    const int64_t asked_ms = source->ops->now_ms(source);
    int rc = source->ops->describe(source, ret_cluster, err);
    if (rc == 0 && ret_cluster->time_ms != 0) {
        const int64_t answered_ms = source->ops->now_ms(source);
        ret_cluster->ahead_ms =
            MAX(asked_ms - ret_cluster->time_ms, 0) + MIN(answered_ms - ret_cluster->time_ms, 0);
    }
    return rc;
}

/* The machines judge each other's leases and times of removal by their own clocks. */
int writer_check_skew(const struct source_cluster *cluster, struct error *err)
{
    if (llabs(cluster->ahead_ms) <= SKEW_MAX_MS) {
        return 0;
    }
    return error_set(err, WEIR_EUNAVAILABLE,
                     "this machine's clock is %.1f s %s the cluster's, and a backup at the homes "
                     "allows %d s; set the wrong one",
                     (double)llabs(cluster->ahead_ms) / 1000,
                     cluster->ahead_ms > 0 ? "ahead of" : "behind", SKEW_MAX_MS / 1000);
}

/* A clock that has jumped ahead would expire the history, and date the backup in the future. */
static int check_clock(const struct writer *w, const struct source_cluster *cluster,
                       struct error *err)
{
    int64_t ahead_ms = writer_now_ms(w) - cluster->time_ms;
    if (cluster->time_ms == 0 || ahead_ms <= CLOCK_AHEAD_MAX_MS) {
        return 0;
    }
    return error_set(err, WEIR_EUNAVAILABLE,
                     "this machine's clock is %" PRId64
                     " minutes ahead of the cluster's; set the wrong one",
                     ahead_ms / 60000);
}

/* A pass that only makes up for a missing cut must not need yet another one. */
static int add_checkpoint(struct writer *w, struct error *err)
{
    const struct manifest *m = &w->m;
    bool forced = m->gap_ms > m->checkpoint_ms || w->spoiled_ms >= m->checkpoint_ms;
    int rc = forced || !w->is_repeated ? retain_checkpoint(w, forced, err) : 0;
    return rc == 0 ? retain_needed_copies(w, err) : rc;
}

static int run_pass(struct writer *w, const struct source_cluster *cluster, struct error *err)
{
    int rc = w->o.divides ? writer_check_skew(cluster, err) : check_clock(w, cluster, err);
    if (rc == 0) {
        rc = writer_load(w, cluster->id, err);
    }
    if (rc == 0 && w->m.n_shares != 0) {
        rc = writer_check_skew(cluster, err); /* without --at-homes, only the manifest tells */
    }
    int64_t time_ms = MAX(writer_now_ms(w), w->m.newest_ms + 1);
    if (rc == 0) {
        rc = prepare(w, cluster, err);
    }
    if (rc == 0) {
        rc = retain_expire(w, err); /* first, because the target may be full */
    }
    if (rc == 0) {
        rc = copy_all(w, time_ms, err);
    }
    if (rc == 0) {
        rc = add_checkpoint(w, err);
    }
    if (rc == 0) {
        rc = retain_expire(w, err);
    }
    return rc == 0 && merge_is_due(w) ? merge_all(w, err) : rc;
}

/* A machine that is cut off from the cluster must not block the others. */
static void yield_if_failing(struct writer *w, int result)
{
    w->failed_passes = result != 0 && w->has_lock ? w->failed_passes + 1 : 0;
    if (result == WEIR_EBUSY || w->failed_passes >= FAILED_PASSES_MAX) {
        writer_unload(w);
        target_unlock(w->o.target);
        w->has_lock = false;
        w->failed_passes = 0;
    }
}

static bool lacks_cut(const struct writer *w)
{
    return w->cut.is_worth_repeating && (w->cut.is_void || w->m.uncut_ms != 0);
}

int writer_pass(struct writer *w, struct error *err)
{
    struct source_cluster cluster;
    int rc = WEIR_ERANGE;
    for (unsigned i = 0; i < PASS_TRIES && (rc == WEIR_ERANGE || (rc == 0 && lacks_cut(w))); i++) {
        w->is_repeated = rc == 0;
        rc = writer_describe(w->o.source, &cluster, err);
        if (rc == 0 && (rc = run_pass(w, &cluster, err)) != 0) {
            writer_unload(w);
        }
        if (rc == WEIR_ERANGE && w->overtaken_ms == 0) {
            w->overtaken_ms = writer_now_ms(w);
        }
    }
    if (writer_is_divided(w)) {
        yield_if_failing(w, rc);
    }
    return rc;
}

bool writer_has_lock(const struct writer *w)
{
    return w->has_lock;
}

int writer_resume(struct writer *w, struct error *err)
{
    if (target_lock(w->o.target, NULL) == 0) {
        return 0;
    }
    writer_unload(w);
    return writer_pass(w, err);
}

int writer_check_complete(const struct writer *w, struct error *err)
{
    const struct stream *first = NULL;
    size_t n = 0;
    for (size_t i = 0; i < w->m.n_streams; i++) {
        if (w->m.streams[i].failure != 0 && n++ == 0) {
            first = &w->m.streams[i];
        }
    }
    if (first == NULL) {
        return w->cut.is_void ? error_set(err, WEIR_EUNAVAILABLE, "%s", w->cut.why.text) : 0;
    }
    return error_set(err, WEIR_EUNAVAILABLE,
                     "%zu of %zu partitions were not copied; %s-%u: its leader does not answer: %s",
                     n, w->m.n_streams, first->p.topic, first->p.partition,
                     error_name(first->failure));
}

int writer_media(struct writer *w, int64_t until_ms, struct error *err)
{
    const bool is_divided = w->m.n_shares != 0;
    if (!w->loaded || (!w->o.media && !is_divided && w->m.n_recordings == 0) ||
        manifest_stream(&w->m, view_topic_names[VIEW_LIFECYCLE], 0) == NULL) {
        return 0;
    }
    const bool was_incomplete = w->m.media_ms == 0;
    int rc = is_divided ? overview_run(w, until_ms, err) : media_run(w, until_ms, err);
    if (rc != 0) {
        writer_unload(w);
    } else if (was_incomplete && w->m.media_ms != 0) {
        writer_report(w);
    }
    return rc;
}

int writer_new(const struct writer_options *options, struct writer **ret_writer, struct error *err)
{
    struct writer *w = calloc(1, sizeof(*w));
    if (w == NULL) {
        return writer_no_memory(err);
    }
    w->o = *options;
    bytes_init(&w->pack, FILE_BYTES_MAX);
    *ret_writer = w;
    return 0;
}

void writer_free(struct writer *w)
{
    if (w != NULL) {
        writer_unload(w);
        free(w);
    }
}

const struct writer_progress *writer_progress(const struct writer *w)
{
    return &w->progress;
}
