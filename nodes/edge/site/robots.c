#include "nodes/edge/site/robots.h"

#include <stdlib.h>

#include "nodes/edge/site/page.h"
#include "nodes/services/forwarding/site_url.h"
#include "nodes/site/audience/right.h"

#define ROBOTS_MAX (CONFIG_URL_MAX + 128)

/* A request that waits for the operator's file. */
struct waiter {
    const struct node *node;
    struct http_exchange *ex;
};

static void send_body(struct http_exchange *ex, struct http_body *body)
{
    const struct http_entity entity = {.body = body,
                                       .content_type = "text/plain; charset=utf-8",
                                       .headers = "Cache-Control: no-cache\r\n" EDGE_PAGE_HEADERS};
    http_respond_entity(ex, &entity);
}

/* Crawlers need the API and the video to render a page, so a public site forbids nothing. */
static void send_own_rules(const struct node *node, struct http_exchange *ex)
{
    char site[CONFIG_URL_MAX];
    struct bytes out;
    if (!views_ready(node->views)) { /* a crawler would keep the wrong rules for a day */
        edge_fail(ex, WEIR_EUNAVAILABLE, EDGE_ROBOTS);
        return;
    }
    request_site_url(node, ex, site);
    bytes_init(&out, ROBOTS_MAX);
    if (watch_is_protected(node->views, "")) {
        bytes_printf(&out, "User-agent: *\nDisallow: /\n");
    } else {
        bytes_printf(&out, "User-agent: *\nAllow: /\n\nSitemap: %s/sitemap.xml\n", site);
    }
    struct http_body *body = edge_rendered(ex, 0, EDGE_ROBOTS, &out);
    if (body != NULL) {
        send_body(ex, body);
    }
}

static void on_file(void *data, int status, struct http_body *file)
{
    struct waiter *w = data;
    if (status == 0) {
        send_body(w->ex, http_body_ref(file));
    } else if (status == WEIR_ENOTFOUND) {
        send_own_rules(w->node, w->ex);
    } else {
        edge_file_fail(w->ex, EDGE_ROBOTS, status);
    }
    free(w);
}

void edge_robots_send(struct edge *e, struct http_exchange *ex)
{
    struct waiter *w = malloc(sizeof(*w));
    int rc = WEIR_ENOMEM;
    if (w != NULL) {
        *w = (struct waiter){e->node, ex};
        rc = edge_file_read(e->files, EDGE_ROBOTS, on_file, w);
    }
    if (rc != 0) {
        free(w);
        edge_file_fail(ex, EDGE_ROBOTS, rc);
    }
}
