#include "net/outbound/allowed_hosts.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "net/http/networks.h"
#include "net/public_socket.h"

#define SEPARATORS " \t,"
#define DIGITS     "0123456789"
#define NAME_BYTES DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_"

struct entry {
    char host[264];
    unsigned long port; /* 0: any */
    bool is_name;
    struct http_networks network;
};

static bool entry_parse(const char *word, size_t len, struct entry *e)
{
    e->port = 0;
    if (!str_copy_n(e->host, sizeof(e->host), word, len)) {
        return false;
    }
    char *colon = strrchr(e->host, ':');
    if (colon != NULL && (colon == strchr(e->host, ':') || colon[-1] == ']')) {
        char *end = NULL;
        e->port = strtoul(colon + 1, &end, 10);
        if (*end != '\0' || e->port == 0 || e->port > UINT16_MAX || colon == e->host) {
            return false;
        }
        *colon = '\0';
    }
    e->is_name = http_networks_parse(e->host, &e->network, NULL) != 0;
    return !e->is_name || (e->host[strspn(e->host, NAME_BYTES)] == '\0' &&
                           e->host[strspn(e->host, DIGITS ".-")] != '\0');
}

int allowed_hosts_check(const char *hosts, struct error *err)
{
    struct entry e;
    for (size_t n = 0; *(hosts += strspn(hosts, SEPARATORS)) != '\0'; hosts += n) {
        n = strcspn(hosts, SEPARATORS);
        if (!entry_parse(hosts, n, &e)) {
            return error_set(err, WEIR_ECONFIG,
                             "'%.*s' is no host or network; write 192.168.1.0/24, camera.lan or "
                             "10.0.0.5:554",
                             (int)n, hosts);
        }
    }
    return 0;
}

bool allowed_hosts_have(const char *hosts, const char *host, uint16_t port)
{
    struct entry e;
    for (size_t n = 0; hosts != NULL && *(hosts += strspn(hosts, SEPARATORS)) != '\0'; hosts += n) {
        n = strcspn(hosts, SEPARATORS);
        if (!entry_parse(hosts, n, &e) || (e.port != 0 && e.port != port)) {
            continue;
        }
        if (e.is_name ? strcasecmp(e.host, host) == 0 : http_networks_have(&e.network, host)) {
            return true;
        }
    }
    return false;
}

bool allowed_hosts_admit(const char *hosts, const struct sockaddr *address)
{
    char text[INET6_ADDRSTRLEN] = "";
    uint16_t port = 0;
    if (address->sa_family == AF_INET) {
        struct sockaddr_in v4;
        memcpy(&v4, address, sizeof(v4));
        (void)inet_ntop(AF_INET, &v4.sin_addr, text, sizeof(text));
        port = ntohs(v4.sin_port);
    } else if (address->sa_family == AF_INET6) {
        struct sockaddr_in6 v6;
        memcpy(&v6, address, sizeof(v6));
        (void)inet_ntop(AF_INET6, &v6.sin6_addr, text, sizeof(text));
        port = ntohs(v6.sin6_port);
    }
    return address_is_public(address) || allowed_hosts_have(hosts, text, port);
}
