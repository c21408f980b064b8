#include "nodes/edge/hls/reload.h"

#include "media/package/rendition.h"
#include "nodes/edge/hls/text.h"
#include "nodes/services/journal/published.h"

const struct lifecycle_rendition *edge_live_rendition(const struct edge *e,
                                                      const struct lifecycle_channel *c,
                                                      const struct edge_path *path)
{
    if (rendition_language(path->rendition) == NULL) {
        return lifecycle_rendition_find(c, path->rendition);
    }
    return edge_text_find(e, path, c->broadcast.id) == 0 ? lifecycle_rendition_by_id(c, 0) : NULL;
}

const struct lifecycle_segment *edge_ring_segment(const struct lifecycle_rendition *r, uint64_t msn)
{
    for (unsigned i = r->n_segments; i-- > 0;) {
        if (r->segments[i]->msn == msn) {
            return r->segments[i];
        }
    }
    return NULL;
}

int edge_published_segment(const struct node *node, const struct edge_path *path,
                           uint32_t rendition, uint64_t msn, lifecycle_segment_cb cb, void *data)
{
    const struct lifecycle_channel *c = published_live(node, path->channel);
    const bool is_running = c != NULL && c->broadcast.id == path->broadcast;
    const struct lifecycle_rendition *r =
        is_running ? lifecycle_rendition_by_id(c, rendition) : NULL;
    const struct lifecycle_segment *s = r != NULL ? edge_ring_segment(r, msn) : NULL;
    if (s != NULL && s->earlier_broadcast == 0) {
        return cb(data, s);
    }
    return lifecycle_segment(node->views, path->channel, path->broadcast, rendition, msn, cb, data);
}

bool edge_reload_is_reached(const struct lifecycle_rendition *r, bool has_part, uint64_t msn,
                            uint32_t part)
{
    if (r->next_msn > msn + 1) {
        return true;
    }
    if (!has_part) {
        return r->next_msn > msn;
    }
    if (r->next_msn == msn) {
        return r->next_part > part;
    }
    if (r->next_msn < msn) {
        return false;
    }
    /* Segment msn is the newest complete one. */
    unsigned n = edge_complete_segments(r);
    const struct lifecycle_segment *s = n > 0 ? r->segments[n - 1] : NULL;
    return (s != NULL && s->msn == msn && part < s->n_parts) || r->next_part > 0;
}

const char *edge_reload_refusal(const struct lifecycle_channel *c,
                                const struct lifecycle_rendition *r, const struct edge_reload *want)
{
    if (edge_demand_is_pending(c, r) && c->renditions[0]->next_msn >= r->next_msn) {
        r = c->renditions[0]; /* it will catch up with the source */
    }
    uint64_t last = r->next_msn > 0 ? r->next_msn - 1 : 0; /* complete */
    uint32_t target = r->part_target_ms > 0 ? r->part_target_ms : 1;
    /* The Advance Part Limit: three seconds of short parts, or three long ones. */
    uint32_t limit = target < 1000 ? (3000 + target - 1) / target : 3;
    if (want->msn > last + 2) {
        return "_HLS_msn is too far ahead";
    }
    if (want->has_part && want->msn == r->next_msn && want->part >= r->next_part + limit) {
        return "_HLS_part is too far ahead";
    }
    return NULL;
}

bool edge_live_is_ahead(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    const struct lifecycle_channel *c = published_live(e->node, path->channel);
    const struct lifecycle_rendition *r = c != NULL ? edge_live_rendition(e, c, path) : NULL;
    if (r == NULL) {
        return false;
    }
    if (path->target == EDGE_PLAYLIST) {
        struct edge_reload want;
        return edge_reload_parse(http_query(ex, "_HLS_msn"), http_query(ex, "_HLS_part"), NULL,
                                 &want) == NULL &&
               want.has_msn && edge_reload_refusal(c, r, &want) != NULL;
    }
    if (path->target == EDGE_INIT) {
        return path->broadcast == c->broadcast.id &&
               (path->msn > r->init || r->init_object[0] == '\0');
    }
    if (path->broadcast != c->broadcast.id || path->msn < r->next_msn) {
        return false;
    }
    return path->target == EDGE_SEGMENT ||
           (path->target == EDGE_PART && (path->msn > r->next_msn || path->part > r->next_part));
}
