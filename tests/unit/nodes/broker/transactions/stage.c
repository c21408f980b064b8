#include "stage.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define SHARDS 2

unsigned stage_countdown;
static uint32_t isolated;

/* --- Memory --- */

static bool fails(void)
{
    return stage_countdown > 0 && --stage_countdown == 0;
}

void *failing_malloc(size_t n)
{
    return fails() ? NULL : malloc(n);
}

void *failing_calloc(size_t n, size_t size)
{
    return fails() ? NULL : calloc(n, size);
}

void *failing_realloc(void *p, size_t n)
{
    return fails() ? NULL : realloc(p, n);
}

/* --- The simulator's hooks --- */

void check_process(struct process *p)
{
    (void)p;
}

void machine_crash(struct machine *m, enum crash how, uint64_t back_in_ns)
{
    (void)how;
    (void)back_in_ns;
    fail_msg("machine %u has crashed", m->id);
}

/* --- Time and network --- */

static void on_woken(struct event *event)
{
    (void)event;
}

uint64_t stage_wake(void)
{
    static struct event events[STAGE_NODES + 1];
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        struct process *p = sim.machines[id].process;
        if (!list_empty(&p->deferred) && p->turn.at == 0 && events[id].at == 0) {
            event_at(&events[id], p, sim.now_ns, on_woken, NULL);
        }
    }
    return sim.now_ns;
}

bool stage_step(uint64_t since_ns, bool is_done)
{
    assert_true(is_done || (sim.now_ns - since_ns < 120 * SIM_S && sim_step()));
    return !is_done;
}

void stage_run_ms(unsigned ms)
{
    uint64_t end_ns = sim.now_ns + ms * SIM_MS;
    RUN_UNTIL(sim.now_ns >= end_ns || sim.n_queue == 0);
}

void stage_isolate(uint32_t node_id)
{
    isolated = node_id;
    for (unsigned a = 1; a <= STAGE_NODES; a++) {
        for (unsigned b = 1; b <= STAGE_NODES; b++) {
            sim.cut[a][b] = (a == node_id) != (b == node_id);
            sim.delay_ns[a][b] = 200 * SIM_US;
        }
    }
}

/* --- Leaders --- */

/* Only the tests move leaders: during a hand-over, requests would have to be repeated. */
void __wrap_controller_balance(struct controller *k, uint64_t now_ns);
void __wrap_controller_balance(struct controller *k, uint64_t now_ns)
{
    (void)k;
    (void)now_ns;
}

static struct replica *find_leader(const char *topic, uint32_t partition)
{
    for (unsigned i = 0; i < STAGE_NODES * SHARDS; i++) {
        struct broker *b = sim.machines[1 + i / SHARDS].process->shards[i % SHARDS];
        struct replica *r = broker_replica(b, topic, partition);
        if (b->self->id != isolated && r != NULL && r->group != NULL && group_is_leader(r->group)) {
            return r;
        }
    }
    return NULL;
}

struct replica *stage_leader(const char *topic, uint32_t partition)
{
    RUN_UNTIL(find_leader(topic, partition) != NULL);
    return find_leader(topic, partition);
}

static struct groups_part *leading_part(const char *name)
{
    uint32_t index = txn_partition_of_group(sim.machines[1].process->shards[0], name).index;
    return part_of(stage_leader(CONFIG_TOPIC_GROUPS, index)->broker->coordinator, name);
}

/* part_ready would start a timer at each step. */
static bool is_ready(const struct groups_part *part)
{
    return part->txns.is_loaded &&
           part->next >= partition_high_watermark(group_partition(part_replica(part)->group)).v;
}

struct groups_part *stage_coordinator(const char *name)
{
    RUN_UNTIL(is_ready(leading_part(name)));
    return leading_part(name);
}

static void on_changed(void *data, const struct topic_result *results, unsigned n)
{
    assert_int_equal(n, 1);
    assert_string_equal(results[0].text, "");
    *(bool *)data = true;
}

void stage_change_topic(enum topic_action action, const char *name, int32_t partitions)
{
    const struct topic_change change = {.action = action, .name = name, .partitions = partitions};
    bool is_done = false;
    assert_int_equal(topic_request_start(stage_leader(CONFIG_TOPIC_META, 0)->broker, &change, 1,
                                         &(struct topic_request_options){0}, NULL, on_changed,
                                         &is_done),
                     0);
    RUN_UNTIL(is_done);
    stage_run_ms(300);
}

/* --- Nodes --- */

static void configure(unsigned id)
{
    struct bytes text;
    struct error err = {0};
    bytes_init(&text, 4096);
    bytes_printf(&text,
                 "node.name = n%u\nnode.data = /n%u\nnode.roles = log\ntls.plain = yes\n"
                 "cluster.secret = the secret of the simulation\nlog.shards = %u\n"
                 "log.segment_mib = 1\nlog.free_mib_min = 64\nlog.topic = meta partitions=1\n"
                 "log.topic = fixed partitions=1\n",
                 id, id, SHARDS);
    for (unsigned k = 1; k <= STAGE_NODES; k++) {
        bytes_printf(&text,
                     "cluster.node = n%u id=%u peer=10.0.0.%u:7101 broker=10.0.0.%u:7201 "
                     "http=10.0.0.%u:80 rtmp=10.0.0.%u:1935\n",
                     k, k, k, k, k, k);
    }
    bytes_put_u8(&text, 0);
    if (config_parse("stage", (const char *)text.data, &sim.config[id], &err) != 0) {
        fail_msg("%s", err.text);
    }
    bytes_close(&text);
}

static void start_nodes(uint32_t first_id, uint32_t last_id)
{
    for (uint32_t id = first_id; id <= last_id; id++) {
        struct process *p = sim.machines[id].process;
        struct error err = {0};
        assert_int_equal(bus_new(SHARDS, &p->bus, &err), 0);
        for (unsigned k = 0; k < SHARDS; k++) {
            const struct broker_options options = {.bus = p->bus, .shard = k};
            if (broker_open(&p->env, NULL, &sim.config[id], &options, &p->shards[k], &err) != 0) {
                fail_msg("%s", err.text);
            }
        }
    }
    RUN_UNTIL(txn_is_supported(sim.machines[first_id].process->shards[1]));
}

static void on_closed(void *data)
{
    (*(unsigned *)data)++;
}

static void stop_nodes(uint32_t first_id, uint32_t last_id)
{
    unsigned n_closed = 0;
    for (uint32_t id = first_id; id <= last_id; id++) {
        for (unsigned k = 0; k < SHARDS; k++) {
            broker_close(sim.machines[id].process->shards[k], on_closed, &n_closed);
        }
    }
    RUN_UNTIL(n_closed == (last_id - first_id + 1) * SHARDS);
    stage_run_ms(100);
    for (uint32_t id = first_id; id <= last_id; id++) {
        bus_free(sim.machines[id].process->bus);
    }
}

void stage_restart(void)
{
    stop_nodes(1, STAGE_NODES);
    start_nodes(1, STAGE_NODES);
}

void stage_restart_node(uint32_t node_id)
{
    stop_nodes(node_id, node_id);
    start_nodes(node_id, node_id);
}

int stage_open(void **state)
{
    const char *seed = getenv("WEIR_TEST_SEED");
    (void)state;
    log_set_level(getenv("WEIR_TEST_LOG") != NULL ? LOG_INFO : LOG_ERROR);
    sim_init(&(struct sim_options){.seed = seed != NULL ? strtoull(seed, NULL, 10) : 1});
    sim.n_nodes = STAGE_NODES;
    stage_isolate(0);
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        struct machine *m = &sim.machines[id];
        m->id = id;
        (void)snprintf(m->host, sizeof(m->host), "10.0.0.%u", id);
        disk_init(&m->disk, STAGE_DISK_BYTES);
        configure(id);
        (void)process_new(m);
    }
    start_nodes(1, STAGE_NODES);
    return 0;
}

int stage_close(void **state)
{
    (void)state;
    stop_nodes(1, STAGE_NODES);
    net_free_all();
    return 0;
}
