/* The users of the log, their rules, and the settings of groups: the fold of the records
 * "access/..." of `meta` (proto/access.proto).
 *
 * A record fills or frees a numbered slot. So the keys are limited without tombstones, which
 * compaction could delete before a stopped node has seen them.
 *
 * Shards share one table. A fold copies it first if it is shared. NULL is the empty table. */
#ifndef NODES_BROKER_ACCESS_TABLE_H
#define NODES_BROKER_ACCESS_TABLE_H

#include "nodes/broker/access/groups.h"
#include "nodes/broker/cluster/cluster.h"
#include "proto/access_rule.h"
#include "proto/scram.h"

#define ACCESS_USERS_MAX  1024
#define ACCESS_RULES_MAX  8192
#define ACCESS_DECOY_SIZE 32
#define ACCESS_KEY_PREFIX "access/"

enum access_quota { ACCESS_PRODUCED, ACCESS_FETCHED, ACCESS_QUOTAS };

struct access_user {
    char name[ACCESS_USER_SIZE];          /* "": the slot is free */
    struct scram_keys keys[SCRAM_HASHES]; /* by hash, less one */
    uint64_t bytes_per_s[ACCESS_QUOTAS];  /* 0: none of its own */
};

struct access_table {
    _Atomic unsigned n_owners;
    uint64_t version; /* counts its records */
    struct access_user *users;
    uint32_t n_user_slots;
    struct access_rule *rules; /* user "": the slot is free */
    uint32_t n_rule_slots;
    uint16_t sorted[ACCESS_RULES_MAX]; /* slots in use, by access_rule_compare */
    uint32_t n_rules;
    uint64_t default_bytes_per_s[ACCESS_QUOTAS]; /* those of the user ACCESS_EVERY */
    struct access_groups groups;
    bool has_decoy;
    uint8_t decoy[ACCESS_DECOY_SIZE];
};

/* One more owner, on any thread. Returns `t`. */
struct access_table *access_table_share(struct access_table *t);
void access_table_release(struct access_table *t);

bool access_is_key(const void *key, size_t len);
/* False: the record is invalid, or there is no memory; nothing has changed. */
bool access_table_fold(struct access_table **table, const char *key, const uint8_t *value,
                       size_t len);

/* NULL: none. */
const struct access_user *access_table_user(const struct access_table *t, const char *name);
/* The first position in `sorted` whose rule is not before `rule`. */
uint32_t access_table_position(const struct access_table *t, const struct access_rule *rule);
bool access_user_has_keys(const struct access_user *user);
/* WEIR_EINVAL, with a text for the administrator. Puts them into `keys`, by their hash. */
int access_keys_from_message(const Weir__AccessKeys *m, struct scram_keys keys[SCRAM_HASHES],
                             struct error *err);

/* A user as a message, which borrows from it. */
struct access_user_message {
    Weir__AccessUser user;
    Weir__AccessKeys keys[SCRAM_HASHES], *list[SCRAM_HASHES];
};
void access_user_to_message(const struct access_user *user, struct access_user_message *ret);
/* The same without salts and keys. */
void access_user_to_public_message(const struct access_user *user, struct access_user_message *ret);

/* These replace the contents of `r`. NULL frees the slot. */
void access_put_user(struct cluster_record *r, uint32_t slot, const struct access_user *user);
void access_put_rule(struct cluster_record *r, uint32_t slot, const struct access_rule *rule);
void access_put_group(struct cluster_record *r, uint32_t slot, const struct access_group *group);
void access_put_decoy(struct cluster_record *r, const uint8_t key[ACCESS_DECOY_SIZE]);
/* Fills `r` with each record of the table in turn, and calls `put`. Ends at the first failure, and
 * returns it. */
int access_table_each_record(const struct access_table *t, struct cluster_record *r,
                             int (*put)(void *data, const struct cluster_record *r), void *data);

#endif
