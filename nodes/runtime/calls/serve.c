/* Incoming calls: from this node, over HTTP, or over a route of legacy/routes.h. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/runtime/calls/priv.h"
#include "nodes/runtime/legacy/members.h"
#include "nodes/runtime/legacy/routes.h"
#include "views/name.h"

/* When it has gone, `local` and `ex` are NULL. */
struct caller {
    struct attempt *local;
    struct http_exchange *ex;
    const struct legacy_route *legacy;
    uint64_t partitions; /* as the caller counts them; 0: not stated */
};

struct incoming {
    struct caller caller;
    const struct call_type *type;
    ProtobufCMessage *request;
    void *state;
    struct env_timer hold;
    void (*cb)(void *data); /* NULL: not held */
    void *data;
};

void call_serve(const struct node *node, const ProtobufCMessageDescriptor *request,
                call_handler handler, void *data)
{
    if (node->calls != NULL) {
        struct call_service *service = &node->calls->services[call_type_of(request) - call_types];
        service->handler = handler;
        service->data = data;
    }
}

void calls_drain(struct node *node)
{
    if (node->calls == NULL) {
        return;
    }
    node->calls->is_drained = true;
    http_server_drain(node->http);
    if (node->internal != NULL) {
        http_server_drain(node->internal);
    }
}

/* --- Ending --- */

static void refuse(const struct caller *caller, int rc)
{
    int status = call_status_of(rc);
    if (caller->legacy != NULL && rc == CALL_NOT_SERVED &&
        !call_is_to_homes(call_type_named(caller->legacy->call))) {
        status = 404;
    }
    if (caller->local != NULL) {
        caller->local->local = NULL;
        attempt_end(caller->local, call_error_of(status), NULL);
    } else if (caller->ex != NULL) {
        http_respond_text(caller->ex, status, "%s\n",
                          rc == CALL_NOT_SERVED ? "this node does not serve that" : error_name(rc));
    }
}

static void incoming_free(struct incoming *in)
{
    env_timer_close(&in->hold);
    message_free(in->request);
    free(in->state);
    free(in);
}

void call_fail(struct incoming *in, int rc)
{
    assert(rc < 0);
    refuse(&in->caller, rc);
    incoming_free(in);
}

static void respond(const struct caller *caller, const ProtobufCMessage *reply)
{
    struct bytes out = {.max = UINT32_MAX};
    int status = 200;
    if (caller->legacy != NULL) {
        status = legacy_write_reply(caller->legacy, reply, &out);
    } else {
        message_pack(&out, reply);
    }
    bool is_json = caller->legacy != NULL && out.len > 0 && out.data[0] == '{';
    struct http_body *body = call_body_of(&out);
    if (body == NULL) {
        refuse(caller, WEIR_ENOMEM);
        return;
    }
    http_respond(caller->ex, status, is_json ? "application/json" : "application/octet-stream", "",
                 body);
}

void call_reply(struct incoming *in, const ProtobufCMessage *reply)
{
    const ProtobufCMessage empty = PROTOBUF_C_MESSAGE_INIT(in->type->reply);
    assert(reply != NULL ? reply->descriptor == in->type->reply : in->type->reply->n_fields == 0);
    if (reply == NULL) {
        reply = &empty;
    }
    if (in->caller.local != NULL) {
        ProtobufCMessage *copy = call_message_copy(reply);
        in->caller.local->local = NULL;
        attempt_end(in->caller.local, copy != NULL ? 0 : WEIR_ENOMEM, copy);
    } else if (in->caller.ex != NULL) {
        respond(&in->caller, reply);
    }
    incoming_free(in);
}

/* --- Waiting --- */

void *call_state(struct incoming *in, size_t size)
{
    assert(in->state == NULL);
    in->state = calloc(1, size);
    if (in->state == NULL) {
        call_fail(in, WEIR_ENOMEM);
        return NULL;
    }
    return in->state;
}

static void on_held(struct env_timer *timer)
{
    struct incoming *in = timer->data;
    in->cb(in->data);
}

void call_hold(struct incoming *in, void (*cb)(void *data), void *data)
{
    uint64_t wait_ms = call_is_abandoned(in) ? 0 : call_wait_ms(in->request);
    in->cb = cb;
    in->data = data;
    env_timer_start(&in->hold, wait_ms * 1000, on_held);
}

void call_wake(struct incoming *in)
{
    if (in->cb != NULL) {
        env_timer_start(&in->hold, 0, on_held);
    }
}

bool call_is_local(const struct incoming *in)
{
    return in->caller.local != NULL;
}

bool call_is_abandoned(const struct incoming *in)
{
    return in->caller.local == NULL && in->caller.ex == NULL;
}

void incoming_abandon(struct incoming *in)
{
    in->caller = (struct caller){0};
    call_wake(in);
}

static void on_abort(void *in, struct http_exchange *ex)
{
    (void)ex;
    incoming_abandon(in);
}

/* --- Beginning --- */

static int check(const struct call_service *service, const struct caller *caller,
                 const ProtobufCMessage *request)
{
    const struct homes *homes = service->node->homes;
    if (service->handler == NULL) {
        return CALL_NOT_SERVED;
    }
    if (caller->legacy != NULL && caller->legacy->needs_table && !legacy_has_table(homes)) {
        return CALL_NOT_SERVED;
    }
    if (!call_is_to_homes(service->type) || call_partitions(homes, request) == CALL_ANY_HOME) {
        return 0;
    }
    const char *channel = call_channel(service->type, request);
    if (channel != NULL && !name_valid(channel)) {
        return WEIR_EINVAL;
    }
    if (!call_is_served(homes, request)) {
        return CALL_NOT_SERVED;
    }
    /* While the cluster gains partitions, one number means different channels on two nodes. */
    bool is_by_number = service->type->key != NULL && channel == NULL && caller->partitions != 0;
    bool differs = is_by_number && caller->partitions != call_partitions(homes, request);
    return differs ? CALL_NOT_SERVED : 0;
}

/* Takes ownership of `request`. */
static void begin(const struct call_service *service, struct caller caller,
                  ProtobufCMessage *request)
{
    struct incoming *in = calloc(1, sizeof(*in));
    if (request == NULL || in == NULL || env_timer_init(service->node->env, &in->hold) != 0) {
        refuse(&caller, WEIR_ENOMEM);
        message_free(request);
        free(in);
        return;
    }
    in->caller = caller;
    in->type = service->type;
    in->request = request;
    in->hold.data = in;
    if (caller.local != NULL) {
        caller.local->local = in;
    } else {
        http_on_abort(caller.ex, on_abort, in);
    }
    int rc = check(service, &caller, request);
    if (rc != 0) {
        call_fail(in, rc);
        return;
    }
    service->handler(service->data, in, request);
}

void attempt_locally(struct attempt *a)
{
    const struct caller caller = {.local = a, .partitions = a->partitions};
    begin(&a->node->calls->services[a->type - call_types], caller, call_message_copy(a->request));
}

static void begin_packed(const struct call_service *service, struct caller caller,
                         const uint8_t *packed, size_t len)
{
    ProtobufCMessage *request =
        protobuf_c_message_unpack(service->type->request, NULL, len, packed);
    if (request == NULL) {
        refuse(&caller, WEIR_EINVAL);
        return;
    }
    begin(service, caller, request);
}

static bool admit(void *data, struct http_exchange *ex)
{
    const struct call_service *service = data;
    return node_authorised(service->node, ex);
}

static void on_request(void *data, struct http_exchange *ex)
{
    const struct call_service *services = data;
    const struct call_type *type = call_type_named(http_path(ex) + strlen(CALLS_PATH));
    struct caller caller = {.ex = ex};
    size_t len = 0;
    if (!admit(data, ex)) {
        return;
    }
    if (type == NULL) {
        refuse(&caller, CALL_NOT_SERVED);
        return;
    }
    (void)http_query_number(ex, "partitions", 10, UINT32_MAX, &caller.partitions);
    const uint8_t *packed = http_request_body(ex, &len);
    begin_packed(&services[type - call_types], caller, packed, len);
}

static void on_legacy_request(void *data, struct http_exchange *ex)
{
    const struct call_service *service = data;
    const struct caller caller = {.ex = ex, .legacy = legacy_route_of(service->type->name)};
    struct bytes packed = {.max = CALL_REQUEST_MAX};
    if (!admit(data, ex)) {
        return;
    }
    int rc = legacy_read_request(caller.legacy, ex, &packed);
    if (rc == 0) {
        begin_packed(service, caller, packed.data, packed.len);
    } else {
        refuse(&caller, rc == WEIR_EPROTO ? WEIR_EINVAL : rc);
    }
    bytes_close(&packed);
}

static int add_route(struct call_service *service, const char *method, const char *path,
                     http_handler handler, struct error *err)
{
    const struct http_route route = {.method = method,
                                     .path = path,
                                     .prefix = true,
                                     .body_max = CALL_REQUEST_MAX,
                                     .handler = handler,
                                     .data = service,
                                     .admit = admit};
    return node_routes(service->node, &route, 1, err);
}

int calls_route(const struct node *node, struct error *err)
{
    struct call_service *services = node->calls->services;
    for (unsigned i = 0; i < n_call_types; i++) {
        const struct legacy_route *old = legacy_route_of(call_types[i].name);
        services[i] = (struct call_service){.node = node, .type = &call_types[i]};
        if (old == NULL) {
            continue;
        }
        int rc = add_route(&services[i], old->method, old->path, on_legacy_request, err);
        if (rc != 0) {
            return rc;
        }
    }
    int rc = add_route(services, "PUT", CALLS_PATH, on_request, err);
    if (rc != 0) {
        return rc;
    }
    return add_route(services, "POST", CALLS_PATH, on_request, err);
}
