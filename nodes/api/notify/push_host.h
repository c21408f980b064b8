/* Which push services a node may contact. Users name them, so anything else would let users send
 * requests into the operator's network. Allowed are https on port 443 of public addresses, and the
 * servers in push.hosts. Pure; any thread. */
#ifndef NODES_API_NOTIFY_PUSH_HOST_H
#define NODES_API_NOTIFY_PUSH_HOST_H

#include <stdbool.h>
#include <stdint.h>

#define PUSH_URL_MAX    1024
#define PUSH_ORIGIN_MAX 280

struct push_url {
    char origin[PUSH_ORIGIN_MAX]; /* https://host, with a port other than 443 */
    bool named;                   /* in push.hosts: its address is not checked */
};
/* `hosts`: the option push.hosts. NULL: the URL may be used; else what is wrong with it. Names are
 * not resolved: the transfer checks their addresses. */
const char *push_url_problem(const char *hosts, const char *url, struct push_url *ret_url);

#endif
