#include "nodes/upstream/links/progress.h"

#include <stdlib.h>

#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "media/package/path.h"
#include "nodes/upstream/health.h"
#include "nodes/upstream/upstream_priv.h"

#define TIMEOUT_MS 1500
#define PAUSE_US   1000000
#define NODES_MAX  3 /* that one check asks */
/* A hop has one check at a time for each group of channels. */
#define GROUPS 8

#define STATUS_OLD_NODE 404

METRIC_STATIC(counter, requests, "weir_relay_progress_checks_total",
              "Times that a node was checked because live video did not arrive.");

/* It outlasts its last answer by PAUSE_US. */
struct check {
    struct map_link link;
    struct upstream *upstream;
    char channel[EDGE_CHANNEL_MAX + 1];
    struct upstream_hop asked[NODES_MAX];
    int statuses[NODES_MAX];
    unsigned n_asked;
    struct http_call *call;
    struct env_timer pause;
};

int progress_request(const struct upstream_hop *hop, const char *channel, http_call_cb cb,
                     void *data, struct http_call **ret_call)
{
    char path[sizeof(PROGRESS_PATH "?channel=") + EDGE_CHANNEL_MAX];
    char headers[UPSTREAM_HEADERS_MAX + PROGRESS_PADDING_BYTES + sizeof("X-Weir-Padding: \r\n")];
    (void)str_print(path, sizeof(path), PROGRESS_PATH "?channel=%s", channel);
    (void)str_print(headers, sizeof(headers), "%sX-Weir-Padding: %0*d\r\n", hop->headers,
                    PROGRESS_PADDING_BYTES, 0);
    struct http_call_options options =
        upstream_request(hop, path, TIMEOUT_MS, (size_t)2 * PROGRESS_PADDING_BYTES);
    options.headers = headers;
    return http_call(hop->client, &options, cb, data, ret_call, NULL);
}

static void check_free(struct check *c)
{
    if (c->call != NULL) {
        http_call_cancel(c->call);
    }
    env_timer_close(&c->pause);
    map_remove(&c->upstream->checks, &c->link);
    free(c);
}

static void on_paused(struct env_timer *timer)
{
    check_free(timer->data);
}

static void on_answer(void *data, int status, struct http_body *body);

static bool ask(struct check *c, const struct upstream_hop *hop)
{
    c->asked[c->n_asked++] = *hop;
    metric_add(requests, 1);
    return progress_request(hop, c->channel, on_answer, c, &c->call) == 0;
}

static bool ask_other_node(struct check *c)
{
    struct upstream_hop hop;
    return c->n_asked < NODES_MAX &&
           upstream_choose_other_node(c->upstream, c->channel, c->asked, c->n_asked, &hop) == 0 &&
           ask(c, &hop);
}

/* A node before 0.5 confirms no partition, so its answer outweighs only a missing one. */
static bool is_better(int status, int other)
{
    if (status == STATUS_OLD_NODE) {
        return other < 0;
    }
    return status == 200 && other != 200 && other != STATUS_OLD_NODE;
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct check *c = data;
    (void)body;
    c->call = NULL;
    c->statuses[c->n_asked - 1] = status;
    bool is_decided =
        status == 200 || c->statuses[0] == STATUS_OLD_NODE || is_better(status, c->statuses[0]);
    if (!is_decided && ask_other_node(c)) {
        return;
    }
    for (unsigned i = 0; i + 1 < c->n_asked; i++) {
        if (is_better(status, c->statuses[i])) {
            upstream_failed(c->upstream, &c->asked[i]);
        }
    }
    env_timer_start(&c->pause, PAUSE_US, on_paused);
}

/* The caller's copy of the hop may have an old stamp, so it is chosen again. A parent relay checks
 * its own hop. */
static bool has_choice(struct upstream *u, uint64_t hop_id, const char *channel,
                       struct upstream_hop *ret_hop)
{
    struct upstream_hop other;
    return upstream_choose(u, channel, ret_hop) == 0 && ret_hop->id == hop_id &&
           upstream_choose_other_node(u, channel, ret_hop, 1, &other) == 0;
}

void progress_check(struct upstream *u, const struct upstream_hop *hop, const char *channel)
{
    uint32_t hash = (uint32_t)hop->id + map_hash_text(channel) % GROUPS;
    struct upstream_hop chosen;
    if (hop->kind != UPSTREAM_NODE || map_find(&u->checks, NULL, hash) != NULL ||
        !has_choice(u, hop->id, channel, &chosen)) {
        return;
    }
    struct check *c = calloc(1, sizeof(*c));
    if (c == NULL || !str_copy(c->channel, sizeof(c->channel), channel) ||
        env_timer_init(u->env, &c->pause) != 0) {
        free(c);
        return;
    }
    c->upstream = u;
    c->pause.data = c;
    map_add(&u->checks, &c->link, hash);
    if (!ask(c, &chosen)) {
        env_timer_start(&c->pause, PAUSE_US, on_paused);
    }
}

void progress_close(struct upstream *u)
{
    MAP_FOREACH(it, &u->checks)
    {
        check_free(container_of(it, struct check, link));
    }
}
