/* Two nodes in one process. They share real views, and a log in memory. */
#ifndef TESTS_UNIT_NODES_TWO_NODES_H
#define TESTS_UNIT_NODES_TWO_NODES_H

#include "../run_until.h"
#include "../views/fake_log.h"
#include "nodes/runtime/role.h"

extern uv_loop_t loop;
extern struct node nodes[2];

/* All partitions have this level of fold rules. */
void two_nodes_open(uint32_t level);
void two_nodes_close(void);
/* Waits until the record is folded. */
enum verdict two_nodes_submit(enum view_topic topic, const char *name,
                              const struct ProtobufCMessage *message);
/* Sets the bool. */
void set_flag(void *flag);

#endif
