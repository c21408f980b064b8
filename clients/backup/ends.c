/* Chooses where a pass ends in each partition.
 *
 * A record may depend on an earlier one in another partition: a consumer's position on its results,
 * a message on its user, a snapshot's note on its chunks. The backup must never have the later
 * record without the earlier one. So the ends are taken in turns, the dependent records first.
 *
 * Which of two outside topics of one turn depends on the other is unknown. Such a turn ends at one
 * time of the nodes' clocks:
 *
 *   first ends (required_end) -> the cluster's time (until_ms) -> second ends (log_end)
 *
 * A wrong clock only moves an end between those two, so the order of the turns always holds. */
#include <string.h>

#include "clients/backup/writer_priv.h"
#include "views/snapshot/format.h"

enum turn {
    TURN_GROUPS,
    TURN_OUTSIDE_COMPACTED,
    TURN_OUTSIDE_PLAIN,
    TURN_CATALOG,
    TURN_OTHERS,
    TURN_ACCOUNTS,
    TURNS
};

static enum turn turn_of(const struct stream *s)
{
    if (strcmp(s->p.topic, CONFIG_TOPIC_GROUPS) == 0) {
        return TURN_GROUPS;
    }
    if (stream_is_outside(s)) {
        return s->p.compacted ? TURN_OUTSIDE_COMPACTED : TURN_OUTSIDE_PLAIN;
    }
    if (s->p.partition == SNAPSHOT_CATALOG && strcmp(s->p.topic, SNAPSHOT_TOPIC) == 0) {
        return TURN_CATALOG;
    }
    return stream_view(s) == VIEW_ACCOUNTS || s->p.compacted ? TURN_ACCOUNTS : TURN_OTHERS;
}

bool stream_may_have_positions(const struct stream *s)
{
    return turn_of(s) <= TURN_OUTSIDE_COMPACTED;
}

static bool takes_part(const struct stream *s, enum turn turn)
{
    return s->served && turn_of(s) == turn;
}

static bool is_in_turn(const struct stream *s)
{
    return s->is_in_turn;
}

static int ask_bounds(struct writer *w, enum turn turn, struct error *err)
{
    const struct bounds_round round = {is_in_turn, stream_take_bounds, PAUSE_NONE, HOLD_NONE};
    for (size_t i = 0; i < w->m.n_streams; i++) {
        w->m.streams[i].is_in_turn = turn_of(&w->m.streams[i]) == turn;
    }
    return streams_ask(w, &round, err);
}

static bool has_new_records(const struct manifest *m, enum turn turn)
{
    for (size_t i = 0; i < m->n_streams; i++) {
        const struct stream *s = &m->streams[i];
        if (s->log_end > s->p.end && takes_part(s, turn)) {
            return true;
        }
    }
    return false;
}

/* It changes with the partitions of created topics, and is much cheaper to compare. */
struct census {
    uint64_t last_number, topics, partitions;
};

static struct census census_of(const struct source_cluster *cluster)
{
    struct census census = {.last_number = cluster->last_number, .topics = cluster->n_created};
    for (size_t i = 0; i < cluster->n_created; i++) {
        census.partitions += cluster->created[i].partitions;
    }
    return census;
}

static bool has_changed(const struct source_cluster *cluster, const struct census *first)
{
    const struct census now = census_of(cluster);
    return memcmp(&now, first, sizeof(now)) != 0;
}

static int take_turn(struct writer *w, enum turn turn, const struct census *first,
                     struct error *err)
{
    struct source_cluster cluster;
    int rc = turn == TURN_GROUPS ? cut_take(w, err) : ask_bounds(w, turn, err);
    if (rc != 0 || turn > TURN_OUTSIDE_PLAIN || !has_new_records(&w->m, turn)) {
        return rc;
    }
    /* Results may be in a partition that was created during this pass. */
    rc = w->o.source->ops->describe(w->o.source, &cluster, err);
    if (rc == 0 && has_changed(&cluster, first)) {
        rc = streams_add_created(&w->m, &cluster, err);
        cut_adopt_created(w);
    }
    if (rc != 0 || turn == TURN_GROUPS) {
        return rc;
    }
    for (size_t i = 0; i < w->m.n_streams; i++) {
        struct stream *s = &w->m.streams[i];
        if (takes_part(s, turn)) {
            s->required_end = s->log_end;
            s->until_ms = cluster.time_ms;
        }
    }
    return ask_bounds(w, turn, err);
}

static int take_turns(struct writer *w, const struct census *first, struct error *err)
{
    for (size_t i = 0; i < w->m.n_streams; i++) {
        w->m.streams[i].until_ms = 0;
    }
    int rc = cut_begin(w, err);
    for (enum turn turn = 0; rc == 0 && turn < TURNS; turn++) {
        rc = take_turn(w, turn, first, err);
    }
    for (size_t i = 0; i < w->m.n_streams; i++) {
        w->m.streams[i].cut.has_vanished = false; /* the turn of `meta` came later */
    }
    return rc;
}

int ends_find(struct writer *w, const struct source_cluster *cluster, struct error *err)
{
    const struct census first = census_of(cluster);
    for (size_t i = 0; i < w->m.n_streams; i++) {
        struct stream *s = &w->m.streams[i];
        s->log_start = s->log_end = s->copied;
        s->failure = 0;
    }
    int rc = take_turns(w, &first, err);
    if (rc == 0 && cut_has_missed_stream(&w->m)) {
        rc = take_turns(w, &first, err);
    }
    return rc == 0 ? cut_find_late(w, err) : rc;
}

bool ends_exclude(const struct stream *s, const struct entry_info *info)
{
    int64_t offset = info->batch.base_offset.v;
    if (offset >= s->log_end) { /* compaction has removed the batches before it */
        return stream_may_have_positions(s) || s->p.has_transactions;
    }
    return s->until_ms != 0 && offset >= s->required_end && info->append_ms > s->until_ms;
}

void ends_hold_positions(struct manifest *m)
{
    const char *first = NULL;
    const char *last = NULL;
    for (size_t i = 0; i < m->n_streams; i++) {
        if (m->streams[i].failure != 0) {
            last = m->streams[i].p.topic;
            first = first != NULL ? first : last;
        }
    }
    for (size_t i = 0; first != NULL && i < m->n_streams; i++) {
        struct stream *s = &m->streams[i];
        bool other_failed = strcmp(s->p.topic, first) != 0 || strcmp(s->p.topic, last) != 0;
        if (other_failed && stream_may_have_positions(s)) {
            s->served = false;
        }
    }
}
