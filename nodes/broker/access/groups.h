/* The settings of consumer groups: a part of table.h. Like quotas, they belong to a name whether or
 * not it is in use, and every broker has them. */
#ifndef NODES_BROKER_ACCESS_GROUPS_H
#define NODES_BROKER_ACCESS_GROUPS_H

#include <stdbool.h>
#include <stdint.h>

#include "config/release.h"
#include "proto/access.pb-c.h"

#define ACCESS_GROUPS_MAX       4096
#define ACCESS_GROUP_NAME_SIZE  256
#define ACCESS_GROUPS_LEVEL     3 /* see MetaLevel */
#define ACCESS_GROUPS_MUST_WAIT "groups have settings " FINALIZE_HINT

struct access_group {
    char name[ACCESS_GROUP_NAME_SIZE]; /* "": the slot is free */
    uint32_t session_ms, heartbeat_ms; /* 0: the node's option applies */
};

struct access_groups {
    struct access_group *slots;
    uint32_t n_slots;
    uint16_t sorted[ACCESS_GROUPS_MAX]; /* slots in use, by name */
    uint32_t n;
};

/* NULL: it has no settings. */
const struct access_group *access_groups_find(const struct access_groups *all, const char *name);
void access_groups_set(struct access_groups *all, uint32_t slot, const struct access_group *group);
void access_groups_clear(struct access_groups *all);
/* False: it is invalid. */
bool access_group_from_message(const Weir__AccessGroup *m, struct access_group *ret_group);

#endif
