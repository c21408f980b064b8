/* Fewer and larger batches for busy partitions. Each batch costs a sync on each replica, and an
 * answer to each consumer.
 *
 * Time is divided into periods of the wall clock. A partition is busy if it got LINGER_BUSY_RECORDS
 * in the last period. Its open batch then waits for the end of the present one. So the batches of
 * all partitions and producers leave together, and share writes and syncs. Full batches and those
 * of quiet partitions never wait.
 *
 * A batch with LINGER_ENOUGH_RECORDS leaves early if it has not grown for LINGER_PAUSE_NS. Its
 * senders then probably wait for their answers. Not part of the installed client. */
#ifndef CLIENTS_LOG_LINGER_H
#define CLIENTS_LOG_LINGER_H

#include <stdint.h>

#define LINGER_BUSY_RECORDS   3
#define LINGER_ENOUGH_RECORDS 32
#define LINGER_PAUSE_NS       8000000u

struct weir_client;

/* Of one partition; zeroed at first. */
struct linger_counts {
    uint64_t period; /* the number of the last record's period */
    uint32_t n_records, n_before;
};

/* Sets the period of a topic. Without memory, the topic keeps sending at once. */
void linger_enable(struct weir_client *client, const char *topic, uint32_t period_ms);
/* Counts a record. Returns how long a batch that begins with it waits, in ms. */
uint32_t linger_count(struct linger_counts *linger, uint32_t period_ms, int64_t wall_ms);

#endif
