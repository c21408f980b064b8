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
/* Sends a ClusterDescribe with this attachment to each connected node. `requests` has
 * CONFIG_NODES_MAX inactive items, which get `data`. Returns how many were sent. */
unsigned client_describe_at_all(struct weir_client *client, const struct bytes *attachment,
                                struct broker_request *requests, broker_reply_cb cb, void *data);
/* Time since that node's broker last answered, or else since the client's start. */
uint64_t client_node_silent_ns(struct weir_client *client, uint32_t node_id);
/* True if most of the partition's replicas have answered or refused a connection in that time. */
bool client_reaches_replicas(struct weir_client *client, const char *topic, uint32_t partition,
                             uint64_t within_ns);
/* For thousands of clients of the same brokers. A broker that is down is dialled once a second
 * instead of ten times, and its loss causes no requests for metadata: the others push it. */
void client_be_one_of_many(struct weir_client *client);

#endif
