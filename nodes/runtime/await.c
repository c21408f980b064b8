#include "nodes/runtime/await.h"

#include <assert.h>

#include "base/fiber/signal.h"

/* --- The log. These operations can't be interrupted --- */

struct outcome {
    struct fiber *fiber;
    int status;
    enum verdict verdict;
};

static void end_with(struct outcome *outcome, int status)
{
    outcome->status = status;
    fiber_end_operation(outcome->fiber);
}

static int await_outcome(struct outcome *outcome, int started, const char *what)
{
    if (started != 0) {
        end_with(outcome, started);
    }
    fiber_await(what);
    return outcome->status;
}

static void on_submitted(struct view_submit *submit, int status, enum verdict verdict)
{
    struct outcome *outcome = submit->data;
    outcome->verdict = verdict;
    end_with(outcome, status);
}

int await_submit(struct views *views, enum view_topic topic, const char *name,
                 const ProtobufCMessage *message, enum verdict *ret_verdict)
{
    struct outcome outcome = {.fiber = fiber_current()};
    struct view_submit submit = {.data = &outcome};
    if (fiber_begin_operation(outcome.fiber) != 0) {
        return WEIR_ECLOSED;
    }
    const int started = views_submit_message(views, topic, name, message, &submit, on_submitted);
    const int rc = await_outcome(&outcome, started, "record");
    *ret_verdict = outcome.verdict;
    return rc;
}

static void on_caught_up(struct view_catch_up *catch_up, int status)
{
    end_with(catch_up->data, status);
}

int await_catch_up(struct views *views, enum view_topic topic, uint32_t partition)
{
    struct outcome outcome = {.fiber = fiber_current()};
    struct view_catch_up catch_up = {.data = &outcome};
    if (fiber_begin_operation(outcome.fiber) != 0) {
        return WEIR_ECLOSED;
    }
    const int started = views_catch_up_partition(views, topic, partition, &catch_up, on_caught_up);
    return await_outcome(&outcome, started, "catch-up");
}

/* --- Other nodes --- */

/* One call, or a fan-out. */
struct calling {
    call_cb take;
    void *data;
    struct fanout_events events;
    bool has_ended;
    struct fiber_signal ended;
};

static void end_calling(void *data)
{
    struct calling *calling = data;
    calling->has_ended = true;
    fiber_signal_raise(&calling->ended);
}

static void on_called(void *data, int rc, const void *reply)
{
    struct calling *calling = data;
    calling->take(calling->data, rc, reply);
    end_calling(calling);
}

int await_call(const struct node *node, const struct config_node *to,
               const ProtobufCMessage *request, call_cb take, void *data)
{
    struct calling calling = {.take = take, .data = data};
    struct call *call = NULL;
    if (fiber_is_cancelled()) {
        return WEIR_ECLOSED;
    }
    const int rc = call_node(node, to, request, on_called, &calling, &call);
    if (rc != 0) {
        return rc;
    }
    (void)fiber_signal_await(&calling.ended, "call");
    call_cancel(&call);
    return calling.has_ended ? 0 : WEIR_ECLOSED;
}

static bool wants_target(void *data, uint32_t target)
{
    const struct fanout_events *events = &((const struct calling *)data)->events;
    return events->wants == NULL || events->wants(events->data, target);
}

static void on_target_replied(void *data, uint32_t target, int rc, const void *reply)
{
    const struct fanout_events *events = &((const struct calling *)data)->events;
    events->each(events->data, target, rc, reply);
}

int await_fanout(const struct node *node, const ProtobufCMessage *request,
                 struct fanout_events events)
{
    struct calling calling = {.events = events};
    const struct fanout_events own = {&calling, wants_target, on_target_replied, end_calling};
    struct fanout *fanout = NULL;
    assert(events.done == NULL);
    if (fiber_is_cancelled()) {
        return WEIR_ECLOSED;
    }
    const int rc = fanout_start(node, request, &own, &fanout);
    if (rc != 0) {
        return rc;
    }
    (void)fiber_signal_await(&calling.ended, "call");
    fanout_cancel(&fanout);
    return calling.has_ended ? 0 : WEIR_ECLOSED;
}
