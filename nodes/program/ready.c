#include "nodes/program/ready.h"

#include <inttypes.h>
#include <string.h>

#include "base/system/lost_records.h"
#include "base/text/strbuf.h"
#include "nodes/homes/refusal.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/health/condition.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/viewers/unconfirmed.h"
#include "views/stop/stop.h"

#define TEXT_BYTES 1024
/* Shorter than the time after which /readyz fails for it, so that a survivor stays ready. */
#define MAJORITY_DOWN_NS 1500000000u

/* A writer that can't reach this node must not keep it from all other channels. */
#define REJOIN_MAX_S 10

static bool has_stopped_alone(const struct views *views)
{
    for (const struct view_stop *s = NULL; (s = views_next_stop(views, s)) != NULL;) {
        if (s->is_local && !views_topic_is_divided(s->topic)) {
            return true;
        }
    }
    return false;
}

void ready_reasons(const struct ready_state *s, char *out, size_t size)
{
    struct strbuf b = strbuf_over(out, size);
    if (s->silent_ns > READY_SILENT_NS) {
        strbuf_printf(&b,
                      "cut off: no majority of the log's nodes answered for %" PRIu64
                      " s; check this node's network. If most disks are lost for good, "
                      "see `weir cluster recover`\n",
                      s->silent_ns / 1000000000u);
    } else if (s->hindrance != NULL) {
        strbuf_printf(&b, "%s\n", s->hindrance);
    } else if (s->is_drained) {
        strbuf_printf(&b, "drained: remove this node, or run `weir cluster drain NAME --cancel`\n");
    }
    if (s->is_stopping) {
        strbuf_put(&b, "stopping: this node is handing over its work\n");
    } else if (s->is_rejoining) {
        strbuf_put(&b, "starting: this node does not hold the running broadcasts yet\n");
    }
    if (s->replicas_failed > 0) {
        strbuf_printf(&b,
                      "replicas of the log failed: %" PRId64 "; `weir cluster status` names them\n",
                      s->replicas_failed);
    }
    if (s->has_stopped_alone) {
        strbuf_put(&b, "other nodes fold what has stopped here; see the log event view_stopped\n");
    }
    if (s->has_views && !s->views_current) {
        strbuf_printf(&b, "the views have not caught up with the log yet%s%s\n",
                      s->disk_full ? "; the disk is full" : "",
                      s->disk_slow ? "; the disk is slow" : "");
    }
}

void ready_viewer_reasons(const struct ready_state *s, char *out, size_t size)
{
    const bool is_majority_down =
        s->no_majority_ns > MAJORITY_DOWN_NS && s->silent_ns <= READY_SILENT_NS;
    if (!is_majority_down && !s->is_only_node && !s->serves_unconfirmed) {
        ready_reasons(s, out, size);
        return;
    }
    const struct ready_state for_recordings = {
        .has_views = s->has_views,
        .views_current = s->views_ready || s->serves_unconfirmed,
        .hindrance = s->defect,
        .disk_full = s->disk_full,
        .disk_slow = s->disk_slow,
        .is_drained = s->is_drained,
        .is_stopping = s->is_stopping && !s->is_only_node,
    };
    ready_reasons(&for_recordings, out, size);
}

static struct ready_state state_of(const struct node *node)
{
    const char *refusal = homes_refusal(node->homes);
    return (struct ready_state){
        .has_views = node->views != NULL,
        .silent_ns = condition_silent_ns(node),
        .views_current = node->views != NULL && views_running_are_current(node->views),
        .hindrance = refusal != NULL ? refusal : condition_hindrance(node),
        .replicas_failed = condition_of_log(node->config, "weir_broker_replicas_failed"),
        .has_stopped_alone = has_stopped_alone(node->views),
        .disk_full = condition_of_log(node->config, "weir_broker_disk_full") > 0,
        .disk_slow = condition_data_disk_is_slow(),
        .is_drained = node->self->no_log && homes_have_left(node->homes),
        .is_stopping = node->is_stopping,
        .is_rejoining = !node->has_rejoined && !journals_name_this_node(node),
        .defect = refusal != NULL ? refusal : condition_defect(node),
        .no_majority_ns = node->client != NULL ? weir_client_no_majority_ns(node->client) : 0,
        .views_ready = node->views != NULL && views_running_are_ready(node->views),
        .is_only_node = condition_is_only_node(node),
        .serves_unconfirmed = unconfirmed_is_serving(),
    };
}

static void reasons_of(const struct node *node, char text[TEXT_BYTES])
{
    const struct ready_state state = state_of(node);
    ready_reasons(&state, text, TEXT_BYTES);
}

void ready_follow_journals(struct node *node, unsigned *waited_s)
{
    if (!node->has_rejoined && node->views != NULL && views_running_are_current(node->views)) {
        node->has_rejoined = journals_name_this_node(node) || ++*waited_s >= REJOIN_MAX_S;
    }
}

bool ready_now(const struct node *node)
{
    char text[TEXT_BYTES];
    reasons_of(node, text);
    return text[0] == '\0';
}

/* They leave the node ready, because a bad record stops the same partition on all nodes. */
static void put_stops(const struct node *node, struct strbuf *b)
{
    for (const struct view_stop *s = NULL; (s = views_next_stop(node->views, s)) != NULL;) {
        strbuf_printf(b, "%s\n", s->text);
    }
}

/* They leave the node ready too, because only their partitions are affected. */
static void put_losses(struct strbuf *b)
{
    struct lost_records lost;
    for (unsigned i = 0; lost_records_get(i, &lost); i++) {
        strbuf_printf(b, "%s\n", lost.text);
    }
}

static void on_readyz(void *data, struct http_exchange *ex)
{
    char text[TEXT_BYTES];
    reasons_of(data, text);
    const bool is_ready = text[0] == '\0';
    char answer[4 * TEXT_BYTES];
    struct strbuf b = strbuf_over(answer, sizeof(answer));
    strbuf_put(&b, is_ready ? "ready\n" : text);
    put_losses(&b);
    put_stops(data, &b);
    http_respond(ex, is_ready ? 200 : 503, "text/plain; charset=utf-8",
                 "Cache-Control: no-store\r\n", http_body_copy(answer, b.len));
}

static void viewer_reasons_of(const struct node *node, char text[TEXT_BYTES])
{
    const struct ready_state state = state_of(node);
    ready_viewer_reasons(&state, text, TEXT_BYTES);
}

bool ready_for_viewers(const struct node *node)
{
    char text[TEXT_BYTES];
    viewer_reasons_of(node, text);
    return text[0] == '\0';
}

bool ready_turn_away(const struct node *node, struct http_exchange *ex)
{
    if (http_header(ex, "weir-if-ready") == NULL || home_is_forwarded(node, ex)) {
        return false;
    }
    http_respond_text(ex, 502, "this node is not ready for viewers; /readyz/viewers says why\n");
    return true;
}

/* Pages of other origins read it. */
static void on_viewers(void *data, struct http_exchange *ex)
{
    char text[TEXT_BYTES];
    viewer_reasons_of(data, text);
    const char *answer = text[0] == '\0' ? "ready\n" : text;
    http_respond(ex, text[0] == '\0' ? 200 : 503, "text/plain; charset=utf-8",
                 "Cache-Control: no-store\r\n" HTTP_OPEN, http_body_copy(answer, strlen(answer)));
}

int ready_route(struct node *node, struct error *err)
{
    const struct http_route routes[] = {
        {.method = "GET", .path = "/readyz", .handler = on_readyz, .data = node},
        {.method = "GET", .path = "/readyz/viewers", .handler = on_viewers, .data = node},
    };
    return node_routes(node, routes, sizeof(routes) / sizeof(routes[0]), err);
}
