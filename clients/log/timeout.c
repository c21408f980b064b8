#include "clients/log/timeout.h"

#include <sys/param.h>

#include "clients/log/client_priv.h"

void client_shorten_timeout(struct weir_client *client, uint32_t timeout_ms)
{
    client->options.timeout_ms = MIN(client->options.timeout_ms, timeout_ms);
}
