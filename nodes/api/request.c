/* Runs the steps of a request, and owns its waits and its memory. */
#include "nodes/api/request.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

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

void *api_state(struct api_request *req, size_t size)
{
    req->state = api_alloc(req, size);
    return req->state;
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
    work_close(&req->sleep);
    json_decref(req->prepared);
    list_remove(&req->link);
    if (has_waited) {
        (*places_used(req))--;
        api_release(api);
    }
    free(req);
}

/* --- Steps --- */

void api_push_steps(struct api_request *req, const api_step *steps)
{
    unsigned n = 0;
    while (steps[n] != NULL) {
        n++;
    }
    assert(req->n_steps + n <= API_STEPS_MAX);
    while (n > 0) {
        req->steps[req->n_steps++] = steps[--n];
    }
}

static void run_steps(struct api_request *req)
{
    req->running = true;
    while (!req->answered && req->n_waits == 0 && req->n_steps > 0) {
        req->steps[--req->n_steps](req);
    }
    req->running = false;
    if (req->n_waits == 0) {
        api_reply(req, req->prepared_status, json_incref(req->prepared));
        request_free(req);
    }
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
    req->sleep.data = req;
    list_init(&req->link);
    list_init(&req->possessions);
    return req;
}

void api_request_start(struct api_request *req, api_step first)
{
    API_STEPS(req, first);
    run_steps(req);
}

void api_request_run(const struct endpoint_call *call, api_step first)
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
    api_request_start(req, first);
}

/* --- Waits --- */

bool api_wait(struct api_request *req)
{
    struct api *api = req->api;
    bool is_first = list_empty(&req->link);
    if (api->stopping) {
        (void)api_check(req, WEIR_ECLOSED, "request");
    } else if (is_first && *places_used(req) >= API_WAITING_MAX) {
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
    req->n_waits++;
    return true;
}

void api_resume(struct api_request *req)
{
    assert(req->n_waits > 0);
    req->n_waits--;
    if (!req->running) {
        run_steps(req);
    }
}

static void end_sleep(struct work *work)
{
    struct api_request *req = work->data;
    req->sleeping = false;
    api_resume(req);
}

void api_sleep(struct api_request *req, uint64_t us)
{
    assert(!req->sleeping);
    if (req->sleep.cb == NULL &&
        !api_check(req, work_init(req->node->env, &req->sleep), "request")) {
        return;
    }
    if (api_wait(req)) {
        req->sleeping = true;
        work_start(&req->sleep, api_is_awaited(req) ? us : 0, end_sleep);
    }
}

void api_wake(struct api_request *req)
{
    if (req->sleeping) {
        work_start(&req->sleep, 0, end_sleep);
    }
}

void api_requests_wake(struct api *api)
{
    LIST_FOREACH_SAFE(it, next, &api->waiting)
    {
        struct api_request *req = list_entry(it, struct api_request, link);
        api_wake(req);
        if (req->call != NULL || req->fanout != NULL) {
            call_cancel(&req->call);
            fanout_cancel(&req->fanout);
            (void)api_check(req, WEIR_ECLOSED, "request");
            api_resume(req);
        }
    }
}
