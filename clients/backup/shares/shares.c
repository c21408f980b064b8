#include "clients/backup/shares/shares.h"

#include <stdlib.h>
#include <sys/param.h>

#include "clients/backup/lease.h"
#include "clients/backup/shares/local_homes.h"
#include "clients/backup/writer_priv.h"

#define WAIT_PASSES  3 /* for each rank */
#define RANK_MAX     2 /* later ones wait no longer */
#define YIELD_PASSES 60

struct share {
    struct shares *all;
    const struct local_home *home; /* in this pass; NULL: none may write it */
    struct target *target;
    struct writer *writer; /* NULL: waiting */
    unsigned passes;       /* in its state */
    bool is_due;           /* it needs more time in this pass */
    struct writer_progress counted;
};

struct shares {
    struct writer_options o;
    uint32_t node_id;
    struct summary records;
    struct local_homes homes;
    struct writer_progress progress;
    struct error failure; /* the first one of this pass */
    struct share at[CONFIG_PARTITIONS_MAX];
};

static int64_t now_ms(const struct shares *all)
{
    return all->o.source->ops->now_ms(all->o.source);
}

/* --- One share --- */

static void count(struct share *s, const struct writer_progress *p)
{
    struct writer_progress *sum = &s->all->progress;
    sum->media_bytes += p->media_bytes - s->counted.media_bytes;
    sum->media_files += p->media_files - s->counted.media_files;
    sum->recordings_left = sum->recordings_left + p->recordings_left - s->counted.recordings_left;
    s->counted = *p;
}

static void on_progress(void *data, const struct writer_progress *p)
{
    struct share *s = data;
    count(s, p);
    s->all->o.progress(s->all->o.data, &s->all->progress);
}

static void on_warning(void *data, const char *text)
{
    const struct share *s = data;
    s->all->o.warn(s->all->o.data, text);
}

static int open_writer(struct share *s, struct error *err)
{
    struct writer_options o = s->all->o;
    o.share = s->home->partition;
    int rc = files_open_share(o.target, o.share, &s->target, err);
    if (rc != 0) {
        return rc;
    }
    o.target = s->target;
    o.records = &s->all->records;
    o.media = true;
    o.data = s;
    o.progress = on_progress;
    o.warn = on_warning;
    s->passes = 0;
    return writer_new(&o, &s->writer, err);
}

static void release(struct share *s)
{
    writer_free(s->writer);
    target_close(s->target);
    s->all->progress.recordings_left -= s->counted.recordings_left;
    *s = (struct share){.all = s->all, .home = s->home};
}

/* Another home may do better. The process goes on, because it has other work. */
static void fail(struct share *s, int code, const struct error *why)
{
    struct shares *all = s->all;
    bool is_taken = code == WEIR_EBUSY && !all->o.repair;
    bool is_outage = code == WEIR_EUNAVAILABLE || code == WEIR_ETIMEOUT;
    if (!is_taken && all->failure.code == 0) {
        (void)error_set(&all->failure, is_outage ? WEIR_EUNAVAILABLE : WEIR_EIO, "share %u: %.230s",
                        s->home->partition, why->text);
    }
    release(s);
}

static void begin_pass(struct share *s)
{
    struct error why;
    int rc = s->writer == NULL ? open_writer(s, &why) : 0;
    if (rc == 0) {
        rc = share_pass(s->writer, &why);
    }
    if (rc != 0) {
        fail(s, rc, &why);
        return;
    }
    s->is_due = true;
    s->all->progress.partitions_done++;
}

static void copy_media(struct share *s, int64_t until_ms)
{
    struct error why;
    source_prefer(s->all->o.source, &s->home->at);
    int rc = share_run(s->writer, until_ms, &why);
    count(s, writer_progress(s->writer));
    s->is_due = s->counted.recordings_left > 0 && now_ms(s->all) >= until_ms;
    if (rc != 0) {
        fail(s, rc, &why);
    }
}

static void advance(struct share *s)
{
    s->passes++;
    if (s->home == NULL || (s->home->rank > 0 && s->passes >= YIELD_PASSES)) {
        release(s);
    } else if (s->writer != NULL || s->passes > WAIT_PASSES * MIN(s->home->rank, RANK_MAX)) {
        begin_pass(s);
    }
}

/* --- All of them --- */

static int load_records(struct shares *all, uint64_t cluster_id, struct error *err)
{
    struct error why;
    int rc = summary_load(all->o.target, SHARE_NONE, &all->records, &why);
    if (rc == WEIR_ENOTFOUND || rc == WEIR_ECORRUPT) {
        return error_set(err, WEIR_EUNAVAILABLE,
                         "%.120s; `weir backup run --at-homes` on a node with the log writes it "
                         "after a pass. All machines need the same target",
                         why.text);
    }
    if (rc != 0) {
        return error_set(err, rc, "%s", why.text);
    }
    return writer_check_owner(&all->o, SUMMARY_NAME, &all->records, cluster_id, err);
}

static void choose_homes(struct shares *all)
{
    for (uint32_t i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        all->at[i].home = NULL;
    }
    for (size_t i = 0; i < all->homes.n; i++) {
        const struct local_home *home = &all->homes.at[i];
        struct share *s = &all->at[home->partition];
        if (home->may_write && home->partition < all->records.n_shares &&
            (s->home == NULL || home->rank < s->home->rank)) {
            s->home = home;
        }
    }
}

static int prepare(struct shares *all, struct error *err)
{
    struct source_cluster cluster;
    int rc = writer_describe(all->o.source, &cluster, err);
    if (rc == 0) {
        rc = writer_check_skew(&cluster, err);
    }
    if (rc == 0) {
        rc = load_records(all, cluster.id, err);
    }
    return rc == 0 ? local_homes_ask(all->o.source, all->node_id, &all->homes, err) : rc;
}

/* Divides the time evenly. False: no share was due. */
static bool run_round(struct shares *all, int64_t until_ms)
{
    int64_t n_due = 0;
    for (uint32_t i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        n_due += all->at[i].is_due;
    }
    int64_t n_left = n_due;
    for (struct share *s = all->at; n_left > 0; s++) {
        if (s->is_due) {
            int64_t start_ms = now_ms(all);
            copy_media(s, start_ms + MAX((until_ms - start_ms) / n_left, 1));
            n_left--;
        }
    }
    return n_due > 0;
}

/* Further rounds give busy shares the time that others have left. */
static void run_until(struct shares *all, int64_t until_ms)
{
    for (uint32_t i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        advance(&all->at[i]);
    }
    bool has_run = run_round(all, until_ms);
    while (has_run && now_ms(all) < until_ms) {
        has_run = run_round(all, until_ms);
    }
}

/* In the order of the ranks, so that machines which start together divide the work. */
static void run_to_end(struct shares *all)
{
    for (uint32_t rank = 0; rank <= RANK_MAX; rank++) {
        for (struct share *s = all->at; s < all->at + CONFIG_PARTITIONS_MAX; s++) {
            if (s->home == NULL || MIN(s->home->rank, RANK_MAX) != rank) {
                continue;
            }
            begin_pass(s);
            if (s->is_due) {
                copy_media(s, INT64_MAX);
            }
            release(s);
        }
    }
}

static void release_all(struct shares *all)
{
    for (uint32_t i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        release(&all->at[i]);
    }
}

int shares_pass(struct shares *all, int64_t until_ms, struct error *err)
{
    all->failure.code = 0;
    all->progress.partitions_done = 0;
    int rc = prepare(all, err);
    if (rc != 0) {
        release_all(all); /* a machine that is cut off must not block the other homes */
        return rc;
    }
    all->progress.partitions = all->records.n_shares;
    all->progress.newest_ms = now_ms(all);
    choose_homes(all);
    if (until_ms == INT64_MAX) {
        run_to_end(all);
    } else {
        run_until(all, until_ms);
    }
    return all->failure.code == 0 ? 0 : error_set(err, all->failure.code, "%s", all->failure.text);
}

int shares_new(const struct writer_options *options, uint32_t node_id, struct shares **ret_shares,
               struct error *err)
{
    if (options->target->remote && options->interval_ms > LEASE_MS / 2) {
        return error_set(err, WEIR_EINVAL,
                         "--at-homes with a bucket needs a backup.interval_ms of at most %d, or "
                         "its locks expire between passes",
                         LEASE_MS / 2);
    }
    struct shares *all = calloc(1, sizeof(*all));
    if (all == NULL) {
        return writer_no_memory(err);
    }
    all->o = *options;
    all->node_id = node_id;
    for (uint32_t i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        all->at[i].all = all;
    }
    *ret_shares = all;
    return 0;
}

void shares_free(struct shares *all)
{
    if (all != NULL) {
        release_all(all);
        free(all->homes.at);
        free(all);
    }
}

const struct writer_progress *shares_progress(const struct shares *all)
{
    return &all->progress;
}
