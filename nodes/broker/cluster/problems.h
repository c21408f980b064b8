/* The problems that nodes have recently reported to this broker (nodes/homes/problems.h). They are
 * only in memory. Loop thread. */
#ifndef NODES_BROKER_CLUSTER_PROBLEMS_H
#define NODES_BROKER_CLUSTER_PROBLEMS_H

#include "proto/homes.pb-c.h"

struct broker;
struct conn;

/* Answers a request that has own_problems or wants_problems. */
void broker_problems_answer(struct conn *c, uint64_t correlation, const Weir__HomesRequest *m);
void broker_problems_close(struct broker *b);

#endif
