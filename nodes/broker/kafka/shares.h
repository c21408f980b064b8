/* Divides the memory of one Kafka port between its clients. Pure.
 *
 * A share holds the requests and unsent replies of one user, or of one address whose connections
 * have no user. Requests wait while their share or the port is full. Replies can't wait, so a share
 * may exceed its limit. That excess does not count against the other shares. */
#ifndef NODES_BROKER_KAFKA_SHARES_H
#define NODES_BROKER_KAFKA_SHARES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/list.h"

#define KAFKA_SHARE_MAX  ((size_t)96 << 20)
#define KAFKA_MEMORY_MAX ((size_t)256 << 20)
/* Above these totals, connections are closed: first those of shares over their limit, then any. */
#define KAFKA_EXCESS_BYTES   ((size_t)384 << 20)
#define KAFKA_OVERLOAD_BYTES ((size_t)512 << 20)
/* A limit counts as contended for this long after a request has waited for it. */
#define KAFKA_CONTENDED_NS 1000000000u

struct kafka_owner {
    bool is_user;
    uint64_t key; /* the user's slot, or address_key */
};

struct kafka_share {
    struct list link;
    struct kafka_owner owner;
    unsigned n_conns;
    size_t bytes;
    uint64_t contended_until_ns;
};

struct kafka_shares {
    struct list all; /* struct kafka_share.link */
    size_t bytes;
    size_t claimed_bytes; /* the same without the excess of each share */
    uint64_t contended_until_ns;
};

void kafka_shares_init(struct kafka_shares *all);
/* Adds a connection to the owner's share. NULL: out of memory. */
struct kafka_share *kafka_share_join(struct kafka_shares *all, struct kafka_owner owner);
/* The connection must count no bytes. The last one frees the share. */
void kafka_share_leave(struct kafka_share *share);
/* Something that had `before` bytes now has `after`. */
void kafka_share_count(struct kafka_shares *all, struct kafka_share *share, size_t before,
                       size_t after);
/* False: a request of this size has to wait. Ask again within KAFKA_CONTENDED_NS. */
bool kafka_share_admits(struct kafka_shares *all, struct kafka_share *share, size_t size,
                        uint64_t now_ns);
/* A request waits for memory that this share's connections could free. */
bool kafka_share_is_contended(const struct kafka_shares *all, const struct kafka_share *share,
                              uint64_t now_ns);
/* Its replies should be small. */
bool kafka_share_is_short(const struct kafka_shares *all, const struct kafka_share *share);
/* Its connections that hold much memory must be closed. */
bool kafka_share_is_overloaded(const struct kafka_shares *all, const struct kafka_share *share);

#endif
