/* The parent's side of relay.processes: opens the public ports, starts the serving processes, and
 * restarts those that end or hang. The parent is a relay or a node. Loop thread. */
#ifndef NODES_RELAY_CORES_SUPERVISOR_H
#define NODES_RELAY_CORES_SUPERVISOR_H

#include "config/config.h"
#include "net/http.h"

struct supervisor;

struct supervisor_options {
    const struct config *config; /* copied */
    /* The arguments behind `weir relay`, up to a NULL; borrowed. NULL: the parent is a node. */
    char **arguments;
    void *data;
    /* The first process could not start, and has logged why. */
    void (*failed)(void *data, const char *reason);
    /* Appends the metrics of the parent. */
    void (*render_metrics)(void *data, struct bytes *out);
};

/* Opens the ports. No process runs yet. A node still listens on these ports as without processes,
 * but its listeners get no connection. */
int supervisor_new(struct env *env, const struct supervisor_options *options,
                   struct supervisor **ret_supervisor, struct error *err);
/* The Unix socket on which the parent must answer GET /metrics, and a node everything. */
struct config_address supervisor_socket(const struct supervisor *s);
/* The token with which the processes of a node reach it. */
const char *supervisor_token(const struct supervisor *s);
void supervisor_start(struct supervisor *s);
/* The processes read their certificate again. May be NULL. */
void supervisor_reload(struct supervisor *s);
/* Replaces one process after the other with the present program file and configuration. If a new
 * one fails, the remaining old ones stay. Not for a node. */
void supervisor_replace(struct supervisor *s);
/* Answers with the sum of the metrics of the parent and of all processes. */
void supervisor_respond_metrics(struct supervisor *s, struct http_exchange *ex);
/* Closes the ports, sends the signal to all processes, and calls cb when they have ended. */
void supervisor_stop(struct supervisor *s, int signum, void (*cb)(void *data), void *data);
/* After supervisor_stop's callback, and after the parent has closed its socket. May be NULL. */
void supervisor_free(struct supervisor *s);

#endif
