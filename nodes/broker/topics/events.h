/* Creates the topics of events (proto/event_topics.h) if this node has `kafka.events`, and gives
 * them the retention of their sources. That comes from this node's log.topic lines, so `meta` does
 * not have it. Loop thread. */
#ifndef NODES_BROKER_TOPICS_EVENTS_H
#define NODES_BROKER_TOPICS_EVENTS_H

#include <stdbool.h>
#include <stdint.h>

struct broker;

/* Zeroed at first. */
struct topics_events {
    bool is_creating;
    unsigned failures; /* in a row */
    uint64_t due_ns;
};

/* At each sweep. */
void topics_events_tick(struct broker *b, uint64_t now_ns);

#endif
