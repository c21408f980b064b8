#include "nodes/ingest/standby.h"

#include <errno.h>

#define ASK_MS       1000
#define NO_ANSWER_MS 1000 /* more patience when the node itself has not reported the loss */

static bool is_probe(const struct standby *w)
{
    return w->probe.answered != NULL;
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct standby *w = data;
    (void)body;
    w->call = NULL;
    w->answer = status;
    if (is_probe(w)) {
        w->probe.answered(w->probe.data);
    }
}

static int ask(struct standby *w, const struct node *node, const struct lifecycle_channel *c,
               enum rank rank)
{
    char path[128];
    const struct config_node *holder = node_named(node, c->session_node);
    if (holder == NULL) {
        return WEIR_ENOTFOUND;
    }
    (void)snprintf(path, sizeof(path), STANDBY_PATH "?channel=%s&rank=%s%s", c->name,
                   rank_name(rank), is_probe(w) ? "&probe=1" : "");
    const struct http_call_options options = node_request(node, holder, path, ASK_MS, 4096);
    return http_call(node->http_client, &options, on_answer, w, &w->call, NULL);
}

bool standby_is_due(const struct standby *w, const struct node *node,
                    const struct lifecycle_channel *c, enum rank rank)
{
    if (c == NULL || rank > rank_of_label(c->encoder)) {
        return true;
    }
    if (c->session_epoch != w->epoch || w->answer == 0 || w->answer == 200) {
        return false;
    }
    if (is_probe(w) && (w->answer == STANDBY_GONE || w->answer == -ECONNREFUSED)) {
        return true;
    }
    unsigned timeout_ms =
        node->config->media_part_ms + (w->answer == STANDBY_GONE ? 0 : NO_ANSWER_MS);
    return w->quiet_ms >= timeout_ms;
}

static void follow_channel(struct standby *w, const struct lifecycle_channel *c)
{
    if (c->session_epoch != w->epoch) {
        const struct standby_probe probe = w->probe;
        standby_reset(w);
        w->probe = probe;
        w->epoch = c->session_epoch;
    }
    if (c->end_us == w->end_us) {
        w->quiet_ms += STANDBY_TICK_MS;
        return;
    }
    w->quiet_ms = 0;
    w->end_us = c->end_us;
    w->has_seen_parts = w->answer == 200;
}

bool standby_tick(struct standby *w, const struct node *node, const struct lifecycle_channel *c,
                  enum rank rank)
{
    if (c == NULL) {
        return true;
    }
    follow_channel(w, c);
    if (standby_is_due(w, node, c, rank)) {
        return true;
    }
    int rc = w->call == NULL ? ask(w, node, c, rank) : 0;
    w->answer = rc < 0 ? rc : w->answer;
    return false;
}

void standby_reset(struct standby *w)
{
    if (w->call != NULL) {
        http_call_cancel(w->call);
    }
    *w = (struct standby){0};
}
