/* A serving process's side of relay.processes. The state belongs to the process. Loop thread.
 *
 * The parent sends SIGHUP for a new certificate, SIGUSR2 when a successor accepts connections, and
 * SIGINT or SIGTERM. The process ends at once when its parent does. */
#ifndef NODES_RELAY_CORES_CHILD_H
#define NODES_RELAY_CORES_CHILD_H

#include "nodes/runtime/role.h"
#include "nodes/upstream/cache/positions.h"

/* Connects to the parent. `row` is the value of SHARED_OPTION. */
int child_open(const char *row, struct error *err);
/* child_open has succeeded. */
bool child_is_open(void);
/* False: the process reads the configuration itself. */
bool child_copy_config(struct config *ret_config);
/* Takes over the parent's ports, and sets this process's share of the machine's limits. */
int child_fit_config(struct config *config, struct error *err);
/* The table of all processes. Without a parent, it is this process's own. */
struct positions *child_positions(void);

/* The last part of a process; without a parent it does nothing. */
extern const struct role relay_child;
/* Accepts no more, and calls cb when the open connections have ended or have had their time. */
void child_retire(void (*cb)(void *data), void *data);
/* Answers with the metrics of all processes. */
void child_respond_metrics(struct http_exchange *ex);

#endif
