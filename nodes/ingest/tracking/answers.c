#include "nodes/ingest/tracking/answers.h"

#include <sys/param.h>

#include "nodes/ingest/tracking/channel_copy.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/log_allowance.h"
#include "nodes/services/journal/published.h"
#include "proto/calls/media.pb-c.h"

#define PUBLISHING_MS 3000 /* the age of the newest part, beyond its duration */

struct poll {
    struct map_link link;
    struct answers *answers;
    struct incoming *in;
    const Weir__ChannelStateRequest *request;
};

uint64_t answers_epoch(const struct lifecycle_channel *channel)
{
    return channel == NULL ? 0 : (uint64_t)MAX(channel->session_epoch, channel->worker_epoch) + 1;
}

static int64_t offset_of(const struct views *views, const char *channel)
{
    return views_offset(views, VIEW_LIFECYCLE, views_partition(views, VIEW_LIFECYCLE, channel));
}

static bool is_publishing(const struct node *node, const char *channel)
{
    const struct lifecycle_channel *c = published_live(node, channel);
    return c != NULL && c->journal.is_open &&
           env_wall_ms(node->env) - c->part_ms < node->config->media_part_ms + PUBLISHING_MS;
}

/* Even without the log, a journal that still publishes shows that nobody has taken over. */
static bool is_fit(const struct answers *a, const char *channel)
{
    return views_caught_up(a->node->views, VIEW_LIFECYCLE, channel) &&
           (!a->reach->cut_off || is_publishing(a->node, channel));
}

static void wake_if_due(const struct poll *p)
{
    struct views *views = p->answers->node->views;
    const Weir__ChannelStateRequest *m = p->request;
    bool is_known = m->known_case == WEIR__CHANNEL_STATE_REQUEST__KNOWN_EPOCH &&
                    m->epoch == answers_epoch(lifecycle_live(views, m->name));
    if (!is_fit(p->answers, m->name) || (offset_of(views, m->name) >= m->from && !is_known)) {
        call_wake(p->in);
    }
}

static int write_copy(const struct poll *p, struct bytes *out)
{
    struct views *views = p->answers->node->views;
    const char *channel = p->request->name;
    struct channel_copy copy = {.offset = offset_of(views, channel),
                                .live = published_live(p->answers->node, channel),
                                .is_log_full = log_allowance_is_spent()};
    if (!is_fit(p->answers, channel) || copy.offset < p->request->from) {
        return WEIR_EUNAVAILABLE;
    }
    copy.recorded = recorded_end_past_cuts(lifecycle_live(views, channel), copy.live);
    if (copy.live == NULL) {
        channel_end_read(views, channel, &copy.end);
    }
    return channel_copy_write(&copy, out);
}

static void end_poll(void *data)
{
    struct poll *p = data;
    Weir__ChannelStateReply reply = WEIR__CHANNEL_STATE_REPLY__INIT;
    struct bytes out;
    map_remove(&p->answers->polls, &p->link);
    bytes_init(&out, CHANNEL_COPY_BYTES_MAX);
    int rc = write_copy(p, &out);
    if (rc == 0) {
        reply.copy = (ProtobufCBinaryData){out.len, out.data};
        call_reply(p->in, &reply.base);
    } else {
        call_fail(p->in, rc);
    }
    bytes_close(&out);
}

static void on_request(void *data, struct incoming *in, const void *request)
{
    struct poll *p = call_state(in, sizeof(*p));
    if (p == NULL) {
        return;
    }
    *p = (struct poll){.answers = data, .in = in, .request = request};
    map_add(&p->answers->polls, &p->link, map_hash_text(p->request->name));
    call_hold(in, end_poll, p);
    wake_if_due(p);
}

static void on_event(void *data, const struct view_event *event)
{
    const struct answers *a = data;
    const struct lifecycle_outcome *outcome = event->outcome;
    if (a->polls.n == 0 || outcome == NULL) {
        return;
    }
    MAP_FIND(it, &a->polls, map_hash_text(outcome->channel))
    {
        wake_if_due(container_of(it, struct poll, link));
    }
}

void answers_start(struct answers *a, const struct node *node, const struct reach *reach)
{
    *a = (struct answers){.node = node, .reach = reach, .listener = {.data = a, .event = on_event}};
    views_listen(node->views, VIEW_LIFECYCLE, &a->listener);
    call_serve(node, &weir__channel_state_request__descriptor, on_request, a);
}

void answers_stop(struct answers *a)
{
    views_unlisten(&a->listener);
    MAP_FOREACH(it, &a->polls)
    {
        end_poll(container_of(it, struct poll, link));
    }
}
