/* A transactional producer on the stage. next_client gives each test its own id and group. */
#ifndef TESTS_UNIT_NODES_BROKER_TRANSACTIONS_PRODUCER_H
#define TESTS_UNIT_NODES_BROKER_TRANSACTIONS_PRODUCER_H

#include "log/transactions/stable.h"
#include "nodes/broker/append.h"
#include "nodes/broker/transactions/pause.h"
#include "stage.h"

#define PARTITIONS 4
#define WAITING    1000 /* no status yet */
#define OK(call)   assert_int_equal(call, 0)

/* The producer of the current test. */
struct client {
    char id[16], group[16];
    const char *topic;
    struct txn_producer producer;
    bool is_modern; /* KIP-890 */
    uint64_t connected_ns;
    int32_t sequences[PARTITIONS];
    int64_t starts[PARTITIONS];
};
extern struct client me;

struct call {
    int status;
    struct txn_request request;
    struct txn_partition partition;
    struct append append;
    struct groups_write write;
    struct txn_pause pause;
};

int await(const struct call *c);
struct broker *coordinator(void);
void submit(struct call *c, struct broker *b, struct txn_command command);
int run(struct txn_command command);
void reconnect(void);
int start(int32_t timeout_ms);
struct txn_partition named(uint32_t index);
int add(uint32_t index);
int finish(enum txn_verb verb);
const struct txn *stored(void);
void await_markers(void);
void send_batch(struct call *c, uint32_t index, const char *letter);
int produce(uint32_t index, const char *letter);
struct partition *log_of(uint32_t index);
/* The committed letters of this test. No transaction may be open. */
const char *committed(uint32_t index);
struct groups_part *build_commit(struct groups_batch *batch, int64_t offset);
int send_offsets(struct groups_part *part, struct groups_batch *batch);
int send_offset(int64_t offset);
void write_plainly(struct groups_part *part, struct groups_batch *batch);
void commit_plainly(int64_t offset);
bool is_pending(void);
int64_t stable_offset(void);
int next_client(void **state);
void heal(void);
/* A partition that another node than the coordinator leads. */
uint32_t remote_partition(void);
void set_free_bytes(uint64_t n);

#endif
