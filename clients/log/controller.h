/* For Weir's nodes; not part of the library's interface. */
#ifndef CLIENTS_LOG_CONTROLLER_H
#define CLIENTS_LOG_CONTROLLER_H

#include "clients/log/link.h"
#include "clients/log/weir_log.h"

struct client_controller {
    struct broker_link *link; /* valid in this turn of the loop, and while a request is active */
    uint64_t term;
    int64_t meta_offset; /* of the newest metadata */
};

/* The leader of `meta`. WEIR_EUNAVAILABLE: not known or not connected now. WEIR_ENOTFOUND: the
 * cluster has no such topic. */
int client_find_controller(struct weir_client *client, struct client_controller *ret_controller);

#endif
