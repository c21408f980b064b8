#include "hops.h"

#include "base/env_uv.h"
#include "base/metrics.h"
#include "net/http/relayed.h"
#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/upstream/health.h"
#include "nodes/upstream/links/progress.h"
#include "nodes/upstream/revocation.h"

#define HOPS        2
#define VIEWERS_MAX 1024
#define TICK_US     100000
#define NEVER_US    3600000000u

uv_loop_t loop;
uint64_t clock_ms;
bool is_confirmed, ticks_run, is_from_relay, is_at_sibling;
unsigned n_hop_failures, n_exemptions, n_asked;
struct asked asked[ASKED_MAX], first_probe;
bool are_hops_homes, has_parent;

static struct env *env;
static uv_timer_t wake_up;
static struct env_timer *tick_timer;
static struct http_server *relay, *hops[HOPS];
static uint16_t hop_ports[HOPS];
static unsigned hop_numbers[HOPS] = {0, 1}, chosen_hop, n_handled, n_servers, n_viewers;
static struct http_client *upstream_client, *viewer_client;
static struct upstream_listener *listener;
static struct outbounds *outbounds;
static struct forwarder *forwarder;
static struct cache *cache, *sibling;
static struct positions positions;
static enum rights_verdict new_ticket = RIGHTS_PENDING;
static struct rights_waiter *ticket_waiter;
static struct viewer *viewers[VIEWERS_MAX];

/* --- Time --- */

uint64_t __wrap_env_now_ns(struct env *of);
uint64_t __wrap_env_now_ns(struct env *of)
{
    (void)of;
    return clock_ms * 1000000;
}

void __real_env_timer_start(struct env_timer *timer, uint64_t delay_us, env_timer_cb cb);
void __wrap_env_timer_start(struct env_timer *timer, uint64_t delay_us, env_timer_cb cb);
void __wrap_env_timer_start(struct env_timer *timer, uint64_t delay_us, env_timer_cb cb)
{
    __real_env_timer_start(timer, delay_us > 0 ? NEVER_US : 0, cb);
}

__typeof__(env_timer_start_aligned) __wrap_env_timer_start_aligned;
void __wrap_env_timer_start_aligned(struct env_timer *timer, uint64_t period_us, env_timer_cb cb)
{
    bool runs = period_us == TICK_US && ticks_run;
    if (period_us == TICK_US) {
        tick_timer = timer;
    }
    __real_env_timer_start(timer, runs ? 1000 : NEVER_US, cb);
}

void run_ticks(unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        tick_timer->cb(tick_timer);
    }
}

/* --- nodes/upstream: the first hop until it fails, then the second --- */

static int make_hop(unsigned number, const char *key, struct upstream_hop *ret_hop)
{
    *ret_hop = (struct upstream_hop){.id = number,
                                     .client = upstream_client,
                                     .at = {.host = "127.0.0.1", .port = hop_ports[number]}};
    (void)snprintf(ret_hop->headers, sizeof(ret_hop->headers), "X-Key: %s\r\nX-Weir-Relay: own\r\n",
                   key != NULL ? key : "node");
    ret_hop->kind = has_parent && key != NULL ? UPSTREAM_RELAY : UPSTREAM_NODE;
    ret_hop->is_home = are_hops_homes;
    return 0;
}

int upstream_choose(struct upstream *u, const char *key, struct upstream_hop *ret_hop)
{
    (void)u;
    return make_hop(chosen_hop, key, ret_hop);
}

int upstream_choose_other_node(struct upstream *u, const char *key,
                               const struct upstream_hop *tried, unsigned n,
                               struct upstream_hop *ret_hop)
{
    (void)u;
    return n == 1 && tried[0].id == 0 ? make_hop(1, key, ret_hop) : WEIR_EUNAVAILABLE;
}

struct http_call_options upstream_request(const struct upstream_hop *hop, const char *path,
                                          uint32_t timeout_ms, size_t response_max)
{
    return (struct http_call_options){.method = "GET",
                                      .host = hop->at.host,
                                      .port = hop->at.port,
                                      .path = path,
                                      .headers = hop->headers,
                                      .timeout_ms = timeout_ms,
                                      .response_max = response_max};
}

void upstream_failed(struct upstream *u, const struct upstream_hop *hop)
{
    (void)u;
    (void)hop;
    n_hop_failures++;
    chosen_hop = 1;
}

uint64_t health_failed_ns(const struct upstream *u, uint64_t hop_id)
{
    (void)u;
    return n_hop_failures > hop_id;
}

bool upstream_is_confirmed(const struct upstream *u)
{
    (void)u;
    return is_confirmed;
}

bool upstream_covers_channel(const struct upstream *u, const char *channel)
{
    (void)channel;
    return upstream_is_confirmed(u);
}

bool upstream_covers_request(const struct upstream *u, struct http_exchange *ex)
{
    (void)ex;
    return upstream_is_confirmed(u);
}

unsigned n_progress_checks;

void progress_check(struct upstream *u, const struct upstream_hop *hop, const char *channel)
{
    (void)u;
    (void)hop;
    (void)channel;
    n_progress_checks++;
}

bool upstream_is_downstream(struct upstream *u, const struct http_exchange *ex)
{
    (void)u;
    (void)ex;
    return is_from_relay;
}

/* The ticket "good" admits, and "new" waits for decide_ticket. */
enum rights_verdict rights_check(struct upstream *u, const struct rights_question *question,
                                 struct rights_waiter *waiter)
{
    (void)u;
    if (question->ticket_len == 0) {
        return RIGHTS_NO;
    }
    if (strncmp(question->ticket, "new/", strlen("new/")) != 0) {
        return strncmp(question->ticket, "good/", strlen("good/")) == 0 ? RIGHTS_YES : RIGHTS_NO;
    }
    if (new_ticket == RIGHTS_PENDING) {
        ticket_waiter = waiter;
    }
    return new_ticket;
}

void rights_cancel(struct rights_waiter *waiter)
{
    if (waiter == ticket_waiter) {
        ticket_waiter = NULL;
    }
}

void decide_ticket(bool is_admitted)
{
    new_ticket = is_admitted ? RIGHTS_YES : RIGHTS_NO;
    ticket_waiter->cb(ticket_waiter, is_admitted);
    new_ticket = RIGHTS_PENDING;
}

static enum rights_clearance clearance_of(void *data, const struct http_exchange *ex)
{
    (void)data;
    if (http_header(ex, RIGHTS_HEADER) == NULL) {
        return CLEARANCE_VIEWER;
    }
    return is_from_relay ? CLEARANCE_CACHE : CLEARANCE_NONE;
}

void upstream_listen(struct upstream *u, struct upstream_listener *l)
{
    (void)u;
    listener = l;
}

void upstream_unlisten(struct upstream_listener *l)
{
    assert_true(listener == NULL || l == listener);
    listener = NULL;
}

void purge(const char *channel)
{
    listener->purge(listener->data, channel);
}

void purge_files(const char *name)
{
    listener->purge_files(listener->data, name);
}

bool revocation_affects(const struct revocation *revocation, const char *channel)
{
    (void)revocation;
    return strcmp(channel, "river") == 0;
}

void revoke_parent(void)
{
    has_parent = false;
    listener->revoked(listener->data, &(struct revocation){0});
}

void lose_lease(void)
{
    is_confirmed = false;
    listener->lease(listener->data, false);
}

void __wrap_http_exempt_address(struct http_exchange *ex);
void __wrap_http_exempt_address(struct http_exchange *ex)
{
    (void)ex;
    n_exemptions++;
}

/* --- Hops --- */

unsigned hop_connections(unsigned hop)
{
    return http_server_connections(hops[hop]);
}

static void on_asked_abort(void *data, struct http_exchange *ex)
{
    struct asked *a = data;
    (void)ex;
    if (a != NULL) {
        a->ex = NULL;
    }
}

static void on_hop_request(void *data, struct http_exchange *ex)
{
    struct asked *a = NULL;
    if (strcmp(http_path(ex), "/healthz") != 0) {
        assert_true(n_asked < ASKED_MAX);
        a = &asked[n_asked++];
        *a = (struct asked){.ex = ex, .hop = *(unsigned *)data};
        (void)http_target(ex, a->target, sizeof(a->target));
    } else if (first_probe.ex == NULL) {
        a = &first_probe;
        a->ex = ex;
    }
    http_on_abort(ex, on_asked_abort, a);
}

static struct asked *find_asked(const char *target)
{
    for (unsigned i = 0; i < n_asked; i++) {
        if (asked[i].ex != NULL && strcmp(asked[i].target, target) == 0) {
            return &asked[i];
        }
    }
    return NULL;
}

struct asked *await_asked(const char *target)
{
    RUN_UNTIL(find_asked(target) != NULL);
    return find_asked(target);
}

struct http_exchange *take(struct asked *a)
{
    struct http_exchange *ex = a->ex;
    a->ex = NULL;
    return ex;
}

void reply(const char *target, int status, const char *headers, const char *body)
{
    http_respond(take(await_asked(target)), status, "text/plain", headers,
                 http_body_copy(body, strlen(body)));
}

void reply_entity(const char *target, const char *headers, const char *body, uint64_t tag)
{
    const struct http_entity entity = {.body = http_body_copy(body, strlen(body)),
                                       .content_type = "text/plain",
                                       .headers = headers,
                                       .tag = tag,
                                       .compress = tag == 0};
    http_respond_entity(take(await_asked(target)), &entity);
}

struct http_body *filled(size_t len)
{
    uint8_t *bytes = malloc(len);
    assert_non_null(bytes);
    for (size_t i = 0; i < len; i++) {
        bytes[i] = (uint8_t)('a' + i % 23);
    }
    return http_body_new(bytes, len);
}

static void on_server_closed(void *data)
{
    (void)data;
    n_servers--;
}

void close_hop(unsigned hop)
{
    if (hops[hop] != NULL) {
        unsigned n_left = n_servers - 1;
        http_server_close(hops[hop], on_server_closed, NULL);
        hops[hop] = NULL;
        RUN_UNTIL(n_servers == n_left);
    }
}

/* --- Viewers --- */

static void on_head(void *data, const struct http_head *head)
{
    struct viewer *v = data;
    for (unsigned i = 0; i < head->n_fields; i++) {
        size_t used = strlen(v->head);
        (void)snprintf(v->head + used, sizeof(v->head) - used, "\n%s: %s\r",
                       head->text + head->fields[i].name, head->text + head->fields[i].value);
    }
    if (v->pauses) {
        http_call_pause(v->call);
    }
}

static void on_body(void *data, const uint8_t *bytes, size_t n)
{
    struct viewer *v = data;
    bytes_put(&v->body, bytes, n);
}

static void on_done(void *data, int status, bool is_sent)
{
    struct viewer *v = data;
    (void)is_sent;
    v->call = NULL;
    v->status = status;
}

static struct http_call_options options_for(const char *method, const char *target)
{
    return (struct http_call_options){
        .method = method, .host = "127.0.0.1", .port = http_server_port(relay), .path = target};
}

struct viewer *request(const char *method, const char *target, const char *headers,
                       struct http_body *body)
{
    static const struct http_call_events events = {on_head, on_body, on_done, NULL};
    struct http_call_options options = options_for(method, target);
    struct viewer *v = calloc(1, sizeof(*v));
    unsigned n_before = n_handled;
    assert_true(n_viewers < VIEWERS_MAX);
    viewers[n_viewers++] = v;
    bytes_init(&v->body, SIZE_MAX / 2);
    options.headers = headers;
    options.body = body;
    assert_int_equal(http_call_streamed(viewer_client, &options, 0, &events, v, &v->call), 0);
    http_body_unref(body);
    RUN_UNTIL(n_handled > n_before);
    return v;
}

struct viewer *get(const char *target)
{
    return request("GET", target, "", NULL);
}

void dial(const char *target, http_dial_cb cb)
{
    const struct http_call_options options = options_for("GET", target);
    assert_int_equal(http_dial_upgrade(viewer_client, &options, "test", cb, NULL, NULL, NULL), 0);
}

void expect(struct viewer *v, int status, const char *body)
{
    RUN_UNTIL(v->status != 0);
    assert_int_equal(v->status, status);
    if (body != NULL) {
        assert_int_equal(v->body.len, strlen(body));
        assert_memory_equal(v->body.data, body, v->body.len);
    }
}

bool has_line(const struct viewer *v, const char *line)
{
    char whole[256];
    (void)snprintf(whole, sizeof(whole), "\n%s\r", line);
    return strstr(v->head, whole) != NULL;
}

/* --- The relay --- */

static struct metric *fetch_counter(void)
{
    return metric_counter("weir_relay_fetches_total", "to=\"node\"", "");
}

static struct metric *result_counter(const char *result)
{
    char labels[32];
    (void)snprintf(labels, sizeof(labels), "result=\"%s\"", result);
    return metric_counter("weir_relay_requests_total", labels, "");
}

int64_t n_fetches(void)
{
    return metric_value(fetch_counter());
}

int64_t n_results(const char *result)
{
    return metric_value(result_counter(result));
}

int64_t gauge(const char *name)
{
    return metric_value(metric_gauge(name, "", ""));
}

static bool has_login(const struct http_exchange *ex)
{
    return http_header(ex, "cookie") != NULL;
}

static const struct endpoint rows[] = {
    PUBLIC_GET("/api/streams", AT_ANY, CACHED_PAGE, NULL, TAKES(SHARED_FIELD), "object", "",
               .cache_by = "channel limit shared"),
    PUBLIC_GET("/api/channels/NAME/goal", AT_HOME, UNCACHED, NULL, TAKES(SHARED_FIELD), "object",
               ""),
    PUBLIC_GET("/api/users/NAME/picture", AT_ANY, CACHED_FILE, NULL, NULL, "image/jpeg", ""),
    PUBLIC_GET("/NAME/feed.atom", AT_HOME, CACHED_PAGE, NULL, TAKES(OPTIONAL("order", STRING)),
               "application/atom+xml", "", .cache_by = "order"),
    {0},
};
static const struct role role = {.endpoints = (const struct endpoint *const[]){rows, NULL}};
static const struct node node = {.described = (const struct role *const[]){&role, NULL}};

static void on_relay_request(void *data, struct http_exchange *ex)
{
    struct cache_key key;
    (void)data;
    n_handled++;
    if (http_method_is_safe(http_method(ex)) && endpoint_cache_key(&node, ex, &key)) {
        cache_serve(is_at_sibling ? sibling : cache, ex, &key, is_from_relay);
    } else {
        forward(forwarder, ex);
    }
}

static struct http_server *server_new(http_handler handler, void *data)
{
    static const char *const methods[] = {"GET", "POST", "PUT", "OPTIONS"};
    struct http_server *server = NULL;
    assert_int_equal(http_server_new(env, "127.0.0.1", 0, &server, NULL), 0);
    for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
        const struct http_route route = {.method = methods[i],
                                         .path = "/",
                                         .prefix = true,
                                         .body_max = 1u << 20,
                                         .handler = handler,
                                         .data = data};
        assert_int_equal(http_server_route(server, &route), 0);
    }
    n_servers++;
    return server;
}

/* A condition may become true in a timer, after which the loop would block. */
static void on_wake_up(uv_timer_t *timer)
{
    (void)timer;
}

static bool is_any_token(void *data, const char *token)
{
    (void)data;
    (void)token;
    return true;
}

/* Real hops know the relay by its token, and then send it errors without `Vary: Accept`. */
static const struct http_gate takes_all_as_relayed = {.token_header = "Host",
                                                      .is_valid = is_any_token};

static const struct forward_limits plenty = {VIEWERS_MAX, VIEWERS_MAX, LARGE_BYTES};

static int setup(enum forward_scope scope, size_t cache_bytes, const struct forward_limits *places)
{
    static const struct http_client_limits limits = {VIEWERS_MAX, 1, 1};
    clock_ms = 1000;
    is_confirmed = true;
    ticks_run = is_from_relay = is_at_sibling = false;
    memset(&positions, 0, sizeof(positions));
    n_hop_failures = n_exemptions = n_asked = chosen_hop = 0;
    memset(asked, 0, sizeof(asked));
    are_hops_homes = has_parent = false;
    metric_set(fetch_counter(), 0);
    metric_set(result_counter("hit"), 0);
    metric_set(result_counter("combined"), 0);
    metric_set(result_counter("miss"), 0);
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(uv_timer_init(&loop, &wake_up), 0);
    assert_int_equal(uv_timer_start(&wake_up, on_wake_up, 10, 10), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    assert_int_equal(http_client_new(env, &upstream_client, NULL), 0);
    assert_int_equal(http_client_new(env, &viewer_client, NULL), 0);
    http_client_limit(viewer_client, &limits);
    relay = server_new(on_relay_request, NULL);
    for (unsigned i = 0; i < HOPS; i++) {
        hops[i] = server_new(on_hop_request, &hop_numbers[i]);
        http_server_set_gate(hops[i], &takes_all_as_relayed);
        hop_ports[i] = http_server_port(hops[i]);
    }
    outbounds = outbounds_new(env, NULL);
    forwarder = forwarder_new(NULL, outbounds, scope, places);
    const struct cache_options options = {.env = env,
                                          .positions = &positions,
                                          .outbounds = outbounds,
                                          .forwarder = forwarder,
                                          .bytes_max = cache_bytes,
                                          .waiting_max = WAITING_BYTES,
                                          .revalidates_running = scope == FORWARD_TO_HOMES,
                                          .drops_old_parts = scope == FORWARD_TO_HOMES,
                                          .has_login = has_login,
                                          .clearance_of = clearance_of};
    sibling = cache_new(&options);
    cache = cache_new(&options); /* the last listener gets the purges */
    return 0;
}

int hops_setup(void **state)
{
    (void)state;
    return setup(FORWARD_PUBLIC, CACHE_BYTES, &plenty);
}

int hops_setup_front(void **state)
{
    (void)state;
    return setup(FORWARD_ALL, CACHE_BYTES, &plenty);
}

int hops_setup_node(void **state)
{
    (void)state;
    return setup(FORWARD_TO_HOMES, CACHE_BYTES, &plenty);
}

int hops_setup_large(void **state)
{
    static const struct http_limits limits = {
        .port = "http", .bytes_max = LARGE_BYTES, .patience_s = HTTP_PATIENCE_S};
    (void)state;
    int rc = setup(FORWARD_PUBLIC, 8 * LARGE_BYTES, &plenty);
    http_server_limit(relay, &limits);
    return rc;
}

int hops_setup_scarce(void **state)
{
    static const struct forward_limits scarce = {PLACES, PLACES / 2, HELD_BYTES};
    (void)state;
    int rc = setup(FORWARD_PUBLIC, CACHE_BYTES, &scarce);
    return rc == 0 ? http_server_trust(relay, "127.0.0.1", NULL) : rc;
}

int hops_teardown(void **state)
{
    (void)state;
    http_server_drain(relay);
    cache_free(cache);
    cache_free(sibling);
    forwarder_free(forwarder);
    outbounds_free(outbounds);
    assert_int_equal(gauge("weir_relay_cache_bytes"), 0);
    assert_int_equal(gauge("weir_relay_waiting_requests"), 0);
    http_client_free(upstream_client);
    http_client_free(viewer_client);
    for (unsigned i = 0; i < HOPS; i++) {
        close_hop(i);
    }
    http_server_close(relay, on_server_closed, NULL);
    RUN_UNTIL(n_servers == 0);
    uv_close((uv_handle_t *)&wake_up, NULL);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    while (n_viewers > 0) {
        bytes_close(&viewers[--n_viewers]->body);
        free(viewers[n_viewers]);
    }
    return 0;
}
