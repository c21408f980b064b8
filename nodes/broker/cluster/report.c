#include "nodes/broker/cluster/report.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/system/period.h"
#include "consensus/slow_disk.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/disk_speed.h"
#include "nodes/broker/compare/compare.h"
#include "proto/meta.pb-c.h"

#define REPORT_NS         500000000u
#define REPORT_PARTITIONS 64 /* in one message */
#define REPORT_TICK_MS    1000
#define REPORT_BYTES_MAX  (1u << 20)

/* --- Sending --- */

struct part_memory {
    Weir__ReportPartition part;
    Weir__ReportMember members[CONFIG_NODES_MAX], *list[CONFIG_NODES_MAX];
};

static void fill_part(struct part_memory *m, const struct replica *r)
{
    struct group_member members[CONFIG_NODES_MAX];
    const struct partition *p = group_partition(r->group);
    uint64_t last = partition_last_index(p).v;
    unsigned n = group_members(r->group, members, CONFIG_NODES_MAX);
    weir__report_partition__init(&m->part);
    for (unsigned i = 0; i < n; i++) {
        weir__report_member__init(&m->members[i]);
        m->members[i].id = members[i].id;
        m->members[i].voter = members[i].role == GROUP_VOTER;
        m->members[i].connected = members[i].connected;
        m->members[i].lag = last > members[i].match.v ? last - members[i].match.v : 0;
        m->list[i] = &m->members[i];
    }
    m->part.group = r->group_id;
    m->part.term = group_term(r->group).v;
    m->part.settled = reconcile_settled(r);
    m->part.last_index = last;
    m->part.members = m->list;
    m->part.n_members = n;
}

void report_send_packed(struct broker *b, uint32_t to, enum report_message type, const void *body,
                        size_t len)
{
    struct transport_message m = {.peer_id = to,
                                  .group_id = REPORT_GROUP_ID,
                                  .type = (uint16_t)type,
                                  .body = body,
                                  .len = len};
    (void)transport_send(b->transport, &m);
}

void report_send(struct broker *b, uint32_t to, enum report_message type,
                 const ProtobufCMessage *message)
{
    struct bytes body;
    bytes_init(&body, REPORT_BYTES_MAX);
    message_pack(&body, message);
    if (bytes_error(&body) == 0) {
        report_send_packed(b, to, type, body.data, body.len);
    }
    bytes_close(&body);
}

/* To the controller on this node, in the first shard. */
static void post_report(struct broker *b, uint32_t node_id, const void *body, size_t len)
{
    struct bus_mail mail = {
        .type = BUS_REPORT, .a = node_id, .b = b->shard, .body = body, .len = len};
    (void)bus_send(b->bus, 0, &mail);
}

static void deliver(struct broker *b, uint32_t to, const Weir__Report *m)
{
    if (to != b->self->id) {
        report_send(b, to, REPORT_STATE, &m->base);
    } else if (b->shard == 0) {
        controller_take(&b->controller, to, 0, m);
    } else {
        struct bytes body;
        bytes_init(&body, REPORT_BYTES_MAX);
        message_pack(&body, &m->base);
        if (bytes_error(&body) == 0) {
            post_report(b, to, body.data, body.len);
        }
        bytes_close(&body);
    }
}

/* False: the controller needs no news of it. */
static bool fill_news(struct part_memory *m, struct replica *r)
{
    bool leads = r->group != NULL && group_is_leader(r->group);
    bool resigned = r->reported_leading && !leads && r->topic->line == NULL;
    r->reported_leading = leads;
    if (leads) {
        fill_part(m, r);
    } else if (resigned) {
        weir__report_partition__init(&m->part);
        m->part.group = r->group_id;
        m->part.resigned = true;
    }
    return leads || resigned;
}

/* The controller takes the totals from every message. So they improve only with the last slice. */
static void fill_totals(struct broker *b, bool is_last, Weir__Report *m)
{
    struct report_totals *sum = &b->report.so_far, *previous = &b->report.previous;
    LIST_FOREACH(it, &b->activity.replicas)
    {
        const struct replica *r = list_entry(it, struct replica, active_link);
        sum->n_replicas += r->group != NULL && r->topic->line != NULL;
        sum->n_behind += replica_is_behind(r);
        sum->disk_bad = sum->disk_bad || r->failed_code == WEIR_EIO ||
                        (r->group != NULL && slow_disk_has_fitter_voter(r->group));
    }
    if (is_last) {
        *previous = *sum;
    }
    m->n_replicas = MAX(sum->n_replicas, previous->n_replicas);
    m->n_behind = MAX(sum->n_behind, previous->n_behind);
    m->disk_bad = sum->disk_bad || previous->disk_bad;
}

/* Of the current slice of the active replicas. */
static void report(struct broker *b, uint32_t to, struct part_memory *memory,
                   Weir__ReportPartition **list)
{
    Weir__Report m = WEIR__REPORT__INIT;
    struct own_line_texts texts;
    bool is_last = list_empty(&b->activity.unvisited);
    Weir__DiskSpeed speed;
    disk_speed_describe(b, &speed);
    m.disk_speed = &speed;
    own_line_report(b, &m, &texts);
    m.sequence = b->reports;
    m.disk_full = b->space.full;
    m.knows_private = true;
    m.knows_snapshots = true;
    m.knows_homes = true;
    m.knows_more_partitions = true;
    m.has_front = b->config->roles != CONFIG_ROLE_LOG;
    m.partitions = list;
    (void)env_dir_free_bytes(b->env, b->config->data_dir, &m.disk_free_bytes, NULL);
    m.level = CLUSTER_LEVEL;
    m.finalize_after_ms = b->config->finalize_after_ms;
    fill_totals(b, is_last, &m);
    if (to != b->self->id && disks_peer(vote_log_disks(b->votes), to) == NULL) {
        m.disk_bad |= speed.grade != DISK_HEALTHY; /* a controller of 0.4 knows no grades */
    }
    LIST_FOREACH(it, &b->activity.replicas)
    {
        if (!fill_news(&memory[m.n_partitions], list_entry(it, struct replica, active_link))) {
            continue;
        }
        list[m.n_partitions] = &memory[m.n_partitions].part;
        if (++m.n_partitions == REPORT_PARTITIONS) {
            deliver(b, to, &m);
            m.n_partitions = 0;
        }
    }
    m.last = is_last;
    deliver(b, to, &m);
}

uint32_t report_controller(const struct broker *b)
{
    if (b->shard > 0) {
        return bus_leader(b->bus);
    }
    uint32_t id = b->cluster_view.meta != NULL ? replica_leader(b->cluster_view.meta) : 0;
    if (b->bus != NULL) {
        bus_set_leader(b->bus, id);
    }
    return id;
}

void report_tick(struct broker *b, uint64_t now_ns)
{
    uint32_t to = report_controller(b);
    if (to != b->reported_to) {
        b->reported_to = to;
        activity_stir_all(b); /* a new controller knows nothing */
    }
    bool is_first = b->activity.slice == 0;
    bool is_due =
        is_first ? now_ns >= period_end_ns(b->reported_ns, REPORT_NS) : to == b->report.to;
    b->report.to = 0;
    if (to == 0 || !is_due) {
        return;
    }
    struct part_memory *memory = calloc(REPORT_PARTITIONS, sizeof(*memory));
    Weir__ReportPartition **list = calloc(REPORT_PARTITIONS, sizeof(Weir__ReportPartition *));
    if (memory != NULL && list != NULL) {
        if (is_first) {
            b->reported_ns = now_ns;
            b->reports++;
            b->report.so_far = (struct report_totals){0};
        }
        b->report.to = to;
        report(b, to, memory, list);
    }
    free(memory);
    free(list);
}

static void send_space(struct broker *b, uint32_t id)
{
    Weir__Room m = WEIR__ROOM__INIT;
    uint64_t limits[CONFIG_TOPICS_MAX];
    Weir__DiskSpeed speed;
    disk_speed_describe(b, &speed);
    m.disk_speed = &speed;
    m.your_recovery_ms = disk_speed_recovery_ms(b, id);
    m.n_topic_limits = topic_limits_checksums(b->config, limits);
    m.topic_limits = limits;
    m.full = b->space.full;
    m.below = b->space.below;
    m.wall_ms = env_wall_ms(b->env);
    history_tell(b, id, &m);
    report_send(b, id, REPORT_SPACE, &m.base);
}

void report_space(struct broker *b)
{
    const struct cluster *c = &b->cluster_view.cluster;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        uint32_t id = c->nodes[i].node.id;
        if (id != b->self->id && transport_connected(b->transport, id)) {
            send_space(b, id);
        }
    }
}

void report_hand_over(struct broker *b, uint32_t leader, uint32_t group_id, uint32_t target)
{
    Weir__HandOver m = WEIR__HAND_OVER__INIT;
    struct replica *r = broker_replica_of_group(b, group_id);
    m.group = group_id;
    m.target = target;
    if (r != NULL && r->foreign) {
        struct bus_mail mail = {.type = BUS_HAND_OVER, .a = leader, .b = group_id, .c = target};
        if (b->shard == 0) {
            (void)bus_send(b->bus, r->shard, &mail);
        }
        return;
    }
    if (leader != b->self->id) {
        report_send(b, leader, REPORT_HAND_OVER, &m.base);
    } else if (r != NULL) {
        reconcile_hand_over(r, target);
    }
}

/* --- Receiving --- */

static int on_receive(void *data, uint32_t peer_id, uint16_t type, const void *body, size_t len,
                      const void *attachment, size_t attachment_len, struct error *err)
{
    struct broker *b = data;
    (void)attachment;
    (void)attachment_len;
    if (type == REPORT_STATE && b->shard > 0) {
        post_report(b, peer_id, body, len);
    } else if (type == REPORT_STATE) {
        Weir__Report *m = weir__report__unpack(NULL, len, body);
        if (m == NULL) {
            return error_set(err, WEIR_EPROTO, "malformed Report message");
        }
        controller_take(&b->controller, peer_id, b->shard, m);
        weir__report__free_unpacked(m, NULL);
    } else if (type == REPORT_HAND_OVER) {
        Weir__HandOver *m = weir__hand_over__unpack(NULL, len, body);
        if (m == NULL) {
            return error_set(err, WEIR_EPROTO, "malformed hand-over message");
        }
        struct replica *r = broker_replica_of_group(b, m->group);
        if (r != NULL) {
            reconcile_hand_over(r, m->target);
        }
        weir__hand_over__free_unpacked(m, NULL);
    } else if (type == REPORT_SPACE) {
        Weir__Room *m = weir__room__unpack(NULL, len, body);
        if (m == NULL) {
            return error_set(err, WEIR_EPROTO, "malformed Room message");
        }
        history_take(b, peer_id, m);
        space_take(b, peer_id, m);
        disk_speed_take(b, peer_id, m);
        topic_limits_take(b, peer_id, m);
        clocks_take(b, peer_id, m->wall_ms);
        weir__room__free_unpacked(m, NULL);
    } else if ((type == REPORT_META_ASK && !meta_queue_take(b, peer_id, body, len)) ||
               (type == REPORT_META_ANSWER && !meta_request_answered(b, body, len)) ||
               (type == REPORT_BOUNDS && !bounds_take_from_peer(b, body, len)) ||
               (type == REPORT_COMPARE_QUESTION && !compare_take_question(b, peer_id, body, len)) ||
               (type == REPORT_COMPARE_ANSWER && !compare_take_answer(b, peer_id, body, len)) ||
               (type == REPORT_COMPARE_VERDICT && !compare_take_verdict(b, peer_id, body, len)) ||
               (type == REPORT_LEADERS && !leaders_take(b, peer_id, body, len))) {
        return error_set(err, WEIR_EPROTO, "malformed message of type %u", type);
    }
    return 0; /* types of later versions are ignored */
}

/* Sent before any vote on this link: an elected leader knows the clocks of its voters. */
static void on_link(void *data, uint32_t peer_id, bool up)
{
    if (up) {
        space_check(data);
        send_space(data, peer_id);
    }
    activity_stir_all(data);
    leaders_link(data, peer_id, up);
}

static void on_tick(void *data)
{
    (void)data;
}

int report_open(struct broker *b, struct error *err)
{
    struct transport_handler handler = {
        .data = b, .receive = on_receive, .link = on_link, .tick = on_tick};
    int rv = transport_attach(b->transport, REPORT_GROUP_ID, REPORT_TICK_MS, &handler, err);
    b->reporting = rv == 0;
    transport_set_sleeping(b->transport, REPORT_GROUP_ID, true); /* it needs no ticks */
    b->report.previous.n_behind = 1; /* until a whole report shows otherwise */
    return rv;
}

void report_close(struct broker *b)
{
    if (b->reporting) {
        transport_detach(b->transport, REPORT_GROUP_ID);
        b->reporting = false;
    }
}
