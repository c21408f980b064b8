/* Valid settings that a cluster can't honour. Only a false promise of safety is refused. A value
 * that merely permits something is accepted, and the value in effect is shown. Pure; any thread. */
#ifndef NODES_BROKER_TOPICS_SETTINGS_CHECK_H
#define NODES_BROKER_TOPICS_SETTINGS_CHECK_H

#include "nodes/broker/cluster/cluster.h"

/* Checks only what differs from `before`: a topic of 0.3 may have any value, and its other settings
 * can still be changed. WEIR_EINVAL: never possible. WEIR_EVERSION: not before level 2. */
int topic_settings_check(const struct cluster *c, const struct topic_settings *before,
                         const struct topic_settings *s, struct error *err);
/* What clients are shown: each stored value is replaced by the one that applies. */
struct topic_settings topic_settings_in_effect(const struct cluster *c,
                                               const struct topic_settings *stored);

#endif
