/* Replaces the log client at link time (--wrap): one partition per topic in memory. Produced
 * records are stored at once. The acknowledgement and the consumer's callback follow in later
 * iterations of the loop, in the order set by the test. */
#ifndef TESTS_FAKE_LOG_H
#define TESTS_FAKE_LOG_H

#include "clients/log/weir_log.h"

struct fake_log {
    struct env *env;
    bool hold_acks, hold_records; /* until fake_log_release */
    bool ack_first;               /* the acknowledgement comes before the record; else after it */
    bool twice;                   /* every record is stored twice; the second one is acknowledged */
    bool range;                   /* consumers fail with WEIR_ERANGE */
    bool is_lost;                 /* consumers meet lost records */
    bool no_topics;               /* topics are unknown */
    bool hold_offsets;            /* weir_offsets does not answer until fake_log_release */
    bool wall_clock;              /* records get the real time; else they are one second apart */
    bool same_time;               /* a record gets the time of the previous one */
    bool full_batches;            /* no record joins the batch of the last one */
    int offsets_status;           /* its answer */
    int produce_status;           /* of acknowledgements */
    unsigned n_batch_reads;       /* calls of consume_by_batch */
    unsigned n_produced, n_consumers, n_offsets; /* the last: answered requests */
};
extern struct fake_log fake_log;

/* Starts empty. Held callbacks continue with fake_log_release. */
void fake_log_open(struct env *env);
void fake_log_close(void);
void fake_log_release(void);
/* Appends the record that raises the level of fold rules. */
void fake_log_rules(const char *topic, uint32_t level);
/* For views_open. */
struct weir_client *fake_log_client(void);

#endif
