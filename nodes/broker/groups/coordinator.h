/* The coordinator of consumer groups. The leader of a partition of topic `groups` coordinates the
 * groups whose names hash to it (proto/groups.proto). docs/reference/protocol.md describes the
 * requests.
 *
 * Committed offsets are records. Every replica folds them continuously (view.h), so a new
 * leader answers as soon as it may propose, with everything that its predecessors acknowledged.
 * Members and their partitions (state.h) are soft state: lost with the leadership, and
 * restored from the members' polls. Kafka's members (classic/classic.h, managed/managed.h) are
 * stored instead. A group has either Weir's or Kafka's members. Loop thread only. */
#ifndef NODES_BROKER_GROUPS_COORDINATOR_H
#define NODES_BROKER_GROUPS_COORDINATOR_H

#include "proto/messages.h"

struct broker;
struct conn;
struct coordinator;
struct replica;
struct view_producer;

int coordinator_new(struct broker *b, struct coordinator **ret_coordinator, struct error *err);
/* Answers the requests of transactions that wait. NULL is allowed. */
void coordinator_stop(struct coordinator *co);
void coordinator_free(struct coordinator *co); /* NULL is allowed */
/* The replica's leader or commit index changed. Ignores other topics. */
void coordinator_wake(struct coordinator *co, const struct replica *r);
/* The replica is closed. Drops what was folded from it. Ignores other topics. */
void coordinator_forget(struct coordinator *co, const struct replica *r);
void coordinator_sweep(struct coordinator *co, uint64_t now_ns);
/* Its members have GROUP_LOST_LINK_NS to reconnect. */
void coordinator_conn_closed(struct conn *c);

/* The newest incarnation known to this replica, leader or not; NULL: none. */
const struct view_producer *coordinator_known_producer(struct coordinator *co, const char *name);

/* Requests; negative: the caller closes the connection with that error. */
int broker_handle_init_producer(struct conn *c, const struct frame *frame,
                                const ProtobufCMessage *head, struct error *err);
int broker_handle_end_transaction(struct conn *c, const struct frame *frame,
                                  const ProtobufCMessage *head, struct error *err);
int broker_handle_group_poll(struct conn *c, const struct frame *frame,
                             const ProtobufCMessage *head, struct error *err);
int broker_handle_group_leave(struct conn *c, const struct frame *frame,
                              const ProtobufCMessage *head, struct error *err);
int broker_handle_group_commit(struct conn *c, const struct frame *frame,
                               const ProtobufCMessage *head, struct error *err);
int broker_handle_group_offsets(struct conn *c, const struct frame *frame,
                                const ProtobufCMessage *head, struct error *err);
int broker_handle_group_describe(struct conn *c, const struct frame *frame,
                                 const ProtobufCMessage *head, struct error *err);

#endif
