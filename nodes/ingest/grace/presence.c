#include "nodes/ingest/grace/presence.h"

#include <sys/param.h>

#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "proto/calls/media.pb-c.h"

#define INTERVAL_MAX_MS   3000U
#define REPORTS_PER_GRACE 3

uint32_t presence_interval_ms(const struct config *config)
{
    return MIN(config->media_grace_ms / REPORTS_PER_GRACE, INTERVAL_MAX_MS);
}

void presence_report(const struct node *node, const char *channel)
{
    Weir__EncoderPresentRequest m = WEIR__ENCODER_PRESENT_REQUEST__INIT;
    struct home_list homes;
    m.channel = message_text(channel);
    homes_holders(node->homes, homes_partition(node->homes, channel), &homes);
    for (unsigned i = 0; i < homes.n; i++) {
        (void)call_node(node, homes.at[i], &m.base, NULL, NULL, NULL);
    }
}
