/* The camera or other source that a channel fetches, as it is stored. Loop thread. */
#ifndef NODES_SERVICES_ENCODERS_SOURCE_H
#define NODES_SERVICES_ENCODERS_SOURCE_H

#include "media/source/address.h"
#include "nodes/runtime/role.h"

struct channel_source {
    struct source_address address; /* zeroed if it was sealed with another key */
    bool paused;
    int64_t changed_ms;
};

/* WEIR_ENOTFOUND, or an error of the view. */
int channel_source_get(const struct node *node, const char *channel,
                       struct channel_source *ret_source);

#endif
