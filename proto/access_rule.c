#include "proto/access_rule.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "proto/messages.h"

/* An IPv4 address becomes ::ffff:a.b.c.d, as a socket for both families reports it. */
static bool host_parse(const char *text, struct in6_addr *ret_address)
{
    *ret_address = (struct in6_addr){.s6_addr = {[10] = 0xff, [11] = 0xff}};
    return inet_pton(AF_INET, text, &ret_address->s6_addr[12]) == 1 ||
           inet_pton(AF_INET6, text, ret_address) == 1;
}

bool access_hosts_equal(const char *a, const char *b)
{
    struct in6_addr x, y;
    return host_parse(a, &x) && host_parse(b, &y) &&
           memcmp(x.s6_addr, y.s6_addr, sizeof(x.s6_addr)) == 0;
}

int access_user_name_check(const char *name, struct error *err)
{
    size_t n = 0;
    while (name[n] > ' ' && name[n] <= '~' && strchr("\"'\\", name[n]) == NULL) {
        n++;
    }
    if (n == 0 || n >= ACCESS_USER_SIZE || name[n] != '\0') {
        return error_set(err, WEIR_EINVAL,
                         "a user's name has 1 to %d ASCII characters, without spaces, quotes and "
                         "backslashes",
                         ACCESS_USER_SIZE - 1);
    }
    return 0;
}

const char *access_operation_name(enum access_operation operation)
{
    static const char *const names[] = {
        [ACCESS_ALL] = "all",
        [ACCESS_READ] = "read",
        [ACCESS_WRITE] = "write",
        [ACCESS_CREATE] = "create",
        [ACCESS_DELETE] = "delete",
        [ACCESS_ALTER] = "alter",
        [ACCESS_DESCRIBE] = "describe",
        [ACCESS_CLUSTER_ACTION] = "cluster-action",
        [ACCESS_DESCRIBE_CONFIGS] = "describe-configs",
        [ACCESS_ALTER_CONFIGS] = "alter-configs",
        [ACCESS_IDEMPOTENT_WRITE] = "idempotent-write",
    };
    return names[operation];
}

const char *access_resource_name(enum access_resource resource)
{
    static const char *const names[] = {[ACCESS_TOPIC] = "topic",
                                        [ACCESS_GROUP] = "group",
                                        [ACCESS_CLUSTER] = "cluster",
                                        [ACCESS_PRODUCER] = "producer"};
    return names[resource];
}

bool access_resource_has(enum access_resource resource, enum access_operation operation)
{
    switch (operation) {
    case ACCESS_ALL:
    case ACCESS_DESCRIBE:
        return true;
    case ACCESS_READ:
    case ACCESS_DELETE:
        return resource == ACCESS_TOPIC || resource == ACCESS_GROUP;
    case ACCESS_WRITE:
        return resource == ACCESS_TOPIC || resource == ACCESS_PRODUCER;
    case ACCESS_CREATE:
    case ACCESS_ALTER:
        return resource == ACCESS_TOPIC || resource == ACCESS_CLUSTER;
    case ACCESS_DESCRIBE_CONFIGS:
    case ACCESS_ALTER_CONFIGS:
        return resource == ACCESS_TOPIC || resource == ACCESS_CLUSTER || resource == ACCESS_GROUP;
    case ACCESS_CLUSTER_ACTION:
    case ACCESS_IDEMPOTENT_WRITE:
        return resource == ACCESS_CLUSTER;
    }
    return false;
}

static bool is_resource_name(const char *name)
{
    size_t n = 0;
    while ((unsigned char)name[n] >= ' ' && name[n] != 0x7f) {
        n++;
    }
    return n > 0 && n < ACCESS_NAME_SIZE && name[n] == '\0';
}

static int check_rule(const Weir__AccessRule *m, struct error *err)
{
    struct in6_addr address;
    if (m->resource < ACCESS_TOPIC || m->resource > ACCESS_PRODUCER) {
        return error_set(err, WEIR_EINVAL,
                         "a right is for a topic, a group, the cluster or a transactional id");
    }
    if (m->operation < ACCESS_ALL || m->operation > ACCESS_IDEMPOTENT_WRITE) {
        return error_set(err, WEIR_EINVAL, "operation %u can't be allowed or denied", m->operation);
    }
    if (!is_resource_name(m->name)) {
        return error_set(err, WEIR_EINVAL,
                         "a resource's name has 1 to %d bytes, without control characters",
                         ACCESS_NAME_SIZE - 1);
    }
    if (m->resource == ACCESS_CLUSTER && strcmp(m->name, ACCESS_CLUSTER_NAME) != 0) {
        return error_set(err, WEIR_EINVAL, "the cluster's name is " ACCESS_CLUSTER_NAME);
    }
    if (strcmp(m->host, ACCESS_EVERY) != 0 &&
        (strlen(m->host) >= ACCESS_HOST_SIZE || !host_parse(m->host, &address))) {
        return error_set(err, WEIR_EINVAL, "a host is a numeric address, or * for all");
    }
    return access_user_name_check(m->user, err);
}

int access_rule_from_message(const Weir__AccessRule *m, struct access_rule *ret_rule,
                             struct error *err)
{
    int rv = check_rule(m, err);
    if (rv != 0) {
        return rv;
    }
    *ret_rule = (struct access_rule){.resource = (enum access_resource)m->resource,
                                     .operation = (enum access_operation)m->operation,
                                     .prefixed = m->prefixed != 0,
                                     .deny = m->deny != 0};
    (void)snprintf(ret_rule->user, sizeof(ret_rule->user), "%s", m->user);
    (void)snprintf(ret_rule->name, sizeof(ret_rule->name), "%s", m->name);
    (void)snprintf(ret_rule->host, sizeof(ret_rule->host), "%s", m->host);
    return 0;
}

void access_rule_to_message(const struct access_rule *rule, Weir__AccessRule *ret_message)
{
    weir__access_rule__init(ret_message);
    ret_message->user = message_text(rule->user);
    ret_message->host = message_text(rule->host);
    ret_message->resource = rule->resource;
    ret_message->name = message_text(rule->name);
    ret_message->prefixed = rule->prefixed;
    ret_message->operation = rule->operation;
    ret_message->deny = rule->deny;
}

static ProtobufCBinaryData borrow(const uint8_t *data, size_t len)
{
    return (ProtobufCBinaryData){.len = len, .data = (uint8_t *)message_text((const char *)data)};
}

void access_keys_to_message(enum scram_hash hash, const struct scram_keys *keys,
                            Weir__AccessKeys *ret_message)
{
    weir__access_keys__init(ret_message);
    ret_message->hash = hash;
    ret_message->iterations = keys->iterations;
    ret_message->salt = borrow(keys->salt, keys->salt_len);
    ret_message->stored_key = borrow(keys->stored_key, scram_key_size(hash));
    ret_message->server_key = borrow(keys->server_key, scram_key_size(hash));
}

int access_rule_compare(const struct access_rule *a, const struct access_rule *b)
{
    int order = strcmp(a->user, b->user);
    order = order != 0 ? order : (int)a->resource - (int)b->resource;
    order = order != 0 ? order : a->prefixed - b->prefixed;
    order = order != 0 ? order : strcmp(a->name, b->name);
    order = order != 0 ? order : (int)a->operation - (int)b->operation;
    order = order != 0 ? order : a->deny - b->deny;
    return order != 0 ? order : strcmp(a->host, b->host);
}

bool access_rule_names(const struct access_rule *rule, const char *name)
{
    if (rule->prefixed) {
        return strncmp(name, rule->name, strlen(rule->name)) == 0;
    }
    return strcmp(rule->name, name) == 0 || strcmp(rule->name, ACCESS_EVERY) == 0;
}

bool access_rule_covers(const struct access_rule *rule, enum access_operation operation)
{
    enum access_operation has = rule->operation;
    if (has == operation || has == ACCESS_ALL) {
        return true;
    }
    if (rule->deny) {
        return false;
    }
    if (operation == ACCESS_DESCRIBE) {
        return has == ACCESS_READ || has == ACCESS_WRITE || has == ACCESS_DELETE ||
               has == ACCESS_ALTER;
    }
    return operation == ACCESS_DESCRIBE_CONFIGS && has == ACCESS_ALTER_CONFIGS;
}

static bool selects_text(const char *wanted, const char *text)
{
    return wanted[0] == '\0' || strcmp(wanted, text) == 0;
}

static bool selects_number(uint32_t wanted, uint32_t number)
{
    return wanted == ACCESS_ANY || wanted == number;
}

static bool selects_name(const Weir__AccessFilter *filter, const struct access_rule *rule)
{
    if (filter->pattern == ACCESS_MATCH) {
        return filter->name[0] == '\0' || access_rule_names(rule, filter->name);
    }
    return selects_number(filter->pattern, rule->prefixed ? ACCESS_PREFIXED : ACCESS_LITERAL) &&
           selects_text(filter->name, rule->name);
}

bool access_filter_selects(const Weir__AccessFilter *filter, const struct access_rule *rule)
{
    return selects_text(filter->user, rule->user) &&
           selects_number(filter->resource, rule->resource) && selects_name(filter, rule) &&
           selects_number(filter->operation, rule->operation) &&
           selects_number(filter->permission, rule->deny ? ACCESS_DENY : ACCESS_ALLOW) &&
           (selects_text(filter->host, rule->host) || access_hosts_equal(filter->host, rule->host));
}
