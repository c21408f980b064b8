#include "nodes/broker/kafka/groups/lookup.h"

#include "nodes/broker/kafka/brokers.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/kafka/transactions/errors.h"
#include "nodes/broker/topics/leaders.h"

enum { KEY_GROUP, KEY_TRANSACTION };

/* --- The partition of a request --- */

static bool is_upgraded(const struct kafka_request *r)
{
    return cluster_has_open_log(&r->broker->cluster_view.cluster);
}

int16_t kafka_group_part(const struct kafka_request *r, const char *group,
                         enum access_operation operation, struct groups_part **ret_part)
{
    if (!kafka_allows(r, operation, ACCESS_GROUP, group)) {
        return KAFKA_GROUP_AUTHORIZATION_FAILED;
    }
    if (!group_name_valid(group)) {
        return KAFKA_INVALID_GROUP_ID;
    }
    if (!is_upgraded(r)) {
        return KAFKA_COORDINATOR_NOT_AVAILABLE;
    }
    return kafka_ready_part(r, group, ret_part);
}

int16_t kafka_ready_part(const struct kafka_request *r, const char *key,
                         struct groups_part **ret_part)
{
    struct groups_part *part = part_of(r->broker->coordinator, key);
    if (part_ready(part) != 0) {
        return part_is_led(part) ? KAFKA_COORDINATOR_LOAD_IN_PROGRESS : KAFKA_NOT_COORDINATOR;
    }
    *ret_part = part;
    return KAFKA_NONE;
}

int16_t kafka_group_error(int status)
{
    if (status == WEIR_ENOTLEADER || status == WEIR_EUNKNOWN) {
        return KAFKA_NOT_COORDINATOR;
    }
    return status == 0 ? KAFKA_NONE : KAFKA_COORDINATOR_NOT_AVAILABLE;
}

bool kafka_groups_fit(struct kafka_request *r, size_t n_groups)
{
    if (n_groups > KAFKA_GROUPS_PER_REQUEST) {
        kafka_fail(r, "too many groups in one request");
        return false;
    }
    return true;
}

struct classic_sender kafka_group_sender(const char *member_id, const char *instance_id,
                                         int32_t generation)
{
    return (struct classic_sender){.member_id = member_id,
                                   .instance_id = instance_id != NULL ? instance_id : "",
                                   .generation = generation};
}

const char *kafka_group_host(struct kafka_request *r, const char *peer)
{
    const char *colon = strrchr(peer, ':');
    size_t len = colon != NULL ? (size_t)(colon - peer) : strlen(peer);
    return kafka_arena_printf(&r->arena, "/%.*s", (int)len, peer);
}

/* --- Replies that wait for their group --- */

struct held_reply {
    struct managed_waiter waiter;
    struct kafka_request *request;
    int16_t *error_code;
};

static void on_stored(struct managed_waiter *waiter, int status)
{
    struct held_reply *held = container_of(waiter, struct held_reply, waiter);
    struct kafka_request *r = held->request;
    if (status != 0) {
        kafka_init(kafka_api(r->header.api_key)->response, r->response);
        *held->error_code = kafka_group_error(status);
    }
    kafka_reply(r);
}

void kafka_reply_when_stored(struct kafka_request *r, struct groups_part *part,
                             struct managed_group *g, uint64_t version, int16_t *error_code)
{
    struct held_reply *held = kafka_arena_alloc(&r->arena, 1, sizeof(*held));
    if (held == NULL) {
        kafka_reply(r);
        return;
    }
    held->waiter = (struct managed_waiter){.version = version, .stored = on_stored};
    held->request = r;
    held->error_code = error_code;
    part_managed_run(part, g, &held->waiter);
}

/* --- Linearizable requests --- */

struct confirmation {
    struct groups_read read;
    struct kafka_confirmed *all; /* NULL: not started */
    int16_t error;
};

struct kafka_confirmed {
    struct kafka_request *request;
    enum access_operation operation;
    kafka_handler next;
    const char *const *groups;
    size_t n_waiting;
    struct confirmation *parts; /* by partition of `groups` */
};

static void stop_waiting(struct kafka_request *r)
{
    struct kafka_confirmed *all = r->data;
    if (--all->n_waiting == 0) {
        kafka_continue(r, all->next);
    }
}

static void on_read(struct groups_read *read, int status)
{
    struct confirmation *one = container_of(read, struct confirmation, read);
    one->error = kafka_group_error(status);
    stop_waiting(one->all->request);
}

static void confirm_group(struct kafka_request *r, size_t i)
{
    struct kafka_confirmed *all = r->data;
    struct groups_part *part = NULL;
    if (kafka_group_part(r, all->groups[i], all->operation, &part) == KAFKA_NONE &&
        all->parts[part->index].all == NULL) {
        struct confirmation *one = &all->parts[part->index];
        one->all = all;
        one->error = kafka_group_error(part_read(part, &one->read, on_read));
        all->n_waiting += one->error == KAFKA_NONE;
    }
}

void kafka_groups_confirm(struct kafka_request *r, const char *const *groups, size_t n_groups,
                          enum access_operation operation, kafka_handler next)
{
    struct kafka_confirmed *all = kafka_arena_alloc(&r->arena, 1, sizeof(*all));
    struct confirmation *parts =
        kafka_arena_alloc(&r->arena, r->broker->coordinator->n_parts, sizeof(*parts));
    if (all == NULL || parts == NULL) {
        kafka_reply(r);
        return;
    }
    *all = (struct kafka_confirmed){.request = r,
                                    .operation = operation,
                                    .next = next,
                                    .groups = groups,
                                    .n_waiting = 1,
                                    .parts = parts};
    r->data = all;
    kafka_each(r, n_groups, confirm_group, stop_waiting);
}

int16_t kafka_confirmed_part(const struct kafka_confirmed *confirmed, const char *group,
                             struct groups_part **ret_part)
{
    int16_t error = kafka_group_part(confirmed->request, group, confirmed->operation, ret_part);
    if (error != KAFKA_NONE) {
        return error;
    }
    const struct confirmation *one = &confirmed->parts[(*ret_part)->index];
    if (one->all == NULL) {
        return KAFKA_COORDINATOR_LOAD_IN_PROGRESS; /* it became ready in between */
    }
    return one->error;
}

/* --- FindCoordinator --- */

static void refuse(struct kafka_find_coordinator_response_coordinator *out, int16_t error,
                   const char *message)
{
    out->error_code = error;
    out->error_message = message;
}

static void find_leader(struct kafka_request *r,
                        struct kafka_find_coordinator_response_coordinator *out)
{
    const struct replica *replica = part_replica(part_of(r->broker->coordinator, out->key));
    struct partition_route route = {0};
    struct kafka_broker leader;
    if (replica != NULL) {
        replica_route(replica, &route);
    }
    if (route.leader.node_id == 0) {
        refuse(out, KAFKA_COORDINATOR_NOT_AVAILABLE, "There is no coordinator now.");
    } else if (!kafka_broker_of(r->broker, route.leader.node_id, route.shard, &leader)) {
        refuse(out, KAFKA_COORDINATOR_NOT_AVAILABLE,
               "The coordinator is a node without a kafka= address.");
    } else {
        out->node_id = leader.id;
        out->host = kafka_keep_text(r, leader.host);
        out->port = leader.port;
    }
}

static void find_for_transactions(struct kafka_request *r,
                                  struct kafka_find_coordinator_response_coordinator *out)
{
    int16_t error = kafka_txn_check(r, out->key, ACCESS_DESCRIBE);
    if (error == KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED) {
        refuse(out, error, "The user has no right to this transactional id.");
    } else if (error == KAFKA_INVALID_REQUEST) {
        refuse(out, error, "A transactional id has 1 to 255 bytes of UTF-8.");
    } else if (error != KAFKA_NONE) {
        refuse(out, error, KAFKA_TXN_NOT_UPGRADED);
    } else {
        find_leader(r, out);
    }
}

static void find(struct kafka_request *r, int8_t key_type, const char *key,
                 struct kafka_find_coordinator_response_coordinator *out)
{
    *out = (struct kafka_find_coordinator_response_coordinator){
        .key = key, .node_id = KAFKA_NO_BROKER, .host = "", .port = -1};
    if (key_type == KEY_TRANSACTION) {
        find_for_transactions(r, out);
    } else if (key_type != KEY_GROUP) {
        refuse(out, KAFKA_INVALID_REQUEST,
               "Weir coordinates only consumer groups and transactions.");
    } else if (!kafka_allows(r, ACCESS_DESCRIBE, ACCESS_GROUP, key)) {
        refuse(out, KAFKA_GROUP_AUTHORIZATION_FAILED, "The user has no right to this group.");
    } else if (key[0] != '\0' && !group_name_valid(key)) {
        refuse(out, KAFKA_INVALID_GROUP_ID, "A group's name has 1 to 255 bytes of UTF-8.");
    } else if (!is_upgraded(r)) {
        refuse(out, KAFKA_COORDINATOR_NOT_AVAILABLE,
               "Groups are available once all nodes of the log are upgraded.");
    } else {
        find_leader(r, out);
    }
}

static void find_listed(struct kafka_request *r, size_t i)
{
    const struct kafka_find_coordinator_request *in = r->body;
    struct kafka_find_coordinator_response *out = r->response;
    find(r, in->key_type, in->coordinator_keys[i], &out->coordinators[i]);
}

void kafka_handle_find_coordinator(struct kafka_request *r)
{
    const struct kafka_find_coordinator_request *in = r->body;
    struct kafka_find_coordinator_response *out = r->response;
    if (!kafka_groups_fit(r, in->n_coordinator_keys)) {
        return;
    }
    if (r->header.api_version < 4) {
        struct kafka_find_coordinator_response_coordinator one;
        find(r, in->key_type, in->key, &one);
        out->error_code = one.error_code;
        out->error_message = one.error_message;
        out->node_id = one.node_id;
        out->host = one.host;
        out->port = one.port;
        kafka_reply(r);
        return;
    }
    (void)KAFKA_ALLOC(&r->arena, out, coordinators, in->n_coordinator_keys);
    kafka_each(r, out->n_coordinators, find_listed, kafka_reply);
}
