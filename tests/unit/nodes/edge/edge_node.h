/* A node with only the edge role, its view fed by lifecycle_feed.h, and requests to it. */
#ifndef TESTS_UNIT_NODES_EDGE_EDGE_NODE_H
#define TESTS_UNIT_NODES_EDGE_EDGE_NODE_H

#include "../../views/lifecycle/lifecycle_feed.h"
#include "nodes/runtime/role.h"
#include "nodes/services/store_routes.h"
#include "proto/accounts.pb-c.h"

#define BROADCAST "0000000000000abc"
#define SECRET    "sesame-sesame-sesame"

extern struct lifecycle_feed f;
extern struct node node;
extern void *edge;

struct reply {
    bool done;
    int status;
    char text[65536];
    size_t len;
    struct http_call *call;
};
extern struct reply the_reply; /* of the last get() */

extern bool without_accounts; /* for the next edge_setup: the node has not read them yet */
int edge_setup(void **state);
void set_flag(void *data);
void run_until(const bool *flag);
void stop_edge(void);
int edge_teardown(void **state);
/* The page's index.html: "page" at first. */
void write_page(const char *html);
void write_web_file(const char *name, const char *text);
/* A user, and a channel of that name. */
void add_channel(const char *name, const char *display_name);
void add_picture(const char *user);
/* With the tag "<b>tag". */
void describe_channel(const char *name, const char *title, const char *category,
                      const char *language, const char *description);
void request(struct reply *r, const char *method, const char *path, const char *headers,
             const char *body);
/* Path below /hls/demo/ when it does not begin with '/'. */
const char *get(const char *path, int status);
bool has(const char *text, const char *needle);
void assert_has(const char *text, const char *needle);
/* Waits for the answer to a new request: earlier ones have been processed by then. */
void settle(void);
void start_blocked(struct reply *r, const char *path);
/* Stores and commits part bytes "<rendition>:<msn>.<part>;" */
void commit_part(uint32_t rendition, uint64_t msn, uint32_t part, bool last);
void commit_segments(uint32_t rendition, uint64_t msn, unsigned n);
unsigned count_of(const char *text, const char *needle);

#endif
