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

void event_json_begin(struct bytes *out, const char *type, int64_t offset, int64_t time_ms)
{
    bytes_reset(out);
    bytes_printf(out, "{\"type\":\"%s\",\"version\":%d,\"offset\":%lld,\"time\":%lld", type,
                 EVENT_VERSION, (long long)offset, (long long)time_ms);
}

void event_json_gap(struct bytes *out, int64_t from, int64_t offset, int64_t now_ms)
{
    event_json_begin(out, "gap", offset, now_ms);
    bytes_printf(out, ",\"from\":%lld}", (long long)from);
}

void event_json_checkpoint(struct bytes *out, int64_t offset, int64_t now_ms)
{
    event_json_begin(out, "checkpoint", offset, now_ms);
    bytes_put_u8(out, '}');
}
