#include "nodes/broker/access/session.h"

#include <string.h>

#include "nodes/broker/topics/settings.h"

/* --- Weir's own resources --- */

enum ownership { OWN_NOT, OWN_READABLE, OWN_HIDDEN };

static bool has_own_prefix(const char *name)
{
    return strncmp(name, TOPIC_OWN_PREFIX, strlen(TOPIC_OWN_PREFIX)) == 0;
}

static enum ownership ownership_of(enum topic_names names, enum access_resource resource,
                                   const char *name)
{
    static const char *const readable[] = {"chat",      "lifecycle",      "ledger",
                                           "weir.chat", "weir.lifecycle", "weir.ledger"};
    if (resource == ACCESS_PRODUCER) {
        return has_own_prefix(name) ? OWN_HIDDEN : OWN_NOT;
    }
    if (resource != ACCESS_TOPIC || !topic_name_is_own(names, name)) {
        return OWN_NOT;
    }
    for (size_t i = 0; names == NAMES_OF_SITE && i < sizeof(readable) / sizeof(readable[0]); i++) {
        if (strcmp(name, readable[i]) == 0) {
            return OWN_READABLE;
        }
    }
    return OWN_HIDDEN;
}

static bool is_open(enum ownership ownership, enum access_operation operation)
{
    bool reads = operation == ACCESS_READ || operation == ACCESS_DESCRIBE ||
                 operation == ACCESS_DESCRIBE_CONFIGS;
    return ownership == OWN_NOT || (ownership == OWN_READABLE && reads);
}

int access_rule_check_own(enum topic_names names, const struct access_rule *rule, struct error *err)
{
    if (names == NAMES_OF_RECORDS && rule->resource == ACCESS_TOPIC) {
        const char *name = topic_name_of_alias(rule->name);
        return name == NULL ? 0 : error_set(err, WEIR_EINVAL, "rules call this topic %s", name);
    }
    enum ownership ownership = ownership_of(names, rule->resource, rule->name);
    if (rule->deny || ownership == OWN_NOT) {
        return 0;
    }
    if (rule->prefixed) {
        return has_own_prefix(rule->name)
                   ? error_set(err, WEIR_EINVAL,
                               "names that start with " TOPIC_OWN_PREFIX
                               " are Weir's own: a right needs the complete name")
                   : 0;
    }
    if (ownership == OWN_HIDDEN) {
        return error_set(err, WEIR_EINVAL, "%.100s is Weir's own, and needs the cluster secret",
                         rule->name);
    }
    return is_open(ownership, rule->operation)
               ? 0
               : error_set(err, WEIR_EINVAL, "%.100s is Weir's own: users can only read it",
                           rule->name);
}

/* --- Rules --- */

struct question {
    const struct access_table *table;
    const struct access_session *session;
    enum access_operation operation;
    enum access_resource resource;
    const char *name;
    bool needs_exact_name;
    bool allowed, denied;
};

static bool applies(const struct question *q, const struct access_rule *rule)
{
    return access_rule_covers(rule, q->operation) &&
           (strcmp(rule->host, ACCESS_EVERY) == 0 ||
            access_hosts_equal(rule->host, q->session->host));
}

/* The position of the first rule of this user with this pattern. */
static uint32_t find_first(const struct question *q, const char *user, bool prefixed,
                           const char *name)
{
    struct access_rule first = {.resource = q->resource, .prefixed = prefixed};
    memcpy(first.user, user, strlen(user));
    memcpy(first.name, name, strnlen(name, sizeof(first.name) - 1));
    return access_table_position(q->table, &first);
}

/* NULL: the rules of this user for the question's type of resource have ended. */
static const struct access_rule *rule_at(const struct question *q, const char *user, uint32_t at)
{
    const struct access_table *t = q->table;
    const struct access_rule *rule = at < t->n_rules ? &t->rules[t->sorted[at]] : NULL;
    return rule != NULL && rule->resource == q->resource && strcmp(rule->user, user) == 0 ? rule
                                                                                          : NULL;
}

static void weigh(struct question *q, const struct access_rule *rule, bool is_exact)
{
    if (applies(q, rule)) {
        q->denied = q->denied || rule->deny;
        q->allowed = q->allowed || is_exact || !q->needs_exact_name;
    }
}

static void weigh_literal(struct question *q, const char *user, const char *name)
{
    for (uint32_t at = find_first(q, user, false, name);; at++) {
        const struct access_rule *rule = rule_at(q, user, at);
        if (rule == NULL || rule->prefixed || strcmp(rule->name, name) != 0) {
            return;
        }
        weigh(q, rule, strcmp(name, q->name) == 0);
    }
}

/* Searches only for those beginnings of the name that a rule could have. The user's other rules may
 * be thousands. */
static void weigh_prefixed(struct question *q, const char *user)
{
    char prefix[sizeof(q->table->rules->name)];
    size_t len = strnlen(q->name, sizeof(prefix) - 1);
    memcpy(prefix, q->name, len);
    while (len > 0) {
        prefix[len] = '\0';
        uint32_t first = find_first(q, user, true, prefix);
        const struct access_rule *rule = NULL;
        for (uint32_t at = first;
             (rule = rule_at(q, user, at)) != NULL && strcmp(rule->name, prefix) == 0; at++) {
            weigh(q, rule, false);
        }
        /* A shorter beginning that has a rule is also a beginning of the preceding rule. */
        rule = first > 0 ? rule_at(q, user, first - 1) : NULL;
        if (rule == NULL || !rule->prefixed) {
            return;
        }
        size_t common = 0;
        while (common + 1 < len && rule->name[common] == prefix[common]) {
            common++;
        }
        len = common;
    }
}

const struct access_user *access_session_user(const struct access_table *t,
                                              const struct access_session *s)
{
    if (s->kind != ACCESS_USER || t == NULL || s->slot >= t->n_user_slots) {
        return NULL;
    }
    const struct access_user *user = &t->users[s->slot];
    const struct scram_keys *keys = &user->keys[s->hash - 1];
    bool is_same = keys->iterations != 0 && strcmp(user->name, s->user) == 0 &&
                   memcmp(keys->stored_key, s->stored_key, sizeof(s->stored_key)) == 0;
    return is_same ? user : NULL;
}

bool access_session_allows(const struct access_table *t, enum topic_names names,
                           const struct access_session *s, enum access_operation operation,
                           enum access_resource resource, const char *name)
{
    if (s->kind == ACCESS_CLUSTER_SECRET) {
        return true;
    }
    name = resource == ACCESS_CLUSTER ? ACCESS_CLUSTER_NAME : name;
    enum ownership ownership = ownership_of(names, resource, name);
    if (!is_open(ownership, operation)) {
        return false;
    }
    if (resource == ACCESS_TOPIC) {
        name = topic_public_name(name);
    }
    bool is_anonymous = s->kind == ACCESS_ANONYMOUS;
    if (t == NULL || (!is_anonymous && access_session_user(t, s) == NULL)) {
        return is_anonymous;
    }
    struct question q = {.table = t,
                         .session = s,
                         .operation = operation,
                         .resource = resource,
                         .name = name,
                         .needs_exact_name = ownership != OWN_NOT,
                         .allowed = is_anonymous};
    const char *const users[] = {is_anonymous ? ACCESS_NO_LOGIN : s->user, ACCESS_EVERY};
    for (size_t i = 0; i < sizeof(users) / sizeof(users[0]); i++) {
        weigh_literal(&q, users[i], name);
        weigh_literal(&q, users[i], ACCESS_EVERY);
        weigh_prefixed(&q, users[i]);
    }
    return q.allowed && !q.denied;
}
