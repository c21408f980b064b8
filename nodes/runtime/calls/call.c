/* One call. Its timer leads from each state to the next.
 *
 *   try_next -> attempt_end -> on_attempt_ended -> finish
 *      ^-----------------------------'  the next home, or the next round */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "nodes/runtime/calls/priv.h"
#include "nodes/upstream/to_homes.h"

#define ROUND_PAUSE_US 200000
#define TRIES_MAX      32 /* in one round */

struct call {
    struct attempt attempt;
    struct list link;
    struct call **handle;
    call_cb cb;
    void *data;
    struct env_timer timer;
    uint64_t deadline_ns;
    uint32_t tried[TRIES_MAX]; /* ids, in this round */
    unsigned n_tried;
    bool prefers_self;
    bool has_arrived;        /* a try may have reached a handler */
    int rc;                  /* of the last try */
    ProtobufCMessage *reply; /* the last one */
    struct config_node to;   /* of call_node */
};

static void attempt_cancel(struct attempt *a)
{
    if (a->local != NULL) {
        incoming_abandon(a->local);
    }
    if (a->http != NULL) {
        http_call_cancel(a->http);
    }
    a->local = NULL;
    a->http = NULL;
    list_remove(&a->link);
}

static void call_free(struct call *call)
{
    if (call->handle != NULL) {
        *call->handle = NULL;
    }
    attempt_cancel(&call->attempt);
    env_timer_close(&call->timer);
    list_remove(&call->link);
    message_free(call->attempt.request);
    message_free(call->reply);
    free(call);
}

void call_cancel(struct call **handle)
{
    if (*handle != NULL) {
        assert((*handle)->handle == handle);
        call_free(*handle);
    }
}

static void finish(struct call *call, int rc)
{
    call_cb cb = call->cb;
    void *data = call->data;
    ProtobufCMessage *reply = call->reply;
    call->reply = NULL;
    call_free(call);
    if (cb != NULL) {
        cb(data, rc, rc == 0 ? reply : NULL);
    }
    message_free(reply);
}

static void give_up(struct call *call)
{
    const struct call_type *type = call->attempt.type;
    if (call->has_arrived && type->effect != CALL_READ) {
        finish(call, WEIR_EUNKNOWN);
    } else if (call->reply != NULL) {
        finish(call, 0);
    } else if (call->rc == CALL_NOT_SERVED && call_is_to_homes(type)) {
        finish(call, WEIR_EUNAVAILABLE);
    } else {
        finish(call, call->rc);
    }
}

static bool was_tried(const struct call *call, const struct config_node *node)
{
    for (unsigned i = 0; i < call->n_tried; i++) {
        if (call->tried[i] == node->id) {
            return true;
        }
    }
    return false;
}

/* NULL: this round is over. */
static const struct config_node *next_target(const struct call *call)
{
    const struct attempt *a = &call->attempt;
    const struct homes *homes = a->node->homes;
    uint32_t partition = 0;
    if (!call_is_to_homes(a->type)) {
        return call->n_tried == 0 ? &call->to : NULL;
    }
    if (call->prefers_self && call->n_tried == 0 && call_is_served(homes, a->request)) {
        return a->node->self;
    }
    for (uint32_t n = 0; call_partition_at(homes, a->request, n, &partition); n++) {
        struct home_list others;
        if (homes_serves(homes, partition) && !was_tried(call, a->node->self)) {
            return a->node->self;
        }
        homes_route(homes, partition, NULL, &others);
        upstream_put_failed_last(a->node->to_homes, &others);
        for (unsigned i = 0; i < others.n; i++) {
            if (!was_tried(call, others.at[i])) {
                return others.at[i];
            }
        }
    }
    return NULL;
}

static void on_local_timeout(struct env_timer *timer)
{
    struct call *call = timer->data;
    attempt_end(&call->attempt, WEIR_ETIMEOUT, NULL);
}

static void try_at(struct call *call, const struct config_node *to)
{
    struct attempt *a = &call->attempt;
    call->tried[call->n_tried++] = to->id;
    if (to->id != a->node->self->id) {
        attempt_remotely(a, to);
    } else if (a->node->calls->is_drained) {
        call->rc = WEIR_ECLOSED;
        give_up(call);
    } else {
        enum timing timeout = a->type->is_long_locally ? TIMING_CALL_LOCAL_STEP : a->type->timeout;
        uint64_t timeout_ms = (uint64_t)timing_ms(timeout) + call_wait_ms(a->request);
        env_timer_start(&call->timer, timeout_ms * 1000, on_local_timeout);
        attempt_locally(a);
    }
}

static void try_next(struct env_timer *timer)
{
    struct call *call = timer->data;
    const struct config_node *to = call->n_tried < TRIES_MAX ? next_target(call) : NULL;
    bool has_time = env_now_ns(call->attempt.node->env) < call->deadline_ns;
    if (to != NULL && (has_time || call->attempt.type->total_ms == 0)) {
        try_at(call, to);
    } else if (has_time) {
        call->n_tried = 0;
        env_timer_start(timer, ROUND_PAUSE_US, try_next);
    } else {
        give_up(call);
    }
}

static void on_attempt_ended(struct env_timer *timer)
{
    struct call *call = timer->data;
    if (call->rc == 0 && call_is_fallback(call->reply)) {
        try_next(timer);
        return;
    }
    if (call->rc == 0 || call->rc == WEIR_EINVAL || call->rc == WEIR_ETOOBIG) {
        finish(call, call->rc);
        return;
    }
    call->has_arrived |= call->rc != -ECONNREFUSED && call->rc != CALL_NOT_SERVED;
    if (call->has_arrived &&
        call_effect_of(call->attempt.type, call->attempt.request) == CALL_ONCE) {
        give_up(call);
        return;
    }
    try_next(timer);
}

void attempt_end(struct attempt *a, int rc, ProtobufCMessage *reply)
{
    struct call *call = container_of(a, struct call, attempt);
    assert((rc == 0) == (reply != NULL));
    attempt_cancel(a);
    call->rc = rc;
    if (reply != NULL) {
        message_free(call->reply);
        call->reply = reply;
    }
    env_timer_start(&call->timer, 0, on_attempt_ended);
}

int call_node(const struct node *node, const struct config_node *to,
              const ProtobufCMessage *request, call_cb cb, void *data, struct call **handle)
{
    const struct call_type *type = call_type_of(request->descriptor);
    assert(call_is_to_homes(type) == (to == NULL));
    struct call *call = calloc(1, sizeof(*call));
    ProtobufCMessage *copy = call_message_copy(request);
    if (call == NULL || copy == NULL || env_timer_init(node->env, &call->timer) != 0) {
        message_free(copy);
        free(call);
        return WEIR_ENOMEM;
    }
    call->attempt = (struct attempt){.node = node, .type = type, .request = copy};
    if (to != NULL) {
        call->to = *to;
    } else {
        call->attempt.partitions = call_partitions(node->homes, request);
        call->attempt.home_partitions = homes_partitions(node->homes);
    }
    call->handle = handle;
    call->cb = cb;
    call->data = data;
    call->rc = WEIR_EUNAVAILABLE;
    call->deadline_ns = env_now_ns(node->env) + (uint64_t)type->total_ms * 1000000;
    call->timer.data = call;
    list_init(&call->attempt.link);
    list_push_back(&node->calls->open, &call->link);
    env_timer_start(&call->timer, 0, try_next);
    if (handle != NULL) {
        *handle = call;
    }
    return 0;
}

int call_home(const struct node *node, const ProtobufCMessage *request, call_cb cb, void *data,
              struct call **handle)
{
    return call_node(node, NULL, request, cb, data, handle);
}

void call_prefer_self(struct call *call)
{
    call->prefers_self = true;
}

int calls_start(struct node *node, struct error *err)
{
    struct env *sockets = node->sockets != NULL ? node->sockets : node->env;
    struct calls *calls = calloc(1, sizeof(*calls) + n_call_types * sizeof(calls->services[0]));
    if (calls == NULL) {
        return error_set(err, WEIR_ENOMEM, "calls: out of memory");
    }
    list_init(&calls->open);
    node->calls = calls;
    if (http_client_new_over(node->env, sockets, &calls->client, err) != 0 ||
        http_client_new_over(node->env, sockets, &calls->probes, err) != 0) {
        return WEIR_ENOMEM;
    }
    return calls_route(node, err);
}

void calls_stop(struct node *node)
{
    struct calls *calls = node->calls;
    if (calls == NULL) {
        return;
    }
    LIST_FOREACH_SAFE(it, next, &calls->open)
    {
        call_free(list_entry(it, struct call, link));
    }
    call_peers_close(calls);
    free(calls);
    node->calls = NULL;
}
