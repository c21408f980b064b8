#include "nodes/ingest/standby.h"

#define ASK_MS       1000
#define NO_ANSWER_MS 1000 /* more patience when the node itself has not reported the loss */

static void on_answer(void *data, int status, struct http_body *body)
{
    struct standby *w = data;
    (void)body;
    w->call = NULL;
    w->answer = status;
}

static int ask(struct standby *w, const struct node *node, const struct lifecycle_channel *c,
               enum rank rank)
{
    char path[128];
    const struct config_node *holder = node_named(node, c->session_node);
    if (holder == NULL) {
        return WEIR_ENOTFOUND;
    }
    (void)snprintf(path, sizeof(path), STANDBY_PATH "?channel=%s&rank=%s", c->name,
                   rank_name(rank));
    const struct http_call_options options = node_request(node, holder, path, ASK_MS, 4096);
    return http_call(node->http_client, &options, on_answer, w, &w->call, NULL);
}

bool standby_tick(struct standby *w, const struct node *node, const struct lifecycle_channel *c,
                  enum rank rank)
{
    if (c == NULL || rank > rank_of_label(c->encoder)) {
        return true;
    }
    if (c->session_epoch != w->epoch) {
        standby_reset(w);
        w->epoch = c->session_epoch;
    }
    w->quiet_ms = c->end_us == w->end_us ? w->quiet_ms + STANDBY_TICK_MS : 0;
    w->end_us = c->end_us;
    unsigned patience_ms =
        node->config->media_part_ms + (w->answer == STANDBY_GONE ? 0 : NO_ANSWER_MS);
    if (w->answer != 0 && w->answer != 200 && w->quiet_ms >= patience_ms) {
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
