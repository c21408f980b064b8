/* A rule allows or denies a user one operation on resources. The model and all numbers are those of
 * Kafka's ACLs; the numbers are stored. Any thread; no state. */
#ifndef PROTO_ACCESS_RULE_H
#define PROTO_ACCESS_RULE_H

#include <stdbool.h>

#include "base/error.h"
#include "proto/access.pb-c.h"
#include "proto/scram.h"

#define ACCESS_USER_SIZE    128
#define ACCESS_NAME_SIZE    256
#define ACCESS_HOST_SIZE    46
#define ACCESS_EVERY        "*"         /* as a user, a host, or a name that is no prefix */
#define ACCESS_NO_LOGIN     "ANONYMOUS" /* as a user: the clients without a log-in */
#define ACCESS_CLUSTER_NAME "kafka-cluster"
#define ACCESS_ANY          1    /* in each number of a filter */
#define ACCESS_QUOTA_MAX    1e15 /* bytes per second */

enum access_resource {
    ACCESS_TOPIC = 2,
    ACCESS_GROUP = 3,
    ACCESS_CLUSTER = 4,
    ACCESS_PRODUCER = 5, /* a named producer; Kafka's transactional id */
};

enum access_operation {
    ACCESS_ALL = 2, /* only in rules */
    ACCESS_READ = 3,
    ACCESS_WRITE = 4,
    ACCESS_CREATE = 5,
    ACCESS_DELETE = 6,
    ACCESS_ALTER = 7,
    ACCESS_DESCRIBE = 8,
    ACCESS_CLUSTER_ACTION = 9,
    ACCESS_DESCRIBE_CONFIGS = 10,
    ACCESS_ALTER_CONFIGS = 11,
    ACCESS_IDEMPOTENT_WRITE = 12,
};

enum access_pattern {
    ACCESS_MATCH = 2, /* only in filters: the rules that apply to a name */
    ACCESS_LITERAL = 3,
    ACCESS_PREFIXED = 4,
};

enum access_permission { ACCESS_DENY = 2, ACCESS_ALLOW = 3 };

struct access_rule {
    char user[ACCESS_USER_SIZE];
    char name[ACCESS_NAME_SIZE];
    char host[ACCESS_HOST_SIZE];
    enum access_resource resource;
    enum access_operation operation;
    bool prefixed, deny;
};

/* 1 to 127 visible ASCII characters, no quotes or backslashes; or ACCESS_EVERY. WEIR_EINVAL. */
int access_user_name_check(const char *name, struct error *err);
/* "read", "topic": the words of `weir access`. */
const char *access_operation_name(enum access_operation operation);
const char *access_resource_name(enum access_resource resource);
/* Whether the operation means anything for that type of resource. */
bool access_resource_has(enum access_resource resource, enum access_operation operation);
/* WEIR_EINVAL, with a text for the administrator. */
int access_rule_from_message(const Weir__AccessRule *m, struct access_rule *ret_rule,
                             struct error *err);
/* The message borrows the rule's texts. */
void access_rule_to_message(const struct access_rule *rule, Weir__AccessRule *ret_message);
/* The message borrows the keys. */
void access_keys_to_message(enum scram_hash hash, const struct scram_keys *keys,
                            Weir__AccessKeys *ret_message);
/* Orders by user, resource, pattern and name first. */
int access_rule_compare(const struct access_rule *a, const struct access_rule *b);
bool access_rule_names(const struct access_rule *rule, const char *name);
/* Whether it speaks of this operation, itself or by implication. */
bool access_rule_covers(const struct access_rule *rule, enum access_operation operation);
bool access_filter_selects(const Weir__AccessFilter *filter, const struct access_rule *rule);
/* Both are numeric addresses, and the same one. */
bool access_hosts_equal(const char *a, const char *b);

#endif
