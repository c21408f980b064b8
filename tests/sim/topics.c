/* With --disks: the operator repeatedly creates and deletes a topic, and clients write to it.
 *
 * Each creation has its own number, and here its own oracle. No replica may contradict it, and a
 * record that was acknowledged never appears in a later topic. In the end the replicas of the last
 * topic are complete, and no disk has a file of a deleted one. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clients/log/weir_log.h"
#include "consensus/group_impl.h"
#include "nodes/broker/broker_priv.h"
#include "sim.h"

#define TOPIC       "passing"
#define NUMBERS_MAX 256
#define RECORDS_MAX 4096

/* Of a TopicChange. */
enum action { ACTION_CREATE = 1, ACTION_DELETE = 5 };

struct record {
    uint32_t number;      /* of the topic that has committed it last; 0: none */
    int64_t offset;       /* also from the acknowledgement */
    uint32_t sent_number; /* of the newest topic when it was sent */
    bool is_acked;
};

static struct record records[RECORDS_MAX]; /* a record's value is its place here */
static uint64_t n_records;
static int64_t end_of[NUMBERS_MAX];                      /* offset */
static uint64_t checked[SIM_NODES_MAX + 1][NUMBERS_MAX]; /* index */
static unsigned checked_life[SIM_NODES_MAX + 1];
static uint32_t last_number;
static uint64_t change_ns, produce_ns;
static bool should_exist;

/* --- The operator and the clients --- */

struct request {
    struct weir_produce produce;
    uint64_t id;
};

static void on_produced(struct weir_produce *produce, int status)
{
    struct request *request = produce->data;
    struct record *record = &records[request->id];
    record->is_acked = status == 0;
    if (status == 0 && record->number != 0 && record->offset != produce->offset) {
        sim_violate(SIM_LOST, TOPIC ": record %" PRIu64 " is not at its offset %" PRId64,
                    request->id, produce->offset);
    }
    if (status == 0) {
        record->offset = produce->offset;
    }
    free(request);
}

static void produce(struct weir_client *client)
{
    struct request *request = sim_alloc(sizeof(*request));
    request->produce.data = request;
    request->id = n_records++;
    records[request->id].sent_number = last_number;
    if (weir_produce(client, TOPIC, 0, NULL, 0, &request->id, sizeof(request->id),
                     &request->produce, on_produced) != 0) {
        free(request);
    }
}

void topics_tick(struct weir_client *client)
{
    if (sim.healing) {
        return;
    }
    if (sim.now_ns >= change_ns) {
        should_exist = !should_exist;
        operator_change_topic(should_exist ? ACTION_CREATE : ACTION_DELETE, TOPIC);
        change_ns = sim.now_ns + sim_below((should_exist ? 6 : 2) * SIM_S);
    }
    if (should_exist && sim.now_ns >= produce_ns && n_records < RECORDS_MAX) {
        produce(client);
        produce_ns = sim.now_ns + sim_below(200 * SIM_MS);
    }
}

/* --- Replicas --- */

struct reading {
    unsigned node;
    uint32_t number;
    uint64_t commit;
};

static void check_record(const struct reading *reading, uint64_t id, int64_t offset)
{
    struct record *record = &records[id % RECORDS_MAX];
    const uint32_t number = reading->number;
    if (offset < end_of[number]) {
        if (record->number <= number && (record->number != number || record->offset != offset)) {
            sim_violate(SIM_DIVERGED, TOPIC "@%u offset %" PRId64 ": node %u has record %" PRIu64,
                        number, offset, reading->node, id);
        }
        return;
    }
    if (record->number == number || (record->is_acked && record->number != 0)) {
        sim_violate(record->number == number ? SIM_DOUBLED : SIM_REVIVED,
                    TOPIC "@%u has record %" PRIu64 " of " TOPIC "@%u", number, id, record->number);
    }
    if (record->is_acked && record->offset != offset) {
        sim_violate(SIM_LOST, TOPIC "@%u has record %" PRIu64 " at another offset", number, id);
    }
    end_of[number] = offset + 1;
    if (number > record->number) {
        record->number = number;
        record->offset = offset;
    }
}

static int on_entry(void *data, const struct partition_entry *e)
{
    const struct reading *reading = data;
    struct batch_iter it;
    struct batch_record record;
    if (e->index.v > reading->commit) {
        return 1;
    }
    checked[reading->node][reading->number] = e->index.v;
    if (e->type == LOG_ENTRY_BATCH && batch_iter_init(&it, e->payload, e->len, NULL) == 0) {
        while (batch_iter_next(&it, &record, NULL) == 1) {
            check_record(reading, record_id(0, &record), record.offset.v);
        }
    }
    return 0;
}

static void check_replica(unsigned node, const struct replica *r)
{
    struct partition *partition = r->group->partition;
    struct reading reading = {node, r->topic->number, partition_commit_index(partition).v};
    if (reading.number > last_number) {
        sim.count.deleted_topics += last_number > 0;
        last_number = reading.number;
    }
    const uint64_t from = checked[node][reading.number] + 1;
    if (from <= reading.commit) {
        sim.inspecting = true;
        (void)partition_read(partition, LOG_INDEX(from), 1U << 20U, on_entry, &reading, NULL);
        sim.inspecting = false;
    }
}

/* The replica of the created topic that a shard of the process has open; NULL: none. */
static const struct replica *open_replica(const struct process *p)
{
    for (unsigned k = 0; p != NULL && k < p->n_shards; k++) {
        const struct broker *b = p->shards[k];
        for (uint32_t i = sim.n_groups; i < b->n_replicas; i++) {
            if (b->replicas[i]->group != NULL && b->replicas[i]->group->partition != NULL) {
                return b->replicas[i];
            }
        }
    }
    return NULL;
}

void topics_check_process(const struct process *p)
{
    const unsigned node = p->machine->id;
    const struct replica *r = open_replica(p);
    if (r == NULL) {
        return;
    }
    if (checked_life[node] != p->life) { /* its disk may have changed */
        checked_life[node] = p->life;
        memset(checked[node], 0, sizeof(checked[node]));
    }
    check_replica(node, r);
}

/* --- The end --- */

static int is_deleted_folder(void *data, const char *name)
{
    const uint32_t *number = data;
    const size_t len = strlen(TOPIC "@");
    return strncmp(name, "discarded.", strlen("discarded.")) == 0 ||
           (strncmp(name, TOPIC "@", len) == 0 && strtoul(name + len, NULL, 10) != *number);
}

/* A topic that is created while a node is down begins with two voters. If the victim forgets its
 * promises before the third is added, no majority is left (docs/internals/consensus.md). The other
 * voter can't go on alone: the victim may have added the third, and committed records with it. */
static bool has_lost_one_of_two(const struct replica *r)
{
    struct group_member members[GROUP_VOTERS_MAX];
    const struct replica *victims = open_replica(sim.machines[sim.victim].process);
    if (victims == NULL || r == victims || !group_recovering(victims->group)) {
        return false;
    }
    const unsigned n = group_members(r->group, members, GROUP_VOTERS_MAX);
    unsigned n_voters = 0;
    bool is_victim_voter = false;
    for (unsigned i = 0; i < n; i++) {
        n_voters += members[i].role == GROUP_VOTER;
        is_victim_voter |= members[i].role == GROUP_VOTER && members[i].id == sim.victim;
    }
    return n_voters == 2 && is_victim_voter;
}

/* A crash can hide a commit from check_replica, but not for the topic that stays. */
static bool lacks_acked_record(uint32_t number)
{
    for (uint64_t id = 0; id < n_records; id++) {
        const struct record *record = &records[id];
        if (record->is_acked && record->sent_number == number && record->number == 0) {
            return true;
        }
    }
    return false;
}

const char *topics_missing(void)
{
    static char text[128];
    const struct cluster *cluster = sim.options.disks ? check_newest_cluster() : NULL;
    if (cluster == NULL) {
        return NULL;
    }
    const struct created_slot *slot = created_named(&cluster->created, TOPIC);
    uint32_t number = slot != NULL ? slot->number : 0;
    unsigned n_complete = 0;
    bool has_lost_voter = false;
    bool has_leader = false;
    bool has_all_records = false;
    for (unsigned i = 1; i <= sim.n_nodes; i++) {
        const struct cluster_node *member = cluster_node(cluster, i);
        char dir[32];
        (void)snprintf(dir, sizeof(dir), "/n%u/log", i);
        if (member == NULL || member->state == CLUSTER_REMOVED) {
            continue; /* it may never learn of the deletion */
        }
        if (disk_walk(&sim.machines[i].disk, dir, is_deleted_folder, &number) != 0) {
            (void)snprintf(text, sizeof(text), "node %u has files of a deleted topic", i);
            return text;
        }
        const struct replica *r = open_replica(sim.machines[i].process);
        if (r == NULL || r->topic->number != number) {
            continue;
        }
        has_lost_voter |= has_lost_one_of_two(r);
        has_leader |= group_is_leader(r->group);
        has_all_records |= partition_end_offset(r->group->partition).v >= end_of[number];
        n_complete += r->group->phase == GROUP_UP && !group_recovering(r->group) &&
                      partition_high_watermark(r->group->partition).v == end_of[number];
    }
    const unsigned n_needed = sim.n_nodes == 1 ? 1 : 3;
    if (number == 0 || (has_lost_voter && !has_leader && has_all_records)) {
        return NULL;
    }
    if (n_complete < n_needed) {
        return "the created topic lacks a replica";
    }
    return lacks_acked_record(number) ? "the created topic lacks an acknowledged record" : NULL;
}
