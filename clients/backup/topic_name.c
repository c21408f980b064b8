#include "clients/backup/topic_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
