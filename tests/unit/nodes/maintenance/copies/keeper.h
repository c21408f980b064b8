/* A node with incomplete media replicas, among peers that answer well, badly or not at all. Bytes
 * depend only on the object's name, so every test can check them. */
#ifndef TESTS_UNIT_NODES_MAINTENANCE_COPIES_KEEPER_H
#define TESTS_UNIT_NODES_MAINTENANCE_COPIES_KEEPER_H

#include <jansson.h>
#include <uv.h>

#include "base/env_uv.h"
#include "nodes/maintenance/copies/copies_priv.h"

#include "../../../views/lifecycle/lifecycle_feed.h"

#define N          3
#define PART_BYTES 1000u
#define PARTS      4u
#define SECRET     "sesame-sesame-sesame"

enum peer_mode { PEER_GOOD, PEER_FAILS, PEER_LIES, PEER_SHORT, PEER_SILENT };
struct peer {
    struct http_server *server;
    enum peer_mode mode;
    unsigned n_gets, n_thumbnail_gets, n_held;
};

extern uv_loop_t loop;
extern struct env *env;
extern struct config config;
extern struct node node;
extern struct peer peers[N]; /* [0] serves the node under test itself */
extern struct lifecycle_feed feed;
extern struct copies *copies; /* NULL: not started */
/* Set before start(): whether to scrub. */
extern bool scrubs;
extern unsigned n_catch_ups;
extern uint64_t scan_rest_us; /* what the newest scan has asked for at its end */

int keeper_setup(void **state);
int keeper_teardown(void **state);
void open_store(uint64_t free_bytes_min);
void close_store(void);
void start(void);
void stop(void);
void peer_close(struct peer *p);
/* Runs until n more scans have ended. */
void run_scans(unsigned n);
void run_scrubs(unsigned n);

struct http_body *bytes_of(const char *object, uint64_t position, uint64_t size);
uint8_t byte_of(const char *object, uint64_t at);
/* Commits a whole segment whose parts two nodes hold. */
void commit(uint64_t msn, const char *a, const char *b);
/* Stores its parts [first, end) on this node's disk. */
void put(uint64_t msn, unsigned first, unsigned end);
int remove_object(uint64_t msn);
/* Valid until the next call. */
const char *object_of(uint64_t msn);
const char *path_of(uint64_t msn, const char *end);
/* This node's replica exists and has the right bytes. */
bool is_whole(uint64_t msn);
bool is_there(uint64_t msn);
/* The answer to a GET; call json_decref. */
json_t *ask(const char *path);

#define TEST(f) cmocka_unit_test_setup_teardown(f, keeper_setup, keeper_teardown)

#endif
