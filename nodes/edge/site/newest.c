#include "nodes/edge/site/newest.h"

#include "nodes/edge/library/library.h"
#include "nodes/edge/library/ranking.h"
#include "nodes/edge/library/visitor.h"
#include "nodes/site/audience/right.h"
#include "views/text.h"

#define READ_MAX 100 /* broadcasts, without the index */

struct newest {
    struct views *views;
    const char *channel;
    unsigned n, n_read;
    uint64_t ids[EDGE_NEWEST_MAX];
};

int64_t edge_newest_time_ms(const struct library_video *video, bool is_by_date)
{
    return is_by_date || video->is_imported ? video->date_ms : video->started_ms;
}

static bool is_offline_channel(struct views *views, const struct edge_address *a)
{
    struct account_channel channel;
    const bool is_item = a->has_broadcast || a->clip != 0 || a->event != 0 || a->collection != 0;
    return a->place == EDGE_CHANNEL && !is_item && !a->embed && !a->dock &&
           lifecycle_live(views, a->channel) == NULL &&
           accounts_channel(views, a->channel, &channel) == 0 &&
           !watch_is_protected(views, a->channel);
}

bool edge_newest_await(const struct endpoint_call *call, const struct edge_address *address)
{
    const struct edge *e = call->role;
    struct endpoint_call of_channel = *call;
    if (!is_offline_channel(e->node->views, address)) {
        return true;
    }
    text_copy(of_channel.name, sizeof(of_channel.name), address->channel);
    return library_index(e->library, &of_channel) != NULL;
}

static void pick_from_index(const struct edge_subject *s, const struct video_index *index,
                            struct newest *newest)
{
    struct visitor anybody;
    struct ranking ranking;
    visitor_init_anybody(s->edge->node, index, &anybody);
    (void)ranking_init(&ranking, EDGE_NEWEST_MAX, NULL);
    LIST_FOREACH(it, &index->all)
    {
        const struct library_video *v = list_entry(it, struct video_entry, in_all)->video;
        if (visitor_access(&anybody, v) == VIDEO_OPEN) {
            const int64_t time_ms = edge_newest_time_ms(v, !s->is_for_program);
            ranking_add(&ranking, (struct ranked){-time_ms, "", -v->start_offset, v});
        }
    }
    for (size_t i = 0; i < ranking.n; i++) {
        const uint64_t id = ranking.page[i].video->id;
        if (watch_broadcast_is_open(newest->views, newest->channel, id)) {
            newest->ids[newest->n++] = id;
        }
    }
}

static int pick_by_start(void *data, const struct lifecycle_broadcast *b)
{
    struct newest *newest = data;
    if (lifecycle_is_recording(b) &&
        watch_broadcast_is_open(newest->views, newest->channel, b->id)) {
        newest->ids[newest->n++] = b->id;
    }
    return newest->n == EDGE_NEWEST_MAX || ++newest->n_read == READ_MAX;
}

bool edge_newest_walk(const struct edge_subject *s, lifecycle_broadcast_cb cb, void *data)
{
    const struct edge *e = s->edge;
    const char *channel = s->address->channel;
    struct newest newest = {.views = e->node->views, .channel = channel};
    const struct video_index *index = library_index_at_once(e->library, channel);
    if (index != NULL) {
        pick_from_index(s, index, &newest);
    } else {
        (void)lifecycle_broadcasts(newest.views, channel, pick_by_start, &newest);
    }
    for (unsigned i = 0; i < newest.n; i++) {
        struct lifecycle_broadcast b;
        if (lifecycle_broadcast(newest.views, channel, newest.ids[i], &b) == 0 &&
            cb(data, &b) != 0) {
            return true;
        }
    }
    return false;
}
