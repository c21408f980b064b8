/* A client belongs to one cluster. Its offsets and epochs mean something else in a restored or
 * recovered one, which has the same secret and often the same addresses. Not part of the library's
 * interface. Loop thread. */
#ifndef CLIENTS_LOG_BINDING_H
#define CLIENTS_LOG_BINDING_H

#include "clients/log/link.h"

struct weir_client;

struct cluster_binding {
    uint64_t id;               /* 0: the first cluster that has a leader */
    uint64_t n_refusals;       /* of brokers of other clusters */
    void (*bound)(void *data); /* `id` was learned; may be NULL */
    void *data;
};

/* What a broker has said on one link. */
struct broker_identity {
    uint64_t cluster_id; /* 0: it has none yet, or is of an older version */
    bool knows_leader;
};

/* Takes each frame from the welcome on. WEIR_ECONFIG: the broker is of another cluster. */
int cluster_binding_check(struct cluster_binding *binding, struct broker_identity *broker,
                          const ProtobufCMessage *head, struct error *err);

/* Right after broker_link_open. The binding is borrowed until the link is closed. */
void broker_link_bind(struct broker_link *link, struct cluster_binding *binding);
struct cluster_binding *client_binding(struct weir_client *client);
bool client_is_connected(const struct weir_client *client);

#endif
