/* Messages between brokers, beside those of their groups. Every node reports to the leader of
 * `meta` what it leads, twice a second. That leader requests hand-overs. Every node reports to
 * every other whether its disk has space, and how fast it is. A lost message does no harm: the next one replaces it.
 * Loop thread.
 *
 * The messages are those of proto/meta.proto and proto/topics.proto, in a frame of the reserved
 * group. */
#ifndef NODES_BROKER_CLUSTER_REPORT_H
#define NODES_BROKER_CLUSTER_REPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "proto/meta.pb-c.h"

struct broker;

/* A report covers one pass over the active replicas (topics/activity.h). */
struct report_progress {
    uint32_t to; /* 0: this pass does not report, or has left out a slice */
    struct report_totals {
        uint32_t n_replicas, n_behind;
        bool disk_bad;
    } so_far, previous;
};

#define REPORT_GROUP_ID UINT32_MAX /* no partition has this id: topics.c checks */

enum report_message {
    REPORT_STATE = 64,
    REPORT_HAND_OVER = 65,
    REPORT_SPACE = 66,
    REPORT_META_ASK = 67,
    REPORT_META_ANSWER = 68,
    REPORT_LEADERS = 69,
    REPORT_BOUNDS = 90,
    REPORT_COMPARE_QUESTION = 91,
    REPORT_COMPARE_ANSWER = 92,
    REPORT_COMPARE_VERDICT = 93,
};

int report_open(struct broker *b, struct error *err);
void report_close(struct broker *b);
/* To the same shard of another node. It may be lost. */
void report_send(struct broker *b, uint32_t to, enum report_message type,
                 const ProtobufCMessage *message);
void report_send_packed(struct broker *b, uint32_t to, enum report_message type, const void *body,
                        size_t len);
/* The leader of `meta`, according to this node's replica; 0: none. */
uint32_t report_controller(const struct broker *b);
/* Sends a report when it is due. */
void report_tick(struct broker *b, uint64_t now_ns);
/* Reports to all peers whether there is space (space.h). */
void report_space(struct broker *b);
/* Requests it from the leader of the group, which may be this node. */
void report_hand_over(struct broker *b, uint32_t leader, uint32_t group_id, uint32_t target);

#endif
