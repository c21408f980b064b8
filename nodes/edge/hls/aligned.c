/* A lower rendition of a whole broadcast, aligned with the source. The same position shows the same
 * moment in both, and discontinuities are in the same places (section 6.2.4). Where the lower one
 * has nothing, or less than the source, because it started later, paused or lost its worker, the
 * source's segment replaces it. If that has other tracks or codecs, the playlist marks a gap. */
#include <stdlib.h>

#include "nodes/edge/edge.h"
#include "nodes/edge/hls/seams.h"
#include "nodes/services/video/ladder_plan.h"

#define SOURCE_ID 0
#define SAME_US   1000 /* times of both are rounded from the same ticks */

struct row {
    struct seam_source stored;
    struct playlist_segment listed;
};

struct rows {
    unsigned n;
    bool more;
    struct row list[EDGE_ALIGNED_MAX];
};

static int take_row(void *data, const struct lifecycle_segment *s)
{
    struct rows *r = data;
    if (r->n == EDGE_ALIGNED_MAX) {
        r->more = true;
        return 1;
    }
    r->list[r->n++] = (struct row){seam_source_of(s), edge_recorded_segment(s)};
    return 0;
}

static int read_rows(const struct edge_aligned *a, uint32_t rendition, uint64_t msn,
                     struct rows *ret)
{
    ret->n = 0;
    ret->more = false;
    int rc =
        lifecycle_segments_from(a->views, a->channel, a->broadcast, rendition, msn, take_row, ret);
    return rc < 0 ? rc : 0;
}

static bool covers(const struct row *own, const struct row *source)
{
    return own->listed.complete && !own->listed.gap &&
           llabs(own->stored.start_us - source->stored.start_us) <= SAME_US &&
           own->stored.duration_us + LADDER_SHORTER_US >= source->stored.duration_us;
}

/* The source's number and discontinuity; the bytes of `own` if there is one. */
static struct playlist_segment listed(const struct edge_aligned *a, const struct row *source,
                                      const struct row *own)
{
    struct playlist_segment s = own != NULL ? own->listed : source->listed;
    s.ahead = (int64_t)(s.msn - source->listed.msn);
    s.msn = source->listed.msn;
    s.discontinuity = source->listed.discontinuity;
    s.prefix = own != NULL ? NULL : a->source_prefix;
    const bool has_no_substitute = own == NULL && a->source_prefix == NULL;
    s.gap = s.gap || has_no_substitute;
    s.removed = s.removed || source->listed.removed;
    s.init = has_no_substitute ? a->gap_init : s.init;
    return s;
}

static int merge(struct edge_aligned *a, const struct rows *source, const struct rows *own,
                 struct playlist_segment *ret, unsigned *ret_n)
{
    unsigned k = 0;
    for (unsigned i = 0; i < source->n && source->list[i].listed.complete; i++) {
        const struct row *s = &source->list[i];
        while (k < own->n && own->list[k].stored.start_us < s->stored.start_us - SAME_US) {
            k++;
        }
        const struct row *o = k < own->n ? &own->list[k] : NULL;
        a->own_msn = o != NULL ? o->listed.msn : a->own_msn;
        if (o == NULL && own->more) {
            a->own_msn = own->list[own->n - 1].listed.msn + 1;
            return 1;
        }
        bool own_covers = o != NULL && covers(o, s);
        /* Without a matching segment: has the rendition skipped this one, or will it follow? */
        bool passed =
            o != NULL && (o->listed.complete || o->stored.start_us > s->stored.start_us + SAME_US);
        if (!own_covers && !passed && s->listed.msn >= a->final_msn) {
            return 0;
        }
        ret[*ret_n] = listed(a, s, own_covers ? o : NULL);
        const int n_listed = seams_next(a->seams, &s->stored, &ret[*ret_n]);
        if (n_listed < 0) {
            return n_listed;
        }
        *ret_n += (unsigned)n_listed;
        a->source_msn = s->listed.msn + 1;
    }
    return source->more;
}

static int take_init(void *ret_init, const struct lifecycle_segment *s)
{
    *(uint32_t *)ret_init = s->init;
    return 1;
}

/* Players load the init segment of a gap too. After skipped numbers, the first one is not 0. */
static int find_gap_init(struct edge_aligned *a)
{
    struct lifecycle_object init;
    int rc = lifecycle_init(a->views, a->channel, a->broadcast, a->rendition, a->gap_init, &init);
    if (rc == WEIR_ENOTFOUND) {
        rc = lifecycle_segments_from(a->views, a->channel, a->broadcast, a->rendition, 0, take_init,
                                     &a->gap_init);
    }
    return rc < 0 ? rc : 0;
}

int edge_aligned_next(struct edge_aligned *a, struct playlist_segment *ret, unsigned *ret_n)
{
    struct rows *rows = malloc(2 * sizeof(*rows));
    *ret_n = 0;
    if (rows == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = read_rows(a, SOURCE_ID, a->source_msn, &rows[0]);
    rc = rc == 0 ? read_rows(a, a->rendition, a->own_msn, &rows[1]) : rc;
    if (rc == 0 && a->source_prefix == NULL) {
        rc = find_gap_init(a);
    }
    rc = rc == 0 ? merge(a, &rows[0], &rows[1], ret, ret_n) : rc;
    free(rows);
    return rc;
}
