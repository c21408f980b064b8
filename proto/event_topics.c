#include "proto/event_topics.h"

#include <string.h>

#define PREFIX     "weir."
#define PREFIX_LEN (sizeof(PREFIX) - 1)

const char *event_topic_source(const char *topic)
{
    if (strncmp(topic, PREFIX, PREFIX_LEN) != 0) {
        return NULL;
    }
    if (strcmp(topic, EVENT_TOPIC_CHAT) == 0 || strcmp(topic, EVENT_TOPIC_LIFECYCLE) == 0 ||
        strcmp(topic, EVENT_TOPIC_LEDGER) == 0) {
        return topic + PREFIX_LEN;
    }
    return NULL;
}
