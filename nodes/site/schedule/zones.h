/* The system's time zones by their IANA names, from the package tzdata. A zone's file has a few
 * kilobytes. It is read at its first use, and kept until the process ends. Loop thread. */
#ifndef NODES_SITE_SCHEDULE_ZONES_H
#define NODES_SITE_SCHEDULE_ZONES_H

#include "base/env.h"
#include "nodes/site/schedule/zone.h"

#define ZONE_NAME_MAX 63

struct zones;
int zones_new(struct env *env, struct zones **ret_zones, struct error *err);
void zones_free(struct zones *zones); /* may be NULL */
/* The zone belongs to `zones`. NULL: this machine has none of that name, or can't read it. */
const struct zone *zones_find(struct zones *zones, const char *name);

#endif
