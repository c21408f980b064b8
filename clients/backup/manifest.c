/* A manifest in memory. manifest_format.c has its bytes. */
#include "clients/backup/manifest.h"

#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "base/system/map_key.h"

int extents_add(struct extents *list, const struct extent *extent)
{
    struct extent *at = grow(list->at, list->n, &list->cap, sizeof(*at));
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    list->at = at;
    at[list->n++] = *extent;
    return 0;
}

void extents_drop_first(struct extents *list, size_t n)
{
    if (n > 0) {
        list->n -= n;
        memmove(list->at, list->at + n, list->n * sizeof(*list->at));
    }
}

void extents_close(struct extents *list)
{
    free(list->at);
    *list = (struct extents){0};
}

struct stream *manifest_add_stream(struct manifest *m)
{
    struct stream *at = grow(m->streams, m->n_streams, &m->streams_cap, sizeof(*at));
    if (at == NULL) {
        return NULL;
    }
    m->streams = at;
    at[m->n_streams] = (struct stream){0};
    return &at[m->n_streams++];
}

struct point *stream_add_point(struct stream *s)
{
    struct point *at = grow(s->points, s->n_points, &s->points_cap, sizeof(*at));
    if (at == NULL) {
        return NULL;
    }
    s->points = at;
    at[s->n_points] = (struct point){0};
    return &at[s->n_points++];
}

struct manifest_recording *manifest_add_recording(struct manifest *m, uint64_t id)
{
    struct manifest_recording **at = grow(m->recordings, m->n_recordings, &m->recordings_cap,
                                          sizeof(struct manifest_recording *));
    if (at == NULL) {
        return NULL;
    }
    m->recordings = at;
    struct manifest_recording *r = calloc(1, sizeof(*r));
    if (r != NULL) {
        r->id = id;
        map_add(&m->recordings_by_id, &r->link, map_hash(&id, sizeof(id)));
        at[m->n_recordings++] = r;
    }
    return r;
}

void manifest_drop_recording(struct manifest *m, size_t i)
{
    map_remove(&m->recordings_by_id, &m->recordings[i]->link);
    free(m->recordings[i]);
    m->recordings[i] = m->recordings[--m->n_recordings];
}

struct stream *manifest_stream(const struct manifest *m, const char *topic, uint32_t partition)
{
    for (size_t i = 0; i < m->n_streams; i++) {
        struct stream *s = &m->streams[i];
        if (s->p.partition == partition && strcmp(s->p.topic, topic) == 0) {
            return s;
        }
    }
    return NULL;
}

struct manifest_recording *manifest_recording(const struct manifest *m, uint64_t id)
{
    return MAP_GET_KEY(&m->recordings_by_id, id, struct manifest_recording, id);
}

bool manifest_has_transactions(const struct manifest *m)
{
    for (size_t i = 0; i < m->n_streams; i++) {
        if (m->streams[i].p.has_transactions) {
            return true;
        }
    }
    return false;
}

int64_t manifest_newest_point_ms(const struct manifest *m)
{
    int64_t newest_ms = 0;
    for (size_t i = 0; i < m->n_streams; i++) {
        const struct stream *s = &m->streams[i];
        if (s->n_points > 0 && s->points[s->n_points - 1].time_ms > newest_ms) {
            newest_ms = s->points[s->n_points - 1].time_ms;
        }
    }
    return newest_ms;
}

bool manifest_is_share(const struct manifest *m)
{
    return m->n_shares != 0 && m->share != SHARE_NONE;
}

bool manifest_is_valid_share(uint32_t share, uint32_t n_shares)
{
    return n_shares > 0 && n_shares <= CONFIG_PARTITIONS_MAX &&
           (share < n_shares || share == SHARE_NONE);
}

struct summary manifest_summary(const struct manifest *m)
{
    struct summary s = {
        .n_shares = m->n_shares, .share = m->share, .id = m->id, .cluster_id = m->cluster_id};
    memcpy(s.public_key, m->public_key, sizeof(s.public_key));
    for (size_t i = 0; i < m->n_recordings; i++) {
        s.bytes += m->recordings[i]->bytes;
        s.files += m->recordings[i]->files;
    }
    return s;
}

typedef int (*extent_cb)(void *data, const struct extent *e);

static int each_of(const struct extent *at, size_t n, extent_cb cb, void *data)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < n; i++) {
        rc = at[i].file != 0 ? cb(data, &at[i]) : 0;
    }
    return rc;
}

int manifest_each_extent(const struct manifest *m, extent_cb cb, void *data)
{
    int rc = each_of(&m->index, 1, cb, data);
    if (rc == 0) {
        rc = each_of(m->settings.at, m->settings.n, cb, data);
    }
    for (size_t i = 0; rc == 0 && i < m->n_streams; i++) {
        const struct stream *s = &m->streams[i];
        rc = each_of(s->extents.at, s->extents.n, cb, data);
        for (size_t k = 0; rc == 0 && k < s->n_points; k++) {
            rc = each_of(s->points[k].copy.at, s->points[k].copy.n, cb, data);
        }
    }
    for (size_t i = 0; rc == 0 && i < m->n_recordings; i++) {
        rc = each_of(&m->recordings[i]->list, 1, cb, data);
        if (rc == 0) {
            rc = each_of(&m->recordings[i]->additions, 1, cb, data);
        }
    }
    return rc;
}

void stream_close(struct stream *s)
{
    for (size_t k = 0; k < s->n_points; k++) {
        extents_close(&s->points[k].copy);
    }
    free(s->points);
    extents_close(&s->extents);
}

void manifest_close(struct manifest *m)
{
    for (size_t i = 0; i < m->n_streams; i++) {
        stream_close(&m->streams[i]);
    }
    free(m->streams);
    serials_close(&m->late);
    extents_close(&m->settings);
    map_close(&m->recordings_by_id);
    for (size_t i = 0; i < m->n_recordings; i++) {
        free(m->recordings[i]);
    }
    free(m->recordings);
    *m = (struct manifest){0};
}
