#include "nodes/commands/domain/report.h"

#include <string.h>
#include <strings.h>

#include "clients/cli/admin.h"
#include "clients/cli/json.h"
#include "net/json/grow.h"
#include "nodes/commands/setup/site_address.h"

/* Takes `step`. Several nodes may report the same relay. */
static json_t *add_step(json_t *steps, json_t *step)
{
    for (size_t i = 0; i < json_array_size(steps); i++) {
        if (json_equal(json_array_get(steps, i), step)) {
            json_decref(step);
            return steps;
        }
    }
    steps = json_with_element(steps, step);
    return steps;
}

static bool is_host(const json_t *value, const char *host)
{
    return json_is_string(value) && strcasecmp(json_string_value(value), host) == 0;
}

/* A machine keeps its numeric address. */
json_t *domain_list_uses(const struct domain_nodes *nodes, const char *host, json_t *steps)
{
    struct site_address address;
    if (site_address_parse(host, &address, NULL) != 0 || address.is_numeric ||
        site_url_has_host(nodes->url, host)) {
        return steps;
    }
    for (size_t i = 0; i < nodes->roster.n; i++) {
        json_t *relays = json_object_get(domain_node_state(nodes, i), "relays");
        json_t *hosts = json_object_get(domain_node_state(nodes, i), "hosts");
        const char *name = NULL;
        json_t *value = NULL;
        json_object_foreach(relays, name, value)
        {
            if (is_host(value, host)) {
                steps = add_step(
                    steps, json_sprintf("Relay %s connects to %s. Set its relay.cluster to %s.",
                                        name, host, nodes->url));
            }
        }
        json_object_foreach(hosts, name, value)
        {
            if (is_host(value, host)) {
                steps =
                    add_step(steps, json_sprintf("Node %s has %s=%s. Change its cluster.node line "
                                                 "before that name ends.",
                                                 domain_node_name(nodes, i), name, host));
            }
        }
    }
    return steps;
}

static json_t *list_services(const struct domain_nodes *nodes, json_t *steps)
{
    if (domain_nodes_have(nodes, "has_sso")) {
        steps = add_step(steps, json_sprintf("At the OpenID provider, allow the redirect URI "
                                             "%s/api/oidc/return. SSO fails without it.",
                                             nodes->url));
    }
    if (domain_nodes_have(nodes, "has_stripe")) {
        steps = add_step(steps, json_sprintf("In Stripe's dashboard, change the webhook's URL to "
                                             "%s/api/payments/stripe.",
                                             nodes->url));
    }
    if (domain_nodes_have(nodes, "has_proxy") && site_move_former(&nodes->move, 0) != NULL) {
        steps =
            add_step(steps, json_string("At the proxy or CDN, keep the former names and their "
                                        "certificates. Forward them; don't redirect them there."));
    }
    return steps;
}

static json_t *list_nodes(const struct domain_nodes *nodes)
{
    json_t *list = json_array();
    for (size_t i = 0; i < nodes->roster.n; i++) {
        list = json_with_element(list,
                                 json_pack("{s:s, s:O?}", "name", domain_node_name(nodes, i), "url",
                                           json_object_get(domain_node_state(nodes, i), "url")));
    }
    return list;
}

static void print_nodes(const struct domain_nodes *nodes)
{
    for (size_t i = 0; i < nodes->roster.n; i++) {
        const json_t *state = domain_node_state(nodes, i);
        if (state == NULL) {
            printf("Node %s does not answer. It follows when it is back.\n",
                   domain_node_name(nodes, i));
        } else if (strcmp(admin_text(state, "url"), nodes->url) != 0) {
            printf("Node %s has another address: '%s'.\n", domain_node_name(nodes, i),
                   admin_text(state, "url"));
        }
    }
}

static void print_text(const struct domain_nodes *nodes, const json_t *former, const json_t *steps)
{
    printf("The site's address is %s\n", nodes->url[0] != '\0' ? nodes->url : "not set");
    for (size_t i = 0; i < json_array_size(former); i++) {
        printf("%s redirects to it.\n", json_string_value(json_array_get(former, i)));
    }
    print_nodes(nodes);
    for (size_t i = 0; i < json_array_size(steps); i++) {
        printf("%s- %s\n", i == 0 ? "\nStill to do:\n" : "",
               json_string_value(json_array_get(steps, i)));
    }
}

enum cli_exit domain_report(const struct domain_nodes *nodes, bool with_services)
{
    json_t *former = json_array();
    json_t *steps = json_array();
    bool is_in_effect = strcmp(nodes->move.url, nodes->url) == 0;
    if (with_services) {
        steps = list_services(nodes, steps);
    }
    for (unsigned i = 0; is_in_effect && site_move_former(&nodes->move, i) != NULL; i++) {
        const char *url = site_move_former(&nodes->move, i);
        struct site_address address;
        former = json_with_element(former, json_string(url));
        if (site_address_parse(url, &address, NULL) == 0) {
            steps = domain_list_uses(nodes, address.at.host, steps);
        }
    }
    if (!is_in_effect && nodes->move.url[0] != '\0') {
        steps = add_step(
            steps, json_sprintf("site.url was edited after the move to %s. For redirects, run "
                                "`weir domain move %s`.",
                                nodes->move.url, nodes->url));
    }
    if (nodes->cluster->json) {
        return cli_print_json(json_pack("{s:s, s:o, s:o, s:o}", "url", nodes->url, "former", former,
                                        "nodes", list_nodes(nodes), "steps", steps));
    }
    const bool is_whole = former != NULL && steps != NULL;
    if (is_whole) {
        print_text(nodes, former, steps);
    }
    json_decref(former);
    json_decref(steps);
    return is_whole ? CLI_OK : cli_fail(CLI_FAILED, "out of memory");
}
