#include "nodes/broker/cluster/own_line.h"

#include <string.h>

#include "base/logging.h"
#include "nodes/broker/broker_priv.h"

/* An address to listen on says nothing about where the node is. */
static bool is_any(const struct config_address *a)
{
    return strcmp(a->host, "0.0.0.0") == 0 || strcmp(a->host, "::") == 0;
}

static bool differs(const struct config_address *line, const struct config_address *record)
{
    return !is_any(line) && (line->port != record->port || strcmp(line->host, record->host) != 0);
}

static bool is_only_member(const struct broker *b)
{
    const struct cluster *c = &b->cluster_view.cluster;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        if (c->nodes[i].node.id != b->self->id && c->nodes[i].state != CLUSTER_REMOVED) {
            return false;
        }
    }
    return true;
}

static void report_displaced(const struct config_node *record)
{
    log_error("node_displaced",
              "recorded_peer=%s recorded_broker=%s reason=\"the cluster.node line has other "
              "addresses; only those of the configuration are used. If this node has moved, run "
              "weir cluster add with the words of its line\"",
              ADDRESS_TEXT(record->peer.host, record->peer.port),
              ADDRESS_TEXT(record->broker.host, record->broker.port));
}

void own_line_compare(struct broker *b)
{
    struct own_line *o = &b->own_line;
    const struct cluster_node *self = cluster_view_self(&b->cluster_view);
    if (!b->cluster_view.known || self == NULL || self->state == CLUSTER_REMOVED) {
        o->displaced = o->pending = false;
        return;
    }
    const struct config_node *line = b->self, *record = &self->node;
    bool elsewhere = differs(&line->peer, &record->peer) || differs(&line->broker, &record->broker);
    bool other_ports = differs(&line->http, &record->http) || differs(&line->rtmp, &record->rtmp) ||
                       (config_has_tls(b->config) && differs(&line->internal, &record->internal));
    o->located = o->located || !elsewhere;
    o->applied = o->applied || (!elsewhere && !other_ports);
    o->displaced = !o->located;
    o->pending = !o->applied && (!o->displaced || is_only_member(b));
    if (o->displaced && !o->pending && !o->reported && b->shard == 0) {
        o->reported = true;
        report_displaced(record);
    }
}

const struct config_node *own_line_addresses(const struct broker *b, const struct cluster_node *n)
{
    return b->own_line.displaced ? config_node_by_id(b->config, n->node.id) : &n->node;
}

/* --- Writing the line to `meta` --- */

static char *text_of(const struct config_address *a, char text[ADDRESS_TEXT_MAX])
{
    text[0] = '\0';
    if (a->port != 0 && !is_any(a)) {
        (void)address_write(text, a->host, a->port);
    }
    return text;
}

void own_line_report(const struct broker *b, Weir__Report *m, struct own_line_texts *texts)
{
    if (b->own_line.pending && b->shard == 0) {
        m->http = text_of(&b->self->http, texts->http);
        m->rtmp = text_of(&b->self->rtmp, texts->rtmp);
        m->internal = text_of(&b->self->internal, texts->internal);
    }
}

/* True: it was changed. */
static bool adopt(struct config_address *record, const struct config_address *line)
{
    bool changed = differs(line, record);
    if (changed) {
        *record = *line;
    }
    return changed;
}

static bool adopt_text(struct config_address *record, const char *text)
{
    struct config_address line;
    return text[0] != '\0' && config_address_parse(text, &line, NULL) == 0 && adopt(record, &line);
}

void own_line_take(struct broker *b, uint32_t node_id, const Weir__Report *m)
{
    const struct cluster_node *known = cluster_node(&b->cluster_view.cluster, node_id);
    if (!b->cluster_view.known || known == NULL || known->state == CLUSTER_REMOVED) {
        return;
    }
    struct cluster_node n = *known;
    bool changed = adopt_text(&n.node.http, m->http);
    changed |= adopt_text(&n.node.rtmp, m->rtmp);
    changed |= adopt_text(&n.node.internal, m->internal);
    if (node_id == b->self->id && b->own_line.pending) {
        changed |= adopt(&n.node.peer, &b->self->peer);
        changed |= adopt(&n.node.broker, &b->self->broker);
    }
    if (!changed) {
        return;
    }
    struct cluster_record record;
    cluster_record_init(&record);
    cluster_put_node(&record, &n);
    if (controller_write(&b->controller, &record, NULL) == 0) { /* else with the next report */
        log_info("node_addresses_changed", "node=%s http=%s rtmp=%s", n.node.name,
                 ADDRESS_TEXT(n.node.http.host, n.node.http.port),
                 ADDRESS_TEXT(n.node.rtmp.host, n.node.rtmp.port));
    }
    cluster_record_close(&record);
}
