/* Keeps running broadcasts within the limits. One that is too long or too large is divided, so that
 * retention can delete its older video.
 *
 * Each node that serves the channel checks it after every segment, and sends its request to the
 * worker's node. A request names the broadcast, so repeated ones do no harm. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/services/video/division.h"
#include "nodes/site/channel_settings.h"
#include "nodes/site/schedule/programme.h"
#include "nodes/site/site_limits.h"
#include "views/stop/stop.h"

#define LENGTH_MIN_US INT64_C(20000000)
#define LENGTH_MAX_US INT64_C(86400000000)
#define RERUN_MAX_US  INT64_C(900000000) /* of a rerun that is not recorded */
#define PIECES        4                  /* recordings that a size limit has room for */
#define ROUNDS        32 /* of retention, while a stream sends as much as its limit */
#define ROUND_MIN_US  5e6

/* A rerun that may have shown removed or closed video. After a division, retention erases it. */
struct due_rerun {
    struct map_link link;
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast;
};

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

/* A camera's show has no end, so `no_recording` would never begin to apply. */
static bool must_stop_recording(const struct node *node, const struct lifecycle_channel *c)
{
    struct setting_value since;
    if (!c->broadcast.is_camera) {
        return false;
    }
    channel_setting_get(node, channel_setting_find("no_recording"), c->name, &since);
    const int64_t since_ms = strtoll(since.text, NULL, 10);
    return c->broadcast.started_ms < since_ms && since_ms <= c->part_ms;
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

static struct due_rerun *find_rerun(const struct recordings *r, const char *channel)
{
    return MAP_GET(&r->due_reruns, channel, struct due_rerun, channel);
}

static void remember_rerun(struct recordings *r, const struct lifecycle_channel *c)
{
    struct due_rerun *due = find_rerun(r, c->name);
    if (due == NULL) {
        due = calloc(1, sizeof(*due));
        if (due == NULL) {
            return; /* the other homes remember it too */
        }
        memcpy(due->channel, c->name, sizeof(due->channel));
        map_add(&r->due_reruns, &due->link, map_hash_text(due->channel));
    }
    due->broadcast = c->broadcast.id;
}

static void forget_rerun(struct recordings *r, struct due_rerun *due)
{
    map_remove(&r->due_reruns, &due->link);
    free(due);
}

static void forget_rerun_if_over(struct recordings *r, const char *channel)
{
    struct due_rerun *due = find_rerun(r, channel);
    if (due == NULL) {
        return;
    }
    const struct lifecycle_channel *c = lifecycle_live(r->node->views, channel);
    if (c == NULL || c->broadcast.id != due->broadcast) {
        forget_rerun(r, due);
    }
}

static void divide_rerun(struct recordings *r, const char *channel, uint64_t removed)
{
    const struct lifecycle_channel *c = lifecycle_live(r->node->views, channel);
    if (c == NULL || c->broadcast.origin != ORIGIN_RERUN || removed == c->broadcast.id) {
        return;
    }
    remember_rerun(r, c);
    if (views_running_are_ready(r->node->views) && lifecycle_can_divide(c)) {
        request_division(r->node, c);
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
void running_audience_changed(struct recordings *r, const Weir__AudienceSet *m)
{
    const struct node *node = r->node;
    int64_t us = 0;
    if ((m->broadcast == 0 && m->since_ms == 0) || !node_serves_channel(node, m->channel)) {
        return;
    }
    if (m->broadcast == 0 ||
        programme_item_length(node->views, m->channel, m->broadcast, &us) == WEIR_EAUTH) {
        divide_rerun(r, m->channel, m->broadcast);
    }
}

/* Live viewers can't watch such a broadcast. The next one will lack that recording. */
static bool has_closed_origin(const struct node *node, const struct lifecycle_channel *c)
{
    return lifecycle_is_rerun(&c->broadcast) &&
           programme_check_origins(node->views, c->name, c->broadcast.id) == WEIR_EAUTH;
}

void running_event(struct recordings *r, const struct view_event *event)
{
    const struct node *node = r->node;
    const Weir__LifecycleRecord *record = event->record;
    const struct lifecycle_outcome *outcome = event->outcome;
    forget_rerun_if_over(r, record->channel);
    if (person_removes_video(record, outcome)) {
        divide_rerun(r, record->channel, outcome->broadcast);
    }
    if (record->body_case != WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED ||
        record->part_committed->rendition != 0 || !record->part_committed->last) {
        return;
    }
    const struct lifecycle_channel *c = lifecycle_live(node->views, record->channel);
    if (c == NULL || !views_running_are_ready(node->views) || !node_serves_channel(node, c->name) ||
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
    if (!lifecycle_can_divide(c)) {
        return;
    }
    if (find_rerun(r, c->name) != NULL || has_closed_origin(node, c) ||
        must_stop_recording(node, c)) {
        request_division(node, c);
    } else if (running_is_due(c->broadcast.origin, size, bytes_max)) {
        request_routine_division(node, c);
    }
}

void running_close(struct recordings *r)
{
    MAP_FOREACH(it, &r->due_reruns)
    {
        forget_rerun(r, container_of(it, struct due_rerun, link));
    }
}
