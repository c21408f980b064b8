/* Runs a request on its fiber, and owns its memory. */
#include "nodes/api/request.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define INSPECTION_PLACES 16

struct possession {
    struct list link;
    void *thing;
    void (*release)(void *thing);
    size_t size;
    max_align_t memory[];
};

/* --- Memory --- */

static struct possession *possess(struct api_request *req, size_t size)
{
    struct possession *p = calloc(1, sizeof(*p) + size);
    if (p == NULL) {
        (void)api_check(req, WEIR_ENOMEM, "request");
        return NULL;
    }
    p->size = size;
    list_push_front(&req->possessions, &p->link);
    return p;
}

void *api_alloc(struct api_request *req, size_t size)
{
    struct possession *p = possess(req, size);
    return p != NULL ? p->memory : NULL;
}

void *api_own(struct api_request *req, void *thing, void (*release)(void *thing))
{
    if (thing == NULL) {
        return NULL;
    }
    struct possession *p = possess(req, 0);
    if (p == NULL) {
        release(thing);
        return NULL;
    }
    p->thing = thing;
    p->release = release;
    return thing;
}

static void release_json(void *json)
{
    json_decref(json);
}

json_t *api_own_json(struct api_request *req, json_t *json)
{
    return api_own(req, json, release_json);
}

static unsigned *places_used(const struct api_request *req)
{
    return req->is_local_step ? &req->api->n_local_steps : &req->api->n_waiting;
}

/* Later possessions may use earlier ones, so they go first. */
static void request_free(struct api_request *req)
{
    struct api *api = req->api;
    bool has_waited = !list_empty(&req->link);
    while (!list_empty(&req->possessions)) {
        struct possession *p = list_entry(list_pop(&req->possessions), struct possession, link);
        if (p->release != NULL) {
            p->release(p->thing);
        }
        sodium_memzero(p->memory, p->size);
        free(p);
    }
    assert(req->incoming == NULL);
    json_decref(req->prepared);
    list_remove(&req->link);
    if (has_waited) {
        (*places_used(req))--;
        api_release(api);
    }
    free(req);
}

/* --- Running --- */

bool api_run(struct api_request *req, api_handler handler)
{
    if (!req->answered) {
        handler(req);
    }
    return api_await(req, "operations");
}

static int finish(struct api_request *req)
{
    api_reply(req, req->prepared_status, json_incref(req->prepared));
    const int status = req->status;
    request_free(req);
    return status;
}

struct start {
    struct api_request *req;
    void (*handler)(struct api_request *req, void *data);
    void *data;
};

int api_request_run_here(struct api_request *req,
                         void (*handler)(struct api_request *req, void *data), void *data)
{
    req->fiber = fiber_current();
    req->resumed_ns = env_now_ns(req->node->env);
    if (!req->answered) {
        handler(req, data);
    }
    api_await(req, "operations");
    return finish(req);
}

static void run_on_fiber(void *data)
{
    const struct start start = *(const struct start *)data;
    (void)api_request_run_here(start.req, start.handler, start.data);
}

void api_request_start_with(struct api_request *req,
                            void (*handler)(struct api_request *req, void *data), void *data)
{
    struct start start = {req, handler, data};
    const int rc = fiber_start(req->node->env, run_on_fiber, &start);
    if (rc != 0) {
        (void)api_check(req, rc, "request");
        (void)finish(req);
    }
}

static void run_plain(struct api_request *req, void *handler)
{
    (*(const api_handler *)handler)(req);
}

static void on_disconnect(void *data, struct http_exchange *ex)
{
    struct api_request *req = data;
    (void)ex;
    req->ex = NULL;
    api_wake(req);
}

struct api_request *api_request_new(struct api *api, const struct endpoint *endpoint)
{
    struct api_request *req = calloc(1, sizeof(*req));
    if (req == NULL) {
        return NULL;
    }
    req->api = api;
    req->node = api->node;
    req->views = api->node->views;
    req->endpoint = endpoint;
    list_init(&req->link);
    list_init(&req->possessions);
    return req;
}

void api_request_start(struct api_request *req, api_handler handler)
{
    api_request_start_with(req, run_plain, &handler);
}

void api_request_run(const struct endpoint_call *call, api_handler handler)
{
    struct api_request *req = api_request_new(call->role, call->endpoint);
    if (req == NULL) {
        http_respond_json(call->ex, 500, "{\"error\":\"internal\",\"message\":\"out of memory\"}");
        return;
    }
    req->ex = call->ex;
    memcpy(req->name, call->name, sizeof(req->name));
    memcpy(req->id, call->id, sizeof(req->id));
    http_on_abort(req->ex, on_disconnect, req);
    api_request_start(req, handler);
}

/* --- Waits --- */

/* An operator needs to see what the other requests wait for. */
static unsigned places_max(const struct api_request *req)
{
    const struct endpoint *e = req->endpoint;
    const bool is_inspection = e->right == API_OPERATOR && strcmp(e->method, "GET") == 0;
    return API_WAITING_MAX + (is_inspection ? INSPECTION_PLACES : 0);
}

/* A request keeps its place from its first operation to its end. */
bool api_may_wait(struct api_request *req)
{
    struct api *api = req->api;
    const bool is_first = list_empty(&req->link);
    if (api->stopping) {
        (void)api_check(req, WEIR_ECLOSED, "request");
    } else if (is_first && *places_used(req) >= places_max(req)) {
        (void)api_check(req, WEIR_EBUSY, "request");
    }
    if (req->answered) {
        return false;
    }
    if (is_first) {
        list_push_back(&api->waiting, &req->link);
        (*places_used(req))++;
        api_hold(api);
    }
    return true;
}

void api_has_waited(struct api_request *req, int rc, const char *what)
{
    req->resumed_ns = env_now_ns(req->node->env);
    (void)api_check(req, rc, what);
}

bool api_wait(struct api_request *req)
{
    return api_may_wait(req) && api_check(req, fiber_begin_operation(req->fiber), "request");
}

void api_resume(struct api_request *req)
{
    fiber_end_operation(req->fiber);
}

bool api_await_interruptibly(struct api_request *req, const char *what,
                             void (*interrupt)(void *data), void *data)
{
    assert(req->fiber == fiber_current());
    if (fiber_await_interruptibly(what, interrupt, data)) {
        req->resumed_ns = env_now_ns(req->node->env);
    }
    if (req->task != NULL && fiber_is_cancelled()) {
        (void)api_take_exchange(req); /* another node may run the task by now */
    }
    return !req->answered;
}

bool api_await(struct api_request *req, const char *what)
{
    return api_await_interruptibly(req, what, NULL, NULL);
}

void api_start_sleep(struct api_request *req, uint64_t us)
{
    if (api_may_wait(req)) {
        (void)api_check(req, fiber_begin_sleep(req->fiber, api_is_awaited(req) ? us : 0),
                        "request");
    }
}

bool api_sleep(struct api_request *req, uint64_t us)
{
    api_start_sleep(req, us);
    return api_await(req, us == 0 ? "turn" : "time") &&
           api_check(req, req->api->stopping ? WEIR_ECLOSED : 0, "request");
}

void api_wake(struct api_request *req)
{
    if (req->fiber != NULL) {
        fiber_wake(req->fiber);
    }
}

/* A request that ends may end others, so the list is not walked. */
void api_requests_cancel(struct api *api)
{
    struct list uncancelled;
    list_init(&uncancelled);
    list_move_all(&uncancelled, &api->waiting);
    while (!list_empty(&uncancelled)) {
        struct api_request *req = list_entry(list_pop(&uncancelled), struct api_request, link);
        list_push_back(&api->waiting, &req->link);
        fiber_cancel(req->fiber);
    }
}
