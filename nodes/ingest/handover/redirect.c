#include "nodes/ingest/handover/redirect.h"

#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/text/url.h"

#define RTMP_PORT  1935
#define RTMPS_PORT 443

static bool names_address(const char *authority, unsigned long default_port,
                          const struct config_address *address)
{
    const struct url_host host = url_host(authority);
    const unsigned long port = host.port != NULL ? strtoul(host.port, NULL, 10) : default_port;
    return port == address->port && host.len == strlen(address->host) &&
           strncasecmp(host.name, address->host, host.len) == 0;
}

bool redirect_url(const char *url, const struct config_node *self, const struct config_node *other,
                  char *ret_url, size_t size)
{
    const bool is_secure = strncasecmp(url, "rtmps:", strlen("rtmps:")) == 0;
    const char *authority = url_after_scheme(url);
    const struct config_address *from = is_secure ? &self->rtmps : &self->rtmp;
    const struct config_address *to = is_secure ? &other->rtmps : &other->rtmp;
    if (authority == NULL || to->port == 0 ||
        !names_address(authority, is_secure ? RTMPS_PORT : RTMP_PORT, from)) {
        return false;
    }
    struct strbuf b = strbuf_over(ret_url, size);
    strbuf_printf(&b, "%s://%s%s", is_secure ? "rtmps" : "rtmp", ADDRESS_TEXT(to->host, to->port),
                  authority + strcspn(authority, "/?"));
    return strbuf_fits(&b);
}
