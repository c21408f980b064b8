/* Node n1 of three homes. The test answers its calls. */
#ifndef TESTS_UNIT_NODES_INGEST_CLUSTER_WORLD_H
#define TESTS_UNIT_NODES_INGEST_CLUSTER_WORLD_H

#include "nodes/runtime/calls/calls.h"
#include "virtual_env.h"

#define N_NODES 3

extern struct cluster_world {
    struct virtual_env env;
    struct config config;
    struct node node;
    struct open_call {
        call_cb cb; /* NULL: none */
        void *data;
        struct call **handle;
    } calls[N_NODES + 1]; /* by the node's id */
    unsigned n_calls;
    call_handler handler; /* the last one that was registered */
    void *handler_data;
} cluster;

void cluster_open(void);
void cluster_close(void);
/* False: no call to that node is open. */
bool cluster_answer(uint32_t id, int rc, const void *reply);

#endif
