#include "nodes/broker/lag/bounds.h"

#include <sys/param.h>

#include "nodes/broker/broker_priv.h"
#include "proto/allocator.h"
#include "proto/groups.pb-c.h"

#define MESSAGE_PARTITIONS 1024

/* False: they are not newer. */
static bool advance(struct partition_bounds *known, int64_t start, int64_t end)
{
    bool is_newer = start > known->start || end > known->end;
    known->start = MAX(known->start, start);
    known->end = MAX(known->end, end);
    return is_newer;
}

static void send_to_shards(struct broker *b, const void *body, size_t len)
{
    const struct bus_mail mail = {.type = BUS_BOUNDS, .body = body, .len = len};
    for (uint32_t shard = 0; b->bus != NULL && shard < b->n_shards; shard++) {
        if (shard != b->shard) {
            (void)bus_send(b->bus, shard, &mail);
        }
    }
}

static void send_to_peers(struct broker *b, const void *body, size_t len)
{
    const struct cluster *c = &b->cluster_view.cluster;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        uint32_t id = c->nodes[i].node.id;
        if (id != b->self->id && transport_connected(b->transport, id)) {
            report_send_packed(b, id, REPORT_BOUNDS, body, len);
        }
    }
}

static void flush(struct broker *b, Weir__PartitionBounds *m)
{
    struct bytes body;
    bytes_init(&body, MESSAGE_HEAD_MAX);
    message_pack(&body, &m->base);
    if (bytes_error(&body) == 0) {
        send_to_peers(b, body.data, body.len);
        send_to_shards(b, body.data, body.len);
    }
    bytes_close(&body);
    m->n_groups = m->n_starts = m->n_ends = 0;
}

void bounds_announce(struct broker *b, bool all)
{
    Weir__PartitionBounds m = WEIR__PARTITION_BOUNDS__INIT;
    uint32_t groups[MESSAGE_PARTITIONS];
    int64_t starts[MESSAGE_PARTITIONS];
    int64_t ends[MESSAGE_PARTITIONS];
    m.groups = groups;
    m.starts = starts;
    m.ends = ends;
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        struct replica *r = b->replicas[i];
        if (r->group == NULL || !group_is_leader(r->group)) {
            continue;
        }
        const struct partition *p = group_partition(r->group);
        if (advance(&r->bounds, partition_start_offset(p).v, partition_high_watermark(p).v) ||
            (all && r->bounds.end > 0)) {
            groups[m.n_groups++] = r->group_id;
            starts[m.n_starts++] = r->bounds.start;
            ends[m.n_ends++] = r->bounds.end;
        }
        if (m.n_groups == MESSAGE_PARTITIONS) {
            flush(b, &m);
        }
    }
    if (m.n_groups > 0) {
        flush(b, &m);
    }
}

bool bounds_take_from_shard(struct broker *b, const void *body, size_t len)
{
    bool lacks_memory = false;
    ProtobufCAllocator allocator = allocator_noting_failure(&lacks_memory);
    Weir__PartitionBounds *m = weir__partition_bounds__unpack(&allocator, len, body);
    if (m == NULL) {
        return lacks_memory; /* then it is skipped: leaders repeat their bounds */
    }
    bool is_valid = m->n_starts == m->n_groups && m->n_ends == m->n_groups;
    for (size_t i = 0; is_valid && i < m->n_groups; i++) {
        struct replica *r = broker_replica_of_group(b, m->groups[i]);
        if (r != NULL) {
            (void)advance(&r->bounds, m->starts[i], m->ends[i]);
        }
    }
    weir__partition_bounds__free_unpacked(m, NULL);
    return is_valid;
}

bool bounds_take_from_peer(struct broker *b, const void *body, size_t len)
{
    if (!bounds_take_from_shard(b, body, len)) {
        return false;
    }
    send_to_shards(b, body, len);
    return true;
}
