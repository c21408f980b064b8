/* A new node's configuration, before it is written. */
#ifndef NODES_COMMANDS_SETUP_DRAFT_H
#define NODES_COMMANDS_SETUP_DRAFT_H

#include "base/bytes.h"
#include "nodes/commands/setup/machine.h"

#define DRAFT_BYTES_MAX (1U << 20)
#define DRAFT_HEADING   "# `weir node --help-config` explains every option.\n\n# This node\n"

#define DRAFT_WHIP_ABOVE_RTMP 10 /* the default port */

struct draft {
    const struct machine *machine;
    struct bytes text;
    struct config config; /* from draft_finish */
};

/* Begins with the lines that belong to this machine alone. `node` has a name, an id and the usual
 * ports; this sets its hosts, and the ports of --port. The machine's host must be known. */
void draft_begin(struct draft *d, const struct machine *m, struct config_node *node, bool with_tls);
/* Adds a line, unless --set names the option. */
void draft_put(struct draft *d, const char *option, const char *value);
void draft_put_path(struct draft *d, const char *option, const char *path);
/* Adds the lines of --set, and a zero byte that is not counted. */
int draft_end(struct draft *d, struct error *err);
/* WEIR_ECONFIG: the node would use a port twice. */
int draft_check_ports(const struct config *config, struct error *err);
/* Ends the text, parses it, and checks its ports. */
int draft_finish(struct draft *d, struct error *err);
/* Creates the data folder, the certificate and, last, the configuration. */
int draft_write(const struct draft *d, struct error *err);
/* Prints how Kafka's clients reach the node, if they do so with TLS. */
void draft_tell_kafka(const struct draft *d);
void draft_close(struct draft *d);

/* Appends a whole cluster.node line. */
void draft_write_node(struct bytes *out, const struct config_node *node);

#endif
