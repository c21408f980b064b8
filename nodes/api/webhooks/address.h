/* Which addresses a webhook may have. Users name them, so anything else would let users send
 * requests into the operator's network. Allowed are https at public addresses, and http or https at
 * the servers in webhooks.hosts. Pure. */
#ifndef NODES_API_WEBHOOKS_ADDRESS_H
#define NODES_API_WEBHOOKS_ADDRESS_H

#define WEBHOOK_HOST_MAX 272

enum webhook_address {
    WEBHOOK_ADDRESS_PUBLIC, /* names are not resolved: the transfer checks their addresses */
    WEBHOOK_ADDRESS_NAMED,  /* in webhooks.hosts */
    WEBHOOK_ADDRESS_PRIVATE,
    WEBHOOK_ADDRESS_MALFORMED, /* or not encrypted */
};
/* `hosts`: the option. ret_host has the port, unless that is the default. */
enum webhook_address webhook_address_check(const char *hosts, const char *url,
                                           char ret_host[WEBHOOK_HOST_MAX]);

#endif
