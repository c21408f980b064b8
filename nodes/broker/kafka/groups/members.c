/* Requests of classic members. They drive the state machine of nodes/broker/groups/classic, or that
 * of nodes/broker/groups/managed while their group has members of KIP-848. */
#include <string.h>

#include "base/text/utf8.h"
#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/managed/mixed.h"
#include "nodes/broker/groups/share.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

#define JOIN_REQUIRES_ID_SINCE 4
#define JOIN_MAY_SKIP_SINCE    9
#define LEAVE_HAS_LIST_SINCE   3

/* --- Waiting --- */

/* In the request's arena. Its group exists while it waits. */
struct waiting {
    struct classic_waiter waiter;
    struct kafka_request *request;
    struct classic_group *group;
};

static uint64_t now_of(const struct kafka_request *r)
{
    return env_now_ns(r->broker->env);
}

static struct kafka_request *request_of(struct classic_waiter *waiter)
{
    return container_of(waiter, struct waiting, waiter)->request;
}

/* The sweep stores what this changes: the broker may be closing. */
static void on_cancel(struct kafka_request *r)
{
    struct waiting *w = r->data;
    classic_abandon(w->group, &w->waiter, now_of(r));
    kafka_reply_none(r);
}

/* NULL: the request has ended. */
static struct waiting *begin_waiting(struct kafka_request *r, struct classic_group *g)
{
    struct waiting *w = kafka_arena_alloc(&r->arena, 1, sizeof(*w));
    if (w == NULL) {
        kafka_fail(r, "out of memory");
        return NULL;
    }
    if (kafka_client_left(r)) {
        kafka_reply_none(r);
        return NULL;
    }
    w->request = r;
    w->group = g;
    r->data = w;
    r->cancel = on_cancel;
    return w;
}

/* The group of a client that claims to be a member. */
static int16_t find_group(const struct kafka_request *r, const char *name,
                          struct groups_part **ret_part, struct classic_group **ret_group)
{
    int16_t error = kafka_group_part(r, name, ACCESS_READ, ret_part);
    if (error != KAFKA_NONE) {
        return error;
    }
    *ret_group = part_classic(*ret_part, name);
    return *ret_group != NULL ? KAFKA_NONE : KAFKA_UNKNOWN_MEMBER_ID;
}

/* NULL: it is no group of KIP-848, or find_group has the error. */
static struct managed_group *find_managed(const struct kafka_request *r, const char *name,
                                          struct groups_part **ret_part)
{
    if (kafka_group_part(r, name, ACCESS_READ, ret_part) != KAFKA_NONE) {
        return NULL;
    }
    return part_managed(*ret_part, name);
}

/* --- JoinGroup --- */

static void list_members(struct kafka_request *r, const struct classic_group *g)
{
    struct kafka_join_group_response *out = r->response;
    if (!KAFKA_ALLOC(&r->arena, out, members, g->n_members)) {
        return;
    }
    struct kafka_join_group_response_member *next = out->members;
    LIST_FOREACH(it, &g->members)
    {
        const struct classic_member *m = list_entry(it, struct classic_member, order);
        struct classic_data metadata = classic_member_protocol(m, g->protocol)->metadata;
        next->member_id = m->id;
        next->group_instance_id = m->instance_id[0] != '\0' ? m->instance_id : NULL;
        next->metadata = (struct kafka_bytes){metadata.data, metadata.len};
        next++;
    }
}

static void on_joined(struct classic_waiter *waiter, const struct classic_joined *answer)
{
    struct kafka_request *r = request_of(waiter);
    struct kafka_join_group_response *out = r->response;
    out->error_code = (int16_t)answer->result;
    out->member_id = answer->member_id;
    if (answer->result == CLASSIC_OK) {
        out->generation_id = answer->group->generation;
        out->protocol_type = answer->group->protocol_type;
        out->protocol_name = answer->group->protocol;
        out->leader = answer->leader;
        out->skip_assignment = answer->skips_assignment;
        if (answer->leads) {
            list_members(r, answer->group);
        }
    }
    kafka_reply(r);
}

static bool name_fits(const char *name)
{
    size_t len = strlen(name);
    return len <= CLASSIC_NAME_MAX && utf8_valid(name, len);
}

static int16_t check_names(const struct kafka_join_group_request *in)
{
    if (in->group_instance_id != NULL && !name_fits(in->group_instance_id)) {
        return KAFKA_INVALID_REQUEST;
    }
    bool fit = in->n_protocols <= CLASSIC_PROTOCOLS_MAX && name_fits(in->protocol_type);
    for (size_t i = 0; fit && i < in->n_protocols; i++) {
        fit = name_fits(in->protocols[i].name);
    }
    return fit ? KAFKA_NONE : KAFKA_INCONSISTENT_GROUP_PROTOCOL;
}

static int16_t open_group(const struct kafka_request *r, struct groups_part **ret_part,
                          struct classic_group **ret_group)
{
    const struct kafka_join_group_request *in = r->body;
    int16_t error = kafka_group_part(r, in->group_id, ACCESS_READ, ret_part);
    if (error == KAFKA_NONE) {
        error = check_names(in);
    }
    if (error != KAFKA_NONE) {
        return error;
    }
    if (part_state(*ret_part, in->group_id) != NULL) {
        return KAFKA_INCONSISTENT_GROUP_PROTOCOL; /* Weir's own clients are its members */
    }
    if (part_awaits_members(*ret_part, in->group_id)) {
        return KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
    }
    int rv = part_take_place(*ret_part, &r->session->access, in->group_id);
    if (rv == 0) {
        rv = part_classic_make(*ret_part, in->group_id, ret_group);
    }
    if (rv == 0 && (*ret_group)->bytes == 0) {
        (*ret_group)->user = group_user_of(&r->session->access);
    }
    if (rv == WEIR_EBUSY) {
        return KAFKA_GROUP_MAX_SIZE_REACHED;
    }
    return kafka_group_error(rv);
}

static struct classic_join read_join(const struct kafka_request *r,
                                     struct classic_protocol protocols[CLASSIC_PROTOCOLS_MAX])
{
    const struct kafka_join_group_request *in = r->body;
    for (size_t i = 0; i < in->n_protocols; i++) {
        const struct kafka_join_group_request_protocol *p = &in->protocols[i];
        protocols[i] = (struct classic_protocol){p->name, {p->metadata.data, p->metadata.len}};
    }
    return (struct classic_join){
        .sender = kafka_group_sender(in->member_id, in->group_instance_id, -1),
        .client_id = r->header.client_id,
        .host = r->session->peer,
        .session_ms = in->session_timeout_ms,
        .rebalance_ms = in->rebalance_timeout_ms,
        .protocol_type = in->protocol_type,
        .protocols = protocols,
        .n_protocols = in->n_protocols,
        .requires_id = r->header.api_version >= JOIN_REQUIRES_ID_SINCE,
        .may_skip_assignment = r->header.api_version >= JOIN_MAY_SKIP_SINCE,
        .random = env_random_u64(r->broker->env),
    };
}

static void join(struct kafka_request *r, struct classic_group *g)
{
    struct classic_protocol protocols[CLASSIC_PROTOCOLS_MAX];
    struct waiting *w = begin_waiting(r, g);
    if (w == NULL) {
        return;
    }
    struct classic_join request = read_join(r, protocols);
    w->waiter.joined = on_joined;
    classic_join(g, &request, &w->waiter, now_of(r));
}

static bool may_describe(const void *request, const char *topic)
{
    return kafka_allows(request, ACCESS_DESCRIBE, ACCESS_TOPIC, topic);
}

/* The answer names no leader, so no member assigns. */
static void join_managed(struct kafka_request *r, struct groups_part *part, struct managed_group *g)
{
    struct kafka_join_group_response *out = r->response;
    struct classic_protocol protocols[CLASSIC_PROTOCOLS_MAX];
    struct mixed_join request = {
        .join = read_join(r, protocols), .may_describe = may_describe, .data = r};
    struct managed_answer answer = {0};
    classic_make_id(&part->classic_host, &request.join, request.new_id);
    out->error_code = mixed_join(g, &request, now_of(r), &answer);
    out->member_id = request.join.sender.member_id;
    if (out->error_code == KAFKA_MEMBER_ID_REQUIRED) {
        out->member_id = kafka_keep_text(r, request.new_id);
    } else if (out->error_code == KAFKA_NONE) {
        out->member_id = kafka_keep_text(r, answer.member->base.id);
        out->generation_id = answer.member->epoch;
        out->protocol_type = CONSUMER_PROTOCOL_TYPE;
        out->protocol_name = kafka_keep_text(r, answer.member->protocols[0].name);
    }
    kafka_reply_when_stored(r, part, g, answer.version, &out->error_code);
}

void kafka_handle_join_group(struct kafka_request *r)
{
    const struct kafka_join_group_request *in = r->body;
    struct kafka_join_group_response *out = r->response;
    struct groups_part *part = NULL;
    struct classic_group *g = NULL;
    struct managed_group *managed = find_managed(r, in->group_id, &part);
    if (managed != NULL && check_names(in) == KAFKA_NONE) {
        join_managed(r, part, managed);
        return;
    }
    out->error_code = open_group(r, &part, &g);
    if (out->error_code != KAFKA_NONE) {
        out->member_id = in->member_id;
        kafka_reply(r);
        return;
    }
    join(r, g);
    part_classic_run(part, g);
}

/* --- SyncGroup --- */

static void on_synced(struct classic_waiter *waiter, enum classic_result result,
                      const struct classic_group *g, const struct classic_member *m)
{
    struct kafka_request *r = request_of(waiter);
    struct kafka_sync_group_response *out = r->response;
    out->error_code = (int16_t)result;
    if (result == CLASSIC_OK) {
        out->protocol_type = g->protocol_type;
        out->protocol_name = g->protocol;
        out->assignment = (struct kafka_bytes){m->assignment, m->assignment_len};
    }
    kafka_reply(r);
}

static void sync_managed(struct kafka_request *r, struct groups_part *part, struct managed_group *g)
{
    const struct kafka_sync_group_request *in = r->body;
    struct kafka_sync_group_response *out = r->response;
    struct classic_sync request = {
        .sender = kafka_group_sender(in->member_id, in->group_instance_id, in->generation_id),
        .protocol_type = in->protocol_type,
        .protocol = in->protocol_name,
    };
    struct managed_answer answer = {0};
    out->error_code = mixed_sync(g, &request, now_of(r), &answer);
    if (out->error_code != KAFKA_NONE) {
        kafka_reply(r);
        return;
    }
    struct bytes assignment;
    bytes_init(&assignment, CLASSIC_GROUP_BYTES_MAX);
    group_share_encode(&answer.member->base, SHARE_ASSIGNED, &assignment);
    out->error_code = kafka_group_error(bytes_error(&assignment));
    if (out->error_code == KAFKA_NONE) {
        out->protocol_type = CONSUMER_PROTOCOL_TYPE;
        out->protocol_name = kafka_keep_text(r, answer.member->protocols[0].name);
        out->assignment = kafka_keep_bytes(r, assignment.data, assignment.len);
    }
    bytes_close(&assignment);
    kafka_reply_when_stored(r, part, g, answer.version, &out->error_code);
}

void kafka_handle_sync_group(struct kafka_request *r)
{
    const struct kafka_sync_group_request *in = r->body;
    struct kafka_sync_group_response *out = r->response;
    struct groups_part *part = NULL;
    struct classic_group *g = NULL;
    struct managed_group *managed = find_managed(r, in->group_id, &part);
    if (managed != NULL) {
        sync_managed(r, part, managed);
        return;
    }
    struct classic_assignment *assignments =
        kafka_arena_alloc(&r->arena, in->n_assignments, sizeof(*assignments));
    out->error_code = find_group(r, in->group_id, &part, &g);
    if (out->error_code != KAFKA_NONE || assignments == NULL) {
        kafka_reply(r);
        return;
    }
    struct waiting *w = begin_waiting(r, g);
    if (w == NULL) {
        return;
    }
    for (size_t i = 0; i < in->n_assignments; i++) {
        const struct kafka_sync_group_request_assignment *a = &in->assignments[i];
        assignments[i] =
            (struct classic_assignment){a->member_id, {a->assignment.data, a->assignment.len}};
    }
    struct classic_sync request = {
        .sender = kafka_group_sender(in->member_id, in->group_instance_id, in->generation_id),
        .protocol_type = in->protocol_type,
        .protocol = in->protocol_name,
        .assignments = assignments,
        .n_assignments = in->n_assignments,
    };
    w->waiter.synced = on_synced;
    classic_sync(g, &request, &w->waiter, now_of(r));
    part_classic_run(part, g);
}

/* --- Heartbeat --- */

void kafka_handle_heartbeat(struct kafka_request *r)
{
    const struct kafka_heartbeat_request *in = r->body;
    struct kafka_heartbeat_response *out = r->response;
    struct groups_part *part = NULL;
    struct classic_group *g = NULL;
    struct classic_sender sender =
        kafka_group_sender(in->member_id, in->group_instance_id, in->generation_id);
    struct managed_group *managed = find_managed(r, in->group_id, &part);
    if (managed != NULL) {
        out->error_code = mixed_heartbeat(managed, &sender, now_of(r));
        kafka_reply(r);
        return;
    }
    out->error_code = find_group(r, in->group_id, &part, &g);
    if (out->error_code == KAFKA_NONE) {
        out->error_code = (int16_t)classic_heartbeat(g, &sender, now_of(r));
    }
    kafka_reply(r);
}

/* --- LeaveGroup --- */

static int16_t leave(const struct kafka_request *r, const char *member_id, const char *instance_id)
{
    const struct kafka_leave_group_request *in = r->body;
    struct classic_sender sender = kafka_group_sender(member_id, instance_id, -1);
    struct groups_part *part = NULL;
    struct classic_group *g = NULL;
    struct managed_group *managed = find_managed(r, in->group_id, &part);
    if (managed != NULL) {
        return mixed_leave(managed, &sender);
    }
    int16_t error = find_group(r, in->group_id, &part, &g);
    if (error == KAFKA_NONE) {
        error = (int16_t)classic_leave(g, &sender, now_of(r));
        part_classic_run(part, g);
    }
    return error;
}

static void leave_listed(struct kafka_request *r, size_t i)
{
    const struct kafka_leave_group_request *in = r->body;
    struct kafka_leave_group_response *out = r->response;
    struct kafka_leave_group_response_member *m = &out->members[i];
    m->member_id = in->members[i].member_id;
    m->group_instance_id = in->members[i].group_instance_id;
    m->error_code = leave(r, m->member_id, m->group_instance_id);
}

static void end_leaving(struct kafka_request *r)
{
    const struct kafka_leave_group_request *in = r->body;
    struct kafka_leave_group_response *out = r->response;
    struct groups_part *part = NULL;
    if (out->error_code == KAFKA_NONE) {
        out->error_code = kafka_group_part(r, in->group_id, ACCESS_READ, &part);
    }
    struct managed_group *g =
        out->error_code == KAFKA_NONE ? part_managed(part, in->group_id) : NULL;
    if (g != NULL) {
        kafka_reply_when_stored(r, part, g, g->version, &out->error_code);
    } else {
        kafka_reply(r);
    }
}

void kafka_handle_leave_group(struct kafka_request *r)
{
    const struct kafka_leave_group_request *in = r->body;
    struct kafka_leave_group_response *out = r->response;
    struct groups_part *part = NULL;
    out->error_code = kafka_group_part(r, in->group_id, ACCESS_READ, &part);
    if (out->error_code == KAFKA_NONE && in->n_members > CLASSIC_MEMBERS_MAX) {
        out->error_code = KAFKA_INVALID_REQUEST;
    }
    if (out->error_code != KAFKA_NONE) {
        kafka_reply(r);
        return;
    }
    if (r->header.api_version < LEAVE_HAS_LIST_SINCE) {
        out->error_code = leave(r, in->member_id, NULL);
        end_leaving(r);
        return;
    }
    (void)KAFKA_ALLOC(&r->arena, out, members, in->n_members);
    kafka_each(r, out->n_members, leave_listed, end_leaving);
}
