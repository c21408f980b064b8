#include "nodes/commands/https/report.h"

#include <strings.h>

#include "config/site_move.h"
#include "net/json/grow.h"
#include "nodes/commands/setup/site_address.h"

/* Zeroed unless it is an https URL. */
static struct config_address secure_host(const char *url)
{
    struct site_address address;
    if (site_address_parse(url, &address, NULL) != 0 || !address.is_https) {
        return (struct config_address){0};
    }
    return address.at;
}

static bool is_proxied(const struct config *config)
{
    return config->http_proxies[0] != '\0';
}

static json_t *former_hosts(const struct config *config)
{
    json_t *hosts = json_array();
    for (unsigned i = 0; config_former_url(config, i) != NULL; i++) {
        const struct config_address at = secure_host(config_former_url(config, i));
        if (at.port != 0) {
            hosts = json_with_element(hosts, json_string(at.host));
        }
    }
    return hosts;
}

static json_t *own_hosts(const struct config *config)
{
    const struct config_node *self = config_self(config);
    const bool serves_browsers = config->listen.https.port != 0 && !is_proxied(config);
    const struct config_address all[] = {self->https, self->rtmps, config->site_rtmps,
                                         secure_host(serves_browsers ? self->public_url : "")};
    json_t *hosts = json_array();
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]) && config->https_cert[0] == '\0'; i++) {
        /* Kafka's clients would get the new certificate, but may trust only the cluster's CA. */
        bool is_for_kafka = self->kafka.port != 0 && strcasecmp(self->kafka.host, all[i].host) == 0;
        if (all[i].port != 0 && !is_for_kafka) {
            hosts = json_with_element(hosts, json_string(all[i].host));
        }
    }
    return hosts;
}

json_t *https_report_of(const struct config *config)
{
    const struct config_address site = secure_host(config->site_url);
    return json_pack("{s:s, s:s, s:I, s:o, s:o, s:b, s:b}", "node", config->node_name, "site",
                     site.host, "generation", (json_int_t)config->site_move.generation, "former",
                     former_hosts(config), "hosts", own_hosts(config), "is_proxied",
                     is_proxied(config), "has_own", config->https_cert[0] != '\0');
}

struct config_address https_protected_host(const struct config *config)
{
    return secure_host(is_proxied(config) ? "" : config->site_url);
}
