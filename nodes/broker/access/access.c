#include "nodes/broker/access/access.h"

#include <sys/param.h>

#include "nodes/broker/broker_priv.h"

#define QUOTA_BURST_NS 1000000000U

const struct access_table *access_table_of(const struct broker *b)
{
    return b->cluster_view.cluster.access;
}

bool access_allows(const struct broker *b, const struct access_session *s,
                   enum access_operation operation, enum access_resource resource, const char *name)
{
    return access_session_allows(access_table_of(b), b->topics.names, s, operation, resource, name);
}

uint32_t access_operations(const struct broker *b, const struct access_session *s,
                           enum access_resource resource, const char *name)
{
    uint32_t bits = 0;
    for (enum access_operation op = ACCESS_READ; op <= ACCESS_IDEMPOTENT_WRITE; op++) {
        if (access_resource_has(resource, op) && access_allows(b, s, op, resource, name)) {
            bits |= 1u << op;
        }
    }
    return bits;
}

uint64_t access_version(const struct broker *b)
{
    return access_table_of(b) != NULL ? access_table_of(b)->version : 0;
}

bool access_has_users(const struct broker *b)
{
    const struct access_table *t = access_table_of(b);
    for (uint32_t slot = 0; t != NULL && slot < t->n_user_slots; slot++) {
        if (access_user_has_keys(&t->users[slot])) {
            return true;
        }
    }
    return false;
}

bool access_is_current(const struct broker *b, const struct access_session *s)
{
    return s->kind != ACCESS_USER || access_session_user(access_table_of(b), s) != NULL;
}

uint32_t access_charge(struct broker *b, const struct access_session *s, enum access_quota quota,
                       uint64_t bytes)
{
    const struct access_user *user = access_session_user(access_table_of(b), s);
    if (user == NULL) {
        return 0;
    }
    uint64_t own = user->bytes_per_s[quota];
    uint64_t per_s = own != 0 ? own : access_table_of(b)->default_bytes_per_s[quota];
    uint64_t now_ns = env_now_ns(b->env);
    struct bandwidth *meter = &b->access.meters[s->slot][quota];
    bandwidth_set_rate(meter, per_s, now_ns);
    bandwidth_charge(meter, bytes, now_ns);
    uint64_t wait_ns = token_bucket_debt(&meter->bucket, QUOTA_BURST_NS, now_ns);
    return wait_ns > 0 ? (uint32_t)MIN(wait_ns / 1000000 + 1, INT32_MAX) : 0;
}
