/* Hosts with sockets and a firewall, in virtual time. Host N has the address 10.0.0.N. A dropped
 * packet is repeated at each step. */
#ifndef TESTS_UNIT_NODES_DETOUR_NETWORK_H
#define TESTS_UNIT_NODES_DETOUR_NETWORK_H

#include "../ingest/virtual_env.h"

#define NETWORK_HOSTS        3
#define NETWORK_WINDOW_BYTES 65536

/* For the packets from one host to another. RULE_DROP_INCOMING is for those to its listeners. */
struct rule {
    enum { RULE_PASS, RULE_DROP, RULE_DROP_LARGE, RULE_DROP_INCOMING, RULE_REJECT } action;
    uint16_t port;      /* of the server; 0: all */
    unsigned period_ms; /* not 0: packets pass only once in this time */
    bool spares_data;   /* the rule affects only the opening of connections */
};

extern struct network {
    struct virtual_env clock;
    struct env hosts[NETWORK_HOSTS + 1];
    struct rule rules[NETWORK_HOSTS + 1][NETWORK_HOSTS + 1];
    unsigned n_connects;
    bool is_allocating; /* for itself, which must not fail */
} network;

void network_open(void);
void network_run(unsigned ms);
/* Fails if a stream or a timer is left. */
void network_close(void);

#endif
