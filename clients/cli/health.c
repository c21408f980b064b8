/* weir health: whether the node of this configuration is ready. It is the health check of the
 * container image, so it asks the address that the node listens on and never another node. */
#include <string.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "clients/blocking/network.h"
#include "clients/cli/config_file.h"
#include "config/environment.h"
#include "config/relay.h"

#define TIMEOUT_MS 8000
#define ANSWER_MAX 4096
#define STATUS_OK  200

struct args {
    const char *config;
    bool viewers;
};

static const char *reachable_host(const struct config_address *listener)
{
    if (strcmp(listener->host, "::") == 0) {
        return "::1";
    }
    if (listener->host[0] == '\0' || strcmp(listener->host, "0.0.0.0") == 0) {
        return "127.0.0.1";
    }
    return listener->host;
}

static enum cli_exit probe_node(const struct config_address *listener, const char *path)
{
    const struct http_call_options request = {.method = "GET",
                                              .host = reachable_host(listener),
                                              .port = listener->port,
                                              .path = path,
                                              .headers = "",
                                              .timeout_ms = TIMEOUT_MS,
                                              .response_max = ANSWER_MAX};
    struct http_body *body = NULL;
    char reason[ANSWER_MAX] = "";
    int status = blocking_http(NULL, &request, &body);
    if (status < 0) {
        return cli_fail(CLI_FAILED, "no answer from %s: %s",
                        ADDRESS_TEXT(request.host, request.port), error_name(status));
    }
    if (body->len > 0) {
        (void)str_shorten(reason, sizeof(reason), "%.*s", (int)body->len, (const char *)body->data);
    }
    http_body_unref(body);
    if (status != STATUS_OK) {
        return cli_fail(CLI_FAILED, "not ready: %.*s", (int)strcspn(reason, "\n"), reason);
    }
    (void)puts("ready");
    return CLI_OK;
}

/* A container that runs a relay has WEIR_RELAY_CLUSTER. */
static enum cli_exit load(const char *given_path, struct config *ret_config)
{
    struct error err = {0};
    if (!config_environment_has("relay.cluster")) {
        return cli_config_load(given_path, ret_config);
    }
    if (config_load_relay(config_relay_path(given_path), NULL, 0, ret_config, &err) != 0) {
        return cli_fail(CLI_USAGE, "%s", err.text);
    }
    return CLI_OK;
}

static int run_command(const struct cli_call *call)
{
    const struct args *args = call->args;
    struct config config;
    enum cli_exit status = load(args->config, &config);
    if (status == CLI_OK) {
        status = probe_node(&config.listen.http, args->viewers ? "/readyz/viewers" : "/readyz");
    }
    return (int)status;
}

#define CLI_ARGS struct args
static const struct cli_option options[] = {
    {"--viewers", NULL, "Ask only whether it is ready for viewers", CLI_FLAG(viewers)},
    {CLI_INCLUDE(config, cli_config_options)},
    {0},
};

const struct cli_command cli_health_command = {
    .doc = "Ask the node on this machine whether it is ready for viewers and encoders.",
    .exits = "Exit status: 0 ready, 1 not ready or no response, 2 wrong usage or configuration.",
    CLI_OPTIONS(options),
    .run = run_command,
};
