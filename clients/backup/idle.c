/* A bucket charges for each upload. So a pass that finds nothing new skips its commit.
 *
 * The log of an idle site still grows, by the reports of its backups. They can wait. */
#include <stdlib.h>
#include <string.h>

#include "clients/backup/lease.h"
#include "clients/backup/writer_priv.h"
#include "views/backup.h"

/* At the default interval, every 9th pass renews the lock, and every 45th one commits. */
#define RENEW_MS      (LEASE_MS - 35000)
#define COMMIT_PASSES 45
#define COMMIT_MS     445000

/* 1: it has another record than a report. */
static int find_news(void *data, const uint8_t *batch, const struct entry_info *info)
{
    const char *prefix = data;
    const size_t len = strlen(prefix);
    struct batch_iter it;
    struct batch_record r;
    if (batch_iter_init(&it, batch, info->size, NULL) != 0) {
        return 1;
    }
    int rc = 0;
    do {
        rc = batch_iter_next(&it, &r, NULL);
    } while (rc == 1 && r.key_len >= (int32_t)len && memcmp(r.key, prefix, len) == 0);
    return rc != 0;
}

/* 1: the pass must store something of it. */
static int stream_news(struct writer *w, const struct stream *s, struct error *err)
{
    char prefix[PRIVATE_KEY_MAX];
    if ((s->needs_copy && s->served) || s->p.end != s->copied || s->log_start > s->copied ||
        stream_deleted_below(s) > s->p.whole_from) {
        return 1;
    }
    if (s->log_end == s->copied) {
        return 0;
    }
    if (stream_view(s) != VIEW_PRIVATE) {
        return 1;
    }
    private_key(PRIVATE_BODY(BACKUP), "", prefix);
    return copy_each_batch(w, s, s->copied, s->log_end, find_news, prefix, err);
}

static bool is_commit_due(const struct writer *w)
{
    return !w->o.target->remote || w->idle.passes_left == 0 || w->has_mended ||
           cut_is_outdated(&w->m) || w->files.n != w->n_committed ||
           llabs(writer_now_ms(w) - w->idle.stored_ms) >= COMMIT_MS ||
           (w->m.media_ms != 0 && !w->idle.has_stored_media);
}

int idle_skip_pass(struct writer *w, struct error *err)
{
    if (is_commit_due(w)) {
        return 0;
    }
    for (size_t i = 0; i < w->m.n_streams; i++) {
        int rc = stream_news(w, &w->m.streams[i], err);
        if (rc != 0) {
            return rc == 1 ? 0 : rc;
        }
    }
    w->idle.passes_left--;
    /* The next pass may be too late for the lock. */
    int64_t now_ms = writer_now_ms(w);
    int64_t age_ms = llabs(now_ms - w->idle.locked_ms);
    if (age_ms < RENEW_MS && age_ms + 2 * (int64_t)w->o.interval_ms < LEASE_MS) {
        return 1;
    }
    w->idle.locked_ms = now_ms;
    int rc = target_lock(w->o.target, err);
    return rc == 0 ? 1 : rc;
}

void idle_note_stored(struct writer *w)
{
    w->idle = (struct writer_idle){.passes_left = COMMIT_PASSES - 1,
                                   .stored_ms = w->committed_ms,
                                   .locked_ms = w->committed_ms,
                                   .has_stored_media = w->m.media_ms != 0};
}
