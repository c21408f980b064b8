/* A node that serves the search over HTTP, with views that are fed record by record. */
#ifndef TESTS_UNIT_NODES_API_SEARCH_SERVED_H
#define TESTS_UNIT_NODES_API_SEARCH_SERVED_H

#include <jansson.h>

#include "../../../run_until.h"
#include "../../../views/lifecycle/lifecycle_feed.h"
#include "nodes/runtime/role.h"

struct answer {
    bool done, had_failure;
    int status;
    json_t *json;
    char *text;
};
extern uv_loop_t loop;
extern struct node node;
extern struct config config;
extern struct lifecycle_feed f;
extern struct answer answer;
extern uint32_t n_account_partitions; /* for the next setup; 1 at first */
extern bool has_calls;                /* for the next setup: the node can ask itself as a home */

void get_start(const char *path);
int get(const char *path);
bool has(const char *path, const char *list, const char *expected);
void start_node(void);
void stop_node(void);
int setup(void **state);
int teardown(void **state);
void create_user(const char *name, const char *display_name);
void create_channel(const char *name, const char *owner);
void describe_channel(const char *name, const char *title, const char *category);
/* To the first partition. */
void feed_body(const ProtobufCMessage *body);
void feed_level(enum view_topic topic, uint32_t level);
void describe_broadcast(const char *title);
void make_demo(void);
void broadcast(void);
void suspend(const char *name, bool is_channel, bool is_on);
const char *file_path(void);
void mark_file(void);
bool is_marked_file(void);
bool file_has(const char *suffix, const char *text);

#endif
