#include "nodes/program/metrics_page.h"

#include <stdio.h>

#include "base/metrics.h"
#include "nodes/program/version.h"
#include "nodes/services/relays/relays.h"

void metrics_page_render(struct bytes *out)
{
    char labels[160];
    (void)snprintf(labels, sizeof(labels), "version=\"%s\"", program_version);
    metric_set(metric_gauge("weir_build_info", labels, "Always 1; the label has the version."), 1);
    metrics_render(out);
}

void metrics_page_respond(struct http_exchange *ex, const struct node_relays *relays)
{
    struct bytes out;
    bytes_init(&out, METRICS_PAGE_BYTES_MAX);
    metrics_page_render(&out);
    if (relays != NULL) {
        relays_render_metrics(relays, &out);
    }
    if (bytes_error(&out) != 0) {
        http_respond_text(ex, 500, "metrics: %s\n", error_name(bytes_error(&out)));
        bytes_close(&out);
        return;
    }
    /* The body owns the buffer. */
    struct http_body *body = http_body_new(out.data, out.len);
    if (body == NULL) {
        http_respond_text(ex, 500, "metrics: out of memory\n");
        return;
    }
    http_respond(ex, 200, METRICS_PAGE_TYPE, "", body);
}
