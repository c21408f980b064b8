/* The certificate that Kafka's clients see. It must name the node's `kafka` host. In this order:
 *
 *   1. that of HTTPS, if it names the host and the node has not made it itself
 *   2. tls.cert, if it names the host: clients then trust the cluster's ca.pem for all nodes
 *   3. that of HTTPS
 *
 * Loop thread; it reads files. */
#ifndef NODES_PROGRAM_KAFKA_CERTIFICATE_H
#define NODES_PROGRAM_KAFKA_CERTIFICATE_H

#include "nodes/broker/broker_thread.h"
#include "nodes/runtime/role.h"

/* Logs its choice; with a warning if clients will refuse it. */
int kafka_certificate_choose(struct node *node, struct broker_certificate *ret_certificate,
                             struct error *err);

#endif
