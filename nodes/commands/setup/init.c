/* weir init: creates a site of one node, starts it, and prints the link for its first operator. */
#include <errno.h>
#include <libgen.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "clients/cli/admin.h"
#include "net/http/networks.h"
#include "net/public_socket.h"
#include "nodes/commands/https/names.h"
#include "nodes/commands/https/timer.h"
#include "nodes/commands/setup/behind_proxy.h"
#include "nodes/commands/setup/draft.h"
#include "nodes/commands/setup/files.h"
#include "nodes/commands/setup/local_host.h"
#include "nodes/commands/setup/proxy_config.h"
#include "nodes/commands/setup/service.h"
#include "nodes/commands/setup/site_address.h"
#include "nodes/commands/setup/whip_host.h"

#define SECRET_BYTES 24
#define PORT_PEER    7101
#define PORT_BROKER  7201
#define PORT_RTMP    1935
#define PORT_KAFKA   9092
#define PORT_RTMPS   1936

struct init {
    struct machine machine;
    const char *proxy, *proxy_type;
    char proxies[CONFIG_PROXIES_MAX]; /* of all --proxy options; `proxy` points here */
    bool wants_rtmps;
    struct authority_choice authority;
    bool is_records_only;
    struct site_address site; /* url "": none was given */
    struct draft draft;
};

/* --- Options and the question --- */

static void take_proxy(struct cli_parser *p, char *text)
{
    struct init *in = p->args;
    const char *address = strcasecmp(text, "localhost") == 0 ? "127.0.0.1" : text;
    if (address[0] == '\0' || address[strspn(address, "0123456789abcdefABCDEF.:/, ")] != '\0') {
        cli_refuse(p, "--proxy: expected an IP address or network, not '%s'", text);
    }
    const size_t len = strlen(in->proxies);
    if (!str_format(in->proxies + len, sizeof(in->proxies) - len, "%s%s", len > 0 ? " " : "",
                    address)) {
        cli_refuse(p, "--proxy: the addresses exceed %d bytes", CONFIG_PROXIES_MAX - 1);
    }
    in->proxy = in->proxies;
}

static void check_arguments(struct cli_parser *p)
{
    const struct init *in = p->args;
    if (in->is_records_only &&
        (in->site.url[0] != '\0' || in->proxy != NULL || authority_is_chosen(&in->authority))) {
        cli_refuse(p, "--records-only has no site, so no --url, --proxy or --acme; --public names "
                      "the host for Kafka's clients");
    }
    if (in->proxy == NULL && (in->proxy_type != NULL || in->wants_rtmps)) {
        cli_refuse(p, "%s needs --proxy with the proxy's address, such as --proxy 127.0.0.1",
                   in->wants_rtmps ? "--rtmps" : "--proxy-type");
    }
}

#define CLI_ARGS struct init
static const struct cli_option options[] = {
    {"--url", "ADDRESS", "The site's URL: live.example.org for HTTPS, or http://HOST:PORT",
     CLI_MEMBER(site), .take = machine_take_url},
    {"--proxy", "ADDRESS",
     "A reverse proxy at this IP address serves the site; port 8080 is for it alone. Repeat it for "
     "several. Behind a tunnel or CDN, add --public for encoders",
     CLI_TEXT(proxy), .take = take_proxy},
    {"--proxy-type", "TYPE",
     "Print the configuration for this proxy: " PROXY_CONFIG_NAMES " (default: the installed one)",
     CLI_TEXT(proxy_type), .take = behind_proxy_take_type},
    {"--rtmps", NULL,
     "With --proxy: offer RTMPS, with a certificate that is ordered through the proxy",
     CLI_FLAG(wants_rtmps)},
    {"--records-only", NULL,
     "Create a cluster for Kafka's and Weir's clients, without a site or video. It takes any topic "
     "name",
     CLI_FLAG(is_records_only)},
    {.check = check_arguments},
    {CLI_INCLUDE(authority, authority_options)},
    {CLI_INCLUDE(machine, machine_options)},
    {0},
};

/* False: the input has ended. */
static bool ask_for_address(struct site_address *ret_site)
{
    struct config_address own = {0};
    struct error err = {0};
    char *line = NULL;
    size_t size = 0;
    int rc = WEIR_ECONFIG;
    local_host_choose("", &own);
    (void)fputs("Enter the site's address. A public name, such as live.example.org, gets a\n"
                "certificate from Let's Encrypt, whose terms you accept with that.\n",
                stderr);
    while (rc != 0) {
        (void)fprintf(stderr, "Address [%s]: ", own.host);
        (void)fflush(stderr);
        if (getline(&line, &size, stdin) < 0) {
            break;
        }
        line[strcspn(line, "\r\n")] = '\0';
        rc = site_address_parse_answer(line, own.host, ret_site, &err);
        if (rc != 0) {
            (void)fprintf(stderr, "%s\n", err.text);
        }
    }
    free(line);
    return rc == 0;
}

/* --- The configuration --- */

static bool serves_https(const struct init *in)
{
    return in->site.is_https && in->proxy == NULL;
}

static bool orders_certificate(const struct init *in)
{
    return (serves_https(in) || (in->wants_rtmps && in->site.is_https)) &&
           !machine_sets(&in->machine, "https.cert") &&
           (names_is_public(in->site.at.host) || in->authority.url != NULL);
}

static void choose_hosts(struct init *in)
{
    struct machine *m = &in->machine;
    if (m->host.host[0] == '\0') {
        local_host_choose(in->site.at.host, &m->host);
    }
    if (m->public_host.host[0] == '\0' && in->proxy == NULL) {
        m->public_host = in->site.at;
    }
}

static void choose_ports(const struct init *in, struct config_node *node)
{
    node->peer.port = PORT_PEER;
    node->broker.port = PORT_BROKER;
    node->rtmp.port = PORT_RTMP;
    node->http.port = SITE_PORT_PLAIN;
    if (in->is_records_only) {
        node->kafka.port = PORT_KAFKA;
        return;
    }
    node->whip.port = PORT_RTMP + DRAFT_WHIP_ABOVE_RTMP;
    if (serves_https(in)) {
        node->https.port = in->site.at.port;
        node->http.port = in->site.at.port == SITE_PORT_HTTPS ? SITE_PORT_HTTP : SITE_PORT_PLAIN;
    } else if (in->site.url[0] != '\0' && in->proxy == NULL) {
        node->http.port = in->site.at.port;
    }
    /* Encoders refuse a self-signed certificate. */
    if (orders_certificate(in) || machine_sets(&in->machine, "https.cert")) {
        node->rtmps.port = PORT_RTMPS;
    }
}

static uint16_t port_for_viewers(const struct init *in, const struct config_node *node)
{
    return serves_https(in) ? node->https.port : node->http.port;
}

/* A port that --url names itself may be forwarded to the node's. */
static void follow_port_option(struct init *in)
{
    uint16_t port = port_for_viewers(in, &in->machine.ports);
    if (port != 0 && in->proxy == NULL && in->site.url[0] != '\0' && !in->site.names_port) {
        site_address_set_port(&in->site, port);
    }
}

static void put_secret(struct draft *d, const char *option)
{
    uint8_t random[SECRET_BYTES];
    char text[2 * SECRET_BYTES + 1];
    randombytes_buf(random, sizeof(random));
    draft_put(d, option, sodium_bin2hex(text, sizeof(text), random, sizeof(random)));
}

/* The name of a proxy on this machine leads here, so it carries RTMP too. */
static bool offers_name_to_encoders(const struct init *in)
{
    const struct machine *m = &in->machine;
    if (in->proxy == NULL || in->site.url[0] == '\0' || m->public_host.host[0] != '\0' ||
        machine_sets(m, "site.rtmp")) {
        return false;
    }
    return in->wants_rtmps || behind_proxy_is_local(in->proxy, m->host.host);
}

static void put_input(struct draft *d, const char *option, const struct config_address *own)
{
    if (own->port != 0) {
        draft_put(d, option, ADDRESS_TEXT("", own->port));
    }
}

static void put_proxy(struct init *in, const struct config_node *node)
{
    struct draft *d = &in->draft;
    draft_put(d, "http.trusted_proxies", in->proxy);
    draft_put(d, "http.proxy_only", "yes");
    if (offers_name_to_encoders(in)) {
        put_input(d, "site.rtmp", &node->rtmp);
        put_input(d, "site.rtmps", &node->rtmps);
        put_input(d, "site.srt", &node->srt);
    }
}

/* The site's address may come from the question, after the options were checked. */
static int check_proxy_options(const struct init *in, struct error *err)
{
    if (in->proxy_type != NULL && in->site.url[0] == '\0') {
        return error_set(err, WEIR_ECONFIG, "--proxy-type needs the site's address; add --url");
    }
    if (in->wants_rtmps && !orders_certificate(in) && !machine_sets(&in->machine, "https.cert")) {
        return error_set(err, WEIR_ECONFIG,
                         "--rtmps needs a certificate: give --url a public name with HTTPS, or add "
                         "--set https.cert=FILE --set https.key=FILE");
    }
    return 0;
}

static int compose(struct init *in, struct error *err)
{
    struct draft *d = &in->draft;
    struct config_node node = {.id = 1};
    (void)snprintf(node.name, sizeof(node.name), "%s",
                   in->machine.name != NULL ? in->machine.name : "n1");
    bool has_public_host = in->machine.public_host.host[0] != '\0';
    choose_hosts(in);
    choose_ports(in, &node);
    follow_port_option(in);
    draft_begin(d, &in->machine, &node, true);
    if (!has_public_host) { /* the site's name will lead to further nodes too */
        memcpy(node.kafka.host, in->machine.host.host, sizeof(node.kafka.host));
        bool is_public = false;
        if (in->machine.whip_host.host[0] == '\0' &&
            address_text_is_public(in->machine.host.host, &is_public) && is_public) {
            memcpy(node.whip.host, in->machine.host.host, sizeof(node.whip.host));
        }
    }
    if (offers_name_to_encoders(in)) { /* the name in the certificate */
        memcpy(node.rtmps.host, in->site.at.host, sizeof(node.rtmps.host));
    }
    draft_write_node(&d->text, &node);
    bytes_printf(&d->text, "\n# The same on all nodes\n");
    put_secret(d, "cluster.secret");
    if (in->is_records_only) {
        draft_put(d, "node.roles", "log");
        draft_put(d, "log.own_topics", "no");
        return draft_finish(d, err);
    }
    put_secret(d, "accounts.key");
    draft_put(d, "media.encode", config_encode_name(CONFIG_ENCODE_ON_DEMAND));
    draft_put(d, "media.encode_budget", "auto");
    draft_put(d, "accounts.watch_history_days", "180");
    draft_put(d, "http.metrics_from", HTTP_NETWORKS_PRIVATE);
    if (in->site.url[0] != '\0') {
        draft_put(d, "site.url", in->site.url);
    }
    if (serves_https(in)) {
        draft_put(d, "https.redirect", "yes");
    }
    if (in->proxy != NULL) {
        put_proxy(in, &node);
    }
    return draft_finish(d, err);
}

static void warn_of_address(const struct init *in)
{
    const struct site_address *site = &in->site;
    struct config_address own = {0};
    if (!site->is_https &&
        (names_is_public(site->at.host) || (site->url[0] != '\0' && in->authority.url != NULL))) {
        (void)fprintf(stderr,
                      "%s is plain HTTP: passwords travel unencrypted. For HTTPS, begin --url with "
                      "https://, or see the HTTPS guide.\n",
                      site->url);
    }
    uint16_t port = port_for_viewers(in, &in->draft.config.listen);
    if (site->url[0] != '\0' && in->proxy == NULL && site->at.port != port) {
        (void)fprintf(stderr,
                      "%s does not name the node's port, %u. Unless it is forwarded there, correct "
                      "site.url in %s, and restart the node.\n",
                      site->url, port, in->machine.config);
    }
    local_host_choose(site->at.host, &own);
    if (site->is_numeric && in->proxy == NULL && strcmp(own.host, site->at.host) != 0) {
        (void)fprintf(stderr,
                      "%s is not an address of this machine, which has %s. Unless it is forwarded "
                      "here, correct site.url and cluster.node in %s, and restart the node.\n",
                      site->at.host, own.host, in->machine.config);
    }
}

static void tell_encoders(const struct init *in)
{
    const struct config *config = &in->draft.config;
    const struct config_address *own = &config_self(config)->rtmp;
    if (offers_name_to_encoders(in)) {
        (void)fprintf(stderr,
                      "Encoders will connect to %s. A tunnel or CDN does not carry RTMP: behind "
                      "one, set site.rtmp to an address of this machine.\n",
                      ADDRESS_TEXT(in->site.at.host, own->port));
    } else if (config->site_rtmp.port == 0) {
        (void)fprintf(stderr,
                      "Encoders will connect to %s. If the site's name leads to that port too, set "
                      "site.rtmp = :%u.\n",
                      ADDRESS_TEXT(own->host, own->port), own->port);
    }
    if (orders_certificate(in)) {
        (void)fputs("For RTMPS, run `weir https` as soon as the proxy serves the site.\n", stderr);
    } else if (offers_name_to_encoders(in) && in->site.is_https && config->site_rtmps.port == 0) {
        (void)fprintf(stderr,
                      "RTMP is not encrypted. For RTMPS, set listen.rtmps = *:%u and site.rtmps = "
                      ":%u, restart the node, and run `weir https`.\n",
                      PORT_RTMPS, PORT_RTMPS);
    }
}

static void tell_capacity(const struct config *config)
{
    const double bytes_per_hour = 6e6 / 8 * 3600;
    char path[CONFIG_PATH_MAX];
    struct statvfs fs;
    memcpy(path, config->data_dir, sizeof(path));
    for (char *dir = path; statvfs(dir, &fs) != 0; dir = dirname(dir)) {
        if (errno != ENOENT || strlen(dir) == 1) {
            return;
        }
    }
    const uint64_t free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
    const uint64_t spare_bytes = free_bytes - MIN(free_bytes, config_media_free_bytes(config));
    (void)fprintf(stderr,
                  "The disk has room for about %.1f hours of recordings at 6 Mbit/s. After that, "
                  "streams play unrecorded. media.retain_days or media.retain_gib deletes old "
                  "recordings.\n",
                  (double)spare_bytes / bytes_per_hour);
}

/* --- The start --- */

static void get_certificate(const struct init *in)
{
    const char *name = in->site.at.host;
    if (!orders_certificate(in)) {
        if (serves_https(in) && !machine_sets(&in->machine, "https.cert")) {
            (void)fprintf(stderr, "%s is no public name, so its certificate is self-signed.\n",
                          name);
        }
        return;
    }
    if (in->proxy == NULL) { /* a proxy does not forward the challenge yet */
        (void)service_order_certificate(&in->machine);
    }
}

static enum cli_exit start(const struct init *in)
{
    const struct machine *m = &in->machine;
    json_t *setup = NULL;
    if (orders_certificate(in)) {
        /* First, so that the site gets its certificate also if this command ends early. */
        service_arrange_renewal(m);
    }
    enum cli_exit rv = service_start(m, &in->draft.config, "/api/admin/setup", &setup);
    if (rv != CLI_OK) {
        return cli_fail(rv,
                        "the files stay. Remove the cause, start the node with `%s`, and run "
                        "`weir user setup-link`%s",
                        service_start_command(m).text,
                        orders_certificate(in) ? ". The command above orders the certificate" : "");
    }
    get_certificate(in);
    (void)fputs("\nOpen this link to create the first operator's account. It works once:\n\n",
                stderr);
    printf("%s\n", admin_text(setup, "link"));
    json_decref(setup);
    return CLI_OK;
}

static enum cli_exit start_records_only(const struct init *in)
{
    const struct machine *m = &in->machine;
    json_t *answer = NULL;
    (void)fprintf(stderr, "Wrote %s.\n", m->config);
    draft_tell_kafka(&in->draft);
    if (m->no_start) {
        (void)fprintf(stderr, "Start the node with `%s`.\n", service_start_command(m).text);
        return CLI_OK;
    }
    enum cli_exit rv = service_start(m, &in->draft.config, "/readyz", &answer);
    json_decref(answer);
    if (rv != CLI_OK) {
        return cli_fail(rv, "the files stay. Remove the cause, and start the node with `%s`",
                        service_start_command(m).text);
    }
    printf("The cluster runs. Add nodes with `weir cluster invite`, and users with `weir access "
           "add`.\n");
    return CLI_OK;
}

/* A new site must not trust the certificates of the one that this machine tried to join. */
static bool has_authority_of_join(const struct machine *m)
{
    return access(machine_path(m->folder, MACHINE_JOIN_KEY).text, F_OK) == 0 &&
           access(machine_path(m->folder, FILES_TLS "/ca.key").text, F_OK) == 0;
}

static void tell_site(const struct init *in, bool lacks_whip_host)
{
    (void)fprintf(stderr, "Wrote %s. Keep a copy: its accounts.key decrypts personal data.\n",
                  in->machine.config);
    if (in->proxy != NULL) {
        behind_proxy_tell(&in->machine, &in->draft.config, in->proxy_type);
        tell_encoders(in);
    }
    draft_tell_kafka(&in->draft);
    warn_of_address(in);
    if (lacks_whip_host) {
        whip_host_explain(&in->draft);
    }
    tell_capacity(&in->draft.config);
}

static enum cli_exit create_site(struct init *in)
{
    const struct machine *m = &in->machine;
    struct error err = {0};
    if (machine_check_unused(m, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    if (has_authority_of_join(m)) {
        return cli_fail(CLI_FAILED,
                        "%s/" FILES_TLS " has the certificates of another site, from an unfinished "
                        "join; move them away",
                        m->folder);
    }
    if (!in->is_records_only && in->site.url[0] == '\0' && isatty(STDIN_FILENO) &&
        !ask_for_address(&in->site)) {
        return cli_fail(CLI_USAGE, "no address was given");
    }
    bool lacks_whip_host = whip_host_is_missing(m, in->site.url);
    if (lacks_whip_host && in->proxy != NULL) { /* otherwise the site's address leads here */
        lacks_whip_host = !whip_host_ask(&in->machine);
    }
    if (check_proxy_options(in, &err) != 0 || compose(in, &err) != 0) {
        return cli_fail(CLI_USAGE, "%s", err.text);
    }
    if (!m->no_start && service_check_ports(&in->draft.config) != CLI_OK) {
        if (in->site.names_port && in->proxy == NULL) {
            (void)fprintf(stderr, "To change port %u, change the site's address instead.\n",
                          in->site.at.port);
        }
        return CLI_FAILED;
    }
    (void)unlink(machine_path(m->folder, MACHINE_JOIN_KEY).text);
    if (draft_write(&in->draft, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    if (!m->no_start && !service_passes_check(m)) {
        (void)unlink(m->config);
        return cli_fail(CLI_FAILED, "no site was created. Remove the cause, and run this again");
    }
    if (in->is_records_only) {
        return start_records_only(in);
    }
    tell_site(in, lacks_whip_host);
    if (orders_certificate(in) &&
        https_timer_prepare(m, in->site.at.host, &in->authority, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    if (!m->no_start) {
        return start(in);
    }
    if (orders_certificate(in)) {
        service_tell_renewal(m);
    }
    (void)fprintf(stderr, "Start the node with `%s`. It logs the link for the first operator.\n",
                  service_start_command(m).text);
    return CLI_OK;
}

static int run_command(const struct cli_call *call)
{
    struct error err = {0};
    struct init *in = call->args;
    if (sodium_init() < 0) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    if (machine_open(&in->machine, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    enum cli_exit rv = create_site(in);
    draft_close(&in->draft);
    machine_close(&in->machine);
    return (int)rv;
}

const struct cli_command cli_init_command = {
    .doc = "Create a site on this machine: its configuration, secrets and certificates. Start its "
           "node, and print the link for the first operator. An existing site is never changed. On "
           "a terminal, it asks for a missing --url. A public name gets a certificate from Let's "
           "Encrypt, whose terms you accept with that.",
    CLI_OPTIONS(options),
    .hint = "the site's address follows --url",
    .run = run_command,
};
