/* Decides which recordings need a visit (visit.c).
 *
 * The cluster gives each recording a stamp, which changes with its files. All stamps are compared
 * after a start and after each checkpoint. In between, only those of channels with new records are.
 *
 * A recording is committed as open before its first file is written. It is closed when it has ended
 * and its folder is clean. So no file is ever forgotten, whenever the writer dies. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "clients/backup/pages.h"
#include "clients/backup/writer_priv.h"

#define CHANNELS_MAX 4096  /* with new records; above it all are compared */
#define QUICK_TRIES  2     /* a file may have been cut since it was listed */
#define RETRY_MS     60000 /* grows with each further failure */
#define CLEANING_MS  2000  /* after a commit: deleting a long recording must not delay a pass */
#define RETRY_STEPS  60

struct channel {
    struct map_link link;
    char name[NAME_LEN_MAX + 1];
};

struct media_work {
    struct map channels; /* with new records */
    bool compare_all;
    int64_t checkpoint_ms; /* of the last comparison of all */
    int64_t compared_ms;   /* the pass of the last comparison */
    size_t next;           /* recordings take turns */
    struct visit *visit;   /* NULL: none is running */
    struct manifest_recording *visited;
    int64_t visit_stamp;
    bool changed; /* since the last commit */
    bool cleaning_left;
    bool is_incomplete;
    char failure[ERROR_TEXT_MAX];
};

static void forget_channels(struct media_work *work)
{
    MAP_FOREACH(it, &work->channels)
    {
        map_remove(&work->channels, it);
        free(container_of(it, struct channel, link));
    }
}

void media_close(struct writer *w)
{
    if (w->media != NULL) {
        forget_channels(w->media);
        visit_free(w->media->visit);
        free(w->media);
        w->media = NULL;
    }
    for (size_t i = 0; i < w->m.n_recordings; i++) {
        visit_forget(w->m.recordings[i]);
    }
}

void media_note_channel(struct writer *w, const uint8_t *channel, size_t len)
{
    struct media_work *work = w->media;
    char name[NAME_LEN_MAX + 1] = "";
    if (work == NULL || work->compare_all || len > NAME_LEN_MAX) {
        return;
    }
    memcpy(name, channel, len);
    if (!name_valid(name) || MAP_GET(&work->channels, name, struct channel, name) != NULL) {
        return;
    }
    struct channel *c = work->channels.n < CHANNELS_MAX ? malloc(sizeof(*c)) : NULL;
    if (c == NULL) {
        work->compare_all = true;
        return;
    }
    memcpy(c->name, name, sizeof(name));
    map_add(&work->channels, &c->link, map_hash_text(name));
}

void media_note_all(struct writer *w)
{
    if (w->media != NULL) {
        w->media->compare_all = true;
    }
}

/* --- Comparing stamps --- */

static void want(struct writer *w, struct manifest_recording *r, int64_t stamp)
{
    if (!r->work.wanted && r != w->media->visited) {
        r->work.since_ms = w->media->compared_ms;
    }
    if (stamp != r->work.stamp) {
        r->work.due_ms = 0;
    }
    r->work.wanted = true;
    r->work.stamp = stamp;
    w->media->changed |= !r->open;
    r->open = true;
}

static void compare(struct writer *w, struct manifest_recording *r, int64_t stamp)
{
    bool is_visited = r == w->media->visited && stamp == w->media->visit_stamp;
    if (stamp == STAMP_LIVE || (!is_visited && (stamp != r->stamp || r->open))) {
        want(w, r, stamp);
    }
}

static int compare_row(void *data, const json_t *row)
{
    struct writer *w = data;
    const char *channel = json_string_value(json_object_get(row, "channel"));
    const char *id = json_string_value(json_object_get(row, "id"));
    if (channel == NULL || id == NULL || !name_valid(channel)) {
        return WEIR_EPROTO;
    }
    struct manifest_recording *r = manifest_recording(&w->m, strtoull(id, NULL, 16));
    if (r == NULL && !w->o.media) {
        return 0;
    }
    if (r == NULL) {
        r = manifest_add_recording(&w->m, strtoull(id, NULL, 16));
        if (r == NULL) {
            return WEIR_ENOMEM;
        }
        (void)snprintf(r->channel, sizeof(r->channel), "%s", channel);
    }
    r->work.seen = true;
    compare(w, r, json_integer_value(json_object_get(row, "stamp")));
    return 0;
}

static int compare_all_rows(struct writer *w, struct error *err)
{
    if (manifest_is_share(&w->m)) {
        return pages_each_recording(w->o.source, w->m.share, compare_row, w, err);
    }
    return pages_each_row(w->o.source, "/internal/recordings", NULL, compare_row, w, err);
}

static int compare_stamps(struct writer *w, struct error *err)
{
    struct media_work *work = w->media;
    bool all = work->compare_all || work->checkpoint_ms != w->m.checkpoint_ms;
    int rc = all ? compare_all_rows(w, err) : 0;
    MAP_FOREACH(it, &work->channels)
    {
        char path[64 + NAME_LEN_MAX];
        (void)snprintf(path, sizeof(path), "/internal/recordings/%s",
                       container_of(it, struct channel, link)->name);
        if (rc == 0 && !all) {
            rc = pages_each_row(w->o.source, path, NULL, compare_row, w, err);
        }
    }
    for (size_t i = 0; rc == 0 && i < w->m.n_recordings; i++) {
        struct manifest_recording *r = w->m.recordings[i];
        if (!r->work.seen &&
            (all || MAP_GET(&work->channels, r->channel, struct channel, name) != NULL)) {
            compare(w, r, STAMP_GONE);
        }
        if (r->removed_ms != 0 && r->removed_ms <= w->m.oldest_ms && !r->open) {
            want(w, r, r->stamp);
        }
        if (r->work.suspect) {
            want(w, r, r->open || r->stamp == STAMP_LIVE ? r->work.stamp : r->stamp);
        }
        r->work.seen = false;
    }
    forget_channels(work);
    work->compare_all = false;
    work->checkpoint_ms = w->m.checkpoint_ms;
    work->compared_ms = w->m.newest_ms;
    return rc;
}

/* --- Visits --- */

/* NULL: none is due. */
static struct manifest_recording *next_wanted(struct writer *w, int64_t now_ms)
{
    for (size_t i = 0; i < w->m.n_recordings; i++) {
        w->media->next = (w->media->next + 1) % w->m.n_recordings;
        struct manifest_recording *r = w->m.recordings[w->media->next];
        if (r->work.wanted && r->work.due_ms <= now_ms) {
            return r;
        }
    }
    return NULL;
}

static int begin_visit(struct writer *w, struct manifest_recording *r, struct error *err)
{
    struct media_work *work = w->media;
    r->work.wanted = false;
    work->visited = r;
    work->visit_stamp = r->work.stamp;
    int rc = visit_begin(w, r, &work->visit, err);
    if (rc == 0) {
        r->work.missing = MAX(r->work.missing, visit_result(work->visit).missing);
    }
    return rc;
}

static void end_visit(struct writer *w)
{
    struct media_work *work = w->media;
    struct manifest_recording *r = work->visited;
    const struct visit_result result = visit_result(work->visit);
    const char *failure = result.failure;
    int64_t now_ms = writer_now_ms(w);
    r->work.cleanable |= work->visit_stamp != STAMP_LIVE || result.has_expired;
    r->work.failures = failure != NULL ? r->work.failures + 1 : 0;
    r->stamp = failure != NULL || result.has_skipped ? STAMP_LIVE : work->visit_stamp;
    if (failure != NULL) {
        r->work.wanted = true;
    }
    r->work.missing = MIN(r->work.missing, result.missing);
    if (r->work.failures >= QUICK_TRIES) {
        r->work.missing = result.missing;
        r->work.due_ms = now_ms + (int64_t)RETRY_MS * MIN(r->work.failures - 1, RETRY_STEPS);
        (void)str_shorten(work->failure, sizeof(work->failure), "%s", failure);
        writer_warn(w, "%s", failure);
    } else if (failure == NULL && r->work.stamp == STAMP_LIVE) {
        r->work.due_ms = result.next_ms;
    }
    visit_free(work->visit);
    if (work->visit_stamp != STAMP_LIVE) {
        visit_forget(r);
    }
    work->visit = NULL;
    work->visited = NULL;
}

/* Sets how far the media is complete. */
static void take_stock(struct writer *w)
{
    int64_t media_ms = w->media->compared_ms;
    w->progress.recordings_left = 0;
    w->progress.missing_media_files = 0;
    for (size_t i = 0; i < w->m.n_recordings; i++) {
        const struct manifest_recording *r = w->m.recordings[i];
        w->progress.missing_media_files += r->work.missing;
        if (r->work.wanted || r == w->media->visited) {
            media_ms = MIN(media_ms, r->work.since_ms);
            w->progress.recordings_left++;
        }
    }
    if (w->o.media) {
        w->m.media_ms = media_ms;
    }
}

static void close_if_done(struct writer *w, size_t i)
{
    struct manifest_recording *r = w->m.recordings[i];
    r->work.cleanable = false;
    if (r->work.wanted || r == w->media->visited || r->work.stamp == STAMP_LIVE) {
        return;
    }
    assert(r->work.memory == NULL && r->additions.file == 0);
    r->open = false;
    w->media->changed = true;
    if (r->files == 0 && r->stamp == STAMP_GONE) {
        manifest_drop_recording(&w->m, i);
    }
}

/* Commits the lists. Only then may the files go that they no longer name. */
static int commit_and_clean(struct writer *w, struct error *err)
{
    take_stock(w);
    int rc = writer_commit(w, err);
    int64_t until_ms = writer_now_ms(w) + CLEANING_MS;
    w->media->changed = false;
    for (size_t i = w->m.n_recordings; rc == 0 && i-- > 0;) {
        if (!w->m.recordings[i]->work.cleanable) {
            continue;
        }
        rc = writer_now_ms(w) < until_ms ? visit_clean(w, w->m.recordings[i], until_ms, err) : 1;
        if (rc == 0) {
            close_if_done(w, i);
        }
    }
    w->media->cleaning_left = rc == 1;
    return rc == 1 ? 0 : rc;
}

/* 1: nothing is due. */
static int work_once(struct writer *w, int64_t until_ms, struct error *err)
{
    struct media_work *work = w->media;
    if (work->visit == NULL) {
        struct manifest_recording *r = next_wanted(w, writer_now_ms(w));
        if (r == NULL) {
            return 1;
        }
        int rc = begin_visit(w, r, err);
        if (rc != 0) {
            return rc;
        }
    }
    work->changed = true;
    int rc = visit_step(work->visit, MIN(until_ms, w->committed_ms + WRITER_COMMIT_MS), err);
    if (rc == 0) {
        end_visit(w);
    }
    if (rc < 0) {
        return rc;
    }
    return writer_now_ms(w) - w->committed_ms >= WRITER_COMMIT_MS ? commit_and_clean(w, err) : 0;
}

static int finish_all(struct writer *w, struct error *err)
{
    struct media_work *work = w->media;
    do {
        int rc = commit_and_clean(w, err);
        if (rc != 0) {
            return rc;
        }
    } while (work->changed || work->cleaning_left);
    writer_report(w);
    if (work->failure[0] != '\0') {
        work->is_incomplete = true;
        return error_set(err, WEIR_EIO, "media is incomplete: %s", work->failure);
    }
    return 0;
}

bool media_is_incomplete(const struct writer *w)
{
    return w->media != NULL && w->media->is_incomplete;
}

int media_run(struct writer *w, int64_t until_ms, struct error *err)
{
    if (w->media == NULL) {
        w->media = calloc(1, sizeof(*w->media));
        if (w->media == NULL) {
            return writer_no_memory(err);
        }
        w->media->compare_all = true;
        w->media->compared_ms = w->m.media_ms;
    }
    struct media_work *work = w->media;
    work->failure[0] = '\0';
    work->is_incomplete = false;
    int rc = audit_media(w, until_ms == INT64_MAX, err);
    if (rc == 0) {
        rc = compare_stamps(w, err);
    }
    take_stock(w);
    if (rc == 0 && work->changed) {
        rc = commit_and_clean(w, err);
    }
    while (rc == 0) {
        rc = work_once(w, until_ms, err);
        if (writer_now_ms(w) >= until_ms) {
            break;
        }
    }
    if (rc < 0) {
        return rc;
    }
    if (until_ms != INT64_MAX) {
        return work->changed || work->cleaning_left ? commit_and_clean(w, err) : 0;
    }
    return finish_all(w, err);
}
