/* Metadata and assignments of the protocol type `consumer`. The coordinator reads them to show
 * them, to protect offsets, and in groups of KIP-848. All versions begin alike, in big endian:
 *
 *   subscription  version i16, count i32, topics
 *   assignment    version i16, count i32, and for each: topic, count i32, partitions i32
 *
 * A topic is a length i16 and its bytes. Pure. */
#ifndef NODES_BROKER_GROUPS_CLASSIC_CONSUMER_H
#define NODES_BROKER_GROUPS_CLASSIC_CONSUMER_H

#include "nodes/broker/groups/classic/classic.h"

#define CONSUMER_PROTOCOL_TYPE "consumer"
/* No more topics are read for one request. Subscriptions have room for two million. */
#define CONSUMER_TOPICS_MAX 32768u

struct consumer_reader {
    struct cursor cursor; /* failed: the data is malformed */
    uint32_t left;
    bool is_assignment;
};

/* Borrowed from the data. */
struct consumer_topic {
    const char *name; /* without NUL */
    size_t name_len;
    const uint8_t *partitions; /* for load_be32 */
    uint32_t n_partitions;
};

void consumer_read_subscription(struct consumer_reader *r, struct classic_data data);
void consumer_read_assignment(struct consumer_reader *r, struct classic_data data);
/* The partitions that a subscription claims. Since version 1 they follow its user data, in the form
 * of an assignment. */
void consumer_read_owned(struct consumer_reader *r, struct classic_data subscription);
/* False: the end, or malformed. */
bool consumer_next_topic(struct consumer_reader *r, struct consumer_topic *ret_topic);
/* Compares checksums of the topics of two subscriptions, in any order. */
bool consumer_same_topics(struct classic_data a, struct classic_data b);

/* Writing version 0: begin, the topics, end. In an assignment, the caller appends each topic's
 * count and partitions. */
void consumer_put_begin(struct bytes *out, uint32_t n_topics);
void consumer_put_topic(struct bytes *out, const char *name);
void consumer_put_end(struct bytes *out);

#endif
