/* For commands. In a cluster for records only, a created topic can have the name of a site's. */
#ifndef CLIENTS_LOG_CREATED_H
#define CLIENTS_LOG_CREATED_H

#include "clients/log/weir_log.h"

/* The client knows the topic, and it was created at run time. */
bool client_topic_is_created(struct weir_client *client, const char *name);

#endif
