/* A node with only the role `api`, real views and a log in memory, and requests to it. */
#ifndef TESTS_UNIT_NODES_API_API_NODE_H
#define TESTS_UNIT_NODES_API_API_NODE_H

#include <jansson.h>
#include <uv.h>

#include "nodes/runtime/role.h"

#define SECRET "X-Weir-Secret: s3cret\r\n"

struct answer {
    bool done;
    int status;
    json_t *json; /* freed by the next ask */
};

extern uv_loop_t loop;
extern struct env *env;
extern struct node node;
extern struct config config;
extern void *role;
extern bool done;
extern uint64_t no_majority_ns; /* what the client of the log reports */
extern struct answer answer;
void ask_start(const char *method, const char *path, const char *body, const char *headers);
int ask(const char *method, const char *path, const char *body);
const char *text(const char *name);
void on_done(void *data);
void start_role(void);
void stop_role(void);
/* With a new HTTP server: the old one keeps its routes. */
void start_role_again(void);
int setup(void **state);
int teardown(void **state);

#endif
