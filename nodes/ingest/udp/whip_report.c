#include "nodes/ingest/udp/whip_report.h"

#include <jansson.h>
#include <stdlib.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "net/json/grow.h"
#include "net/json/text.h"
#include "nodes/ingest/udp/gathering.h"
#include "nodes/services/encoders/whip.h"

struct report {
    struct list link;
    struct http_exchange *ex;
    struct gathering *gathering;
};

/* Frees the report. `json` NULL: it has failed. */
static void respond(struct report *r, const char *json)
{
    if (json != NULL) {
        http_respond_json(r->ex, 200, json);
    } else {
        http_respond_text(r->ex, 503, "the node stops, or is out of memory");
    }
    gathering_cancel(r->gathering);
    list_remove(&r->link);
    free(r);
}

static json_t *list_json(const struct candidates *list, bool of_other_nodes)
{
    json_t *array = json_array();
    for (const struct candidate *c = list->at; c < list->at + list->n; c++) {
        if ((c->target == CANDIDATE_OTHER_NODE) == of_other_nodes) {
            array = json_with_element(array,
                                      json_pack("{s:s, s:i, s:b}", "host", c->host, "port", c->port,
                                                "confirmed", c->target != CANDIDATE_UNKNOWN));
        }
    }
    return array;
}

static void on_gathered(void *data, const struct candidates *chosen, const struct candidates *all)
{
    struct report *r = data;
    json_t *body = json_pack("{s:o, s:o}", "candidates", list_json(chosen, false), "other_nodes",
                             list_json(all, true));
    char *text = json_to_text(body, JSON_COMPACT);
    r->gathering = NULL;
    respond(r, text);
    free(text);
    json_decref(body);
}

static void get_report(void *data, struct http_exchange *ex)
{
    struct whip_reports *reports = data;
    const struct node *node = reports->node;
    if (!node_authorised(node, ex)) {
        return;
    }
    struct report *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        http_respond_text(ex, 503, "out of memory");
        return;
    }
    r->ex = ex;
    list_push_back(&reports->open, &r->link);
    const char *authority = url_after_scheme(node->config->site_url);
    const struct url_host site = url_host(authority != NULL ? authority : "");
    const char *peer = http_query(ex, "peer");
    char site_host[CONFIG_URL_MAX];
    (void)str_print(site_host, sizeof(site_host), "%.*s", (int)site.len, site.name);
    const struct gathering_request request = {peer != NULL ? peer : "", site_host, ""};
    r->gathering = gathering_start(node, &request, on_gathered, r);
    if (r->gathering == NULL) {
        respond(r, NULL);
    }
}

int whip_reports_start(struct whip_reports *reports, const struct node *node, struct error *err)
{
    const struct http_route route = {
        .method = "GET", .path = WHIP_REPORT_PATH, .handler = get_report, .data = reports};
    reports->node = node;
    list_init(&reports->open);
    return node_routes(node, &route, 1, err);
}

void whip_reports_stop(struct whip_reports *reports)
{
    if (reports->node == NULL) {
        return;
    }
    LIST_FOREACH_SAFE(it, next, &reports->open)
    {
        respond(list_entry(it, struct report, link), NULL);
    }
}
