#include "nodes/program/problem_reports.h"

#include <stdlib.h>

#include "base/address.h"
#include "clients/log/controller.h"
#include "nodes/services/health/condition.h"

#define TICK_US          1000000
#define REPORT_BYTES_MAX (32U << 10U)

/* A start finds most damage, and the operator asks for the status right after it. */
#define EARLY_TICK_US 50000
#define EARLY_TICKS   60

struct problem_reports {
    const struct node *node;
    struct env_timer timer;
    /* A node that has only the role `log` has no client. It gets one with its first problem. */
    struct weir_client *own_client;
    struct broker_request requests[CONFIG_NODES_MAX];
    unsigned n_reported, n_early_ticks;
    uint64_t reported_ns;
};

static void open_own_client(struct problem_reports *r)
{
    const struct config *config = r->node->config;
    char addresses[CONFIG_NODES_MAX][ADDRESS_TEXT_MAX];
    const char *seeds[CONFIG_NODES_MAX];
    struct weir_client_options options = {.sockets = r->node->sockets,
                                          .seeds = seeds,
                                          .secret = config->secret,
                                          .name = "problem reports"};
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        const struct config_node *n = &config->nodes[i];
        if (!n->no_log) {
            seeds[options.n_seeds++] = address_write(addresses[i], n->broker.host, n->broker.port);
        }
    }
    (void)weir_client_new(r->node->env, &options, &r->own_client, NULL); /* or with the next one */
}

/* The next report replaces a lost one. */
static void on_reply(struct broker_request *request, int status, const struct frame *reply,
                     const ProtobufCMessage *head)
{
    (void)request;
    (void)status;
    (void)reply;
    (void)head;
}

static void cancel_requests(struct problem_reports *r)
{
    for (unsigned i = 0; i < CONFIG_NODES_MAX; i++) {
        broker_request_cancel(&r->requests[i]);
    }
}

static void send_report(struct problem_reports *r, const struct problems *list)
{
    struct weir_client *client = r->node->client != NULL ? r->node->client : r->own_client;
    if (client == NULL) {
        open_own_client(r);
        return;
    }
    struct bytes body;
    bytes_init(&body, REPORT_BYTES_MAX);
    problems_put_report(list, r->node->self->name, &body);
    cancel_requests(r);
    if (client_describe_at_all(client, &body, r->requests, on_reply, NULL) > 0) {
        r->n_reported = list->n;
        r->reported_ns = env_now_ns(r->node->env);
    }
    bytes_close(&body);
}

static void on_tick(struct env_timer *timer)
{
    struct problem_reports *r = timer->data;
    struct problems list = {0};
    if (r->n_early_ticks < EARLY_TICKS) {
        r->n_early_ticks++;
        env_timer_start(timer, EARLY_TICK_US, on_tick);
    } else {
        env_timer_start_aligned(timer, TICK_US, on_tick);
    }
    condition_problems(r->node, &list);
    bool is_due = list.n > 0 && env_now_ns(r->node->env) - r->reported_ns >= PROBLEMS_REPEAT_NS;
    if (is_due || list.n != r->n_reported) {
        send_report(r, &list);
    }
}

int problem_reports_start(struct node *node, void **ret_state, struct error *err)
{
    struct problem_reports *r = calloc(1, sizeof(*r));
    if (r == NULL || env_timer_init(node->env, &r->timer) != 0) {
        free(r);
        return error_set(err, WEIR_ENOMEM, "no memory for problem reports");
    }
    r->node = node;
    r->timer.data = r;
    env_timer_start(&r->timer, EARLY_TICK_US, on_tick);
    *ret_state = r;
    return 0;
}

void problem_reports_stop(void *state, void (*cb)(void *data), void *data)
{
    struct problem_reports *r = state;
    struct weir_client *own_client = r->own_client;
    cancel_requests(r);
    env_timer_close(&r->timer);
    free(r);
    if (own_client != NULL) {
        weir_client_free(own_client, cb, data);
    } else {
        cb(data);
    }
}
