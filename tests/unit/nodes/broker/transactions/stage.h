/* Three brokers of two shards on simulated machines. A test calls into them between two events. */
#ifndef TESTS_UNIT_NODES_BROKER_TRANSACTIONS_STAGE_H
#define TESTS_UNIT_NODES_BROKER_TRANSACTIONS_STAGE_H

#include "nodes/broker/groups/coordinator_priv.h"
#include "sim.h"

#define STAGE_NODES      3
#define STAGE_DISK_BYTES (1ULL << 30U)

/* Fails the test after two simulated minutes. */
#define RUN_UNTIL(condition)                                                                       \
    for (uint64_t since_ns = stage_wake(); stage_step(since_ns, condition);) {}
bool stage_step(uint64_t since_ns, bool is_done);

int stage_open(void **state);
int stage_close(void **state);
void stage_restart(void);
void stage_restart_node(uint32_t node_id);
/* Schedules the calls that the test has deferred. Returns the time. */
uint64_t stage_wake(void);
void stage_run_ms(unsigned ms);
/* Cuts one node off from the others; 0: none. */
void stage_isolate(uint32_t node_id);

/* These wait for a leader that is not isolated. */
struct replica *stage_leader(const char *topic, uint32_t partition);
struct groups_part *stage_coordinator(const char *name);
void stage_change_topic(enum topic_action action, const char *name, int32_t partitions);

/* The coordinator's allocation that fails, 1 the next one; 0: none. */
extern unsigned stage_countdown;
void *failing_malloc(size_t n);
void *failing_calloc(size_t n, size_t size);
void *failing_realloc(void *p, size_t n);

#endif
