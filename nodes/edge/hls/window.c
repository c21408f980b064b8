#include "nodes/edge/hls/window.h"

/* Discontinuities up to that segment. A rendition that began late takes the source's count, as
 * players match renditions by it (section 6.2.4). */
static uint32_t discontinuities(const struct lifecycle_channel *c,
                                const struct lifecycle_segment *s)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    for (unsigned i = source != NULL ? source->n_segments : 0; i-- > 0;) {
        const struct lifecycle_segment *same = source->segments[i];
        if (same->start_us == s->start_us && same->wall_ms == s->wall_ms) {
            return same->discontinuities > s->discontinuities ? same->discontinuities
                                                              : s->discontinuities;
        }
    }
    return s->discontinuities;
}

void edge_window_list(struct edge *e, const struct lifecycle_channel *c,
                      const struct lifecycle_rendition *r, struct playlist_media *ret)
{
    unsigned n = edge_window(e, r) + (r->next_part > 0 ? 1 : 0);
    unsigned n_parts = 0;
    const unsigned parts_max = sizeof(e->parts) / sizeof(e->parts[0]);
    for (unsigned i = n; i-- > 0;) {
        const struct lifecycle_segment *s = r->segments[r->n_segments - n + i];
        struct playlist_segment *p = &e->segments[i];
        *p = edge_playlist_segment(s);
        if (s->n_parts > parts_max - n_parts) {
            n_parts = parts_max; /* nor any older one */
            continue;
        }
        p->parts = &e->parts[n_parts];
        p->n_parts = s->n_parts;
        for (unsigned k = 0; k < s->n_parts; k++) {
            e->parts[n_parts++] = (struct playlist_part){.duration_us = s->parts[k].duration_us,
                                                         .independent = s->parts[k].independent};
        }
    }
    ret->segments = e->segments;
    ret->n_segments = n;
    if (n > 0) {
        const struct lifecycle_segment *first = r->segments[r->n_segments - n];
        ret->discontinuity_sequence =
            (r->id == 0 ? first->discontinuities : discontinuities(c, first)) -
            (first->discontinuity ? 1 : 0);
    }
}
