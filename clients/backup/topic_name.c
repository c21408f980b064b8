#include "clients/backup/topic_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "proto/event_topics.h"
#include "views/snapshot/format.h"
#include "views/views.h"

const char *backup_topic_join(const char *name, uint32_t number, char ret_topic[BACKUP_TOPIC_SIZE])
{
    if (number == 0) {
        (void)snprintf(ret_topic, BACKUP_TOPIC_SIZE, "%.249s", name);
    } else {
        (void)snprintf(ret_topic, BACKUP_TOPIC_SIZE, "%.249s@%u", name, number);
    }
    return ret_topic;
}

uint32_t backup_topic_split(const char *topic, char *ret_name)
{
    size_t len = strcspn(topic, "@");
    if (ret_name != NULL) {
        (void)snprintf(ret_name, WEIR_TOPIC_NAME_SIZE, "%.*s", (int)len, topic);
    }
    return topic[len] == '@' ? (uint32_t)strtoul(topic + len + 1, NULL, 10) : 0;
}

bool backup_topic_is_outside(const char *topic)
{
    return view_topic_named(topic) == VIEW_TOPICS && event_topic_source(topic) == NULL &&
           strcmp(topic, CONFIG_TOPIC_META) != 0 && strcmp(topic, CONFIG_TOPIC_GROUPS) != 0 &&
           strcmp(topic, CONFIG_TOPIC_SNAPSHOTS) != 0;
}
