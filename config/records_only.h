/* A cluster for records only has no site: no accounts, chat or video. */
#ifndef CONFIG_RECORDS_ONLY_H
#define CONFIG_RECORDS_ONLY_H

#include "config/config.h"

/* One of Weir's own topics, other than `meta` and `groups`. */
bool config_is_site_topic(const char *name);
/* log.own_topics = no, and the node has none of the topics of a site. */
bool config_is_records_only(const struct config *config);

#endif
