/* Presence in a divided cluster. Each node reports the figures of its links to a home of the
 * directory, and gets those of all nodes. Only these homes ask each other (presence.c).
 *
 *     POST /internal/relays?node=ID&known=TAG    {"RELAY": FIGURES, ...}
 *     200 {"tag": TAG, "relays": {"RELAY": FIGURES, ...}}, or 204 while the list has that tag */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/common/homes/call.h"
#include "nodes/common/relays/priv.h"

#define TRY_MS   700
#define TAG_SIZE 40
/* The figures change all the time, but only operators read them. */
#define FIGURES_AGE_US 5000000
/* Without a directory, a node keeps its last list for this long. */
#define TOTALS_AGE_US 60000000

struct report {
    struct map_link link;
    uint32_t node_id;
    json_t *figures;
    int64_t at_us;
};

static struct http_body *body_of(json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT | JSON_REAL_PRECISION(9));
    json_decref(json);
    return text != NULL ? http_body_new((uint8_t *)text, strlen(text)) : NULL;
}

/* --- On a home of the directory --- */

static void report_free(struct presence_reports *all, struct report *report)
{
    map_remove(&all->by_node, &report->link);
    json_decref(report->figures);
    free(report);
}

static void forget_node(struct presence_reports *all, uint32_t node_id)
{
    MAP_FIND(it, &all->by_node, node_id)
    {
        struct report *report = container_of(it, struct report, link);
        if (report->node_id == node_id) {
            report_free(all, report);
            return;
        }
    }
}

static void keep_report(struct node_relays *r, uint32_t node_id, struct http_exchange *ex)
{
    size_t len = 0;
    const uint8_t *body = http_request_body(ex, &len);
    json_t *figures = json_loadb((const char *)body, len, 0, NULL);
    struct report *report = json_object_size(figures) > 0 ? malloc(sizeof(*report)) : NULL;
    forget_node(&r->reports, node_id);
    if (report == NULL) {
        json_decref(figures);
        return;
    }
    *report = (struct report){.node_id = node_id, .figures = figures, .at_us = relays_now_us(r)};
    map_add(&r->reports.by_node, &report->link, node_id);
}

void presence_reports_add(struct node_relays *r, struct relay_figures *sums)
{
    MAP_FOREACH(it, &r->reports.by_node)
    {
        struct report *report = container_of(it, struct report, link);
        if (relays_now_us(r) - report->at_us < PRESENCE_AGE_US) {
            presence_add_json(r, report->figures, sums);
        } else {
            report_free(&r->reports, report);
        }
    }
}

void presence_reports_on_request(void *relays, struct http_exchange *ex)
{
    struct node_relays *r = relays;
    const char *known = http_query(ex, "known");
    char tag[TAG_SIZE];
    uint64_t node_id = 0;
    if (!home_admits(r->node, ex, HOMES_DIRECTORY)) {
        return;
    }
    if (http_query_number(ex, "node", 10, UINT32_MAX, &node_id) != 0) {
        http_respond_text(ex, 400, "node: an id was expected");
        return;
    }
    keep_report(r, (uint32_t)node_id, ex);
    (void)snprintf(tag, sizeof(tag), "%" PRIu32 "-%" PRIu64, r->node->self->id,
                   r->running.generation);
    if (known != NULL && strcmp(known, tag) == 0) {
        http_respond(ex, 204, "", "", NULL);
        return;
    }
    if (r->reports.answer == NULL) {
        r->reports.answer =
            body_of(json_pack("{s:s, s:o}", "tag", tag, "relays", presence_totals_json(r)));
    }
    if (r->reports.answer != NULL) {
        http_respond(ex, 200, "application/json", "", http_body_ref(r->reports.answer));
    } else {
        http_respond_text(ex, 503, "out of memory");
    }
}

bool presence_reports_admit(void *relays, struct http_exchange *ex)
{
    return node_authorised(((const struct node_relays *)relays)->node, ex);
}

/* --- On the other nodes --- */

static void on_answer(void *data, int status, struct http_body *body)
{
    struct node_relays *r = data;
    struct presence_reports *own = &r->reports;
    own->call = NULL;
    if (status == 200) {
        json_decref(own->totals);
        own->totals = json_loadb((const char *)body->data, body->len, 0, NULL);
        own->totals_us = relays_now_us(r);
        presence_update(r);
    }
}

void presence_reports_send(struct node_relays *r)
{
    struct presence_reports *own = &r->reports;
    const char *tag = json_string_value(json_object_get(own->totals, "tag"));
    bool is_recent = tag != NULL && relays_now_us(r) - own->totals_us < FIGURES_AGE_US;
    char path[sizeof(PRESENCE_PATH) + 32 + TAG_SIZE];
    if (own->call != NULL) {
        return;
    }
    (void)snprintf(path, sizeof(path), PRESENCE_PATH "?node=%" PRIu32 "&known=%.*s",
                   r->node->self->id, TAG_SIZE, is_recent ? tag : "");
    const struct home_request request = {.partition = HOMES_DIRECTORY,
                                         .method = "POST",
                                         .path = path,
                                         .body = body_of(presence_own_json(r)),
                                         .is_repeatable = true,
                                         .try_ms = TRY_MS,
                                         .response_max = PRESENCE_BYTES_MAX};
    if (request.body != NULL) {
        (void)home_call(r->node, &request, on_answer, r, &own->call);
    }
    http_body_unref(request.body);
}

json_t *presence_reports_totals(const struct node_relays *r)
{
    const struct presence_reports *own = &r->reports;
    if (homes_serves(r->node->homes, HOMES_DIRECTORY) ||
        relays_now_us(r) - own->totals_us >= TOTALS_AGE_US) {
        return NULL;
    }
    return json_object_get(own->totals, "relays");
}

void presence_reports_stop(struct node_relays *r)
{
    MAP_FOREACH(it, &r->reports.by_node)
    {
        report_free(&r->reports, container_of(it, struct report, link));
    }
    http_body_unref(r->reports.answer);
    home_call_cancel(r->reports.call);
    json_decref(r->reports.totals);
}
