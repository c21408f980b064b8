#include "nodes/api/cluster/quorum.h"

#include <stdlib.h>

struct quorum {
    struct env_timer timer;
    nodes_quorum_cb cb; /* NULL: it has run */
    void *data;
    unsigned total, confirmed, open;
    struct weir_offsets_req reqs[];
};

static void report(struct quorum *q)
{
    nodes_quorum_cb cb = q->cb;
    if (cb != NULL) {
        q->cb = NULL;
        env_timer_close(&q->timer);
        cb(q->data, q->total, q->confirmed);
    }
}

static void on_timer(struct env_timer *timer)
{
    struct quorum *q = timer->data;
    bool last = q->open == 0;
    report(q);
    if (last) {
        free(q);
    }
}

/* A request can't be cancelled, so its memory stays until the client gives up. */
static void on_offsets(struct weir_offsets_req *req, int status)
{
    struct quorum *q = req->data;
    q->confirmed += status == 0;
    if (--q->open == 0) {
        report(q);
        free(q);
    }
}

static void ask(struct quorum *q, const struct node *node)
{
    unsigned i = 0;
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        uint32_t n = views_partitions(node->views, (enum view_topic)t);
        for (uint32_t p = 0; p < n && i < q->total; p++, i++) {
            q->reqs[i].data = q;
            q->open += weir_offsets(node->client, view_topic_names[t], p, true, &q->reqs[i],
                                    on_offsets) == 0;
        }
    }
}

int nodes_quorum(const struct node *node, nodes_quorum_cb cb, void *data)
{
    unsigned total = 0;
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        total += views_partitions(node->views, (enum view_topic)t);
    }
    struct quorum *q = calloc(1, sizeof(*q) + total * sizeof(q->reqs[0]));
    if (q == NULL || env_timer_init(node->env, &q->timer) != 0) {
        free(q);
        return WEIR_ENOMEM;
    }
    q->cb = cb;
    q->data = data;
    q->total = total;
    q->timer.data = q;
    ask(q, node);
    env_timer_start(&q->timer, q->open > 0 ? NODES_QUORUM_MS * 1000 : 0, on_timer);
    return 0;
}
