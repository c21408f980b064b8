/* The site under test: a node that `weir init` has configured, two relays, and the users, channels
 * and video that the scripts in data/ create. */
#ifndef TESTS_FUZZ_NODE_SITE_H
#define TESTS_FUZZ_NODE_SITE_H

#include "base/env.h"

#define SITE_KINDS 3

/* The number of the configuration with this name. An unknown name ends the fuzzer. */
unsigned site_kind_named(const char *name);
void site_start(unsigned kind);
/* Removes its files. Memory that it has leaked is a finding. */
void site_stop(void);
/* Later connections come from a new address, which has no failures and a full budget. */
void site_next_visitor(void);

enum site_service { SITE_HTTP, SITE_IRC, SITE_KAFKA, SITE_LOG, SITE_LOG_AS_NODE, SITE_RTMP };

struct site_port {
    struct env *sockets;
    const char *host;
    uint16_t number;
    const char *origin;
    const char *forwarded_for; /* not NULL: the client acts as the trusted proxy */
    bool has_false_parent;     /* so its answers may be anything */
};
/* Where a step with this member `at` connects. Also sets the client's address for that. */
struct site_port site_port(enum site_service service, const char *at);

#endif
