#include "nodes/ingest/tracking/tracker.h"

#include <sys/param.h>

#include "nodes/ingest/tracking/answers.h"
#include "nodes/runtime/log_allowance.h"
#include "nodes/services/journal/published.h"
#include "proto/calls/media.pb-c.h"
#include "proto/messages.h"

#define BEHIND_MS 250 /* a home may take so long to fold a required record */

/* -1: this node's view does not have the channel. */
static int64_t view_offset(const struct tracker *t)
{
    const struct views *views = t->node->views;
    if (!views_caught_up(views, VIEW_LIFECYCLE, t->channel)) {
        return -1;
    }
    return views_offset(views, VIEW_LIFECYCLE, views_partition(views, VIEW_LIFECYCLE, t->channel));
}

static int64_t copy_offset(const struct tracker *t)
{
    return t->has_copy ? t->copy.offset : -1;
}

static bool uses_view(const struct tracker *t)
{
    return view_offset(t) >= MAX(copy_offset(t), 0);
}

bool tracker_is_current(const struct tracker *t)
{
    return MAX(view_offset(t), copy_offset(t)) >= t->needed;
}

/* A node may fold a channel without being its home. It then gets no entries of the journal. */
static bool has_published_more(const struct lifecycle_channel *copy,
                               const struct lifecycle_channel *own)
{
    return copy != NULL && own != NULL && own->journal.is_open &&
           copy->worker_epoch == own->worker_epoch && copy->broadcast.id == own->broadcast.id &&
           copy->end_us > own->end_us;
}

const struct lifecycle_channel *tracker_live(const struct tracker *t)
{
    if (!uses_view(t)) {
        return t->copy.live;
    }
    const struct lifecycle_channel *own = published_live(t->node, t->channel);
    return has_published_more(t->copy.live, own) ? t->copy.live : own;
}

struct recorded_end tracker_recorded(const struct tracker *t)
{
    if (uses_view(t)) {
        return recorded_end_past_cuts(lifecycle_live(t->node->views, t->channel),
                                      published_live(t->node, t->channel));
    }
    return t->has_copy ? t->copy.recorded : recorded_end_of(NULL);
}

bool tracker_is_log_full(const struct tracker *t)
{
    return uses_view(t) ? log_allowance_is_spent() : t->copy.is_log_full;
}

/* A partition that this node has not folded to its end does not show its level. */
uint32_t tracker_rules(const struct tracker *t)
{
    const struct views *views = t->node->views;
    if (!views_caught_up(views, VIEW_LIFECYCLE, t->channel)) {
        return views_rules(views, VIEW_ACCOUNTS, 0);
    }
    return views_rules(views, VIEW_LIFECYCLE, views_partition(views, VIEW_LIFECYCLE, t->channel));
}

void tracker_end(const struct tracker *t, struct channel_end *ret_end)
{
    if (uses_view(t)) {
        channel_end_read(t->node->views, t->channel, ret_end);
    } else {
        *ret_end = t->copy.end;
    }
}

void tracker_require(struct tracker *t, int64_t offset)
{
    t->needed = MAX(t->needed, offset + 1);
}

static void on_answer(void *data, int rc, const void *reply)
{
    struct tracker *t = data;
    struct channel_copy copy;
    const Weir__ChannelStateReply *m = reply;
    if (rc != 0 || channel_copy_parse(m->copy.data, m->copy.len, &copy) != 0) {
        return; /* the next tick asks again */
    }
    channel_copy_close(&t->copy);
    t->copy = copy;
    t->has_copy = true;
    tracker_tick(t, t->age_ms);
    t->answered(t->data);
}

static void ask(struct tracker *t)
{
    Weir__ChannelStateRequest m = WEIR__CHANNEL_STATE_REQUEST__INIT;
    m.name = message_text(t->channel);
    m.from = t->needed;
    m.wait_ms = BEHIND_MS;
    if (tracker_is_current(t) && t->has_copy) {
        /* A home whose view lags waits for itself first, and then for the next home. */
        m.wait_ms = node_serves_channel(t->node, t->channel) ? t->age_ms / 2 : t->age_ms;
        m.known_case = WEIR__CHANNEL_STATE_REQUEST__KNOWN_EPOCH;
        m.epoch = answers_epoch(t->copy.live);
    }
    (void)call_home(t->node, &m.base, on_answer, t, &t->call);
}

/* A former home asks while it still folds, so that it has a copy when its view is deleted. */
void tracker_tick(struct tracker *t, uint32_t age_ms)
{
    t->age_ms = age_ms;
    t->needed = MAX(t->needed, MAX(view_offset(t), copy_offset(t)));
    bool is_at_home = node_serves_channel(t->node, t->channel) && view_offset(t) >= t->needed;
    if (t->call == NULL && !is_at_home) {
        ask(t);
    }
}

void tracker_close(struct tracker *t)
{
    call_cancel(&t->call);
    channel_copy_close(&t->copy);
    t->has_copy = false;
}
