#include "nodes/transcode/notices.h"

#include <string.h>

#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/journal/writer.h"
#include "proto/calls/media.pb-c.h"

#define RUNNING_MS   2000
#define PER_FRONT_MS 5 /* so a log node gets less than 200 notices a second */
#define STOPPING_MS  200
#define LATE_MS      2000 /* that a notice outlasts its interval */

struct receivers {
    const struct config_node *at[HOMES_NODES_MAX];
    unsigned n;
};

static void add_receiver(struct receivers *r, const struct config_node *node)
{
    for (unsigned i = 0; i < r->n; i++) {
        if (r->at[i]->id == node->id) {
            return;
        }
    }
    if (r->n < HOMES_NODES_MAX) {
        r->at[r->n++] = node;
    }
}

static void find_receivers(const struct notices *n, struct receivers *ret)
{
    const struct config *config = n->node->config;
    ret->n = 0;
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        if (!config->nodes[i].no_log && config->nodes[i].standing != CONFIG_NODE_GONE) {
            add_receiver(ret, &config->nodes[i]);
        }
    }
    for (uint32_t p = 0; p < homes_partitions(n->node->homes); p++) {
        if (!n->is_used[p]) {
            continue;
        }
        struct home_list holders;
        homes_holders(n->node->homes, p, &holders);
        for (unsigned i = 0; i < holders.n; i++) {
            add_receiver(ret, holders.at[i]);
        }
    }
}

static void send_all(struct notices *n, uint32_t valid_ms)
{
    Weir__JournalNoticeRequest m = WEIR__JOURNAL_NOTICE_REQUEST__INIT;
    struct receivers receivers;
    m.node = n->node->self->id;
    m.valid_ms = valid_ms;
    m.is_stopping = n->is_stopping;
    find_receivers(n, &receivers);
    for (unsigned i = 0; i < receivers.n; i++) {
        if (receivers.at[i]->id != m.node) {
            (void)call_node(n->node, receivers.at[i], &m.base, NULL, NULL, NULL);
        }
    }
    n->has_sent = valid_ms > 0;
}

static void on_timer(struct env_timer *timer)
{
    struct notices *n = timer->data;
    if (journal_writers_count(n->node) == 0) {
        if (n->has_sent) {
            send_all(n, 0);
        }
        memset(n->is_used, 0, sizeof(n->is_used));
        return;
    }
    const uint32_t interval_ms =
        n->is_stopping ? STOPPING_MS : RUNNING_MS + PER_FRONT_MS * homes_fronts(n->node->homes);
    send_all(n, interval_ms + LATE_MS);
    env_timer_start(timer, (uint64_t)interval_ms * 1000, on_timer);
}

int notices_init(struct notices *n, const struct node *node)
{
    *n = (struct notices){.node = node};
    int rc = env_timer_init(node->env, &n->timer);
    n->timer.data = n;
    return rc;
}

void notices_close(struct notices *n)
{
    env_timer_close(&n->timer);
}

void notices_add(struct notices *n, const char *channel)
{
    const uint32_t partition = homes_partition(n->node->homes, channel);
    if (!n->is_used[partition]) {
        n->is_used[partition] = true;
        env_timer_start(&n->timer, 0, on_timer);
    }
}

void notices_announce_stop(struct notices *n)
{
    if (!n->is_stopping) {
        n->is_stopping = true;
        env_timer_start(&n->timer, 0, on_timer);
    }
}
