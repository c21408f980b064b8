/* Makes the manifest's streams follow the cluster's topics, and their offsets. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "clients/backup/writer_priv.h"

/* Moves the last stream to `at`. */
static void move_last(struct manifest *m, size_t at)
{
    struct stream last = m->streams[m->n_streams - 1];
    memmove(&m->streams[at + 1], &m->streams[at], (m->n_streams - 1 - at) * sizeof(last));
    m->streams[at] = last;
}

/* A topic's streams follow each other, also those that are added later. */
static int follow_topic(struct manifest *m, const struct source_topic *topic, bool only_new,
                        struct error *err)
{
    const struct stream *known = manifest_stream(m, topic->name, 0);
    size_t first = known != NULL ? (size_t)(known - m->streams) : m->n_streams;
    uint32_t n = known != NULL ? known->p.n_partitions : 0;
    const uint32_t n_unchanged = only_new ? n : 0;
    for (; n < topic->partitions; n++) {
        struct stream *s = manifest_add_stream(m);
        if (s == NULL) {
            return writer_no_memory(err);
        }
        memcpy(s->p.topic, topic->name, sizeof(s->p.topic));
        s->p.partition = n;
        move_last(m, first + n);
    }
    for (struct stream *s = &m->streams[first]; s < &m->streams[first + n]; s++) {
        s->p.n_partitions = n;
        if (s->p.partition >= n_unchanged) {
            s->p.compacted = topic->compacted;
            s->keeps_versions = topic->keeps_versions;
            s->served = true;
            s->deleted = false;
        }
    }
    return 0;
}

static bool is_expired(const struct stream *s)
{
    bool has_copy = false;
    for (size_t i = 0; i < s->n_points; i++) {
        has_copy |= s->points[i].copy.n > 0;
    }
    return s->deleted && s->extents.n == 0 && !has_copy;
}

/* A deleted topic leaves with its last record. */
static void drop_expired(struct manifest *m)
{
    size_t kept = 0;
    for (size_t first = 0, n = 0; first < m->n_streams; first += n) {
        bool are_expired = true;
        n = m->streams[first].p.n_partitions;
        for (size_t i = first; i < first + n; i++) {
            are_expired = are_expired && is_expired(&m->streams[i]);
        }
        for (size_t i = first; i < first + n; i++) {
            if (are_expired) {
                stream_close(&m->streams[i]);
            } else {
                m->streams[kept++] = m->streams[i];
            }
        }
    }
    m->n_streams = kept;
}

int streams_follow(struct manifest *m, const struct source_cluster *cluster, struct error *err)
{
    int rc = 0;
    for (size_t i = 0; i < m->n_streams; i++) {
        struct stream *s = &m->streams[i];
        uint32_t number = backup_topic_split(s->p.topic, NULL);
        s->served = false;
        s->deleted = number != 0 && number <= cluster->last_number;
    }
    for (unsigned i = 0; rc == 0 && i < cluster->n_topics; i++) {
        rc = follow_topic(m, &cluster->topics[i], false, err);
    }
    for (size_t i = 0; rc == 0 && i < cluster->n_created; i++) {
        rc = follow_topic(m, &cluster->created[i], false, err);
    }
    if (rc == 0) {
        drop_expired(m);
    }
    return rc;
}

int streams_add_created(struct manifest *m, const struct source_cluster *cluster, struct error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < cluster->n_created; i++) {
        rc = follow_topic(m, &cluster->created[i], true, err);
    }
    return rc;
}

/* --- Offsets --- */

bool stream_is_outside(const struct stream *s)
{
    return backup_topic_is_outside(s->p.topic);
}

int64_t stream_start(const struct stream *s)
{
    return s->cut.has_start ? s->cut.start : s->log_start;
}

int64_t stream_deleted_below(const struct stream *s)
{
    return s->served && stream_is_outside(s) ? MIN(stream_start(s), s->p.end) : 0;
}

bool stream_is_created(const struct stream *s)
{
    return backup_topic_split(s->p.topic, NULL) != 0;
}

int stream_failure(const struct stream *s, struct error *err)
{
    return error_set(err, WEIR_EUNAVAILABLE, "%s-%u: its leader does not answer: %s", s->p.topic,
                     s->p.partition, error_name(s->failure));
}

/* A partition of a created topic may stay at its earlier end; see ends_hold_positions. */
int stream_take_bounds(struct writer *w, struct stream *s, const struct source_range *range,
                       struct error *err)
{
    s->served = range->status == 0;
    s->log_start = s->served ? range->start : s->copied;
    s->log_end = s->served ? range->end : s->copied;
    s->failure = range->status;
    if (s->served && range->has_transactions && !s->p.has_transactions) {
        cut_note_transactions(&w->m, s);
    }
    if (!stream_is_created(s)) {
        return s->served ? 0 : stream_failure(s, err);
    }
    if (range->status == WEIR_ERANGE) { /* the next pass marks it as deleted */
        s->failure = 0;
        s->cut.has_vanished = true;
    }
    return 0;
}

int streams_ask(struct writer *w, const struct bounds_round *round, struct error *err)
{
    struct manifest *m = &w->m;
    struct source_range *ranges = calloc(m->n_streams + 1, sizeof(*ranges));
    if (ranges == NULL) {
        return writer_no_memory(err);
    }
    size_t n = 0;
    for (size_t i = 0; i < m->n_streams; i++) {
        const struct stream *s = &m->streams[i];
        if (s->served && round->selects(s)) {
            ranges[n++] = (struct source_range){.topic = s->p.topic,
                                                .partition = s->p.partition,
                                                .start = MAX(s->copied, s->cut.start),
                                                .hold = round->hold,
                                                .pause = round->pause};
        }
    }
    int rc = n > 0 ? w->o.source->ops->bounds(w->o.source, ranges, n, err) : 0;
    n = 0;
    for (size_t i = 0; rc == 0 && i < m->n_streams; i++) {
        if (ranges[n].topic == m->streams[i].p.topic) {
            rc = round->take(w, &m->streams[i], &ranges[n++], err);
        }
    }
    free(ranges);
    return rc;
}

int stream_catch_up(struct writer *w, struct stream *s, int64_t offset, struct error *err)
{
    struct source_range range = {.topic = s->p.topic, .partition = s->p.partition};
    if (!stream_is_created(s)) {
        return WEIR_ERANGE;
    }
    int rc = w->o.source->ops->bounds(w->o.source, &range, 1, err);
    if (rc != 0) {
        return rc;
    }
    if (range.status == 0 && range.start <= offset) {
        return WEIR_ERANGE;
    }
    return stream_take_bounds(w, s, &range, err);
}
