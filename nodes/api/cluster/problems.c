#include "nodes/api/cluster/problems.h"

#include <assert.h>
#include <stdlib.h>

#include "clients/log/controller.h"
#include "nodes/runtime/json/problems.h"

#define TIMEOUT_US         1000000
#define QUESTION_BYTES_MAX 64

struct question {
    struct env_timer timer;
    struct broker_request requests[CONFIG_NODES_MAX];
    unsigned n_open;
    json_t *by_node;
    void (*cb)(void *data, int rc);
    void *data;
};

static void finish(struct env_timer *timer)
{
    struct question *q = timer->data;
    for (unsigned i = 0; i < CONFIG_NODES_MAX; i++) {
        broker_request_cancel(&q->requests[i]);
    }
    env_timer_close(timer);
    const int rc = q->by_node != NULL ? 0 : WEIR_ENOMEM;
    json_decref(q->by_node);
    q->cb(q->data, rc);
    free(q);
}

static void on_reply(struct broker_request *request, int status, const struct frame *reply,
                     const ProtobufCMessage *head)
{
    struct question *q = request->data;
    (void)head;
    if (status == 0) {
        q->by_node = problems_json_merge(q->by_node, reply);
    }
    assert(q->n_open > 0);
    if (--q->n_open == 0) {
        env_timer_start(&q->timer, 0, finish);
    }
}

int nodes_ask_problems(const struct node *node, json_t *by_node, void (*cb)(void *data, int rc),
                       void *data)
{
    struct question *q = calloc(1, sizeof(*q));
    if (q == NULL || env_timer_init(node->env, &q->timer) != 0) {
        free(q);
        return WEIR_ENOMEM;
    }
    q->timer.data = q;
    q->by_node = json_incref(by_node);
    q->cb = cb;
    q->data = data;
    struct bytes body;
    bytes_init(&body, QUESTION_BYTES_MAX);
    problems_put_question(&body);
    q->n_open = client_describe_at_all(node->client, &body, q->requests, on_reply, q);
    bytes_close(&body);
    env_timer_start(&q->timer, q->n_open > 0 ? TIMEOUT_US : 0, finish);
    return 0;
}
