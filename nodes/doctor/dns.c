/* Each host name of the configuration must have an address. */
#include <netdb.h>
#include <netinet/in.h>
#include <string.h>
#include <strings.h>

#include "net/public_socket.h"
#include "nodes/doctor/request.h"

#define NAMES_MAX (CONFIG_NODES_MAX * (NODE_ADDRESSES + 1) + NODE_ADDRESSES + 5)

struct names {
    struct name {
        struct doctor_host host;
        const char *option; /* the first that has it */
    } list[NAMES_MAX];
    unsigned n;
};

static void add_host(struct names *names, const char *option, const char *host)
{
    bool is_public = false;
    if (host[0] == '\0' || address_text_is_public(host, &is_public)) {
        return; /* none, or numeric */
    }
    for (unsigned i = 0; i < names->n; i++) {
        if (strcasecmp(names->list[i].host.name, host) == 0) {
            return;
        }
    }
    struct name *name = &names->list[names->n++];
    name->option = option;
    (void)snprintf(name->host.name, sizeof(name->host.name), "%s", host);
}

static void add_url(struct names *names, const char *option, const char *url)
{
    add_host(names, option, doctor_host_of(url).name);
}

static void add_node(struct names *names, const char *option, const struct config_node *node)
{
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        add_host(names, option, node_address(node, i)->host);
    }
}

static void list_names(const struct config *config, struct names *names)
{
    names->n = 0;
    for (const struct config_node *n = config->nodes; n < config->nodes + config->n_nodes; n++) {
        add_node(names, "cluster.node", n);
        add_url(names, "cluster.node", n->public_url);
    }
    add_node(names, "listen.*", &config->listen);
    add_url(names, "site.url", config->site_url);
    add_url(names, "mail.server", config->mail_server);
    add_url(names, "s3.url", config->s3_url);
    add_url(names, "oidc.issuer", config->oidc_issuer);
    if (strcmp(config->payments_provider, "stripe") == 0) {
        add_url(names, "payments.url", config->payments_url);
    }
}

/* Without a name, one check says so. */
unsigned doctor_count_names(const struct config *config)
{
    struct names names;
    list_names(config, &names);
    return names.n > 0 ? names.n : 1;
}

struct lookup {
    int error; /* of getaddrinfo */
    struct doctor_text addresses;
    bool only_loopback;
};

static struct lookup look_up(const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    struct lookup result = {.error = getaddrinfo(host, NULL, &hints, &found)};
    if (result.error != 0) {
        return result;
    }
    result.only_loopback = true;
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next) {
        char text[INET6_ADDRSTRLEN] = "?";
        (void)getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST);
        doctor_list_add(&result.addresses, text);
        if (strncmp(text, "127.", strlen("127.")) != 0 && strcmp(text, "::1") != 0) {
            result.only_loopback = false;
        }
    }
    freeaddrinfo(found);
    return result;
}

static bool has_other_machines(const struct config *config)
{
    for (const struct config_node *n = config->nodes; n < config->nodes + config->n_nodes; n++) {
        struct lookup peer = look_up(n->peer.host);
        if (peer.error == 0 && !peer.only_loopback) {
            return true;
        }
    }
    return false;
}

void doctor_check_name(struct doctor *d)
{
    struct names names;
    list_names(d->config, &names);
    if (names.n == 0) {
        doctor_report(d, FINDING_UNUSED, "Once the site has a name, set site.url.",
                      "the configuration has no host names");
        return;
    }
    const char *host = names.list[d->item].host.name, *option = names.list[d->item].option;
    const struct lookup found = look_up(host);
    if (found.error == EAI_NONAME || found.error == EAI_NODATA) {
        doctor_report(d, FINDING_PROBLEM,
                      doctor_text("Correct %s, or add the name to DNS or /etc/hosts.", option).text,
                      "%s has no address", host);
    } else if (found.error != 0) {
        doctor_report(
            d, FINDING_PROBLEM,
            doctor_text(
                "Check the name's spelling in %s, and the name servers in /etc/resolv.conf.",
                option)
                .text,
            "%s can't be looked up: %s", host, gai_strerror(found.error));
    } else if (found.only_loopback && strcasecmp(host, d->config->listen.peer.host) == 0 &&
               has_other_machines(d->config)) {
        /* Debian's installer writes such a line for the machine's own name. */
        doctor_report(d, FINDING_PROBLEM,
                      "Write the machine's real address into /etc/hosts, or set listen.peer and "
                      "its like to *:PORT.",
                      "%s is %s, so the node listens where other machines can't reach it", host,
                      found.addresses.text);
    } else {
        doctor_good(d, "%s is %s", host, found.addresses.text);
    }
}
