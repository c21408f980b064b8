#include "nodes/services/forwarding/verdicts.h"

#include <stdlib.h>

#include "nodes/runtime/calls/calls.h"
#include "proto/calls/verdict.pb-c.h"
#include "views/stop/stop.h"

struct verdicts {
    struct node *node;
    struct list lookups;
};

/* --- Calling --- */

struct lookup {
    struct list link;
    struct view_submit *req;
    struct call *call;
};

static void on_reply(void *data, int rc, const void *message)
{
    const Weir__VerdictReply *reply = message;
    struct lookup *l = data;
    struct view_submit *req = l->req;
    list_remove(&l->link);
    free(l);
    if (rc == 0) {
        views_submit_decided(req, 0, (enum verdict)reply->verdict, reply->detail);
    } else {
        views_submit_decided(req, WEIR_EUNKNOWN, VERDICT_OK, 0);
    }
}

int verdicts_ask(struct verdicts *v, struct view_submit *req)
{
    Weir__VerdictRequest request = WEIR__VERDICT_REQUEST__INIT;
    request.topic = req->topic;
    request.partition = req->partition;
    request.offset = req->offset;
    request.seeks_running = views_submit_seeks_running(req);
    request.topic_partitions = views_partitions(v->node->views, req->topic);
    struct lookup *l = calloc(1, sizeof(*l));
    if (l == NULL || call_home(v->node, &request.base, on_reply, l, &l->call) != 0) {
        free(l);
        return WEIR_ENOMEM;
    }
    l->req = req;
    list_push_back(&v->lookups, &l->link);
    return 0;
}

/* --- Serving --- */

static void on_folded(struct view_submit *wait, int status, enum verdict verdict)
{
    Weir__VerdictReply reply = WEIR__VERDICT_REPLY__INIT;
    if (status != 0) {
        call_fail(wait->data, WEIR_EUNAVAILABLE);
        return;
    }
    reply.verdict = verdict;
    reply.detail = wait->detail;
    call_reply(wait->data, &reply.base);
}

static void serve(void *views, struct incoming *in, const void *message)
{
    const Weir__VerdictRequest *request = message;
    if (request->topic >= VIEW_TOPICS || request->offset < 0) {
        call_fail(in, WEIR_EINVAL);
        return;
    }
    const struct view_stop *stop =
        views_stop_of(views, (enum view_topic)request->topic, request->partition);
    if (stop != NULL && !stop->is_local && !request->seeks_running) {
        call_fail(in, WEIR_EINVAL); /* no home has the verdict, and only this code ends the call */
        return;
    }
    struct view_submit *wait = call_state(in, sizeof(*wait));
    if (wait == NULL) {
        return;
    }
    wait->data = in;
    if (views_await(views, (enum view_topic)request->topic, request->partition, request->offset,
                    wait, on_folded) != 0) {
        call_fail(in, CALL_NOT_SERVED);
    }
}

int verdicts_start(struct node *node, struct verdicts **ret_verdicts, struct error *err)
{
    struct verdicts *v = calloc(1, sizeof(*v));
    if (v == NULL) {
        return error_set(err, WEIR_ENOMEM, "verdicts: out of memory");
    }
    v->node = node;
    list_init(&v->lookups);
    call_serve(node, &weir__verdict_request__descriptor, serve, node->views);
    *ret_verdicts = v;
    return 0;
}

void verdicts_stop(struct verdicts *v)
{
    while (!list_empty(&v->lookups)) {
        struct lookup *l = list_entry(v->lookups.next, struct lookup, link);
        call_cancel(&l->call);
        on_reply(l, WEIR_ECLOSED, NULL);
    }
    free(v);
}
