/* Loads a snapshot into a view that can't continue from the log, or would need long for it. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "views/snapshot/fetch.h"
#include "views/snapshot/load.h"
#include "views/snapshot/priv.h"

#define RECOVERIES_MAX 4
#define OPTIONAL_TRIES 2 /* further loads of a view that could also fold the whole log */
#define RETRY_NS       (500 * SNAPSHOT_NS_PER_MS)
#define RETRY_NS_MAX   (60000 * SNAPSHOT_NS_PER_MS)
/* Folding a record takes about as long as loading this many keys. */
#define KEYS_PER_RECORD     8
#define SKIPPED_RECORDS_MIN 256

struct recovery {
    struct snapshot_partition *sp;
    struct snapshot_fetch fetch;
    struct snapshot_loader *loader; /* NULL before the first chunk: the old state is still served */
    bool paused;                    /* until the disk has caught up with the store */
};

static void recovery_free(struct recovery *r)
{
    snapshot_fetch_stop(&r->fetch);
    if (r->loader != NULL) {
        snapshot_load_abort(r->loader);
    }
    r->sp->recovery = NULL;
    r->sp->s->n_recoveries--;
    free(r);
}

void recover_stop(struct snapshot_partition *sp)
{
    if (sp->recovery != NULL) {
        recovery_free(sp->recovery);
    }
}

static int on_chunk(void *data, const uint8_t *chunk, size_t len, struct error *err)
{
    struct recovery *r = data;
    struct view_partition *p = r->sp->view;
    if (r->loader == NULL) {
        if (p->next >= r->fetch.snapshot.offset) {
            return error_set(err, WEIR_EEXISTS, "the view has folded its records meanwhile");
        }
        consume_stop_partition(p);
        attempt_release(r->sp);
        compare_release(r->sp->s, p);
        int rc = snapshot_load_begin(p->views, &r->fetch.snapshot, &r->loader, err);
        if (rc != 0) {
            return rc;
        }
    }
    int rc = snapshot_load_chunk(r->loader, chunk, len, err);
    if (rc == 0 && !r->paused && view_store_congested(p->views->store)) {
        r->paused = true;
        weir_consumer_pause(r->fetch.consumer);
    }
    return rc;
}

static void note_failure(struct snapshot_partition *sp, int64_t offset, const struct error *error)
{
    log_warn("snapshot_not_loaded", "topic=%s partition=%u offset=%lld reason=\"%s\"",
             view_topic_names[sp->view->topic], sp->view->partition, (long long)offset,
             error->text);
    sp->failed_offset = offset;
    sp->compared = sp->failures >= OPTIONAL_TRIES;
    sp->retry_ns = env_now_ns(sp->s->env) + backoff(RETRY_NS, sp->failures++, RETRY_NS_MAX);
}

static void on_fetched(void *data, const struct error *error)
{
    struct recovery *r = data;
    struct snapshot_partition *sp = r->sp;
    struct view_partition *p = sp->view;
    int64_t offset = r->fetch.snapshot.offset;
    struct error why = {0};
    if (error != NULL) {
        why = *error;
    } else if (r->loader == NULL) {
        error_set(&why, WEIR_ECORRUPT, "its chunks are not in the log");
    } else {
        struct snapshot_loader *loader = r->loader;
        r->loader = NULL;
        (void)snapshot_load_end(loader, &why);
    }
    recovery_free(r);
    if (why.code == 0) {
        sp->failures = 0;
        p->range_retries = 0;
        metric_add(sp->s->metrics.loaded, 1);
        log_info("snapshot_loaded", "topic=%s partition=%u offset=%lld", view_topic_names[p->topic],
                 p->partition, (long long)offset);
    } else if (why.code != WEIR_EEXISTS) {
        note_failure(sp, offset, &why);
    }
    if (p->consumer == NULL && !p->views->damaged) {
        consume_start_partition(p);
    }
    snapshots_wake(sp->s);
}

/* The newer one, unless it has just failed. NULL: the view is not behind any. */
static const struct snapshot *choose(const struct snapshot_partition *sp)
{
    const struct snapshots_kept *kept = snapshots_kept_of(sp);
    if (kept->newer.offset == sp->failed_offset && kept->older.offset > sp->view->next) {
        return &kept->older;
    }
    return kept->newer.offset > sp->view->next ? &kept->newer : NULL;
}

static bool saves_time(const struct snapshot *snapshot, int64_t next)
{
    uint64_t skipped = (uint64_t)(snapshot->offset - next);
    return skipped >= MAX(snapshot->keys / KEYS_PER_RECORD, SKIPPED_RECORDS_MIN);
}

void recover_tick(struct snapshot_partition *sp)
{
    struct snapshots *s = sp->s;
    struct error err = {0};
    if (sp->recovery != NULL && sp->recovery->paused && !view_store_congested(s->views->store)) {
        sp->recovery->paused = false;
        weir_consumer_resume(sp->recovery->fetch.consumer);
    }
    if (sp->recovery != NULL || s->n_recoveries == RECOVERIES_MAX ||
        env_now_ns(s->env) < sp->retry_ns) {
        return;
    }
    const struct snapshot *snapshot = choose(sp);
    bool is_first_look = !sp->compared;
    sp->compared = true;
    if (snapshot == NULL) {
        return;
    }
    bool is_trimmed = sp->view->range_retries > 0;
    bool passes_stop = stop_is_at_record(sp->view) && snapshot->offset > sp->view->stop.at.offset;
    if (!is_trimmed && !passes_stop && !(is_first_look && saves_time(snapshot, sp->view->next))) {
        return;
    }
    struct recovery *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return;
    }
    r->sp = sp;
    r->fetch = (struct snapshot_fetch){
        .data = r, .chunk = on_chunk, .done = on_fetched, .snapshot = *snapshot};
    sp->recovery = r;
    s->n_recoveries++;
    if (snapshot_fetch_start(&r->fetch, s->views->client, &err) != 0) {
        recovery_free(r);
        note_failure(sp, snapshot->offset, &err);
    }
}
