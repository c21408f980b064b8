#include "nodes/edge/hls/window.h"

#include <string.h>
#include <sys/param.h>

#include "nodes/site/audience/right.h"
#include "views/accounts/audience_rule.h"

#define RESUME_SEGMENTS 16 /* behind floor_msn; a quality that resumes later has no old viewers */

/* True if the running broadcast admits somebody whom the earlier one does not. */
static bool is_narrower(struct views *views, const struct lifecycle_channel *c, uint64_t earlier)
{
    struct account_audience before, now;
    return watch_needed_audience(views, c->name, earlier, &before) == 0 &&
           before.level != AUDIENCE_PUBLIC &&
           watch_needed_audience(views, c->name, c->broadcast.id, &now) == 0 &&
           (strcmp(before.scope, now.scope) != 0 || before.level != now.level) &&
           !accounts_audience_is_within(views, &now, &before);
}

/* How many of the newest complete segments all live viewers may load, up to `max`. */
static unsigned count_shared(const struct edge *e, const struct lifecycle_channel *c,
                             const struct lifecycle_rendition *r, unsigned max)
{
    const unsigned complete = edge_complete_segments(r);
    uint64_t checked = 0;
    for (unsigned n = 0; n < max; n++) {
        const uint64_t broadcast = r->segments[complete - 1 - n]->earlier_broadcast;
        if (broadcast != checked && is_narrower(e->node->views, c, broadcast)) {
            return n;
        }
        checked = broadcast;
    }
    return max;
}

bool edge_window_excludes_newcomers(const struct edge *e, const struct lifecycle_channel *c,
                                    const struct lifecycle_rendition *r)
{
    return edge_rendition_ready(r) && count_shared(e, c, r, 1) == 0;
}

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
    const unsigned usual = edge_window(e, r);
    const unsigned whole = edge_form_is_for_tv(ret->form) ? edge_tv_window(e, r) : usual;
    const unsigned shared = count_shared(e, c, r, whole);
    unsigned n = (shared > 0 ? shared : whole) + (r->next_part > 0 ? 1 : 0);
    unsigned n_parts = 0;
    const unsigned parts_max = sizeof(e->parts) / sizeof(e->parts[0]);
    for (unsigned i = n; i-- > 0;) {
        const struct lifecycle_segment *s = r->segments[r->n_segments - n + i];
        struct playlist_segment *p = &e->segments[i];
        *p = edge_playlist_segment(s);
        /* Memory keeps unrecorded video only within the usual window. */
        p->removed |= s->unrecorded != GAP_NONE && s->msn + usual < r->next_msn;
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
            (lifecycle_segment_breaks(first) ? 1 : 0);
    }
}

/* The same in all renditions. Players may have been some segments behind. */
static int64_t date_before_loss(const struct lifecycle_channel *c)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    for (unsigned i = source != NULL ? source->n_segments : 0; i-- > 0;) {
        if (source->segments[i]->msn < c->floor_msn) {
            return MAX(source->segments[i]->wall_ms - (int64_t)(edge_window_us(source) / 1000), 0);
        }
    }
    return c->since_ms;
}

static bool is_first_after_loss(const struct lifecycle_channel *c,
                                const struct lifecycle_rendition *r, unsigned i)
{
    const uint64_t msn = r->segments[i]->msn;
    return c->floor_msn != 0 && msn >= c->floor_msn && msn < c->floor_msn + RESUME_SEGMENTS &&
           (i == 0 || r->segments[i - 1]->msn < c->floor_msn);
}

void edge_window_bridge(struct edge *e, const struct lifecycle_channel *c,
                        const struct lifecycle_rendition *r, struct playlist_media *window)
{
    struct playlist_segment *list = e->segments;
    const unsigned n = window->n_segments;
    if (n == 0 || n == LIFECYCLE_RING_SEGMENTS || !is_first_after_loss(c, r, r->n_segments - n)) {
        return;
    }
    /* A quality that was paused lacks the segment at which the others jump. */
    if (!list[0].discontinuity && window->discontinuity_sequence > 0) {
        list[0].discontinuity = true;
        window->discontinuity_sequence--;
    }
    memmove(list + 1, list, n * sizeof(*list));
    list[0] = (struct playlist_segment){.msn = list[1].msn - 1,
                                        .wall_ms = date_before_loss(c),
                                        .duration_us = window->target_duration_ms * UINT64_C(1000),
                                        .init = list[1].init,
                                        .prefix = list[1].prefix,
                                        .complete = true,
                                        .gap = true};
    window->n_segments++;
}
