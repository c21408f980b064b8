/* Retention of the replicas. Only the views know which records a snapshot covers, so the topics
 * that they fold, and their snapshots, are trimmed on their request (views/snapshot/trim.c). */
#include <string.h>
#include <sys/param.h>

#include "base/timing/timing.h"
#include "nodes/broker/broker_priv.h"

#define SPAN_MS_SHORT 3600000ull
#define SPAN_MS_MIN   1000ull /* each segment is a file */
#define DECIDE_MS_MIN 250ull
#define TIGHT_BYTES   (8ull << 20)

static bool is_snapshots(const struct topic *topic)
{
    return strcmp(topic->name, CONFIG_TOPIC_SNAPSHOTS) == 0;
}

/* A segment is deleted when its newest record has expired. So its span adds to the time that
 * records stay on disk: two days with the default retention. */
static uint64_t span_ms_for(uint64_t retain_ms)
{
    uint64_t short_ms = MIN(retain_ms, SPAN_MS_SHORT);
    return MAX(retain_ms / 7 * 2, short_ms);
}

/* With the jitter, which differs between partitions. */
static uint64_t segment_ms_of(const struct replica *r)
{
    const int64_t *values = r->topic->settings.values;
    uint64_t ms = (uint64_t)values[TOPIC_SEGMENT_MS];
    uint64_t jitter_ms = MIN((uint64_t)values[TOPIC_SEGMENT_JITTER_MS], ms);
    return jitter_ms == 0 ? ms : ms - map_hash(&r->group_id, sizeof(r->group_id)) % jitter_ms;
}

static void set_options_of_created(const struct replica *r, struct group_options *options)
{
    const struct topic *t = r->topic;
    uint64_t span_ms = t->retain_ms != 0 ? span_ms_for(t->retain_ms) : UINT64_MAX;
    uint64_t soonest_ms = t->retain_ms != 0 ? t->retain_ms : UINT64_MAX;
    if (t->compact || topic_setting_is_given(&t->settings, TOPIC_SEGMENT_MS) ||
        topic_setting_is_given(&t->settings, TOPIC_SEGMENT_JITTER_MS)) {
        span_ms = MIN(span_ms, segment_ms_of(r));
    }
    if (topic_setting_is_given(&t->settings, TOPIC_SEGMENT_BYTES)) {
        options->partition.segment_span_bytes =
            MAX((uint64_t)t->settings.values[TOPIC_SEGMENT_BYTES], TOPIC_SEGMENT_BYTES_MIN);
    }
    if (t->compact) {
        soonest_ms = MIN(soonest_ms, span_ms);
        /* The ratio must be exceeded, so 1 is never reached. */
        options->compact_dirty_ppm = (uint32_t)t->settings.values[TOPIC_DIRTY_RATIO] + 1;
    }
    if (t->compact_within_ms != 0) {
        soonest_ms = MIN(soonest_ms, t->compact_within_ms);
    }
    options->partition.segment_span_ms = span_ms <= TOPIC_MS_MAX ? MAX(span_ms, SPAN_MS_MIN) : 0;
    const uint64_t decide_ms = MAX(soonest_ms / 4, DECIDE_MS_MIN);
    options->decide_ms = MIN(decide_ms, timing_ms(TIMING_LOG_DECISION));
}

/* Streams write to `lifecycle` on a full disk too, so its default retention gives way to them. A
 * retention that the operator has set does not. */
static bool must_trim_early(const struct replica *r)
{
    struct group_member members[CONFIG_NODES_MAX];
    const struct topic *t = r->topic;
    if (r->group == NULL || strcmp(t->name, "lifecycle") != 0 || t->retain_ms != 0 ||
        t->retain_bytes != 0) {
        return false;
    }
    const unsigned n = group_members(r->group, members, CONFIG_NODES_MAX);
    return r->broker->space.is_tight || space_is_scarce(r->broker, members, n);
}

void trim_set_options(const struct replica *r, struct group_options *options)
{
    const struct broker_sizes *sizes = &r->broker->sizes;
    options->retain_ms = r->topic->retain_ms;
    options->retain_bytes = r->topic->retain_bytes;
    options->compact = r->topic->compact;
    options->compact_after_ms = r->topic->compact_after_ms;
    options->compact_within_ms = r->topic->compact_within_ms;
    options->tombstone_ms = sizes->tombstone_ms > 0 ? sizes->tombstone_ms : r->topic->tombstone_ms;
    options->decide_ms = 0;
    if (r->topic->line == NULL) {
        set_options_of_created(r, options);
        return;
    }
    if (is_snapshots(r->topic)) {
        uint64_t shortest_ms = config_retain_ms_min(r->broker->config);
        options->partition.segment_span_ms = span_ms_for(shortest_ms);
        options->decide_ms = MIN(shortest_ms / 4, timing_ms(TIMING_LOG_DECISION));
    } else if (config_is_trimmed(r->topic->name)) {
        options->retain_ms = r->topic->retain_ms != 0 ? r->topic->retain_ms : CONFIG_RETAIN_MS;
        options->partition.segment_span_ms = span_ms_for(options->retain_ms);
        options->retain_bytes = must_trim_early(r) ? TIGHT_BYTES : options->retain_bytes;
    } else {
        return;
    }
    options->trims_on_request = true;
}

/* A cluster from an older version keeps everything until the operator sets retain_ms. */
uint64_t trim_retain_ms(const struct broker *b, const struct topic *t)
{
    bool has_default =
        t->own && config_is_trimmed(t->name) && b->cluster_view.cluster.has_new_defaults;
    return t->retain_ms == 0 && has_default ? CONFIG_RETAIN_MS : t->retain_ms;
}

static bool has_retention(const struct replica *r)
{
    return is_snapshots(r->topic) || trim_retain_ms(r->broker, r->topic) != 0;
}

int broker_handle_trim(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                       struct error *err)
{
    const Weir__BrokerTrim *m = (const Weir__BrokerTrim *)head;
    struct replica *r = broker_replica(c->broker, m->topic, m->partition);
    Weir__BrokerTrimmed reply = WEIR__BROKER_TRIMMED__INIT;
    (void)err;
    if (r == NULL) {
        broker_conn_reply_error(c, frame->correlation, WEIR_ENOTFOUND, "no such topic or partition",
                                r);
    } else if (!r->topic->own || (!is_snapshots(r->topic) && !config_is_trimmed(r->topic->name))) {
        broker_conn_reply_error(c, frame->correlation, WEIR_EINVAL,
                                "this topic is not trimmed on request", r);
    } else if (r->group == NULL || !group_is_leader(r->group)) {
        broker_conn_reply_error(c, frame->correlation, WEIR_ENOTLEADER, error_name(WEIR_ENOTLEADER),
                                r);
    } else {
        reply.start = partition_start_offset(group_partition(r->group)).v;
        if (has_retention(r)) {
            replica_set_limits(r); /* they depend on the free space */
            group_trim(r->group, LOG_OFFSET(m->limit));
        }
        broker_conn_reply(c, BROKER_TRIMMED, frame->correlation, &reply.base);
    }
    return 0;
}
