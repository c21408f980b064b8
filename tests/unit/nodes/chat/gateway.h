/* The gateway as its clients see it: real sockets, real views fed by hand. Submitted records are
 * folded at once, or when the test says so. */
#ifndef TESTS_UNIT_NODES_CHAT_GATEWAY_H
#define TESTS_UNIT_NODES_CHAT_GATEWAY_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <jansson.h>
#include <uv.h>

#include "../../run_until.h"
#include "net/ws_client.h"
#include "nodes/runtime/role.h"
#include "views/accounts/accounts.h"
#include "views/chat/chat.h"

#define RECEIVED_MAX 20000

extern uv_loop_t loop;
extern struct env *env;
extern struct node node;
extern struct config config;
extern void *role;
extern struct http_client *http;
extern char tokens[3][ACCOUNT_SECRET_MAX]; /* owner, alice, bob */
extern bool stopped, closed;
extern unsigned n_map_steps; /* over rooms and connections */

int gateway_setup(void **state);
int gateway_teardown(void **state);
#define GATEWAY_TEST(f) cmocka_unit_test_setup_teardown(f, gateway_setup, gateway_teardown)
/* Sets the bool at `data`. */
void on_done(void *data);

/* Replaces the cluster: a submitted record is in the log in the loop's next iteration, or twice, or
 * when the test takes it. */
struct pending {
    struct env_defer defer;
    struct view_submit *req;
    view_submit_cb cb;
    uint8_t value[4096];
    size_t n;
};
extern struct pending pending[64];
extern unsigned n_pending;
extern bool hold, twice;
void pending_fold(struct pending *p);

/* Delays the result for tokens that this node does not know, until the test clears it. */
extern bool hold_catch_up;
extern struct view_catch_up *catching_up;
void caught_up(int status);

struct client {
    struct ws_client *ws;
    json_t *received[RECEIVED_MAX];
    unsigned n, taken;
    bool open, closed;
    int status;
};

void on_opened(void *data, struct ws_client *ws);
void on_message(void *data, struct ws_client *ws, const char *text, size_t n);
void on_client_closed(void *data, struct ws_client *ws, int status);
struct client *client_dial(void);
void client_free(struct client *c);
/* Connects and reads the welcome. */
struct client *client_open(void);
/* Sends a join for "room", with more members in the request. */
struct client *client_join(const char *more);
/* Logged in with tokens[user]. */
struct client *client_auth(unsigned user);
void say(struct client *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The next message, which must be of this type. */
json_t *expect_message(struct client *c, const char *type);
void expect_error(struct client *c, const char *code);
/* Sends a ping and expects the pong next: no other message was on its way. */
void expect_no_message(struct client *c);
const char *member(const json_t *json, const char *name);
int64_t number(const json_t *json, const char *name);
bool is_true(const json_t *json, const char *name);

#endif
