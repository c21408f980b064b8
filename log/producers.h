/* The producers of a partition, for detecting repeated batches: for each producer id the epoch and
 * the last batches, by sequence and offset. Kafka's rules (KIP-98) apply. A producer numbers its
 * records per partition from 0 on; the number wraps after 2^31 - 1. A higher epoch takes over and
 * starts at 0; a lower one is fenced.
 *
 * A pure fold over the entries of the log: equal logs give equal tables, on every replica.
 * Producers are forgotten after PRODUCER_EXPIRY_MS of log time without a write. Beyond
 * PRODUCERS_MAX the least recent writer is forgotten. This never stores a batch twice: a forgotten
 * producer must start a new numbering. Its first batch is refused too if an earlier copy (age_ms)
 * may have been forgotten.
 *
 * Kafka's clients can't start anew, so they may continue at any sequence (producers_may_resume).
 * If one repeats a batch that was forgotten, that batch is stored twice.
 *
 * Encoded (a section of log/state.h), little endian:
 *
 *   at size field
 *    0  8  newest append time of a forgotten batch, ms; INT64_MIN: none
 *    8  4  number of producers, n
 *   12  4  zero
 *   then n times, the least recent writer first:
 *    0  8  producer id
 *    8  8  append time of its last batch, ms
 *   16  2  epoch
 *   18  2  number of batches, b: 0 (a fence) to 5
 *   20  4  zero
 *   24 16b batches, oldest first: base sequence 4, records 4, base offset 8
 *
 * No clock, no I/O. Only producers_reserve, producers_copy and producers_decode allocate. */
#ifndef LOG_PRODUCERS_H
#define LOG_PRODUCERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "log/batch.h"
#include "log/types.h"

#define PRODUCERS_MAX      4096
#define PRODUCER_BATCHES   5 /* most unacknowledged batches of a producer on one partition */
#define PRODUCER_EXPIRY_MS (24LL * 3600 * 1000)
/* Allowance for clock differences between leaders. */
#define PRODUCER_SLACK_MS 10000

struct producer;

struct producers {
    struct producer *all; /* all[0 .. n) are in use */
    uint32_t *buckets;    /* by id; heads of chains */
    uint32_t n, cap, n_buckets;
    uint32_t oldest, newest; /* a list by last append */
    int64_t forgotten_ms;    /* INT64_MIN: none */
};

void producers_init(struct producers *t);
void producers_close(struct producers *t);
/* Empties the table but keeps its memory. Batches up to `upto_ms` count as forgotten. */
void producers_forget(struct producers *t, int64_t upto_ms);
/* WEIR_ENOMEM leaves `to` unchanged. */
int producers_copy(struct producers *to, const struct producers *from);

/* Checks whether a batch may be stored. 0: yes, it is new or not numbered. 1: it is stored already;
 * *ret_base is its first record's offset. WEIR_EFENCED: the producer has a newer epoch.
 * WEIR_ESEQUENCE: unknown producer, or neither the next batch nor one of the last.
 *
 * `age_ms`: time since the batch was first sent, if the outcome of that is unknown; else 0.
 * `now_ms`: the append time it would get. */
int producers_check(const struct producers *t, const struct batch_producer *b, int64_t now_ms,
                    uint64_t age_ms, struct log_offset *ret_base);

/* Ids that brokers issue: the time in ms, and below it PRODUCER_UNIQUE_BITS that distinguish the
 * ids of one ms. They last until the year 2109. */
#define PRODUCER_UNIQUE_BITS 21
static inline int64_t producer_id_make(int64_t issued_ms, uint32_t unique)
{
    return (int64_t)(((uint64_t)issued_ms << PRODUCER_UNIQUE_BITS | unique) & INT64_MAX);
}
/* True when the batch's producer is unknown, and its id from producer_id_make is so old that the
 * producer may have been forgotten. A younger one has never written here, and must start at 0. */
bool producers_may_resume(const struct producers *t, const struct batch_producer *b);

/* True when a replica needs this folded batch to build the table from its log. */
bool producers_need(const struct producers *t, const struct batch_producer *b,
                    struct log_offset base, int64_t append_ms);

/* Reserves memory for n more producers, so that producers_add can't fail. WEIR_ENOMEM. */
int producers_reserve(struct producers *t, uint32_t n);
/* True when the batch is numbered and its producer unknown. */
bool producers_unknown(const struct producers *t, const struct batch_producer *b);
/* Adds an appended batch. The log is authoritative, so producers_check does not matter here. */
void producers_add(struct producers *t, const struct batch_producer *b, struct log_offset base,
                   int64_t append_ms);

/* Adds a marker that raises the epoch. Needs memory for one more producer. */
void producers_fence(struct producers *t, const struct batch_producer *b, int64_t append_ms);

struct producer_summary {
    int64_t id;
    int16_t epoch;
    int32_t sequence;  /* of its last record; -1: none in this epoch */
    int64_t append_ms; /* of its last batch; -1: unknown */
};
/* i < t->n; in no order. */
struct producer_summary producers_at(const struct producers *t, uint32_t i);

void producers_encode(const struct producers *t, struct bytes *out);
/* WEIR_ECORRUPT, WEIR_ENOMEM: `t` is unchanged. */
int producers_decode(struct producers *t, const void *data, size_t n, struct error *err);

#endif
