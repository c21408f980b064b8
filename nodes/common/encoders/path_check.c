#include "nodes/common/encoders/path_check.h"

#include <stdlib.h>
#include <sys/param.h>

#include "nodes/common/calls/calls.h"
#include "nodes/common/homes/isolation.h"
#include "nodes/homes/homes.h"
#include "proto/calls/media.pb-c.h"

#define PADDING_BYTES 10000 /* more than a jumbo frame: a link may lose only full packets */

struct check {
    struct list link;
    const struct node *node;
    struct incoming *in; /* NULL: it is answered */
    const char *channel; /* of the request */
    uint32_t partition;
    struct weir_offsets_req offsets;
    bool awaits_offsets; /* that request can't be cancelled, and may outlast the call */
    bool has_offsets;
    struct call *pings[HOMES_LIST_MAX];
    unsigned n_reached, n_needed; /* homes */
    bool reaches_other_home;
};

/* A home gets its verdicts from its own view. One that lags for a moment is good enough. */
static bool gets_verdicts(const struct check *c)
{
    const struct views *views = c->node->views;
    return !node_serves_channel(c->node, c->channel) ||
           views_offset(views, VIEW_LIFECYCLE, c->partition) >= c->offsets.high_watermark ||
           (views_current(views) && views_caught_up(views, VIEW_LIFECYCLE, c->channel));
}

static bool reaches_log(const struct check *c)
{
    return c->has_offsets && gets_verdicts(c);
}

static void answer(void *data)
{
    struct check *c = data;
    Weir__PathCheckReply reply = WEIR__PATH_CHECK_REPLY__INIT;
    reply.reaches_log = reaches_log(c);
    reply.reaches_homes = c->n_reached >= c->n_needed;
    reply.is_isolated =
        reply.reaches_log && !reply.reaches_homes && !c->reaches_other_home &&
        isolation_others_can_store(c->node, homes_partition(c->node->homes, c->channel));
    reply.high_watermark = c->has_offsets ? c->offsets.high_watermark : 0;
    for (unsigned i = 0; i < HOMES_LIST_MAX; i++) {
        call_cancel(&c->pings[i]);
    }
    list_remove(&c->link);
    call_reply(c->in, &reply.base);
    c->in = NULL;
    if (!c->awaits_offsets) {
        free(c);
    }
}

static void wake_if_passed(const struct check *c)
{
    if (reaches_log(c) && c->n_reached >= c->n_needed) {
        call_wake(c->in);
    }
}

static void on_offsets(struct weir_offsets_req *offsets, int status)
{
    struct check *c = offsets->data;
    if (c->in == NULL) {
        free(c);
        return;
    }
    c->awaits_offsets = false;
    c->has_offsets = status == 0;
    wake_if_passed(c);
}

/* A home that does not know the call has been reached too. */
static void on_pinged(void *data, int rc, const void *reply)
{
    struct check *c = data;
    (void)reply;
    if (rc == 0 || rc == CALL_NOT_SERVED) {
        c->n_reached++;
        c->reaches_other_home = true;
        wake_if_passed(c);
    }
}

static void ping_homes(struct check *c)
{
    const struct node *node = c->node;
    uint8_t padding[PADDING_BYTES] = {0};
    Weir__PathCheckRequest ping = WEIR__PATH_CHECK_REQUEST__INIT;
    struct home_list homes;
    ping.padding = (ProtobufCBinaryData){sizeof(padding), padding};
    homes_targets(node->homes, homes_partition(node->homes, c->channel), &homes);
    c->n_needed = MIN(homes.n, node->config->media_replicas);
    for (unsigned i = 0; i < homes.n; i++) {
        if (homes.at[i]->id == node->self->id) {
            c->n_reached++;
        } else {
            (void)call_node(node, homes.at[i], &ping.base, on_pinged, c, &c->pings[i]);
        }
    }
}

static void on_request(void *data, struct incoming *in, const void *request)
{
    struct path_checks *all = data;
    const struct node *node = all->node;
    const Weir__PathCheckRequest *m = request;
    if (!name_valid(m->channel)) {
        const Weir__PathCheckReply empty = WEIR__PATH_CHECK_REPLY__INIT;
        call_reply(in, &empty.base);
        return;
    }
    struct check *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        call_fail(in, WEIR_ENOMEM);
        return;
    }
    c->node = node;
    c->in = in;
    c->channel = m->channel;
    c->partition = views_partition(node->views, VIEW_LIFECYCLE, m->channel);
    c->offsets.data = c;
    list_push_back(&all->open, &c->link);
    call_hold(in, answer, c);
    ping_homes(c);
    c->awaits_offsets = weir_offsets(node->client, view_topic_names[VIEW_LIFECYCLE], c->partition,
                                     true, &c->offsets, on_offsets) == 0;
}

void path_checks_start(struct path_checks *all, const struct node *node)
{
    all->node = node;
    list_init(&all->open);
    call_serve(node, &weir__path_check_request__descriptor, on_request, all);
}

void path_checks_stop(struct path_checks *all)
{
    LIST_FOREACH_SAFE(it, next, &all->open)
    {
        answer(list_entry(it, struct check, link));
    }
}
