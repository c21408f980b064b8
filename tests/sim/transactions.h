/* --transactions: each client's program also runs a transactional producer (transactions.c). Its
 * records lie between the ordinary ones, and the ordinary consumers read them. */
#ifndef TESTS_SIM_TRANSACTIONS_H
#define TESTS_SIM_TRANSACTIONS_H

#include "clients/log/weir_log.h"
#include "sim.h"

#define SIM_READERS "readers" /* the consumer group whose offsets are in transactions */

enum sim_outcome { SIM_UNDECIDED, SIM_COMMITTED, SIM_ABORTED };

struct sim_transaction {
    struct sim_transaction *older;
    unsigned number;
    int64_t producer_id;
    uint32_t epoch;
    /* From its client */
    bool wants_commit;
    enum sim_outcome reported;
    /* From its coordinator's log */
    enum sim_outcome decided;
    bool is_finished;
    struct sim_share {
        unsigned n_sent, n_stored;
        int64_t read_from, read_end; /* 0: nothing */
        bool has_marker;
    } shares[SIM_GROUPS_MAX];
};

/* transactions.c. `options` has the seeds and the secret. */
void transactions_boot(struct process *p, const struct weir_client_options *options);
void transactions_end(void);
const char *transactions_missing(void); /* NULL: nothing */

/* check_transactions.c */
struct Weir__GroupOffset;
struct Weir__Transaction;
struct sim_transaction *check_transaction_begun(int64_t producer_id, uint32_t epoch);
void check_transaction_reported(struct sim_transaction *t, enum sim_outcome outcome);
/* For each committed batch of the clients' topics. True: it belongs to a transaction. */
bool check_transaction_learn(unsigned group, const struct partition_entry *e);
void check_transaction_state(const struct Weir__Transaction *m);
void check_transaction_offset(const struct Weir__GroupOffset *m);
void check_transaction_consumed(unsigned group, int64_t offset);
void check_transaction_replica(unsigned node, unsigned group, const struct partition *p);
const char *check_transactions_missing(void);
/* The first offset of a transaction without a committed marker, or the end. */
int64_t check_stable_offset(unsigned group);
bool offset_is_marker(unsigned group, int64_t offset);
bool offset_is_aborted(unsigned group, int64_t offset);

#endif
