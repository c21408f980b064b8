/* A TCP proxy in front of one broker that drops replies or connections on request. */
#ifndef TESTS_UNIT_CLIENTS_LOG_PROXY_H
#define TESTS_UNIT_CLIENTS_LOG_PROXY_H

#include "base/env.h"

struct proxy {
    struct env *env;
    struct env_listener *listener;
    uint16_t port, to;
    struct list pairs;
    /* For all connections. swallow: drops replies. cut_after: cuts the connections after so many
     * more bytes of requests (0: never). */
    bool swallow;
    uint64_t cut_after;
    unsigned n_cut;
    bool shut; /* cuts new connections at once */
};

void proxy_open(struct proxy *p, struct env *env, uint16_t to);
void proxy_cut(struct proxy *p);
void proxy_close(struct proxy *p);

#endif
