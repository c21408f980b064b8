/* Logs and counts failed attempts to authenticate, and delays their answers.
 *
 * The more often an address has failed lately on a port, the longer the delay. Valid credentials
 * are never delayed. So one wrong password behind a proxy or in a household does not lock out the
 * others. One loop thread. */
#ifndef BASE_AUTH_GUARD_H
#define BASE_AUTH_GUARD_H

#include "base/env.h"

#define AUTH_SLOTS        1024
#define AUTH_FREE         3       /* failures of an address without a delay */
#define AUTH_DELAY_MIN_US 125000u /* delay of the next one; doubles each time */
#define AUTH_DELAY_MAX_US 2000000u
#define AUTH_FORGET_NS    60000000000ull /* after this long without a failure the count restarts */

struct auth_guard {
    struct env *env;
    uint64_t seed;
    struct auth_slot {
        uint64_t key, last_ns;
        uint32_t n;
    } slots[AUTH_SLOTS];
    uint64_t second; /* second of the clock in which n_lines were logged */
    uint32_t n_lines, n_unlogged;
};

void auth_guard_init(struct auth_guard *g, struct env *env);
/* Counts a failure on `port` ("http") of `peer`, which comes from env_stream_peer. Returns the
 * delay for the answer, microseconds. `g` NULL: 0. */
uint64_t auth_failed(struct auth_guard *g, const char *port, const char *peer, const char *reason);
/* The same, but it counts for the address `counted`; the log names `peer`. */
uint64_t auth_failed_as(struct auth_guard *g, const char *port, const char *counted,
                        const char *peer, const char *reason);

#endif
