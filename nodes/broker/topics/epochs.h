/* The leader epochs that Kafka's clients see: the Raft term plus a base from the topic's number.
 *
 * librdkafka ignores an epoch below the one that it knows, also when the topic's id has changed. So
 * a topic that is created again must begin above the epochs of the former one. Each number has
 * EPOCHS_PER_NUMBER epochs. When a topic with more is deleted, the numbers that it reached are
 * skipped. The base of a log.topic line is 0. Loop thread. */
#ifndef NODES_BROKER_TOPICS_EPOCHS_H
#define NODES_BROKER_TOPICS_EPOCHS_H

#include <stdbool.h>
#include <stdint.h>

#define EPOCHS_PER_NUMBER 256U

struct broker;
struct topic;

int32_t epoch_of_term(const struct topic *t, uint64_t term);
/* It belongs to a topic that was created before this one. */
bool epoch_is_former(const struct topic *t, int32_t epoch);
/* The highest number into whose epochs this created topic may have grown. */
uint32_t epochs_last_number(struct broker *b, const struct topic *t);

#endif
