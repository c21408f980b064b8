/* What the writer of the records does for the shares. It publishes the retention, and reads their
 * summaries. The cluster gets one report, so a share without a writer can't go unnoticed. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "clients/backup/writer_priv.h"
#include "views/views.h"

/* An idle share in a bucket writes its summary every 7.5 minutes, and a lock expires after 2. */
#define STALLED_MS     (12 * 60000LL)
#define STALLED_PASSES 18 /* for a takeover, and for reading all summaries */

int overview_follow(struct writer *w, struct error *err)
{
    struct manifest *m = &w->m;
    const struct stream *lifecycle = manifest_stream(m, view_topic_names[VIEW_LIFECYCLE], 0);
    if (m->n_shares != 0 && w->o.media) {
        return error_set(err, WEIR_ECONFIG,
                         "the homes write the video of %.150s; use --at-homes instead of --media",
                         w->o.target->root);
    }
    if (m->n_shares != 0 && !w->o.divides && !w->overview.has_warned) {
        w->overview.has_warned = true;
        writer_warn(w,
                    "this run copies no video: the homes write that of %.150s; run `weir backup "
                    "run --at-homes` on every machine",
                    w->o.target->root);
    }
    if (m->n_shares != 0 || !w->o.divides) {
        return 0;
    }
    if (lifecycle == NULL) {
        return error_set(err, WEIR_ECONFIG, "this cluster has no video; leave out --at-homes");
    }
    if (m->n_recordings > 0) {
        return error_set(
            err, WEIR_ECONFIG,
            "%.150s has video that --media has copied; --at-homes needs an empty target",
            w->o.target->root);
    }
    m->n_shares = lifecycle->p.n_partitions;
    m->share = SHARE_NONE;
    m->media_ms = 0;
    return 0;
}

/* Reading it first also finds one that is lost. */
int overview_publish(struct writer *w, struct error *err)
{
    struct summary stored;
    struct summary s = manifest_summary(&w->m);
    s.oldest_ms = w->m.oldest_ms;
    s.checkpoint_ms = w->m.checkpoint_ms;
    if (summary_load(w->o.target, SHARE_NONE, &stored, NULL) == 0 && stored.id == s.id &&
        stored.oldest_ms == s.oldest_ms && stored.checkpoint_ms == s.checkpoint_ms) {
        return 0;
    }
    return summary_store(w->o.target, &s, err);
}

static int read_summaries(struct writer *w, bool all, struct error *err)
{
    struct overview *o = &w->overview;
    const uint32_t n = w->m.n_shares;
    if (o->shares == NULL) {
        o->shares = calloc(n, sizeof(*o->shares));
        all = true;
    }
    if (o->shares == NULL) {
        return writer_no_memory(err);
    }
    uint32_t from = all ? 0 : o->next;
    uint32_t to = all ? n : MIN(from + TARGET_WINDOW_FILES, n);
    o->next = to < n ? to : 0;
    return summary_load_shares(w->o.target, w->m.id, from, to, o->shares, err);
}

static void find_stalled(struct writer *w)
{
    struct overview *o = &w->overview;
    const int64_t limit_ms = STALLED_MS + STALLED_PASSES * (int64_t)w->o.interval_ms;
    const int64_t now_ms = writer_now_ms(w);
    uint32_t n = 0;
    uint32_t first = 0;
    if (o->since_ms == 0) {
        o->since_ms = now_ms;
    }
    for (uint32_t i = 0; i < w->m.n_shares; i++) {
        if (now_ms - MAX(o->shares[i].newest_ms, o->since_ms) > limit_ms && n++ == 0) {
            first = i;
        }
    }
    if (n > o->n_stalled) {
        writer_warn(w,
                    "%u of %u shares of the video have had no pass for %" PRId64
                    " minutes; check `weir backup run --at-homes` at the homes of partition %u",
                    n, w->m.n_shares, limit_ms / 60000, first);
    }
    o->n_stalled = n;
}

int overview_run(struct writer *w, int64_t until_ms, struct error *err)
{
    int rc = overview_publish(w, err);
    if (rc == 0) {
        rc = read_summaries(w, until_ms == INT64_MAX, err);
    }
    if (rc != 0) {
        return rc;
    }
    const struct summary total = summary_total(w->overview.shares, w->m.n_shares);
    w->m.media_ms = total.media_ms;
    w->progress.missing_media_files = total.missing_files;
    if (w->o.interval_ms != 0) {
        find_stalled(w);
    }
    if (until_ms == INT64_MAX) {
        writer_report(w);
    }
    return 0;
}

void overview_close(struct writer *w)
{
    free(w->overview.shares);
    w->overview.shares = NULL;
}
