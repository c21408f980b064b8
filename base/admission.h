/* Admission: chooses the connections that a port closes when there are too many.
 *
 * A port enters each unauthenticated connection here, and removes it when it is closed or has
 * authenticated. A new connection is accepted as long as an idle one can be closed for it:
 *
 *   its address has per_address_max connections   the oldest idle one of that address goes
 *   the port is full, or descriptors are scarce   one of the address with the most idle ones goes
 *
 * An address is an IPv4 address or an IPv6 /64, because one customer has a whole /64. Loopback
 * addresses (a reverse proxy) and those of cluster members have no limit of their own. One loop
 * thread. */
#ifndef BASE_ADMISSION_H
#define BASE_ADMISSION_H

#include "base/env.h"
#include "base/list.h"
#include "base/logging.h"
#include "base/map.h"

#define ADMISSION_LEVELS  32
#define ADMISSION_MEMBERS 64

struct admission_address;
struct admission_entry;
/* Closes the connection and calls admission_leave before it returns. */
typedef void (*admission_evict_cb)(struct admission_entry *entry);

/* Embedded in the connection. Zeroed: not entered. */
struct admission_entry {
    struct admission_address *address; /* NULL: not entered */
    struct list idle;                  /* in the address, the oldest first */
    admission_evict_cb evict;
};

struct admission_options {
    const char *port;         /* "rtmp", for log and metrics; static */
    uint32_t max;             /* entries; 0: no limit */
    uint32_t per_address_max; /* 0: no limit */
    uint32_t descriptors_max; /* base/descriptors.h; 0: no limit */
    /* For ports where idle connections are in use. One is closed only if its address has more than
     * half of all, and only for an address with clearly fewer. None is closed at per_address_max,
     * and none of a proxy on this machine. */
    bool fair_only;
};

struct admission {
    struct env *env;
    struct admission_options options;
    uint64_t seed;
    uint32_t n;
    struct map addresses;
    struct list levels[ADMISSION_LEVELS]; /* addresses, by the logarithm of their idle entries */
    uint64_t members[ADMISSION_MEMBERS];  /* keys */
    uint32_t n_members;
    struct metric *evicted, *refused;
    struct log_throttle complaints;
};

/* Needs no clean-up after the last entry has left. */
void admission_init(struct admission *a, struct env *env, const struct admission_options *options);
/* Lists the counters of a port that opens later. */
void admission_add_metrics(const char *port);
/* `peer` comes from env_stream_peer; `descriptor` 0: unknown. False: no space or no memory; the
 * entry is unchanged. */
bool admission_enter(struct admission *a, struct admission_entry *entry, const char *peer,
                     uint32_t descriptor, admission_evict_cb evict);
/* True when a new connection would be accepted. */
bool admission_has_room(struct admission *a, const char *peer, uint32_t descriptor);
/* A busy connection is never closed for another one. New entries are idle; an entry that becomes
 * idle again counts as new. */
void admission_set_busy(struct admission *a, struct admission_entry *entry, bool busy);
/* No effect on an entry that is not entered. */
void admission_leave(struct admission *a, struct admission_entry *entry);
/* Removes the limit of an address after a connection has proven that it belongs to the cluster. */
void admission_trust(struct admission *a, const char *peer);
/* The same for the address of an entry, which may have left. Any number of addresses stay exempt
 * while they have entries. */
void admission_exempt(struct admission *a, struct admission_entry *entry);
/* Undoes both for all addresses. */
void admission_forget_trust(struct admission *a);
/* Closes the next idle connection; false: there is none. */
bool admission_evict(struct admission *a);

/* The key of the address in "1.2.3.4:5" or "[2001:db8::1]:5". */
uint64_t address_key(const char *peer, bool *ret_loopback);

#endif
