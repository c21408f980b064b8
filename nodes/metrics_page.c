#include "nodes/metrics_page.h"

#include <stdio.h>

#include "base/metrics.h"
#include "nodes/version.h"

#define METRICS_BYTES_MAX (4u << 20)

static void measure_version(void)
{
    char labels[160];
    (void)snprintf(labels, sizeof(labels), "version=\"%s\"", program_version);
    metric_set(metric_gauge("weir_build_info", labels, "Always 1; the label has the version."), 1);
}

void metrics_page_respond(struct http_exchange *ex)
{
    struct bytes out;
    bytes_init(&out, METRICS_BYTES_MAX);
    measure_version();
    metrics_render(&out);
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
    http_respond(ex, 200, "text/plain; version=0.0.4", "", body);
}
