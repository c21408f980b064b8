#include "nodes/maintenance/listen/listen.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/maintenance/listen/stream.h"
#include "nodes/runtime/calls/calls.h"
#include "proto/calls/captions.pb-c.h"
#include "proto/messages.h"
#include "views/accounts/private.h"

#define STREAMS_MAX 64 /* on this node */

struct listen_service {
    const struct node *node;
    struct task_queue *queue;
    struct view_listener streams, settings;
    struct list running;
    void (*stopped)(void *data);
    void *stopped_data;
};

struct running {
    struct list link;
    const struct task *task;
};

/* --- The task --- */

/* A stored task without a stream runs once, which deletes it. */
static bool is_wanted(const struct task *t)
{
    const struct node *node = t->node;
    return t->stored.exists ||
           (views_support(node->views, VIEW_LIFECYCLE, t->channel, task_level(TASK_LISTEN)) &&
            listen_channel(node, t->channel, t->id) != NULL);
}

static int run(struct task *t)
{
    struct listen_service *service = t->owner;
    struct running running = {.task = t};
    list_push_back(&service->running, &running.link);
    const int rc = listen_stream_run(t);
    list_remove(&running.link);
    return rc;
}

static void serve_status(void *data, struct incoming *call, const void *message)
{
    struct listen_service *service = data;
    const Weir__LiveCaptionsRequest *request = message;
    LIST_FOREACH(it, &service->running)
    {
        const struct task *t = list_entry(it, struct running, link)->task;
        if (t->id == request->stream && strcmp(t->channel, request->channel) == 0) {
            const struct listen_status status = listen_stream_status(t);
            Weir__LiveCaptionsReply reply = WEIR__LIVE_CAPTIONS_REPLY__INIT;
            reply.state = message_text(status.state);
            reply.reason = message_text(status.reason);
            call_reply(call, &reply.base);
            return;
        }
    }
    call_fail(call, CALL_NOT_SERVED);
}

/* --- Offers --- */

static int offer(void *data, const struct lifecycle_channel *c)
{
    struct listen_service *service = data;
    return c != NULL ? task_offer(service->queue, c->name, c->first_broadcast) : 0;
}

static int load(void *owner)
{
    struct listen_service *service = owner;
    return lifecycle_live_each(service->node->views, offer, service);
}

static void on_stream(void *data, const struct view_event *event)
{
    struct listen_service *service = data;
    const struct lifecycle_outcome *outcome = event->outcome;
    if (event->verdict == VERDICT_OK && outcome != NULL && outcome->began) {
        (void)offer(service, lifecycle_live(service->node->views, outcome->channel));
    }
}

/* The name of a setting's record is "CHANNEL.SETTING". */
static void on_setting(void *data, const struct view_event *event)
{
    struct listen_service *service = data;
    const Weir__PrivateRecord *record = event->record;
    char channel[NAME_LEN_MAX + 1];
    if (event->verdict == VERDICT_OK && record != NULL &&
        record->body_case == PRIVATE_BODY(SETTING) &&
        str_copy_n(channel, sizeof(channel), record->name, strcspn(record->name, "."))) {
        (void)offer(service, lifecycle_live(service->node->views, channel));
    }
}

static void on_settings_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct listen_service *service = data;
    (void)topic;
    (void)partition;
    task_queue_reload(service->queue);
}

/* --- The service --- */

int listen_service_start(struct node *node, void **ret_state, struct error *err)
{
    static const struct task_work work = {.kind = TASK_LISTEN,
                                          .order = TASK_BY_SLOTS,
                                          .running_max = STREAMS_MAX,
                                          .writes_outside = true,
                                          .load = load,
                                          .wanted = is_wanted,
                                          .run = run,
                                          .is_idle = listen_stream_is_paused};
    if (node->speech == NULL) {
        *ret_state = NULL;
        return 0;
    }
    struct listen_service *service = malloc(sizeof(*service));
    if (service == NULL) {
        return error_set(err, WEIR_ENOMEM, "live captions: out of memory");
    }
    *service = (struct listen_service){
        .node = node,
        .streams = {.data = service, .event = on_stream},
        .settings = {.data = service, .event = on_setting, .skipped = on_settings_skipped}};
    list_init(&service->running);
    const int rc = task_queue_new(node, &work, service, &service->queue, err);
    if (rc != 0) {
        free(service);
        return rc;
    }
    views_listen(node->views, VIEW_LIFECYCLE, &service->streams);
    views_listen(node->views, VIEW_PRIVATE, &service->settings);
    call_serve(node, &weir__live_captions_request__descriptor, serve_status, service);
    *ret_state = service;
    return 0;
}

bool listen_service_hand_over(void *state, uint64_t elapsed_ms)
{
    const struct listen_service *service = state;
    (void)elapsed_ms;
    return service == NULL || task_queue_hand_over(service->queue);
}

static void on_queue_freed(void *data)
{
    struct listen_service *service = data;
    service->stopped(service->stopped_data);
    free(service);
}

void listen_service_stop(void *state, void (*cb)(void *data), void *data)
{
    struct listen_service *service = state;
    if (service == NULL) {
        cb(data);
        return;
    }
    service->stopped = cb;
    service->stopped_data = data;
    views_unlisten(&service->streams);
    views_unlisten(&service->settings);
    task_queue_free(service->queue, on_queue_freed, service);
}
