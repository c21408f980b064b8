/* A model of a cluster with two transactional programs, and of the one that is founded from it.
 *
 * The n-th committed transaction of a program writes n to `plain` and `table`, and commits n as its
 * offset. The program's name is its key, its id and its group. */
#ifndef TESTS_UNIT_NODES_COMMANDS_TRANSACTIONS_WORLD_H
#define TESTS_UNIT_NODES_COMMANDS_TRANSACTIONS_WORLD_H

#include "../../../clients/backup/model.h"
#include "log/transactions/open.h"
#include "nodes/broker/transactions/state.h"

#define PROGRAMS    2
#define ENTRIES_MAX 2048
#define OK(call)    assert_int_equal(call, 0)

/* Program i has its id in partition i of `groups`, and its offset in the other one. */
enum world_log { GROUPS_0, GROUPS_1, PLAIN, TABLE, INPUT, LOGS };

struct entry {
    size_t len;
    uint8_t bytes[256]; /* at most one record */
};

struct log {
    struct entry entries[ENTRIES_MAX];
    int64_t start, n, next;
    int64_t compacted, tombstones_ms;
    struct open_table open;
};

enum step {
    BEGIN,
    WRITE_PLAIN,
    WRITE_TABLE,
    SEND_OFFSET,
    DECIDE,
    MARK_PLAIN,
    MARK_TABLE,
    MARK_OFFSET,
    FINISH
};

struct program {
    enum step step; /* the next one */
    struct txn txn;
    bool aborts, changes_id; /* at the next decision */
    bool is_paused;          /* its coordinator */
    uint8_t commits;
};

struct world {
    struct log logs[LOGS], founded[LOGS];
    struct program programs[PROGRAMS];
    bool writes_input; /* as `plain` */
    bool reads_input;  /* else the offsets are of the topic `in` */
    int64_t last_id;
    unsigned order[512], n_commits; /* the programs, by their commits */
};
extern struct world world;
extern const char *const world_topics[LOGS];
extern const char *const world_names[PROGRAMS];

int world_setup(void **state);
int world_teardown(void **state);
enum world_log world_log_of(const char *topic, uint32_t partition);
void log_add(struct log *log, const void *entry, size_t len);
void log_add_record(struct log *log, const struct batch_record *r);
/* False: it has none. */
bool entry_record(const struct entry *e, struct batch_record *ret_record);
/* Of a batch: what its marker says; ENTRY_RECORDS if there is none. */
enum entry_kind log_outcome(const struct log *log, int64_t i);

/* A paused commit waits. */
void world_step(unsigned program);
/* At least one step, until that is the next one. */
void world_run(unsigned program, enum step until);
void world_compact(enum world_log which, bool drops_markers);
void world_commit_plainly(unsigned program, int64_t offset);

/* --- founded.c --- */

struct outcome {
    int64_t plain, n_plain, table, offset; /* the last committed values; 0: none */
};
/* Asserts that nothing is open or pending, and that the program is fenced. */
struct outcome founded_outcome(unsigned program);
/* Also asserts that no transaction is torn. Returns their number. */
int64_t founded_commits(unsigned program);
/* The allocation that fails, 1 the next one; 0: none. Returns the earlier value. */
unsigned world_fail_allocation(unsigned n);

#endif
