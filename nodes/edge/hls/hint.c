#include "nodes/edge/hls/hint.h"

#include "nodes/edge/hls/reload.h"

bool hint_precedes_division(struct edge *e, const struct lifecycle_channel *c,
                            const struct lifecycle_rendition *r, const struct edge_path *path)
{
    const struct lifecycle_segment *last = edge_ring_segment(r, path->msn - 1);
    return path->part == 0 && last != NULL && last->earlier_broadcast != 0 &&
           last->earlier_broadcast == path->broadcast &&
           edge_vod_before_division(e, c->name, c->broadcast.id) == path->broadcast;
}

struct last_part {
    uint64_t msn;
    unsigned n_parts;
};

static int take_last_part(void *data, const struct lifecycle_segment *s)
{
    *(struct last_part *)data = (struct last_part){s->msn, s->n_parts};
    return 1;
}

bool hint_precedes_end(struct edge *e, const struct edge_path *path)
{
    struct views *views = e->node->views;
    struct lifecycle_broadcast b;
    struct lifecycle_rendition r;
    struct last_part last;
    if (lifecycle_broadcast(views, path->channel, path->broadcast, &b) != 0 || b.ended_ms == 0 ||
        edge_vod_rendition(e, path, b.id, &r) != 0 ||
        lifecycle_segments(views, path->channel, b.id, r.id, true, take_last_part, &last) != 1) {
        return false;
    }
    return (path->msn == last.msn && path->part == last.n_parts) ||
           (path->msn == last.msn + 1 && path->part == 0);
}

void hint_withdraw(struct http_exchange *ex)
{
    http_respond(ex, 204, NULL, EDGE_BRIEFLY EDGE_CORS, NULL);
}
