#include "nodes/program/ready.h"

#include <inttypes.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/common/condition.h"
#include "nodes/homes/refusal.h"

#define TEXT_BYTES 1024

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
    if (s->replicas_failed > 0) {
        strbuf_printf(&b,
                      "replicas of the log failed: %" PRId64 "; `weir cluster status` names them\n",
                      s->replicas_failed);
    }
    if (s->has_views && !s->views_current) {
        strbuf_printf(&b, "the views have not caught up with the log yet%s%s\n",
                      s->disk_full ? "; the disk is full" : "",
                      s->disk_slow ? "; the disk is slow" : "");
    }
}

static void reasons_of(const struct node *node, char text[TEXT_BYTES])
{
    const char *refusal = homes_refusal(node->homes);
    const struct ready_state state = {
        .has_views = node->views != NULL,
        .views_current = node->views != NULL && views_current(node->views),
        .silent_ns = condition_silent_ns(node),
        .hindrance = refusal != NULL ? refusal : condition_hindrance(node),
        .replicas_failed = condition_of_log(node->config, "weir_broker_replicas_failed"),
        .disk_full = condition_of_log(node->config, "weir_broker_disk_full") > 0,
        .disk_slow = condition_data_disk_is_slow(),
        .is_drained = node->self->no_log && homes_have_left(node->homes),
    };
    ready_reasons(&state, text, TEXT_BYTES);
}

bool ready_now(const struct node *node)
{
    char text[TEXT_BYTES];
    reasons_of(node, text);
    return text[0] == '\0';
}

static void on_readyz(void *data, struct http_exchange *ex)
{
    char text[TEXT_BYTES];
    reasons_of(data, text);
    const char *answer = text[0] == '\0' ? "ready\n" : text;
    http_respond(ex, text[0] == '\0' ? 200 : 503, "text/plain; charset=utf-8",
                 "Cache-Control: no-store\r\n", http_body_copy(answer, strlen(answer)));
}

int ready_route(struct node *node, struct error *err)
{
    const struct http_route route = {
        .method = "GET", .path = "/readyz", .handler = on_readyz, .data = node};
    return node_routes(node, &route, 1, err);
}
