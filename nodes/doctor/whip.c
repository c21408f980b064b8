/* The candidates that WHIP encoders get must lead to this node: no proxy forwards their media. */
#include "nodes/services/encoders/whip.h"

#include <string.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "clients/cli/admin.h"
#include "config/whip_tcp.h"
#include "net/public_socket.h"
#include "nodes/commands/setup/site_address.h"
#include "nodes/doctor/request.h"
#include "nodes/doctor/whip_port.h"

/* Imagined encoders. The node only looks up its route to them. */
#define FROM_OUTSIDE WHIP_REPORT_PATH "?peer=192.0.2.1"
#define FROM_LAN     WHIP_REPORT_PATH "?peer=192.168.255.254"

#define HOST_OF_REQUEST "HOST"
#define SET_PUBLIC      "Set whip.public to a public address whose UDP port leads to this node."

unsigned doctor_count_whip(const struct config *config)
{
    return config->listen.whip.port != 0 && (config->roles & CONFIG_ROLE_INGEST) != 0;
}

static struct doctor_text describe(const json_t *candidate)
{
    return doctor_text("%s", ADDRESS_TEXT(admin_text(candidate, "host"),
                                          (uint16_t)admin_number(candidate, "port")));
}

static struct doctor_text describe_all(const json_t *candidates)
{
    struct doctor_text list = {""};
    for (size_t i = 0; i < json_array_size(candidates); i++) {
        doctor_list_add(&list, describe(json_array_get(candidates, i)).text);
    }
    return list;
}

static void report_private(const struct doctor *d, const char *address)
{
    doctor_report(d, FINDING_WARNING, SET_PUBLIC,
                  "WHIP encoders are sent to the private address %s", address);
}

static const char *protocols_of(const struct config *config)
{
    return config_whip_tcp_obstacle(config) == NULL ? "TCP and UDP" : "UDP";
}

static void try_tcp(const struct doctor *d, const json_t *candidate)
{
    struct config_address at = {.port = (uint16_t)admin_number(candidate, "port")};
    if (json_is_true(json_object_get(candidate, "confirmed")) &&
        str_copy(at.host, sizeof(at.host), admin_text(candidate, "host"))) {
        doctor_try_whip_candidate(d, &at);
    }
}

/* ffmpeg uses only the first candidate. Loopback may be a port that a container publishes. */
static void check_report(const struct doctor *d, const json_t *report, bool is_public)
{
    const json_t *candidates = json_object_get(report, "candidates");
    const json_t *others = json_object_get(report, "other_nodes");
    const json_t *first = json_array_get(candidates, 0);
    if (first == NULL && json_array_size(others) > 0) {
        doctor_report(d, FINDING_PROBLEM, SET_PUBLIC,
                      "this node takes no WHIP encoders, because another node replies at %s",
                      describe_all(others).text);
    } else if (first == NULL) {
        doctor_report(
            d, FINDING_PROBLEM, SET_PUBLIC,
            "this node takes no WHIP encoders, because it finds no address under its name");
    } else if (is_public && address_text_is_local(admin_text(first, "host"))) {
        report_private(d, describe(first).text);
    } else if (!json_is_true(json_object_get(first, "confirmed")) &&
               !config_is_loopback(admin_text(first, "host"))) {
        doctor_report(
            d, FINDING_WARNING,
            "Open and forward that UDP port, or set whip.public to an address that leads to this "
            "node. Some routers forward only packets from outside; then try an encoder there.",
            "WHIP encoders are sent to %s, but the node does not reach itself at %s",
            describe_all(candidates).text, describe(first).text);
    } else {
        doctor_good(d, "WHIP encoders are sent to %s; open that %s port in the firewall",
                    describe_all(candidates).text, protocols_of(d->config));
        try_tcp(d, first);
    }
}

void doctor_check_whip(struct doctor *d)
{
    const struct config *config = d->config;
    struct site_address site = {0};
    json_t *report = NULL;
    bool has_site = site_address_parse(config->site_url, &site, &(struct error){0}) == 0;
    bool is_public = has_site && site_address_is_public(&site);
    const struct config_address at =
        whip_public_address(config, has_site ? site.at.host : HOST_OF_REQUEST);
    if (strcmp(at.host, HOST_OF_REQUEST) == 0) {
        doctor_good(
            d, "WHIP encoders are sent to the host of their URL; open %s port %u in the firewall",
            protocols_of(config), at.port);
    } else if (doctor_find_node(config).state != DOCTOR_NODE_STOPPED &&
               doctor_get_internal(d, config_self(config), is_public ? FROM_OUTSIDE : FROM_LAN,
                                   &report) == 200) {
        check_report(d, report, is_public);
    } else if (is_public && address_text_is_local(at.host)) {
        report_private(d, ADDRESS_TEXT(at.host, at.port));
    } else {
        doctor_report(d, FINDING_UNUSED,
                      "Start the node, or upgrade it. Then run `weir doctor ports` again.",
                      "the node reports no WHIP candidates, so %s was not tried",
                      ADDRESS_TEXT(at.host, at.port));
    }
    json_decref(report);
}
