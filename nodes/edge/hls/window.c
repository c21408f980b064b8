#include "nodes/edge/hls/window.h"

#include <string.h>
#include <sys/param.h>

#include "nodes/edge/hls/options.h"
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

/* How many of the newest `max` complete segments follow the last cut one. The newest always counts,
 * so a later cut can only move the window's start forward. */
static unsigned count_behind_cut(const struct edge *e, const struct lifecycle_channel *c,
                                 const struct lifecycle_rendition *r, unsigned max)
{
    struct lifecycle_segment *const *end = r->segments + edge_complete_segments(r);
    for (unsigned n = 1; n < max; n++) {
        struct lifecycle_segment *const *first = end - n;
        if (first[-1]->removed) {
            return edge_has_derived_media(e->node, c->name) ? n : max;
        }
    }
    return max;
}

bool edge_window_ends_in_cut(const struct edge *e, const struct lifecycle_channel *c,
                             const struct lifecycle_rendition *r)
{
    return edge_rendition_ready(r) && r->segments[edge_complete_segments(r) - 1]->removed &&
           edge_has_derived_media(e->node, c->name);
}

struct edge_parts edge_parts_of(struct edge *e)
{
    return (struct edge_parts){e->parts, sizeof(e->parts) / sizeof(e->parts[0])};
}

void edge_parts_add(struct edge_parts *parts, const struct lifecycle_segment *s,
                    struct playlist_segment *listed)
{
    if (s->n_parts > parts->n_free) {
        parts->n_free = 0; /* nor any older one */
        return;
    }
    listed->parts = parts->next;
    listed->n_parts = s->n_parts;
    parts->n_free -= s->n_parts;
    for (unsigned i = 0; i < s->n_parts; i++) {
        *parts->next++ = (struct playlist_part){.duration_us = s->parts[i].duration_us,
                                                .independent = s->parts[i].independent};
    }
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
    const unsigned complete = count_behind_cut(e, c, r, shared > 0 ? shared : whole);
    const unsigned n = complete + (r->next_part > 0 ? 1 : 0);
    struct edge_parts parts = edge_parts_of(e);
    for (unsigned i = n; i-- > 0;) {
        const struct lifecycle_segment *s = r->segments[r->n_segments - n + i];
        struct playlist_segment *p = &e->segments[i];
        *p = edge_playlist_segment(s);
        /* Memory keeps unrecorded video only within the usual window. */
        p->removed |= s->unrecorded != GAP_NONE && s->msn + usual < r->next_msn;
        edge_parts_add(&parts, s, p);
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
