#include "clients/log/overload.h"

#include <string.h>

#include "clients/log/client_priv.h"

void producer_prefer_topic(struct weir_client *client, const char *topic)
{
    client->preferred_topic = topic;
}

uint64_t producer_inflight_bytes_max(const struct client_topic *t)
{
    const struct weir_client *c = t->client;
    uint64_t max = c->options.inflight_bytes_max;
    bool is_preferred = c->preferred_topic != NULL && strcmp(t->name, c->preferred_topic) == 0;
    return is_preferred ? max + max / 4 : max;
}
