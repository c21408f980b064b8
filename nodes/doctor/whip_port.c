/* Asks a WHIP port which node is behind it, over UDP and TCP. A connection alone would prove
 * nothing: the node goes on without TCP if another program has that port. */
#include "nodes/doctor/whip_port.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/address.h"
#include "base/process.h"
#include "base/system/own_address.h"
#include "base/system/socket_address.h"
#include "config/whip_tcp.h"
#include "net/webrtc/prober.h"

/* For each protocol. It has room for TCP's first repetition, and both end within five seconds. */
#define PROBE_MS 2000

#define SET_WHIP_TCP "Or set `whip.tcp = no`, if nobody's network blocks UDP."

struct target {
    const struct config_node *node;
    char host[INET6_ADDRSTRLEN];
    uint16_t port;
};

/* NULL: the node has replied. */
static const char *failure_at(const struct doctor *d, const struct target *t, bool is_tcp)
{
    const struct whip_question question = {
        .cluster_secret = d->config->secret,
        .host = t->host,
        .port = t->port,
        .is_tcp = is_tcp,
        .nonce = env_random_u64(blocking_env()),
        .timeout_ms = d->timeout_ms < PROBE_MS ? d->timeout_ms : PROBE_MS,
    };
    uint32_t node_id = 0;
    int rc = whip_probe_ask(&question, &node_id);
    if (rc == 0) {
        return node_id == t->node->id ? NULL : "another node replies";
    }
    if (rc == WEIR_EPROTO) {
        return "another program replies";
    }
    return rc == WEIR_ETIMEOUT ? "no answer" : error_name(rc);
}

static void report_closed(const struct doctor *d, const struct target *t, const char *protocol,
                          const char *failure, const char *need, const char *hint)
{
    const struct doctor_text remedy =
        doctor_text("If %s has %s, open and forward %s port %u, and check listen.whip there. %s",
                    t->node->name, need, protocol, t->port, hint);
    doctor_report(d, FINDING_WARNING, remedy.text, "%s: whip %s (%s): %s", t->node->name,
                  ADDRESS_TEXT(t->host, t->port), protocol, failure);
}

/* False: it has reported a failure. */
static bool check_tcp(const struct doctor *d, const struct target *t)
{
    const char *failure = failure_at(d, t, true);
    if (failure != NULL) {
        report_closed(d, t, "TCP", failure, "version 0.6 and the role ingest",
                      "It logs whip_tcp_failed if another program has the port. " SET_WHIP_TCP);
    }
    return failure == NULL;
}

static bool find_target(const struct config_node *node, const struct config_address *at,
                        struct target *ret_target)
{
    struct sockaddr_storage address;
    if (own_address_look_up(at->host, &address) != 0) {
        return false; /* the subject `dns` reports it */
    }
    *ret_target = (struct target){.node = node, .port = at->port};
    socket_address_host((const struct sockaddr *)&address, ret_target->host);
    return true;
}

void doctor_try_whip_port(const struct doctor *d, const struct config_node *node)
{
    const char *obstacle = config_whip_tcp_obstacle_of(d->config, node);
    struct target t;
    if (!find_target(node, &node->whip, &t)) {
        return;
    }
    const char *failure = failure_at(d, &t, false);
    if (failure != NULL) {
        report_closed(d, &t, "UDP", failure, "the role ingest",
                      "Some routers forward only packets from outside.");
    }
    if (obstacle != NULL) {
        doctor_report(d, FINDING_UNUSED,
                      "For networks that block UDP, give whip a port number that is free for TCP "
                      "too, and leave whip.tcp at auto.",
                      "%s: whip has no TCP, because port %u %s", node->name, t.port, obstacle);
    } else if (check_tcp(d, &t) && failure == NULL) {
        doctor_good(d, "%s replies to this machine at whip %s, over UDP and TCP", node->name,
                    ADDRESS_TEXT(t.host, t.port));
    }
}

void doctor_try_whip_candidate(const struct doctor *d, const struct config_address *candidate)
{
    const struct config_node *self = config_self(d->config);
    struct target t;
    struct target of_line;
    if (config_whip_tcp_obstacle(d->config) != NULL || !find_target(self, candidate, &t)) {
        return;
    }
    if (!find_target(self, &self->whip, &of_line) || of_line.port != t.port ||
        strcmp(of_line.host, t.host) != 0) {
        (void)check_tcp(d, &t);
    }
}

void doctor_check_whip_tcp_free(const struct doctor *d)
{
    const struct config_address *at = &d->config->listen.whip;
    const bool is_required = d->config->whip_tcp == CONFIG_YES;
    int fd = -1;
    if (doctor_count_whip(d->config) == 0 || config_whip_tcp_obstacle(d->config) != NULL) {
        return;
    }
    int rc = process_tcp_listener(at->host, at->port, &fd, NULL);
    if (rc == 0) {
        (void)close(fd);
    } else if (rc == -EADDRINUSE) { /* UDP has the other failures too */
        const struct doctor_text remedy = doctor_text(
            "Stop the program that `ss -lptn sport = :%u` names, or give whip another port. %s",
            at->port, SET_WHIP_TCP);
        doctor_report(d, is_required ? FINDING_PROBLEM : FINDING_WARNING, remedy.text,
                      "whip %s (TCP) is in use by another program",
                      ADDRESS_TEXT(at->host, at->port));
    }
}
