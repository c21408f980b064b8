/* The cluster's operator: requests changes like `weir cluster` and `weir topic`, from one node
 * after the other until one accepts. A node refuses if it is not the controller or finds the change
 * unsafe; the request is then dropped. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clients/log/link.h"
#include "proto/topics.pb-c.h"
#include "sim.h"

#define SECRET "the secret of the simulation"

struct change {
    struct process *process;
    struct broker_link *link;
    struct broker_request request;
    unsigned action, subject; /* Weir__ClusterChange__Action, node id */
    const char *topic;        /* not NULL: the action is that of a TopicChange */
    unsigned at, tries;       /* node being asked */
    struct event patience;
};

static void ask(struct change *c);

static void ask_next(void *data)
{
    struct change *c = data;
    if (++c->tries < sim.n_nodes) {
        c->at = c->at % sim.n_nodes + 1;
        ask(c);
    } else {
        free(c);
    }
}

static void on_reply(struct broker_request *request, int status, const struct frame *reply,
                     const ProtobufCMessage *head)
{
    struct change *c = request->data;
    const Weir__BrokerError *e = (const Weir__BrokerError *)head;
    (void)reply;
    sim_say("operator: change %u of node %u, asked of node %u: %d %s", c->action, c->subject, c->at,
            status, status != 0 && e != NULL ? e->text : "");
    c->tries = status == WEIR_ENOTLEADER ? c->tries : sim.n_nodes;
}

static void request_topic_change(struct change *c, struct broker_link *link)
{
    Weir__TopicChange change = WEIR__TOPIC_CHANGE__INIT;
    Weir__TopicChange *changes[] = {&change};
    Weir__BrokerTopicChange m = WEIR__BROKER_TOPIC_CHANGE__INIT;
    change.action = c->action;
    change.name = (char *)(uintptr_t)c->topic;
    change.partitions = 1;
    m.changes = changes;
    m.n_changes = 1;
    (void)broker_link_request(link, BROKER_TOPIC_CHANGE, &m.base, NULL, 0, BROKER_TOPIC_CHANGED,
                              &c->request, on_reply);
}

static void request_cluster_change(struct change *c, struct broker_link *link)
{
    Weir__ClusterChange m = WEIR__CLUSTER_CHANGE__INIT;
    char name[16], host[4][32];
    static const unsigned ports[] = {7101, 7201, 80, 1935};
    (void)snprintf(name, sizeof(name), "n%u", c->subject);
    for (unsigned i = 0; i < 4; i++) {
        (void)snprintf(host[i], sizeof(host[i]), "10.0.0.%u:%u", c->subject, ports[i]);
    }
    m.action = (Weir__ClusterChange__Action)c->action;
    m.name = name;
    if (m.action == WEIR__CLUSTER_CHANGE__ACTION__ADD) {
        m.id = c->subject;
        m.peer = host[0];
        m.broker = host[1];
        m.http = host[2];
        m.rtmp = host[3];
    }
    (void)broker_link_request(link, BROKER_CLUSTER_CHANGE, &m.base, NULL, 0, BROKER_CLUSTER_CHANGED,
                              &c->request, on_reply);
}

/* The reply closes the link later, not from inside its callback. */
static void on_ready(void *data, struct broker_link *link, const Weir__BrokerWelcome *welcome)
{
    struct change *c = data;
    (void)welcome;
    c->request.data = c;
    if (c->topic != NULL) {
        request_topic_change(c, link);
    } else {
        request_cluster_change(c, link);
    }
}

static void on_closed(void *data, struct broker_link *link, const struct error *why)
{
    struct change *c = data;
    (void)link;
    (void)why;
    c->link = NULL;
    event_cancel(&c->patience);
    ask_next(c);
}

static void on_patience_over(struct event *event)
{
    struct change *c = event->data;
    struct broker_link *link = c->link;
    if (link != NULL) {
        c->link = NULL;
        broker_link_close(link, ask_next, c);
    }
}

static void ask(struct change *c)
{
    char host[32];
    struct error err = {0};
    struct broker_link_events events = {.data = c, .ready = on_ready, .closed = on_closed};
    (void)snprintf(host, sizeof(host), "10.0.0.%u", c->at);
    if (broker_link_open(&c->process->env, NULL, host, 7201, SECRET, "operator", &events, &c->link,
                         &err) == 0) {
        event_at(&c->patience, c->process, sim.now_ns + 600 * SIM_MS, on_patience_over, c);
    }
}

static void on_change(struct event *event)
{
    ask(event->data);
    free(event);
}

static void start_change(unsigned action, unsigned subject, const char *topic)
{
    struct process *p = sim.machines[sim.n_nodes + 1].process;
    if (p == NULL) {
        return;
    }
    struct change *c = sim_alloc(sizeof(*c));
    struct event *event = sim_alloc(sizeof(*event));
    c->process = p;
    c->action = action;
    c->subject = subject;
    c->topic = topic;
    c->at = (unsigned)sim_between(1, sim.n_nodes);
    event_at(event, p, sim.now_ns, on_change, c);
}

void operator_target(unsigned action, unsigned subject)
{
    start_change(action, subject, NULL);
}

void operator_change_topic(unsigned action, const char *name)
{
    start_change(action, 0, name);
}
