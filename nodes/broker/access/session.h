/* Who a connection is, and what it may do. Both protocols decide with these functions. Any thread;
 * no state. */
#ifndef NODES_BROKER_ACCESS_SESSION_H
#define NODES_BROKER_ACCESS_SESSION_H

#include "nodes/broker/access/table.h"
#include "nodes/broker/topics/names.h"

enum access_kind {
    ACCESS_NOBODY,         /* has not logged in: no rights */
    ACCESS_CLUSTER_SECRET, /* all rights, also on Weir's topics */
    ACCESS_ANONYMOUS,      /* on a port without log-ins: all rights of users that no rule denies */
    ACCESS_USER,
};

struct access_session {
    enum access_kind kind;
    /* Of ACCESS_USER: */
    char user[ACCESS_USER_SIZE];
    char host[ACCESS_HOST_SIZE]; /* also of ACCESS_ANONYMOUS */
    uint32_t slot;
    enum scram_hash hash;
    uint8_t stored_key[SCRAM_KEY_MAX]; /* that it has proven */
};

/* NULL: it is of another kind, or its user was removed or has another password. */
const struct access_user *access_session_user(const struct access_table *t,
                                              const struct access_session *s);
/* A rule that denies beats all that allow. Of Weir's own topics, only the secret opens more than
 * reading the public ones, and a user needs a rule with the exact name. `name` is ignored for
 * ACCESS_CLUSTER. */
bool access_session_allows(const struct access_table *t, enum topic_names names,
                           const struct access_session *s, enum access_operation operation,
                           enum access_resource resource, const char *name);
/* WEIR_EINVAL, with the reason: the rule names a resource of Weir that it can't open. */
int access_rule_check_own(enum topic_names names, const struct access_rule *rule,
                          struct error *err);

#endif
