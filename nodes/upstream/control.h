/* The relay's end of the control link (docs/internals/relays.md). Each serving process keeps one
 * link to a node. It holds the lease, and receives purges and the list of relays. Loop thread. */
#ifndef NODES_UPSTREAM_CONTROL_H
#define NODES_UPSTREAM_CONTROL_H

#include "nodes/upstream/link.h"
#include "nodes/upstream/relay_list.h"
#include "nodes/upstream/upstream.h"

struct config_url;
struct control;
struct control *upstream_control(const struct upstream *u);

/* Of this process. The first five are totals since its start. */
struct control_figures {
    uint64_t cpu_us, requests, hits, downstream_requests, sent_bytes;
    uint64_t connections;
    uint64_t websockets;         /* among them; also IRC */
    unsigned troubled_addresses; /* as in net/http/traffic.h */
    unsigned fill;               /* per cent of the nearest limit on connections */
};
struct control_options {
    const char *version;      /* static */
    struct config *config;    /* gets the site's settings (settings.h) */
    struct http_server *http; /* gets a gate for stamps */
    void (*measure)(void *data, struct control_figures *ret_figures);
    void *data;
};
/* Starts the link. From then on, upstream_is_confirmed requires a lease. */
int control_start(struct control *control, const struct control_options *options,
                  struct error *err);
/* Also after a failed start, and more than once. */
void control_stop(struct control *control);
/* Why there is no lease, for people. */
const char *control_trouble(const struct control *control);
/* No node has renewed the lease for longer than an election takes. */
bool control_is_cut_off(const struct control *control);
/* True: the linked node has recently reported that it is ready for viewers. */
bool control_node_is_ready(const struct control *control);

/* The nodes' wall clock. False: no node has sent it. */
bool control_site_time(const struct control *control, int64_t *ret_ms);

/* Changes of these two are `rerouted` events of upstream_listen. */
const struct relay_list *control_relays(const struct control *control);
/* NULL before the first link, and for the processes in front of a node. */
const struct relay_entry *control_self(const struct control *control);

/* The node that the link leads to, or is tried next. */
const struct config_url *control_node(const struct control *control);

/* Sets this relay's `announcement` in all lists, from the next link on. It must be the same in all
 * of its processes, and fit link_text. */
void control_announce(struct control *control, const char *text);
/* Of this process. It is reported once a second. */
void control_set_viewers(struct control *control, uint64_t n);

/* Adds the stamp for a request about `key` (upstream_choose), if it needs one. */
void control_stamp(const struct control *control, const char *key, struct upstream_hop *hop);

/* Takes ownership of `head`. Without a link, or with NULL, nothing is sent. */
void control_send(struct control *control, enum link_type type, json_t *head);

#endif
