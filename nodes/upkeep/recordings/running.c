/* Keeps running broadcasts within the limits. One that is too long or too large is divided, so that
 * retention can delete its older video.
 *
 * Each node that serves the channel checks it after every segment, and sends its request to the
 * worker's node. A request names the broadcast, so repeated ones do no harm. */
#include <string.h>
#include <sys/param.h>

#include "nodes/common/calls/calls.h"
#include "nodes/common/schedule/programme.h"
#include "nodes/common/site_limits.h"
#include "nodes/upkeep/recordings/recordings_priv.h"
#include "proto/calls/media.pb-c.h"
#include "proto/messages.h"

#define LENGTH_MIN_US INT64_C(20000000)
#define LENGTH_MAX_US INT64_C(86400000000)
#define RERUN_MAX_US  INT64_C(900000000) /* of a rerun that is not recorded */
#define PIECES        4                  /* recordings that a size limit has room for */
#define ROUNDS        32 /* of retention, while a stream sends as much as its limit */
#define ROUND_MIN_US  5e6

bool running_is_due(enum lifecycle_origin origin, struct lifecycle_size size, uint64_t bytes_max)
{
    if (size.us >= (origin == ORIGIN_RERUN ? RERUN_MAX_US : LENGTH_MAX_US)) {
        return true;
    }
    return bytes_max != 0 && size.us >= LENGTH_MIN_US && size.bytes >= bytes_max / PIECES;
}

/* Estimated from this node's partitions. */
static uint64_t count_live(const struct node *node)
{
    uint32_t all = views_partitions(node->views, VIEW_LIFECYCLE), held = 0;
    for (uint32_t i = 0; i < all; i++) {
        held += views_hold(node->views, VIEW_LIFECYCLE, i);
    }
    return MAX(lifecycle_live_count(node->views) * all / MAX(held, 1), 1);
}

/* The channel's limit, or its share of the site's if that is less. 0: none. */
static uint64_t bytes_max_of(const struct node *node, const char *channel)
{
    const Weir__SiteLimits site = site_limits(node);
    Weir__ChannelLimits limits;
    if (recording_limits(node->views, channel, &limits) != 0) {
        return 0;
    }
    uint64_t own = retention_channel_bytes(&site, &limits);
    if (retention_site_bytes(&site) == 0) {
        return own;
    }
    uint64_t share = retention_site_bytes(&site) / count_live(node);
    return own != 0 ? MIN(own, share) : share;
}

/* After a failure, the next segment repeats the request. */
static void request_division(const struct node *node, const struct lifecycle_channel *c)
{
    const struct config_node *worker = node_named(node, c->worker_node);
    Weir__DivideBroadcastRequest m = WEIR__DIVIDE_BROADCAST_REQUEST__INIT;
    if (worker == NULL) {
        return;
    }
    m.channel = message_text(c->name);
    m.broadcast = c->broadcast.id;
    (void)call_node(node, worker, &m.base, NULL, NULL, NULL);
}

static void plan_round(struct recordings *r, struct lifecycle_size size, uint64_t bytes_max)
{
    if (bytes_max == 0 || size.bytes == 0) {
        return;
    }
    double us = (double)size.us / (double)size.bytes * (double)bytes_max / ROUNDS;
    if (us < (double)LENGTH_MAX_US) {
        retention_plan(&r->retention, (uint64_t)MAX(us, ROUND_MIN_US));
    }
}

/* A rerun may have shown what a person removes. After a division, retention erases that copy. */
static void divide_rerun(const struct node *node, const char *channel, uint64_t removed)
{
    const struct lifecycle_channel *c = lifecycle_live(node->views, channel);
    if (c != NULL && c->broadcast.origin == ORIGIN_RERUN && removed != c->broadcast.id &&
        views_ready(node->views) && lifecycle_can_divide(c)) {
        request_division(node, c);
    }
}

static bool person_removes_video(const Weir__LifecycleRecord *record,
                                 const struct lifecycle_outcome *outcome)
{
    bool by_retention = record->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DELETE &&
                        strcmp(record->broadcast_delete->by, "retention") == 0;
    return outcome->removed && !by_retention &&
           record->body_case != WEIR__LIFECYCLE_RECORD__BODY_CAPTION_TRACK;
}

/* A new live audience may lack the right to any of the recordings. */
void running_audience_changed(const struct node *node, const Weir__AudienceSet *m)
{
    int64_t us = 0;
    if ((m->broadcast == 0 && m->since_ms == 0) || !views_ready(node->views) ||
        !node_serves_channel(node, m->channel)) {
        return;
    }
    if (m->broadcast == 0 ||
        programme_item_length(node->views, m->channel, m->broadcast, &us) == WEIR_EAUTH) {
        divide_rerun(node, m->channel, m->broadcast);
    }
}

void running_event(struct recordings *r, const struct view_event *event)
{
    const struct node *node = r->node;
    const Weir__LifecycleRecord *record = event->record;
    const struct lifecycle_outcome *outcome = event->outcome;
    if (person_removes_video(record, outcome)) {
        divide_rerun(node, record->channel, outcome->broadcast);
    }
    if (record->body_case != WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED ||
        record->part_committed->rendition != 0 || !record->part_committed->last) {
        return;
    }
    const struct lifecycle_channel *c = lifecycle_live(node->views, record->channel);
    if (c == NULL || !views_ready(node->views) || !node_serves_channel(node, c->name) ||
        !views_support(node->views, VIEW_LIFECYCLE, c->name, VIEW_RULES_10)) {
        return;
    }
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    if (source == NULL || source->next_msn != record->part_committed->msn + 1) {
        return; /* the same batch has a later segment */
    }
    const struct lifecycle_size size = lifecycle_live_size(c);
    const uint64_t bytes_max = bytes_max_of(node, c->name);
    plan_round(r, size, bytes_max);
    if (running_is_due(c->broadcast.origin, size, bytes_max) && lifecycle_can_divide(c)) {
        request_division(node, c);
    }
}
