/* A relay's cache and forwarder between real sockets. The test answers for two upstream hops, and
 * moves the clock. Timers only run where a test allows it. */
#ifndef TESTS_UNIT_NODES_RELAY_HOPS_H
#define TESTS_UNIT_NODES_RELAY_HOPS_H

#include <string.h>

#include "../../run_until.h"
#include "nodes/upstream/cache/cache.h"

#define CACHE_BYTES   (2u << 20)
#define WAITING_BYTES (64u << 10)
#define LARGE_BYTES   (16u << 20)
#define PLACES        32 /* for requests; half as many for downloads */
#define HELD_BYTES    600000
#define ASKED_MAX     1024
#define IMMUTABLE     "Cache-Control: public, max-age=31536000, immutable\r\n"

extern uv_loop_t loop;
extern uint64_t clock_ms;
extern bool is_confirmed, ticks_run, is_from_relay;
/* Requests go to a second cache, which shares only the positions with the first. */
extern bool is_at_sibling;
extern unsigned n_hop_failures, n_exemptions, n_progress_checks;
/* Without `ticks_run`: runs so many at once. A request must be waiting. */
void run_ticks(unsigned n);
/* The first probe since the last answer to one. */
extern struct asked first_probe;

/* The hops are those of a node's upstream. */
extern bool are_hops_homes;
/* Requests with a key go to a parent relay. */
extern bool has_parent;

/* A request at a hop. Probes are not listed, and get no answer. */
struct asked {
    struct http_exchange *ex; /* NULL: answered, or its connection has ended */
    unsigned hop;
    char target[256];
};
extern struct asked asked[ASKED_MAX];
extern unsigned n_asked;
unsigned hop_connections(unsigned hop);

struct viewer {
    struct http_call *call;
    int status; /* 0: not complete */
    char head[4096];
    struct bytes body;
    bool pauses; /* after the head */
};

int hops_setup(void **state);
int hops_setup_front(void **state);
/* As in a node that is no home. */
int hops_setup_node(void **state);
/* With a cache for objects of LARGE_BYTES, and a server that may hold one of them. */
int hops_setup_large(void **state);
/* With PLACES and HELD_BYTES. X-Forwarded-For names the viewer. */
int hops_setup_scarce(void **state);
int hops_teardown(void **state);
#define HOPS_TEST(name) cmocka_unit_test_setup_teardown(name, hops_setup, hops_teardown)

/* These return when the relay has handled the request. The fixture frees the viewer. */
struct viewer *request(const char *method, const char *target, const char *headers,
                       struct http_body *body);
struct viewer *get(const char *target);
/* A GET with an upgrade. */
void dial(const char *target, http_dial_cb cb);
/* Waits for the whole answer. */
void expect(struct viewer *v, int status, const char *body);
bool has_line(const struct viewer *v, const char *line);

/* Waits for an open request with this target. */
struct asked *await_asked(const char *target);
struct http_exchange *take(struct asked *a);
void reply(const char *target, int status, const char *headers, const char *body);
/* Like a node: with a tag, and 304 if the request names it. */
void reply_entity(const char *target, const char *headers, const char *body, uint64_t tag);
struct http_body *filled(size_t len);
void close_hop(unsigned hop);
void purge(const char *channel);
void purge_files(const char *name);
/* Only the channel "river" has come through it. */
void revoke_parent(void);
void lose_lease(void);
/* For the one request that waits with the ticket "new". The ticket "good" always admits. */
void decide_ticket(bool is_admitted);

/* Upstream requests of the cache in this test. They are counted before they are sent. */
int64_t n_fetches(void);
int64_t n_results(const char *result);
int64_t gauge(const char *name);

int run_cache_tests(void);
int run_parent_tests(void);
int run_live_tests(void);
int run_forward_tests(void);

#endif
