/* DescribeClientQuotas and AlterClientQuotas. Quotas belong to users. Kafka's default user is
 * ACCESS_EVERY. */
#include <string.h>

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/access/submit.h"
#include "nodes/broker/kafka/handlers.h"

#define USER_TYPE      "user"
#define COMPONENTS_MAX 3 /* user, client-id and ip */

enum match_type { MATCH_NAME, MATCH_DEFAULT, MATCH_ANY };

static const char *const quota_keys[ACCESS_QUOTAS] = {
    [ACCESS_PRODUCED] = "producer_byte_rate",
    [ACCESS_FETCHED] = "consumer_byte_rate",
};

/* --- DescribeClientQuotas --- */

static bool matches(const struct kafka_describe_client_quotas_request_component *c,
                    const char *user)
{
    if (strcmp(c->entity_type, USER_TYPE) != 0) {
        return false;
    }
    if (c->match_type == MATCH_NAME) {
        return c->match != NULL && strcmp(c->match, user) == 0;
    }
    return c->match_type == MATCH_ANY ||
           (c->match_type == MATCH_DEFAULT && strcmp(user, ACCESS_EVERY) == 0);
}

static bool is_selected(const struct kafka_describe_client_quotas_request *body,
                        const struct access_user *user)
{
    for (size_t i = 0; i < body->n_components; i++) {
        if (!matches(&body->components[i], user->name)) {
            return false;
        }
    }
    bool has_quota =
        user->bytes_per_s[ACCESS_PRODUCED] != 0 || user->bytes_per_s[ACCESS_FETCHED] != 0;
    return has_quota && (body->n_components > 0 || !body->strict);
}

static void put_entry(struct kafka_request *r, const struct access_user *user,
                      struct kafka_describe_client_quotas_response_entry *entry)
{
    if (!KAFKA_ALLOC(&r->arena, entry, entity, 1) ||
        !KAFKA_ALLOC(&r->arena, entry, values, ACCESS_QUOTAS)) {
        return;
    }
    entry->entity->entity_type = USER_TYPE;
    entry->entity->entity_name = strcmp(user->name, ACCESS_EVERY) != 0 ? user->name : NULL;
    entry->n_values = 0;
    for (unsigned quota = 0; quota < ACCESS_QUOTAS; quota++) {
        if (user->bytes_per_s[quota] != 0) {
            entry->values[entry->n_values].key = quota_keys[quota];
            entry->values[entry->n_values++].value = (double)user->bytes_per_s[quota];
        }
    }
}

void kafka_handle_describe_client_quotas(struct kafka_request *r)
{
    const struct kafka_describe_client_quotas_request *body = r->body;
    struct kafka_describe_client_quotas_response *response = r->response;
    const struct access_table *t = r->broker->cluster_view.cluster.access;
    uint32_t n_slots = t != NULL ? t->n_user_slots : 0;
    struct kafka_access_outcome outcome =
        kafka_access_admit(r, ACCESS_DESCRIBE_CONFIGS, body->n_components, COMPONENTS_MAX);
    response->error_code = outcome.code;
    response->error_message = outcome.text;
    if (outcome.code == KAFKA_NONE && KAFKA_ALLOC(&r->arena, response, entries, n_slots)) {
        response->n_entries = 0;
        for (uint32_t slot = 0; slot < n_slots; slot++) {
            if (is_selected(body, &t->users[slot])) {
                put_entry(r, &t->users[slot], &response->entries[response->n_entries++]);
            }
        }
    }
    kafka_reply(r);
}

/* --- AlterClientQuotas --- */

static int take_operation(const struct kafka_alter_client_quotas_request_op *op,
                          Weir__AccessUserChange *to, struct error *err)
{
    bool is_rate = op->value >= 1 && op->value <= ACCESS_QUOTA_MAX; /* not for a NaN */
    if (!op->remove && !is_rate) {
        return error_set(err, WEIR_EINVAL, "a quota is 1 to %.0f bytes per second",
                         ACCESS_QUOTA_MAX);
    }
    uint64_t bytes_per_s = op->remove ? 0 : (uint64_t)op->value;
    if (strcmp(op->key, quota_keys[ACCESS_PRODUCED]) == 0) {
        to->sets_produced = true;
        to->produced_bytes_per_s = bytes_per_s;
    } else if (strcmp(op->key, quota_keys[ACCESS_FETCHED]) == 0) {
        to->sets_fetched = true;
        to->fetched_bytes_per_s = bytes_per_s;
    } else {
        return error_set(err, WEIR_EINVAL, "the quotas are %s and %s", quota_keys[ACCESS_PRODUCED],
                         quota_keys[ACCESS_FETCHED]);
    }
    return 0;
}

static int take_entry(const struct kafka_alter_client_quotas_request_entry *from,
                      Weir__AccessUserChange *to, struct error *err)
{
    weir__access_user_change__init(to);
    if (from->n_entity != 1 || strcmp(from->entity->entity_type, USER_TYPE) != 0) {
        return error_set(err, WEIR_EINVAL, "only users have quotas, not client ids or addresses");
    }
    const char *name = from->entity->entity_name;
    to->name = message_text(name != NULL ? name : ACCESS_EVERY);
    int rv = access_user_name_check(to->name, err);
    for (size_t i = 0; rv == 0 && i < from->n_ops; i++) {
        rv = take_operation(&from->ops[i], to, err);
    }
    return rv;
}

static void repeat_entity(struct kafka_request *r,
                          const struct kafka_alter_client_quotas_request_entry *from,
                          struct kafka_alter_client_quotas_response_entry *to)
{
    (void)KAFKA_ALLOC(&r->arena, to, entity, from->n_entity);
    for (size_t i = 0; i < to->n_entity; i++) {
        to->entity[i].entity_type = from->entity[i].entity_type;
        to->entity[i].entity_name = from->entity[i].entity_name;
    }
}

static void finish_entries(struct kafka_request *r, struct kafka_access_part *part)
{
    const struct kafka_alter_client_quotas_request *body = r->body;
    struct kafka_alter_client_quotas_response *response = r->response;
    for (size_t i = part->from; i < part->to; i++) {
        struct kafka_alter_client_quotas_response_entry *entry = &response->entries[i];
        repeat_entity(r, &body->entries[i], entry);
        if (entry->error_code == KAFKA_NONE) {
            entry->error_code = part->outcome.code;
            entry->error_message = part->outcome.text;
        }
    }
}

static void build_entries(struct kafka_request *r, struct kafka_access_part *part)
{
    const struct kafka_alter_client_quotas_request *body = r->body;
    struct kafka_alter_client_quotas_response *response = r->response;
    Weir__AccessChange *m = &part->change;
    size_t n = part->to - part->from;
    Weir__AccessUserChange *users = kafka_arena_alloc(&r->arena, n, sizeof(*users));
    m->users = (Weir__AccessUserChange **)kafka_arena_alloc(&r->arena, n, sizeof(void *));
    for (size_t i = part->from; i < part->to && !r->arena.failed; i++) {
        struct error err = {0};
        if (take_entry(&body->entries[i], &users[i - part->from], &err) != 0) {
            response->entries[i].error_code = KAFKA_INVALID_REQUEST;
            response->entries[i].error_message = kafka_arena_strdup(&r->arena, err.text);
        } else if (!body->validate_only) {
            m->users[m->n_users++] = &users[i - part->from];
        }
    }
}

void kafka_handle_alter_client_quotas(struct kafka_request *r)
{
    const struct kafka_alter_client_quotas_request *body = r->body;
    struct kafka_alter_client_quotas_response *response = r->response;
    const struct kafka_access_plan plan = {
        .n_items = body->n_entries,
        .part_size = KAFKA_ACCESS_PART_SIZE,
        .refusal = kafka_access_admit(r, ACCESS_ALTER_CONFIGS, body->n_entries, ACCESS_USERS_MAX),
        .build = build_entries,
        .finish = finish_entries,
    };
    (void)KAFKA_ALLOC(&r->arena, response, entries, plan.n_items);
    kafka_access_submit(r, plan);
}
