/* The cluster's defaults for all created topics: one record of `meta` (MetaTopicDefaults). A
 * topic's own record never has them, so a change reaches existing topics. Pure; any thread. */
#ifndef NODES_BROKER_TOPICS_DEFAULTS_H
#define NODES_BROKER_TOPICS_DEFAULTS_H

#include "config/release.h"
#include "nodes/broker/topics/settings.h"

#define TOPIC_DEFAULTS_KEY       "topic_defaults"
#define TOPIC_DEFAULTS_LEVEL     3
#define TOPIC_DEFAULTS_MUST_WAIT "Defaults for all topics can be set " FINALIZE_HINT

struct cluster;
struct cluster_record;

/* Adds the defaults that `own` does not override. With NULL for `own`: for a new topic. */
struct topic_settings topic_settings_inherit(const struct topic_settings *own,
                                             const struct topic_settings *defaults);
/* Removes them again. */
struct topic_settings topic_settings_own(const struct topic_settings *all);
bool topic_defaults_equal(const struct topic_settings *a, const struct topic_settings *b);

/* The setting that this name of a Kafka broker is the default for; -1: none. */
int topic_default_find(const char *broker_name);
/* Takes the names of topics and of brokers, also those in hours or minutes. WEIR_EINVAL. */
int topic_defaults_change(struct topic_settings *defaults,
                          const struct topic_setting_change *change, struct error *err);

/* False: rejected, or no memory. */
bool topic_defaults_fold(struct cluster *c, const uint8_t *value, size_t len);
void topic_defaults_put(struct cluster_record *r, const struct topic_settings *defaults);

#endif
