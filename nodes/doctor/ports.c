/* The ports of a stopped node must be free. Those of all others must accept connections. */
#include <errno.h>
#include <unistd.h>

#include "base/address.h"
#include "base/process.h"
#include "clients/blocking/network.h"
#include "config/records_only.h"
#include "config/shard.h"
#include "nodes/doctor/whip_port.h"

#define PORTS_MAX (NODE_ADDRESSES + 3 * SHARDS_MAX + 2)

struct port {
    const char *name;
    struct config_address at;
    bool udp;
    bool optional; /* another node opens it only if it has the role */
    int status;    /* of its blocking_probe */
};

struct ports {
    struct doctor *doctor;
    struct port list[PORTS_MAX];
    unsigned n;
};

static struct doctor_text describe(const struct port *p)
{
    return doctor_text("%s %s", p->name, ADDRESS_TEXT(p->at.host, p->at.port));
}

/* --- Which ports a node has --- */

static bool is_for_encoders(const struct node_address *kind)
{
    return kind->at == offsetof(struct config_node, rtmp) ||
           kind->at == offsetof(struct config_node, rtmps) ||
           kind->at == offsetof(struct config_node, srt) ||
           kind->at == offsetof(struct config_node, whip);
}

static bool is_open(const struct config *config, const struct node_address *kind, uint32_t roles)
{
    if (kind->use == ADDRESS_WITH_TLS) {
        return config_has_tls(config);
    }
    if (kind->sharded) {
        return (roles & CONFIG_ROLE_LOG) != 0;
    }
    return !is_for_encoders(kind) || (roles & CONFIG_ROLE_INGEST) != 0;
}

static void add(struct ports *ports, struct port port)
{
    if (port.at.port != 0) {
        ports->list[ports->n++] = port;
    }
}

/* `addresses` is the node's line, or what it listens on. */
static void list_ports(struct ports *ports, const struct config_node *addresses, bool own)
{
    const struct config *config = ports->doctor->config;
    uint32_t roles = own || config_is_records_only(config) ? config->roles : CONFIG_ROLE_ALL;
    if (addresses->no_log) {
        roles &= ~(uint32_t)CONFIG_ROLE_LOG;
    }
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const struct node_address *kind = &node_addresses[i];
        uint32_t shards = kind->sharded ? config->log_shards : 1;
        for (uint32_t shard = 0; shard < shards && is_open(config, kind, roles); shard++) {
            struct port port = {.name = kind->name,
                                .at = *node_address(addresses, i),
                                .udp = kind->udp,
                                .optional = !own && is_for_encoders(kind)};
            port.at.port = shard_port(port.at.port, shard);
            add(ports, port);
        }
    }
}

/* --- A stopped node --- */

static int try_port(const struct port *p, struct error *err)
{
    if (!p->udp) {
        return blocking_try_listen(&p->at, err);
    }
    int fd = -1;
    int rc = process_udp_socket(p->at.host, p->at.port, &fd, err);
    if (rc == 0) {
        (void)close(fd);
    }
    return rc;
}

static void report_not_free(const struct doctor *d, const struct port *p, const struct error *err)
{
    const struct doctor_text port = describe(p);
    if (err->code == -EADDRINUSE) {
        doctor_report(d, FINDING_PROBLEM,
                      doctor_text("Stop the program that `ss -lp%cn sport = :%u` names, or give %s "
                                  "another port.",
                                  p->udp ? 'u' : 't', p->at.port, p->name)
                          .text,
                      "%s is in use by another program", port.text);
    } else if (err->code == -EACCES) {
        doctor_report(d, FINDING_UNKNOWN,
                      "Run `weir doctor` as root. The service has the right to use such ports; in "
                      "a container, use ports above 1023.",
                      "%s: the user %s may not open this port", port.text, doctor_user_name().text);
    } else {
        doctor_report(d, FINDING_PROBLEM,
                      doctor_text("Use an address of this machine. Behind NAT, set "
                                  "`listen.%s = *:%u`.",
                                  p->name, p->at.port)
                          .text,
                      "%s can't be opened: %s", port.text, err->text);
    }
}

static void check_free(struct ports *ports)
{
    const struct doctor *d = ports->doctor;
    struct doctor_text free_ports = {""};
    list_ports(ports, &d->config->listen, true);
    if ((d->config->roles & CONFIG_ROLE_CHAT) != 0) {
        add(ports, (struct port){.name = "irc", .at = d->config->listen_irc});
        add(ports, (struct port){.name = "ircs", .at = d->config->listen_ircs});
    }
    for (const struct port *p = ports->list; p < ports->list + ports->n; p++) {
        struct error err = {0};
        if (try_port(p, &err) == 0) {
            doctor_list_add(&free_ports, doctor_text("%s %u", p->name, p->at.port).text);
        } else {
            report_not_free(d, p, &err);
        }
    }
    if (free_ports.text[0] != '\0') {
        doctor_good(d, "free for %s: %s", d->config->node_name, free_ports.text);
    }
    doctor_check_whip_tcp_free(d);
}

/* --- Other nodes, and a running one --- */

/* UDP has no connection to try. A reply of the WHIP port says nothing about outside packets. */
static void connect_all(struct ports *ports)
{
    struct blocking_probe probes[PORTS_MAX];
    for (unsigned i = 0; i < ports->n; i++) {
        probes[i].at = ports->list[i].udp ? NULL : &ports->list[i].at;
    }
    blocking_probe(probes, ports->n, ports->doctor->timeout_ms);
    for (unsigned i = 0; i < ports->n; i++) {
        ports->list[i].status = probes[i].status;
    }
}

static const char *failure_of(const struct port *p)
{
    return p->status == BLOCKING_SILENT ? "no answer" : error_name(p->status);
}

static void report_closed(const struct doctor *d, const char *node, const struct port *p)
{
    struct doctor_text remedy = doctor_text(
        "Open TCP port %u in the firewall. Check that %s listens on this address (listen.%s)%s.",
        p->at.port, node, p->name, p->optional ? ", if it has the role ingest" : "");
    doctor_report(d, p->optional ? FINDING_WARNING : FINDING_PROBLEM, remedy.text, "%s: %s: %s",
                  node, describe(p).text, failure_of(p));
}

static void check_reachable(struct ports *ports, const struct config_node *node, bool own)
{
    const struct doctor *d = ports->doctor;
    struct doctor_text reached = {""};
    struct doctor_text udp = {""};
    list_ports(ports, node, own);
    connect_all(ports);
    for (const struct port *p = ports->list; p < ports->list + ports->n; p++) {
        if (p->status == 0) {
            doctor_list_add(p->udp ? &udp : &reached,
                            doctor_text("%s %u", p->name, p->at.port).text);
        }
    }
    if (reached.text[0] == '\0') {
        doctor_report(d, FINDING_PROBLEM,
                      "Start the node. If it runs, check its cluster.node line and the firewall.",
                      "%s: no port accepts connections (%s: %s)", node->name,
                      describe(ports->list).text, failure_of(ports->list));
        return;
    }
    doctor_good(
        d, "%s accepts connections from this machine: %s%s%s", node->name, reached.text,
        udp.text[0] != '\0' ? "; UDP from outside can't be tested, so check the firewall for " : "",
        udp.text);
    for (const struct port *p = ports->list; p < ports->list + ports->n; p++) {
        if (p->status != 0) {
            report_closed(d, node->name, p);
        }
    }
    if (node->whip.port != 0 && (!own || doctor_count_whip(d->config) > 0)) {
        doctor_try_whip_port(d, node);
    }
}

void doctor_check_ports(struct doctor *d)
{
    struct ports ports = {.doctor = d};
    const struct config_node *node = &d->config->nodes[d->item];
    bool own = node == config_self(d->config);
    if (own && doctor_find_node(d->config).state == DOCTOR_NODE_STOPPED) {
        check_free(&ports);
    } else {
        check_reachable(&ports, node, own);
    }
}
