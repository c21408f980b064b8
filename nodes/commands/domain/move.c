/* weir domain move. One record in the log is the move. The steps before it are a trial, which
 * leaves at most a further name in the certificate:
 *
 *   the address leads to the nodes, which open ports for it if needed -> it has a certificate
 *   -> the record -> the running nodes have stored it */
#include <string.h>
#include <unistd.h>

#include "clients/blocking/network.h"
#include "clients/cli/admin.h"
#include "nodes/commands/domain/certificate.h"
#include "nodes/commands/domain/commands.h"
#include "nodes/commands/domain/reach.h"
#include "nodes/commands/domain/report.h"

#define RELOAD_TRIES    30
#define RELOAD_PAUSE_MS 500

struct move {
    struct cli_cluster cluster;
    struct site_address to, from; /* url "": not given */
    const char *acme, *ca;
    bool skips_checks;

    struct domain_nodes nodes;
    struct site_move next;
    bool has_ordered;
};

#define CLI_ARGS struct move
static const struct cli_option options[] = {
    {"ADDRESS", NULL, "a name such as tv.example.org, or a URL without a path", CLI_MEMBER(to),
     .take = domain_take_address},
    {"--from", "ADDRESS", "Another URL that redirects to the new one", CLI_MEMBER(from),
     .take = domain_take_address},
    {"--acme", "URL", "ACME directory of the certificate authority (default: the current one)",
     CLI_TEXT(acme)},
    {"--ca", "FILE", "CA certificates that the check trusts (default: the system's)", CLI_PATH(ca)},
    {"--no-check", NULL, "Don't connect to the new URL, if this machine can't reach it",
     CLI_FLAG(skips_checks)},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

/* --- The plan --- */

/* Each node's URL becomes a former one, so the move also applies to files that differ. */
static int plan_urls(struct move *m, struct error *err)
{
    const struct domain_nodes *nodes = &m->nodes;
    m->next = nodes->move;
    int rc = site_move_set_url(&m->next, m->to.url, err);
    for (size_t i = 0; i < nodes->roster.n && rc == 0; i++) {
        const json_t *state = domain_node_state(nodes, i);
        const char *url = admin_text(state, "url");
        if (url[0] == '\0' && nodes->roster.n == 1) {
            url = admin_text(state, "own_url");
        }
        if (!site_move_applies(&m->next, url)) {
            rc = site_move_add_former(&m->next, url, err);
        }
    }
    return rc == 0 ? site_move_add_former(&m->next, m->from.url, err) : rc;
}

/* Port 0: any. */
static bool is_port_of_node(const struct move *m, bool is_https, uint16_t port)
{
    for (size_t i = 0; i < m->nodes.roster.n; i++) {
        const json_t *state = domain_node_state(&m->nodes, i);
        json_int_t own = admin_number(state, is_https ? "https_port" : "http_port");
        if (own != 0 && (port == 0 || own == port)) {
            return true;
        }
    }
    return false;
}

/* The present URL's port may be forwarded to another one of the nodes. */
static bool needs_ports(const struct move *m)
{
    const struct site_address *to = &m->to;
    struct site_address present;
    if (site_address_parse(m->nodes.url, &present, NULL) == 0 && present.is_https == to->is_https &&
        present.at.port == to->at.port) {
        return false;
    }
    return !domain_nodes_have(&m->nodes, "has_proxy") &&
           !is_port_of_node(m, to->is_https, to->at.port);
}

static void plan_ports(struct move *m)
{
    if (!m->to.is_https) {
        m->next.http_port = m->to.at.port;
        return;
    }
    m->next.https_port = m->to.at.port;
    if (m->to.at.port == SITE_PORT_HTTPS && !is_port_of_node(m, false, SITE_PORT_HTTP)) {
        m->next.http_port = SITE_PORT_HTTP; /* authorities ask there */
    }
}

/* A CDN forwards no RTMP. */
static bool takes_encoders(const struct move *m)
{
    struct config_address at = m->to.at;
    struct blocking_probe probe = {.at = &at};
    if (m->skips_checks || !domain_nodes_have(&m->nodes, "has_proxy")) {
        return true;
    }
    at.port = 0;
    for (size_t i = 0; i < m->nodes.roster.n && at.port == 0; i++) {
        at.port = (uint16_t)admin_number(domain_node_state(&m->nodes, i), "rtmp_port");
    }
    blocking_probe(&probe, 1, m->cluster.timeout_ms);
    return probe.status == 0;
}

/* --- The trial --- */

static struct reach reach_of(const struct move *m, enum reach_certificate certificate)
{
    return (struct reach){.site = &m->to,
                          .token = m->nodes.token,
                          .certificate = certificate,
                          .ca = m->ca,
                          .warns = certificate == REACH_ANY_CERTIFICATE,
                          .timeout_ms = m->cluster.timeout_ms};
}

static int check(const struct move *m, enum reach_certificate certificate, struct error *err)
{
    const struct reach reach = reach_of(m, certificate);
    return domain_reach(&reach, err);
}

static enum cli_exit try_address(struct move *m)
{
    struct error err = {0};
    enum cli_exit rv = domain_nodes_try(&m->nodes, &m->next);
    if (rv != CLI_OK) {
        return rv;
    }
    int rc = m->skips_checks ? WEIR_EUNAVAILABLE : check(m, REACH_ANY_CERTIFICATE, &err);
    if (rc == WEIR_EUNAVAILABLE && needs_ports(m)) {
        plan_ports(m);
        rv = domain_nodes_try(&m->nodes, &m->next);
        if (rv != CLI_OK || m->skips_checks) {
            return rv;
        }
        rc = check(m, REACH_ANY_CERTIFICATE, &err);
    }
    if (rc == 0 || m->skips_checks) {
        return CLI_OK;
    }
    return cli_fail(CLI_FAILED, "%s does not lead to this site: %s%s", m->to.url, err.text,
                    rc == WEIR_EUNAVAILABLE ? ". Check its DNS records and the firewall. If only "
                                              "this machine can't reach it, add --no-check"
                                            : "");
}

static bool manages_certificate(const struct move *m)
{
    return m->to.is_https && !domain_nodes_have(&m->nodes, "has_own_certificate") &&
           (m->next.https_port != 0 || is_port_of_node(m, true, 0));
}

static enum cli_exit try_certificate(struct move *m, bool is_old_reached)
{
    struct error err = {0};
    if (!m->to.is_https || (!m->skips_checks && check(m, REACH_TRUSTED, &err) == 0)) {
        return CLI_OK;
    }
    const struct domain_order order = {.cluster = &m->cluster,
                                       .name = m->to.at.host,
                                       .acme = m->acme,
                                       .old_may_be_lost = !is_old_reached,
                                       .has_other_nodes = m->nodes.roster.n > 1};
    if (manages_certificate(m) && domain_can_order(&order)) {
        enum cli_exit rv = domain_order_certificate(&order);
        if (rv != CLI_OK) {
            return rv;
        }
        m->has_ordered = true;
    }
    if (m->skips_checks) {
        return CLI_OK;
    }
    /* Serving processes and instances load it a moment later. This machine need not know the
     * authority that the operator has chosen. */
    for (unsigned i = 0; m->has_ordered && i < RELOAD_TRIES; i++) {
        if (check(m, REACH_NAMED, &err) == 0) {
            return CLI_OK;
        }
        blocking_sleep(RELOAD_PAUSE_MS);
    }
    return cli_fail(CLI_FAILED,
                    "%s has no valid certificate: %s. Give https.cert or the proxy one for the new "
                    "and the old name. --ca names a private authority, and --no-check accepts a "
                    "self-signed certificate",
                    m->to.url, err.text);
}

/* A site may move because it has lost its name. */
static bool check_old_address(const struct move *m)
{
    struct site_address old;
    struct error err = {0};
    struct reach reach = reach_of(m, REACH_NAMED);
    reach.site = &old;
    reach.is_former = true;
    if (m->skips_checks || site_address_parse(m->nodes.url, &old, NULL) != 0) {
        return false;
    }
    if (domain_reach(&reach, &err) != 0) {
        (void)fprintf(stderr, "warning: links to %s don't reach the site: %s\n", old.url, err.text);
        return false;
    }
    return true;
}

/* --- The command --- */

static enum cli_exit prepare(struct move *m)
{
    struct error err = {0};
    if (m->ca != NULL && access(m->ca, R_OK) != 0) {
        return cli_fail(CLI_USAGE, "--ca: %s: %m", m->ca);
    }
    enum cli_exit rv = domain_nodes_open(&m->nodes, &m->cluster);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!domain_nodes_await_rules(&m->nodes)) {
        return cli_fail(CLI_FAILED, "finalize the upgrade first: weir cluster finalize");
    }
    if (plan_urls(m, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    rv = try_address(m);
    return rv == CLI_OK ? try_certificate(m, check_old_address(m)) : rv;
}

static enum cli_exit move_site(struct move *m)
{
    enum cli_exit rv = prepare(m);
    if (rv != CLI_OK) {
        return cli_fail(rv, "the site has not moved");
    }
    if (takes_encoders(m)) {
        memcpy(m->next.node_host, m->to.at.host, sizeof(m->next.node_host));
    }
    rv = domain_nodes_commit(&m->nodes, &m->next);
    if (rv != CLI_OK) {
        return rv;
    }
    if (m->has_ordered) {
        domain_settle_certificate(&m->cluster);
    }
    return domain_report(&m->nodes, true);
}

static int run_command(const struct cli_call *call)
{
    struct move *m = call->args;
    enum cli_exit rv = move_site(m);
    domain_nodes_close(&m->nodes);
    return (int)rv;
}

const struct cli_command domain_move_command = {
    .name = "move",
    .summary = "give the site a new URL; the old one redirects",
    .doc = "Move the running site to a new URL, on all nodes and relays. It first checks that the "
           "URL leads to the site, and orders a certificate if needed. With that, you accept the "
           "authority's terms.",
    CLI_OPTIONS(options),
    .run = run_command,
};
