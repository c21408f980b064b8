/* What operators see of relays: the list of the API, and metrics. */
#include <sys/param.h>

#include "nodes/services/relays/operator_figures.h"
#include "nodes/services/relays/priv.h"

enum gauge { GAUGE_UP, GAUGE_LOAD, GAUGE_CONNECTIONS, GAUGE_VIEWERS, GAUGE_HIT_RATIO, GAUGES };
#define UNKNOWN (-1.0)

static const struct {
    const char *name, *help;
} gauges[GAUGES] = {
    [GAUGE_UP] = {"weir_relays_up", "1 while the relay has a link to a node, and is reachable."},
    [GAUGE_LOAD] = {"weir_relays_load_ratio",
                    "Mean CPU usage of the relay's processes; 1 is a full core each."},
    [GAUGE_CONNECTIONS] = {"weir_relays_connections", "Connections to the relay."},
    [GAUGE_VIEWERS] = {"weir_relays_viewers", "Viewers of the relay."},
    [GAUGE_HIT_RATIO] =
        {"weir_relays_hit_ratio",
         "Share of recent requests that the relay served without a fetch of their own."},
};

static void measure(const struct node_relays *r, const struct relay *relay, double ret[GAUGES])
{
    const struct relay_figures none = {0};
    bool runs = presence_runs(r, relay);
    const struct relay_figures *f = runs ? operator_figures_of(r, relay) : &none;
    ret[GAUGE_UP] = runs && !relay->entry.unreachable;
    ret[GAUGE_LOAD] = (double)f->load / (double)MAX(f->processes, 1) / 100;
    ret[GAUGE_CONNECTIONS] = (double)f->connections;
    ret[GAUGE_VIEWERS] = (double)f->viewers;
    ret[GAUGE_HIT_RATIO] = f->requests >= 1 ? MIN(f->hits / f->requests, 1) : UNKNOWN;
}

/* A metric of base/metrics.h would outlast its relay, and keep an alert firing. */
void relays_render_metrics(const struct node_relays *r, struct bytes *out)
{
    unsigned n_gauges = operator_figures_are_kept(r) ? GAUGES : GAUGE_UP + 1;
    for (unsigned g = 0; g < n_gauges && r->n > 0; g++) {
        bytes_printf(out, "# HELP %s %s\n# TYPE %s gauge\n", gauges[g].name, gauges[g].help,
                     gauges[g].name);
        for (size_t i = 0; i < r->n; i++) {
            const struct relay_entry *e = &r->all[i].entry;
            double values[GAUGES];
            measure(r, &r->all[i], values);
            if (values[g] >= 0) {
                bytes_printf(out, "%s{relay=\"%s\",region=\"%s\"} %.10g\n", gauges[g].name, e->name,
                             e->region, values[g]);
            }
        }
    }
}

static const char *state_of(const struct node_relays *r, const struct relay *relay)
{
    if (!presence_runs(r, relay)) {
        return "down";
    }
    if (relay->entry.unreachable) {
        return "unreachable";
    }
    if (relay_is_draining(&relay->entry)) {
        return "draining";
    }
    return relay->entry.overloaded ? "overloaded" : "up";
}

static json_t *relay_json(const struct node_relays *r, const struct relay *relay)
{
    const struct relay_entry *e = &relay->entry;
    double values[GAUGES];
    measure(r, relay, values);
    json_t *hit_ratio =
        values[GAUGE_HIT_RATIO] >= 0 ? json_real(values[GAUGE_HIT_RATIO]) : json_null();
    const struct relay_figures *f = operator_figures_of(r, relay);
    json_int_t processes = presence_runs(r, relay) ? f->processes : 0;
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:I, s:s, s:I, s:I, s:I, s:I, s:o, s:b, s:b, s:I}",
                     "name", e->name, "state", state_of(r, relay), "public", e->public_url,
                     "region", e->region, "upstream_region", e->upstream_region, "added_ms",
                     (json_int_t)relay->added_ms, "version", f->version, "processes", processes,
                     "load_percent", (json_int_t)(100 * values[GAUGE_LOAD]), "connections",
                     (json_int_t)values[GAUGE_CONNECTIONS], "viewers",
                     (json_int_t)values[GAUGE_VIEWERS], "hit_ratio", hit_ratio, "trusted",
                     e->trusted, "drained", e->drained, "uplink_mbit", (json_int_t)e->uplink_mbit);
}

json_t *relays_json(struct node_relays *r)
{
    json_t *list = json_array();
    tokens_refresh(r);
    for (size_t i = 0; i < r->n; i++) {
        if (json_array_append_new(list, relay_json(r, &r->all[i])) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}
