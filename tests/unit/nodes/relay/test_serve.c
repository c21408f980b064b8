/* Which requests a serving process leaves to its node, although its cache could answer them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <strings.h>

#include <cmocka.h>

#include "nodes/program/https.h"
#include "nodes/program/metrics_page.h"
#include "nodes/relay/cores/child.h"
#include "nodes/relay/serve.h"
#include "nodes/services/encoders/publish_route.h"
#include "nodes/upstream/cache/cache.h"
#include "nodes/upstream/control.h"
#include "nodes/upstream/siblings.h"

static bool (*request_filter)(void *data, struct http_exchange *ex);
static void *serve;
static bool is_node_ready;
static const char *request_header; /* its only one; NULL: none */
static unsigned n_forwarded;

static void *const some = &serve; /* any but NULL */

/* --- What the tests set and observe --- */

__typeof__(http_server_set_filter) __wrap_http_server_set_filter;
void __wrap_http_server_set_filter(struct http_server *server,
                                   bool (*filter)(void *data, struct http_exchange *ex), void *data)
{
    (void)server;
    (void)data;
    request_filter = filter;
}

__typeof__(http_header) __wrap_http_header;
const char *__wrap_http_header(const struct http_exchange *ex, const char *name)
{
    (void)ex;
    return request_header != NULL && strcasecmp(name, request_header) == 0 ? "1" : NULL;
}

__typeof__(control_node_is_ready) __wrap_control_node_is_ready;
bool __wrap_control_node_is_ready(const struct control *control)
{
    (void)control;
    return is_node_ready;
}

__typeof__(forward) __wrap_forward;
void __wrap_forward(struct forwarder *f, struct http_exchange *ex)
{
    (void)f;
    (void)ex;
    n_forwarded++;
}

/* --- The rest of a process with a lease --- */

bool https_redirect(const struct node *node, struct http_exchange *ex)
{
    (void)node;
    (void)ex;
    return true;
}

__typeof__(http_path) __wrap_http_path;
const char *__wrap_http_path(const struct http_exchange *ex)
{
    (void)ex;
    return "/api/streams";
}

bool metrics_page_admits(const struct config *options, struct http_exchange *ex)
{
    (void)options;
    (void)ex;
    return true;
}

struct positions *child_positions(void)
{
    return NULL;
}

__typeof__(upstream_is_confirmed) __wrap_upstream_is_confirmed;
bool __wrap_upstream_is_confirmed(const struct upstream *u)
{
    (void)u;
    return true;
}

__typeof__(upstream_control) __wrap_upstream_control;
struct control *__wrap_upstream_control(const struct upstream *u)
{
    (void)u;
    return some;
}

__typeof__(upstream_is_from_sibling) __wrap_upstream_is_from_sibling;
bool __wrap_upstream_is_from_sibling(const struct http_exchange *ex)
{
    (void)ex;
    return false;
}

__typeof__(outbounds_new) __wrap_outbounds_new;
struct outbounds *__wrap_outbounds_new(struct env *env, struct upstream *upstream)
{
    (void)env;
    (void)upstream;
    return some;
}

__typeof__(outbounds_free) __wrap_outbounds_free;
void __wrap_outbounds_free(struct outbounds *outbounds)
{
    (void)outbounds;
}

__typeof__(forwarder_new) __wrap_forwarder_new;
struct forwarder *__wrap_forwarder_new(struct upstream *upstream, struct outbounds *outbounds,
                                       enum forward_scope scope,
                                       const struct forward_limits *limits)
{
    (void)upstream;
    (void)outbounds;
    (void)scope;
    (void)limits;
    return some;
}

__typeof__(forwarder_free) __wrap_forwarder_free;
void __wrap_forwarder_free(struct forwarder *f)
{
    (void)f;
}

__typeof__(cache_new) __wrap_cache_new;
struct cache *__wrap_cache_new(const struct cache_options *options)
{
    (void)options;
    return some;
}

__typeof__(cache_free) __wrap_cache_free;
void __wrap_cache_free(struct cache *cache)
{
    (void)cache;
}

__typeof__(node_routes) __wrap_node_routes;
int __wrap_node_routes(const struct node *node, const struct http_route *routes, unsigned n,
                       struct error *err)
{
    (void)node;
    (void)routes;
    (void)n;
    (void)err;
    return 0;
}

__typeof__(publish_route_add) __wrap_publish_route_add;
int __wrap_publish_route_add(const struct node *node, http_handler handler, void *data,
                             struct error *err)
{
    (void)node;
    (void)handler;
    (void)data;
    (void)err;
    return 0;
}

/* --- Tests --- */

static bool is_left_to_node(const char *header)
{
    request_header = header;
    n_forwarded = 0;
    bool reaches_routes = request_filter(serve, some);
    assert_int_equal(n_forwarded, reaches_routes ? 0 : 1);
    return !reaches_routes;
}

static void unready_node__gets_only_the_requests_that_ask_for_readiness(void **state)
{
    (void)state;
    is_node_ready = false;
    assert_true(is_left_to_node("Weir-If-Ready"));
    assert_false(is_left_to_node(NULL));
}

static void ready_node__leaves_them_to_the_cache(void **state)
{
    (void)state;
    is_node_ready = true;
    assert_false(is_left_to_node("Weir-If-Ready"));
}

static int start(void **state)
{
    static const struct upstream_process front = {.count = 1, .is_front = true};
    static const struct config config;
    static struct node node = {.config = &config};
    (void)state;
    upstream_process_set(&front);
    return relay_serve.start(&node, &serve, NULL);
}

static void on_stopped(void *data)
{
    (void)data;
}

static int stop(void **state)
{
    (void)state;
    relay_serve.stop(serve, on_stopped, NULL);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unready_node__gets_only_the_requests_that_ask_for_readiness),
        cmocka_unit_test(ready_node__leaves_them_to_the_cache),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
