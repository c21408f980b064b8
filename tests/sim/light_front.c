#include "light_front.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/crc32c.h"
#include "nodes/homes/wire.h"

#define REPORT_BYTES_MAX (1U << 16)

static void apply(struct light_table *shared, const Weir__HomesChanges *changes)
{
    if (home_changes_apply(shared->table, changes) != 0) {
        (void)fputs("the changes of the homes are invalid\n", stderr);
        abort();
    }
    for (uint32_t i = 0; i < home_table_size(shared->table); i++) {
        if (shared->epochs[i] != shared->table->partitions[i].epoch) {
            shared->epochs[i] = shared->table->partitions[i].epoch;
            shared->epoch_ns[i] = env_now_ns(shared->env);
        }
    }
}

static void decode(struct light_table *shared, const struct frame *reply, struct light_reply *ret)
{
    Weir__HomesReply *m = weir__homes_reply__unpack(NULL, reply->attachment_len, reply->attachment);
    if (m == NULL) {
        abort();
    }
    if (m->changes != NULL) {
        ret->content.cluster_id = m->changes->cluster_id;
        ret->content.version = m->changes->version;
        if (m->changes->version > shared->table->version) {
            apply(shared, m->changes);
        }
    }
    ret->has_down = m->has_down != 0;
    ret->content.down_checksum = home_down_checksum(m->down, m->n_down);
    weir__homes_reply__free_unpacked(m, NULL);
}

static void on_reply(struct broker_request *request, int status, const struct frame *reply,
                     const ProtobufCMessage *head)
{
    const struct light_front *front = request->data;
    (void)head;
    if (status != 0) {
        return;
    }
    uint32_t checksum = crc32c(0, reply->attachment, reply->attachment_len);
    struct light_reply *known = &front->shared->replies[checksum % LIGHT_REPLIES];
    if (known->checksum != checksum) {
        *known = (struct light_reply){.checksum = checksum};
        decode(front->shared, reply, known);
    }
    if (known->content.version > front->received->version) {
        front->received->cluster_id = known->content.cluster_id;
        front->received->version = known->content.version;
    }
    if (known->has_down) {
        front->received->down_checksum = known->content.down_checksum;
    }
}

static void put_readiness(const struct light_front *front, struct bytes *out)
{
    const struct light_table *shared = front->shared;
    uint64_t now_ns = env_now_ns(shared->env);
    for (uint32_t i = 0; i < home_table_size(shared->table); i++) {
        const struct home_partition *p = &shared->table->partitions[i];
        const struct home_place *place = home_partition_place(p, front->self.front.node.id);
        if (place != NULL && home_partition_moves(p)) {
            bool is_ready =
                place->state != HOME_JOINING || now_ns > shared->epoch_ns[i] + LIGHT_COPY_NS;
            home_ready_put(p, is_ready ? (1U << HOME_DUTIES) - 1 : 0, out);
        }
    }
}

static bool serves(const struct home_partition *p, uint32_t id)
{
    const struct home_place *place = home_partition_place(p, id);
    return place != NULL && place->state != HOME_JOINING;
}

uint32_t light_cpu_permille(const struct light_table *shared, uint32_t id)
{
    uint32_t sum = 0;
    for (uint32_t i = 0; i < shared->table->n_partitions; i++) {
        sum += serves(&shared->table->partitions[i], id) ? shared->cpu_permille[i] : 0;
    }
    return sum;
}

static void put_usage(const struct light_front *front, struct bytes *out)
{
    const struct light_table *shared = front->shared;
    uint32_t id = front->self.front.node.id;
    const struct home_usage usage = {
        .spare_mib = UINT32_MAX, .has_cpu = true, .cpu_permille = light_cpu_permille(shared, id)};
    home_usage_put(&usage, out);
    for (uint32_t i = 0; i < shared->table->n_partitions; i++) {
        if (serves(&shared->table->partitions[i], id)) {
            const struct home_partition_usage part = {.cpu_permille = shared->cpu_permille[i]};
            home_partition_usage_put(i, &part, out);
        }
    }
}

void light_front_report(struct light_front *front, struct broker_link *link)
{
    Weir__ClusterDescribe head = WEIR__CLUSTER_DESCRIBE__INIT;
    Weir__HomesRequest m = WEIR__HOMES_REQUEST__INIT;
    struct home_front_message self;
    struct bytes body;
    if (front->request.active) {
        return;
    }
    home_front_to_message(&front->self, &self);
    m.cluster_id = front->received->cluster_id;
    m.version = front->received->version;
    m.down_checksum = front->received->down_checksum;
    m.front = &self.front;
    m.may_divide = true;
    bytes_init(&body, REPORT_BYTES_MAX);
    message_pack(&body, &m.base);
    put_readiness(front, &body);
    if (front->shared->cpu_permille != NULL && !front->is_old) {
        put_usage(front, &body);
    }
    front->request.data = front;
    (void)broker_link_request(link, BROKER_CLUSTER_DESCRIBE, &head.base, body.data, body.len,
                              BROKER_CLUSTER, &front->request, on_reply);
    bytes_close(&body);
}

void light_front_describe(struct light_front *front, unsigned number)
{
    struct front_node *self = &front->self.front;
    self->node.id = LIGHT_FIRST_ID + number;
    self->roles = HOME_ROLES;
    front->self.may_be_home = true;
    (void)snprintf(self->node.name, sizeof(self->node.name), "f%u", number);
    (void)snprintf(self->zone, sizeof(self->zone), "zone%u", number % LIGHT_ZONES);
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        struct config_address *at = node_address_at(&self->node, i);
        if (node_addresses[i].use != ADDRESS_OPTIONAL) {
            (void)snprintf(at->host, sizeof(at->host), "127.1.%u.%u", number / 250, number % 250);
            at->port = (uint16_t)(i + 1);
        }
    }
}
