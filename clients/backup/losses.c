/* Records that every replica has lost. The backup names them, and continues behind them.
 *
 * In a topic with snapshots, that is a gap like one from trimming: a restore needs a snapshot
 * behind it. The node writes one from its view. No pass completes before that, so the backup's
 * newest time can always be restored. Other topics only lack those offsets. */
#include <string.h>
#include <sys/param.h>

#include "clients/backup/writer_priv.h"
#include "proto/rules.pb-c.h"
#include "views/snapshot/catalog.h"

static void warn_once(struct writer *w, const char *text)
{
    struct writer_losses *losses = &w->losses;
    const uint64_t hash = map_hash_text(text);
    for (unsigned i = 0; i < MIN(losses->n_warned, LOSSES_REMEMBERED); i++) {
        if (losses->warned[i] == hash) {
            return;
        }
    }
    losses->warned[losses->n_warned++ % LOSSES_REMEMBERED] = hash;
    writer_warn(w, "%s; the backup continues behind this gap", text);
}

bool losses_skip(struct writer *w, struct source_range *range, int rc, const struct error *why)
{
    const int64_t lost_to = w->o.source->lost_to;
    if (rc != WEIR_ECORRUPT || lost_to <= range->start) {
        return false;
    }
    w->losses.n_met++;
    warn_once(w, why->text);
    range->start = lost_to;
    return true;
}

static bool has_snapshots(const struct stream *s)
{
    return stream_view(s) != VIEW_TOPICS && snapshot_is_for((enum view_topic)stream_view(s));
}

void losses_note_gap(struct writer *w, struct stream *s, int64_t offset)
{
    const bool is_of_snapshots = strcmp(s->p.topic, SNAPSHOT_TOPIC) == 0;
    if (!has_snapshots(s) && !is_of_snapshots) {
        return;
    }
    w->losses.awaits_snapshots = true;
    if (!is_of_snapshots || s->p.partition != SNAPSHOT_CATALOG) { /* each note stands alone */
        s->gap_to = offset;
    }
}

static int64_t whole_from(const struct stream *s)
{
    return MAX(s->p.whole_from, s->gap_to);
}

/* A gap from trimming lies between two extents, and a loss within one. */
static bool has_uncovered_loss(const struct stream *s)
{
    for (size_t i = 0; s->gap_to > s->p.whole_from && i < s->extents.n; i++) {
        if (s->extents.at[i].from < s->gap_to && s->gap_to < s->extents.at[i].to) {
            return true;
        }
    }
    return false;
}

void losses_recall(struct writer *w)
{
    for (const struct stream *s = w->m.streams; s < w->m.streams + w->m.n_streams; s++) {
        if (strcmp(s->p.topic, SNAPSHOT_TOPIC) == 0 && s->p.partition == SNAPSHOT_CATALOG) {
            w->losses.awaits_snapshots |= s->copied > s->p.end; /* its gaps are not stored */
        } else if (has_snapshots(s) || strcmp(s->p.topic, SNAPSHOT_TOPIC) == 0) {
            w->losses.awaits_snapshots |= has_uncovered_loss(s);
        }
    }
}

/* A recovery fills unused offsets with empty batches. If one overlapped copied records, no time of
 * the backup could be restored. Behind a gap, the first batch may begin earlier. */
static bool replaces_last_records(const struct stream *s, const struct entry_info *info)
{
    return info->batch.record_count == 0 && info->batch.base_offset.v < s->copied &&
           s->copied > s->gap_to;
}

/* A recovery's last record names earlier ones that it has given up. A pass that ended before that
 * record has read the log before the recovery. So a restore would fold what the site has not. */
static bool gives_up_earlier_records(const struct stream *s, const uint8_t *batch,
                                     const struct entry_info *info)
{
    const size_t key_len = strlen(VIEW_RULES_KEY);
    struct batch_iter it;
    struct batch_record r;
    if (batch_iter_init(&it, batch, info->size, NULL) != 0 || batch_iter_next(&it, &r, NULL) != 1 ||
        r.key_len != (int32_t)key_len || memcmp(r.key, VIEW_RULES_KEY, key_len) != 0 ||
        r.value == NULL) {
        return false;
    }
    Weir__ViewRules *m = weir__view_rules__unpack(NULL, (size_t)r.value_len, r.value);
    const bool overlaps =
        m != NULL && m->given_up_from < s->p.end && m->given_up_to > whole_from(s);
    weir__view_rules__free_unpacked(m, NULL);
    return overlaps;
}

int losses_check_batch(const struct stream *s, const uint8_t *batch, const struct entry_info *info,
                       struct error *err)
{
    if (!has_snapshots(s) || s->p.compacted) {
        return 0;
    }
    if (!replaces_last_records(s, info) && !gives_up_earlier_records(s, batch, info)) {
        return 0;
    }
    return error_set(err, WEIR_ECORRUPT,
                     "%.100s-%u: a recovery has given up records that this backup has; keep it, "
                     "and start a backup to an empty target",
                     s->p.topic, s->p.partition);
}

static bool covers(const struct manifest *m, const struct stream *s, const struct snapshot *snap)
{
    const struct stream *chunks = manifest_stream(m, SNAPSHOT_TOPIC, snap->chunk_partition);
    return snap->offset >= whole_from(s) && snap->offset <= s->copied && chunks != NULL &&
           snap->first_chunk >= whole_from(chunks) && snap->last_chunk < chunks->copied;
}

static bool is_restorable(const struct manifest *m, const struct snapshot_catalog *catalog,
                          const struct stream *s)
{
    if (!has_snapshots(s) || whole_from(s) == 0) {
        return true;
    }
    const struct snapshots_kept *kept =
        snapshot_catalog_kept(catalog, (enum view_topic)stream_view(s), s->p.partition);
    return covers(m, s, &kept->newer) || covers(m, s, &kept->older);
}

int losses_require_snapshots(struct writer *w, struct error *err)
{
    struct snapshot_catalog catalog = {0};
    if (!w->losses.awaits_snapshots) {
        return 0;
    }
    int rc = retain_read_catalog(w, &catalog, err);
    for (size_t i = 0; rc == 0 && i < w->m.n_streams; i++) {
        const struct stream *s = &w->m.streams[i];
        if (!is_restorable(&w->m, &catalog, s)) {
            rc = error_set(err, WEIR_EUNAVAILABLE,
                           "%.100s-%u: no snapshot covers its lost records yet; see `weir cluster "
                           "status`",
                           s->p.topic, s->p.partition);
        }
    }
    snapshot_catalog_close(&catalog);
    w->losses.awaits_snapshots = rc != 0;
    return rc;
}

bool writer_awaits_snapshots(const struct writer *w)
{
    return w->losses.awaits_snapshots;
}
