#include "role_world.h"

#include "nodes/ingest/browser/input.h"
#include "nodes/ingest/grace/grace.h"
#include "nodes/ingest/machine.h"
#include "nodes/ingest/pull/pulls.h"
#include "nodes/ingest/rerun/reruns.h"
#include "nodes/ingest/tracking/answers.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/forwarding/isolation.h"

static void *role;
static env_accept_cb on_accept;
static publisher_seat_cb on_publisher;
static struct grace_events grace_events;

/* --- Parts whose events the tests cause --- */

__typeof__(env_listen) __wrap_env_listen;
int __wrap_env_listen(struct env *env, const char *host, uint16_t port, env_accept_cb cb,
                      void *data, struct env_listener **ret_listener, struct error *err)
{
    (void)env;
    (void)host;
    (void)port;
    (void)data;
    (void)err;
    on_accept = cb;
    *ret_listener = NULL;
    return 0;
}

__typeof__(env_listener_data) __wrap_env_listener_data;
void *__wrap_env_listener_data(const struct env_listener *listener)
{
    (void)listener;
    return role;
}

__typeof__(grace_new) __wrap_grace_new;
int __wrap_grace_new(const struct node *node, const struct grace_events *events,
                     struct grace **ret_grace)
{
    (void)node;
    grace_events = *events;
    *ret_grace = NULL;
    return 0;
}

__typeof__(pulls_new) __wrap_pulls_new;
int __wrap_pulls_new(struct node *node, publisher_seat_cb seat, void *data, struct pulls **ret_part,
                     struct error *err)
{
    (void)node;
    (void)data;
    (void)err;
    on_publisher = seat;
    *ret_part = role; /* any but NULL */
    return 0;
}

__typeof__(pulls_free) __wrap_pulls_free;
void __wrap_pulls_free(struct pulls *pulls, void (*cb)(void *data), void *data)
{
    (void)pulls;
    cb(data);
}

/* --- Ignored parts --- */

__typeof__(reruns_new) __wrap_reruns_new;
int __wrap_reruns_new(struct node *node, publisher_seat_cb seat, void *data,
                      struct reruns **ret_part, struct error *err)
{
    (void)node;
    (void)seat;
    (void)data;
    (void)err;
    *ret_part = NULL;
    return 0;
}

__typeof__(reruns_free) __wrap_reruns_free;
void __wrap_reruns_free(struct reruns *reruns, void (*cb)(void *data), void *data)
{
    (void)reruns;
    cb(data);
}

__typeof__(browser_input_new) __wrap_browser_input_new;
int __wrap_browser_input_new(struct node *node, publisher_seat_cb seat, void *data,
                             struct browser_input **ret_part, struct error *err)
{
    (void)node;
    (void)seat;
    (void)data;
    (void)err;
    *ret_part = NULL;
    return 0;
}

__typeof__(machine_new) __wrap_machine_new;
int __wrap_machine_new(struct node *node, struct machine **ret_machine)
{
    (void)node;
    *ret_machine = NULL;
    return 0;
}

__typeof__(answers_start) __wrap_answers_start;
void __wrap_answers_start(struct answers *a, const struct node *node, const struct reach *reach)
{
    (void)a;
    (void)node;
    (void)reach;
}

__typeof__(answers_stop) __wrap_answers_stop;
void __wrap_answers_stop(struct answers *a)
{
    (void)a;
}

__typeof__(views_listen) __wrap_views_listen;
void __wrap_views_listen(struct views *views, enum view_topic topic, struct view_listener *listener)
{
    (void)views;
    (void)topic;
    (void)listener;
}

__typeof__(views_unlisten) __wrap_views_unlisten;
void __wrap_views_unlisten(struct view_listener *listener)
{
    (void)listener;
}

__typeof__(call_serve) __wrap_call_serve;
void __wrap_call_serve(const struct node *node, const ProtobufCMessageDescriptor *request,
                       call_handler handler, void *data)
{
    (void)node;
    (void)request;
    (void)handler;
    (void)data;
}

__typeof__(isolation_is_evident) __wrap_isolation_is_evident;
bool __wrap_isolation_is_evident(const struct node *node)
{
    (void)node;
    return false;
}

/* --- For the tests --- */

int role_setup(void **state)
{
    assert_int_equal(setup(state), 0);
    session_kill(w.session);
    w.session = NULL;
    return role_ingest.start(&w.node, &role, NULL);
}

static void on_stopped(void *data)
{
    (void)data;
    role = NULL;
}

int role_teardown(void **state)
{
    role_ingest.stop(role, on_stopped, NULL);
    assert_null(role);
    return teardown(state);
}

void role_offer_placeholder(const char *channel)
{
    struct lifecycle_channel live = {.session_epoch = EPOCH, .end_us = SECOND_US};
    (void)snprintf(live.name, sizeof(live.name), "%s", channel);
    grace_events.waiting(grace_events.data, &live, 1000);
}

struct virtual_stream *role_connect(void)
{
    struct virtual_stream *stream = virtual_stream_new(&w.env);
    on_accept(NULL, &stream->base);
    return stream;
}

int role_seat(struct publisher *publisher)
{
    return on_publisher(role, publisher);
}
