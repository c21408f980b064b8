/* Tests one path to one node: it exchanges full-size packets with the node's HTTP port, and can
 * then do the same with a port of its log. The owner polls the result. Front loop. */
#ifndef NODES_DETOUR_PROBE_H
#define NODES_DETOUR_PROBE_H

#include "net/http.h"
#include "nodes/detour/sockets.h"

/* What probes test. */
struct probe_target {
    struct env *env;
    struct detour_sockets *sockets;
    struct detour_table *table;
    struct detour_node node;
    struct config_address log_address; /* port 0: none */
    /* During a detour: the log's address that has caused it, which the direct path must reach. */
    struct config_address blocked_address;
};

enum probe_result { PROBE_UNUSED, PROBE_RUNNING, PROBE_PASSED, PROBE_FAILED };

/* Zeroed: unused. It must not move while it is in use. */
struct path_probe {
    struct detour_fixed_path sockets;
    struct http_client *http;
    struct env_stream *log_stream;
    enum probe_result of_http, of_log;
    bool is_log_connected;
    bool knows_port_probes; /* the node runs 0.5 or later */
    size_t log_received_bytes;
    bool is_refused; /* the node's machine responds, but nothing listens */
};

/* After a pass on the same path, it reuses the HTTP connection. */
void path_probe_start(struct path_probe *p, const struct probe_target *target,
                      struct detour_path path);
enum probe_result path_probe_result(const struct path_probe *p);
/* Closes its connections. It is then unused. */
void path_probe_close(struct path_probe *p);

#endif
