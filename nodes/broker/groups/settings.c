#include "nodes/broker/groups/settings.h"

#include <assert.h>
#include <sys/param.h>

#include "nodes/broker/access/table.h"
#include "nodes/broker/groups/coordinator_priv.h"

#define HIGHER_LIMITS_LEVEL  3
#define FORMER_MEMBERS_MAX   1000U
#define FORMER_METADATA_MAX  4096U
#define HEARTBEATS_A_SESSION 3

static_assert(ACCESS_GROUP_NAME_SIZE == GROUP_NAME_MAX + 1, "every group can have settings");

struct group_timeouts group_own_timeouts(const struct broker *b, const char *group)
{
    const struct access_table *t = b->cluster_view.cluster.access;
    const struct access_group *own = t != NULL ? access_groups_find(&t->groups, group) : NULL;
    if (own == NULL) {
        return (struct group_timeouts){0};
    }
    return (struct group_timeouts){own->session_ms, own->heartbeat_ms};
}

struct group_timeouts group_timeouts_in_effect(const struct broker *b, struct group_timeouts own)
{
    struct group_timeouts t = {
        own.session_ms != 0 ? own.session_ms : b->config->kafka_group_session_ms,
        own.heartbeat_ms != 0 ? own.heartbeat_ms : b->config->kafka_group_heartbeat_ms,
    };
    /* The options may have changed since the group's settings were checked. */
    if (t.heartbeat_ms >= t.session_ms) {
        t.heartbeat_ms = t.session_ms / HEARTBEATS_A_SESSION;
    }
    return t;
}

static uint32_t limit_in_effect(const struct broker *b, uint32_t option, uint32_t former)
{
    return cluster_has_level(&b->cluster_view.cluster, HIGHER_LIMITS_LEVEL) ? option
                                                                            : MIN(option, former);
}

uint32_t group_members_max(const struct broker *b)
{
    assert(b->config->kafka_group_members_max <= CLASSIC_MEMBERS_MAX);
    return limit_in_effect(b, b->config->kafka_group_members_max, FORMER_MEMBERS_MAX);
}

uint32_t group_metadata_bytes_max(const struct broker *b)
{
    assert(b->config->kafka_offset_metadata_bytes_max <= GROUP_METADATA_MAX);
    return limit_in_effect(b, b->config->kafka_offset_metadata_bytes_max, FORMER_METADATA_MAX);
}
