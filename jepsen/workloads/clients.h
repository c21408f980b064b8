/* The log clients of a workload: one per process, each with another node as its first seed; all
 * share the TLS certificates. Loop thread. */
#ifndef JEPSEN_WORKLOADS_CLIENTS_H
#define JEPSEN_WORKLOADS_CLIENTS_H

#include "clients/log/weir_log.h"
#include "jepsen/workloads/workload.h"

#define CLIENT_TIMEOUT_MS 5000 /* then the outcome of an operation is unknown */

struct clients;

int clients_open(struct run *run, struct clients **ret_clients, struct error *err);
/* Frees every client, then cb. */
void clients_close(struct clients *c, void (*cb)(void *data), void *data);
/* The process's client; created on first use. NULL: no memory. */
struct weir_client *clients_of(struct clients *c, unsigned slot);
/* Like clients_of, for a process that reaches only one node (an index, modulo those with the log):
 * near.h. */
struct weir_client *clients_near(struct clients *c, unsigned slot, unsigned node);
/* Frees the process's client abruptly, without leaving groups, then cb. */
void clients_drop(struct clients *c, unsigned slot, void (*cb)(void *data), void *data);

#endif
