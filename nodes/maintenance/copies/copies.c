#include "nodes/maintenance/copies/copies.h"

#include <jansson.h>
#include <stdlib.h>

#include "base/address.h"
#include "net/json/grow.h"
#include "net/json/text.h"
#include "nodes/maintenance/copies/copies_priv.h"
#include "nodes/services/health/condition.h"

#define FOLLOW_US 2000000

/* --- Status --- */

static int64_t sum_offsets(const struct copies *c)
{
    int64_t sum = 0;
    for (const struct share *s = c->shares; s < c->shares + c->n_shares; s++) {
        if (s->duty == SHARE_OWN) {
            sum += views_offset(c->node->views, VIEW_LIFECYCLE, s->view);
        }
    }
    return sum;
}

static bool is_counted(const struct copies *c, uint32_t node_id)
{
    for (const struct share *s = c->shares; s < c->shares + c->n_shares; s++) {
        for (unsigned i = 0; s->duty == SHARE_OWN && i < HOMES_LIST_MAX; i++) {
            if ((s->able >> i & 1) != 0 && s->homes[i].id == node_id) {
                return true;
            }
        }
    }
    return false;
}

/* The members on whose replicas this node relies, in the order of the configuration. */
static json_t *members_json(const struct copies *c)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < c->config->n_nodes; i++) {
        if (is_counted(c, c->config->nodes[i].id)) {
            list = json_with_element(list, json_string(c->config->nodes[i].name));
        }
    }
    return list;
}

/* All members, so that a client can go on and ask each of them. */
static json_t *nodes_json(const struct copies *c)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < c->config->n_nodes; i++) {
        const struct config_node *n = &c->config->nodes[i];
        const struct config_address *at = config_internal(c->config, n);
        if (n->standing == CONFIG_NODE_GONE) {
            continue;
        }
        list = json_with_element(list, json_pack("{s:s, s:s, s:b}", "name", n->name, "at",
                                                 ADDRESS_TEXT(at->host, at->port), "draining",
                                                 n->standing == CONFIG_NODE_DRAINING));
    }
    return list;
}

/* {"node", "nodes": [{"name", "at", "draining"}], "members", "whole", "offset", "offset_now",
 * "missing", "lacking", "made", "bad"}: `whole` is true for the objects that the log named at
 * `offset`, and for these members. */
static void get_copies(void *data, struct http_exchange *ex)
{
    struct copies *c = data;
    if (!node_authorised(c->node, ex)) {
        return;
    }
    shares_follow(c);
    /* A client waiting for `offset` does not wait for the end of a rest. */
    const char *min_offset = http_query(ex, "offset");
    if (min_offset != NULL && strtoll(min_offset, NULL, 10) > c->scanned_offset) {
        shares_hurry(c);
    }
    bool whole = c->scanned && c->n_missing == 0;
    json_t *o =
        json_pack("{s:s, s:o, s:o, s:b, s:I, s:I, s:I, s:I, s:I, s:I}", "node", c->node->self->name,
                  "nodes", nodes_json(c), "members", members_json(c), "whole", whole, "offset",
                  (json_int_t)c->scanned_offset, "offset_now", (json_int_t)sum_offsets(c),
                  "missing", (json_int_t)c->n_missing, "lacking", (json_int_t)c->n_lacking, "made",
                  (json_int_t)metric_value(c->made), "bad", (json_int_t)metric_value(c->bad));
    char *text = o != NULL ? json_to_text(o, JSON_COMPACT) : NULL;
    json_decref(o);
    if (text == NULL) {
        http_respond_text(ex, 503, "out of memory");
        return;
    }
    http_respond_json(ex, 200, text);
    free(text);
}

static void add_metrics(struct copies *c)
{
    c->whole = metric_gauge("weir_copies_whole", "",
                            "1 when every media object assigned to this node is present.");
    metric_set(c->whole, 0);
    c->missing =
        metric_gauge("weir_copies_missing", "",
                     "Media objects assigned to this node that are missing or incomplete.");
    c->lacking = condition_gauge(CONDITION_COPIES_LACKING);
    c->made = metric_counter("weir_copies_made_total", "", "Parts fetched to restore replicas.");
    c->made_bytes = metric_counter("weir_copies_made_bytes_total", "",
                                   "Bytes fetched to restore replicas of media.");
    c->bad = metric_counter("weir_copies_bad_total", "",
                            "Stored parts that were unreadable or had a wrong checksum.");
    c->scrubbed_bytes =
        metric_counter("weir_copies_read_bytes_total", "", "Bytes of media checked by scrubbing.");
    c->removed = metric_counter("weir_copies_removed_total", "", "Surplus media objects removed.");
    c->scans = metric_counter("weir_copies_looks_total", "", "Completed scans for missing media.");
    c->kept = metric_gauge("weir_homes_media_kept", "",
                           "Partitions whose media this node has yet to hand over.");
    c->offered = metric_counter("weir_homes_media_offered_total", "",
                                "Parts sent to homes that lacked them.");
    c->scrubs = metric_counter("weir_copies_scrubs_total", "", "Completed scrubs of media.");
}

/* --- Start and stop --- */

static void on_homes_changed(void *data)
{
    shares_follow(data);
}

/* No listener runs when media.lost_ms has passed, or when the views change. */
static void on_timer(struct env_timer *timer)
{
    env_timer_start_aligned(timer, FOLLOW_US, on_timer);
    shares_follow(timer->data);
}

static int open_parts(struct copies *c, struct error *err)
{
    const struct http_route route = {
        .method = "GET", .path = "/internal/copies", .handler = get_copies, .data = c};
    if (env_timer_init(c->node->env, &c->timer) != 0 || round_open(c, &c->scan, ROUND_SCAN) != 0 ||
        round_open(c, &c->scrub, ROUND_SCRUB) != 0 ||
        round_open(c, &c->handover, ROUND_HANDOVER) != 0 || bucket_scrub_open(c) != 0) {
        return error_set(err, WEIR_ENOMEM, "copies: out of memory");
    }
    int rc = marks_load(c, err);
    if (rc != 0) {
        return rc;
    }
    return node_routes(c->node, &route, 1, err);
}

static void close_parts(struct copies *c)
{
    homes_unlisten(&c->homes_listener);
    env_timer_close(&c->timer);
    round_close(&c->scan);
    round_close(&c->scrub);
    round_close(&c->handover);
    bucket_scrub_close(c);
}

int copies_start(struct node *node, struct copies **ret_copies, struct error *err)
{
    struct copies *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "copies: out of memory");
    }
    c->node = node;
    c->config = node->config;
    c->repair_pace.bytes_per_s = (uint64_t)c->config->media_repair_mib_s << 20;
    c->homes_listener = (struct homes_listener){.data = c, .changed = on_homes_changed};
    homes_listen(node->homes, &c->homes_listener);
    add_metrics(c);
    int rc = open_parts(c, err);
    if (rc != 0) {
        close_parts(c);
        free(c);
        return rc;
    }
    c->timer.data = c;
    on_timer(&c->timer);
    *ret_copies = c;
    return 0;
}

static void stopped(struct env_defer *defer)
{
    struct copies *c = defer->data;
    void (*cb)(void *data) = c->stop_cb;
    void *data = c->stop_data;
    free(c->late.broadcasts);
    free(c);
    cb(data);
}

static bool is_busy(const struct round *r)
{
    return r->n_running > 0 || r->routine.fiber != NULL;
}

void copies_stop_when_done(struct copies *c)
{
    const bool has_round = is_busy(&c->scan) || is_busy(&c->scrub) || is_busy(&c->handover);
    if (c->stop_cb != NULL && !has_round && c->marks.changing == NULL) {
        c->stop_defer.data = c;
        env_defer(c->node->env, &c->stop_defer, stopped);
    }
}

void copies_stop(struct copies *c, void (*cb)(void *data), void *data)
{
    if (c == NULL) {
        cb(data);
        return;
    }
    c->stopping = true;
    close_parts(c);
    store_fetch_cancel_quiet(c->node->store_cluster);
    c->stop_cb = cb;
    c->stop_data = data;
    copies_stop_when_done(c);
}
