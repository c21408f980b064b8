#include "nodes/detour/protocol.h"

#include "base/text/url.h"

void detour_write_url(struct strbuf *url, const char *path, const struct config_address *address)
{
    strbuf_printf(url, "%s?host=", path);
    url_encode(url, address->host, "");
    strbuf_printf(url, "&port=%u", address->port);
}

bool detour_read_address(struct http_exchange *ex, struct config_address *ret_address)
{
    struct config_address address = {0};
    const char *host = http_query(ex, "host");
    uint64_t port = 0;
    if (host == NULL || !str_copy(address.host, sizeof(address.host), host) ||
        http_query_number(ex, "port", 10, UINT16_MAX, &port) != 0) {
        return false;
    }
    address.port = (uint16_t)port;
    *ret_address = address;
    return true;
}

struct http_call_options detour_request(const struct detour_table *table,
                                        const struct detour_node *to, const char *url)
{
    return (struct http_call_options){.method = "GET",
                                      .host = to->internal.host,
                                      .port = to->internal.port,
                                      .path = url,
                                      .secret = detour_table_config(table)->secret,
                                      .timeout_ms = DETOUR_STEP_US / 1000,
                                      .response_max = 2 * DETOUR_PROBE_BYTES};
}
