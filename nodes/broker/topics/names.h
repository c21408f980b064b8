/* Which names of topics belong to Weir. Pure; any thread.
 *
 * A site reserves the names of its topics, and all that start with TOPIC_OWN_PREFIX. A cluster for
 * records only reserves six, which have a meaning in Weir's own protocol and files. Kafka's clients
 * can use those too: their topic is stored under an alias, such as "meta+". Kafka allows no '+', so
 * an alias takes no name away. */
#ifndef NODES_BROKER_TOPICS_NAMES_H
#define NODES_BROKER_TOPICS_NAMES_H

#include "config/config.h"

enum topic_names { NAMES_OF_SITE, NAMES_OF_RECORDS };

enum topic_names topic_names_of(const struct config *config);
/* Clients can't create, change or write it. */
bool topic_name_is_own(enum topic_names names, const char *name);
/* Nor do users see it. */
bool topic_name_is_hidden(enum topic_names names, const char *name);

/* "meta+" for "meta", and the reverse. NULL: there is none. */
const char *topic_alias_of(const char *name);
const char *topic_name_of_alias(const char *alias);
/* What Kafka's clients and the rules of access call the topic with this stored name. */
const char *topic_public_name(const char *stored);
/* The reverse. An alias becomes a name that no topic can have. */
const char *topic_stored_name(enum topic_names names, const char *name);

#endif
