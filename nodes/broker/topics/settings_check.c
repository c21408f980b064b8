#include "nodes/broker/topics/settings_check.h"

#include <sys/param.h>

/* As in Kafka, a value above the number of replicas means all of them. A topic gains replicas when
 * nodes are added. Returns the first number of replicas whose majority is too small; 0: none. */
static unsigned replicas_that_miss(const struct cluster *c, int64_t min_insync)
{
    for (unsigned n = cluster_replicas_now(c); n <= c->replicas; n++) {
        if (MIN(min_insync, n) > n / 2 + 1) {
            return n;
        }
    }
    return 0;
}

static int check_min_insync(const struct cluster *c, int64_t value, struct error *err)
{
    unsigned n = replicas_that_miss(c, value);
    if (n == 0) {
        return 0;
    }
    return error_set(err, WEIR_EINVAL,
                     "min.insync.replicas can't be above %u: Weir acknowledges a batch "
                     "when a majority of %u replicas has fsynced it",
                     n / 2 + 1, n);
}

static int check_lags(const struct topic_settings *s, struct error *err)
{
    int64_t min = s->values[TOPIC_MIN_COMPACTION_LAG_MS];
    int64_t max = s->values[TOPIC_MAX_COMPACTION_LAG_MS];
    if (min <= max) {
        return 0;
    }
    return error_set(err, WEIR_EINVAL,
                     "min.compaction.lag.ms (%lld) can't be above max.compaction.lag.ms (%lld)",
                     (long long)min, (long long)max);
}

static int check_value(const struct cluster *c, const struct topic_settings *s, unsigned id,
                       struct error *err)
{
    int64_t value = s->values[id];
    if (id == TOPIC_MIN_COMPACTION_LAG_MS || id == TOPIC_MAX_COMPACTION_LAG_MS) {
        return check_lags(s, err);
    }
    if (id == TOPIC_MIN_INSYNC_REPLICAS) {
        return check_min_insync(c, value, err);
    }
    return 0;
}

/* 0.3 would drop it from the topic's record. */
static bool needs_level_2(const struct topic_settings *s, unsigned id)
{
    switch (id) {
    case TOPIC_CLEANUP_POLICY:
        return s->values[id] == 0;
    case TOPIC_RETENTION_BYTES:
        return s->values[id] < -1;
    case TOPIC_LEADER_THROTTLED:
    case TOPIC_FOLLOWER_THROTTLED:
        return s->throttled[id - TOPIC_LEADER_THROTTLED][0] != '\0';
    default:
        return topic_setting_table[id].needs_level_2;
    }
}

int topic_settings_check(const struct cluster *c, const struct topic_settings *before,
                         const struct topic_settings *s, struct error *err)
{
    for (unsigned id = 0; id < TOPIC_SETTINGS; id++) {
        int rv = s->values[id] != before->values[id] ? check_value(c, s, id, err) : 0;
        if (rv != 0) {
            return rv;
        }
        if (topic_setting_is_given(s, id) && needs_level_2(s, id) && !cluster_has_level(c, 2)) {
            return error_set(err, WEIR_EVERSION,
                             "This value of %s needs 0.4 or later on every node with the log",
                             topic_setting_table[id].name);
        }
    }
    return 0;
}

struct topic_settings topic_settings_in_effect(const struct cluster *c,
                                               const struct topic_settings *stored)
{
    struct topic_settings s = *stored;
    unsigned n = replicas_that_miss(c, s.values[TOPIC_MIN_INSYNC_REPLICAS]);
    if (n != 0) {
        s.values[TOPIC_MIN_INSYNC_REPLICAS] = n / 2 + 1;
    }
    if (!s.converts) {
        s.values[TOPIC_COMPRESSION_TYPE] = 0;
    }
    s.values[TOPIC_SEGMENT_BYTES] = MAX(s.values[TOPIC_SEGMENT_BYTES], TOPIC_SEGMENT_BYTES_MIN);
    s.values[TOPIC_UNCLEAN_ELECTION] = 0;
    return s;
}
