/* Rights and quotas on one shard, for both protocols. Loop thread.
 *
 *   table.c    users and rules: the fold of `meta`
 *   session.c  the decision
 *   access.c   quotas
 *   login.c    log-ins; password.c has those that send the password
 *   change.c   changes, which plan.c turns into records
 *   native*.c  Weir's own protocol; Kafka's is in kafka/access/ */
#ifndef NODES_BROKER_ACCESS_ACCESS_H
#define NODES_BROKER_ACCESS_ACCESS_H

#include "base/bandwidth.h"
#include "nodes/broker/access/session.h"

#define ACCESS_FINGERPRINT_SIZE 32
#define ACCESS_ENDED            "the user was removed, or has another password"

struct broker;

/* Part of each broker; it starts zeroed. */
struct access {
    struct bandwidth meters[ACCESS_USERS_MAX][ACCESS_QUOTAS];
    uint8_t fingerprints[ACCESS_USERS_MAX][ACCESS_FINGERPRINT_SIZE]; /* password.h */
};

/* NULL: there are no users or rights yet. */
const struct access_table *access_table_of(const struct broker *b);
/* access_session_allows, with the broker's table. */
bool access_allows(const struct broker *b, const struct access_session *s,
                   enum access_operation operation, enum access_resource resource,
                   const char *name);
/* Bit 1 << operation for each one that it may do with the resource. */
uint32_t access_operations(const struct broker *b, const struct access_session *s,
                           enum access_resource resource, const char *name);
/* Changes with the users and their rules. */
uint64_t access_version(const struct broker *b);
/* Whether anybody could log in. */
bool access_has_users(const struct broker *b);
/* False: its user was removed, or has another password. */
bool access_is_current(const struct broker *b, const struct access_session *s);

/* Counts bytes against the user's quota on this shard; 0 only asks. Returns the milliseconds until
 * the user is within it again. The bytes of one second may be used at once. */
uint32_t access_charge(struct broker *b, const struct access_session *s, enum access_quota quota,
                       uint64_t bytes);

#endif
