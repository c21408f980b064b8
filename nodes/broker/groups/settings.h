/* The timeouts and limits in effect for groups of Kafka's members. Loop thread only. */
#ifndef NODES_BROKER_GROUPS_SETTINGS_H
#define NODES_BROKER_GROUPS_SETTINGS_H

#include <stdint.h>

#define GROUP_HEARTBEAT_MS_MIN 100

struct broker;

/* For members of KIP-848. */
struct group_timeouts {
    uint32_t session_ms, heartbeat_ms;
};

/* The group's own settings; 0: it has none. */
struct group_timeouts group_own_timeouts(const struct broker *b, const char *group);
/* Completes those with the node's options. The heartbeat interval is below the session timeout. */
struct group_timeouts group_timeouts_in_effect(const struct broker *b, struct group_timeouts own);

/* Until an upgrade is finalized, these two stay within what 0.4 can load. */
uint32_t group_members_max(const struct broker *b);
uint32_t group_metadata_bytes_max(const struct broker *b); /* beside an offset */

#endif
