/* Which relays run, from this node's links and those of the others (presence_reports.c). */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/services/relays/priv.h"

/* A relay that moves to another node stays listed meanwhile, so the trees do not change. */
#define GRACE_US 2000000

/* --- Figures --- */

double figures_rate(double value)
{
    return value >= 0 && value <= FIGURE_MAX ? value : 0;
}

void figures_parse(const json_t *json, struct relay_figures *f)
{
    f->load = link_number(json, "load", FIGURE_MAX);
    f->connections = link_number(json, "connections", FIGURE_MAX);
    f->viewers = link_number(json, "viewers", FIGURE_MAX);
    f->requests = figures_rate(json_number_value(json_object_get(json, "requests")));
    f->hits = figures_rate(json_number_value(json_object_get(json, "hits")));
}

/* Where processes differ, the greater text wins, so that all nodes agree. */
void figures_add(struct relay_figures *sum, const struct relay_figures *f)
{
    sum->processes += f->processes;
    sum->overloaded += f->overloaded;
    sum->stopping += f->stopping;
    sum->uplink_mbit = MAX(sum->uplink_mbit, f->uplink_mbit);
    sum->n_reached += f->n_reached;
    sum->n_unreached += f->n_unreached;
    sum->load += f->load;
    sum->connections += f->connections;
    sum->viewers += f->viewers;
    sum->requests += f->requests;
    sum->hits += f->hits;
    if (strcmp(f->version, sum->version) > 0) {
        memcpy(sum->version, f->version, sizeof(sum->version));
    }
    if (strcmp(f->announcement, sum->announcement) > 0) {
        memcpy(sum->announcement, f->announcement, sizeof(sum->announcement));
    }
}

void presence_sum_own(struct node_relays *r)
{
    for (size_t i = 0; i < r->n; i++) {
        r->all[i].sum = (struct relay_figures){0};
    }
    LIST_FOREACH(it, &r->conns)
    {
        const struct relay_conn *conn = list_entry(it, struct relay_conn, in_relays);
        struct relay *relay = tokens_find(r, conn->handle.name);
        if (relay != NULL) {
            figures_add(&relay->sum, &conn->figures);
            relay->sum.n_reached = relay->reach == REACH_WORKS;
            relay->sum.n_unreached = relay->reach == REACH_FAILS;
        }
    }
}

/* --- The list --- */

bool presence_runs(const struct node_relays *r, const struct relay *relay)
{
    return relay_list_find(&r->running, relay->entry.name) != NULL;
}

const struct relay_list *relays_running(const struct node_relays *r)
{
    return &r->running;
}

/* The listed load follows only whole steps, so a steady relay causes no messages. */
static void set_figures(struct relay *relay, const struct relay_figures *f)
{
    struct relay_entry *e = &relay->entry;
    int load = (int)MIN(f->load / f->processes, 100);
    relay->figures = *f;
    memcpy(e->announcement, f->announcement, sizeof(e->announcement));
    e->overloaded = 2 * f->overloaded >= f->processes;
    e->stopping = 2 * f->stopping > f->processes;
    e->uplink_mbit = (uint32_t)f->uplink_mbit;
    if (f->n_reached + f->n_unreached > 0) { /* else the last result holds */
        e->unreachable = f->n_reached == 0;
    }
    if (abs(load - e->load) >= RELAY_LOAD_STEP) {
        e->load = (uint8_t)((load + RELAY_LOAD_STEP / 2) / RELAY_LOAD_STEP * RELAY_LOAD_STEP);
    }
}

static void replace_list(struct node_relays *r, struct relay_list *list)
{
    if (relay_list_equal(&r->running, list)) {
        relay_list_close(list);
        return;
    }
    json_t *difference = relay_list_changes(&r->running, list);
    list_changes_note(&r->changes, difference);
    conns_tell_all(r, LINK_RELAYS, difference);
    list->generation = r->running.generation + 1;
    relay_list_close(&r->running);
    r->running = *list;
    http_body_unref(r->running_frame);
    r->running_frame = NULL;
}

void presence_update(struct node_relays *r)
{
    int64_t now_us = relays_now_us(r);
    struct relay_list list = {.entries = calloc(r->n + 1, sizeof(list.entries[0]))};
    if (list.entries == NULL) {
        return;
    }
    presence_sum_own(r);
    presence_add_other_nodes(r);
    for (size_t i = 0; i < r->n; i++) {
        struct relay *relay = &r->all[i];
        if (relay->sum.processes > 0) {
            set_figures(relay, &relay->sum);
            relay->seen_us = now_us;
        }
        relay->entry.unlinked = relay->sum.processes == 0;
        bool runs = now_us - relay->seen_us < GRACE_US;
        if (runs) {
            list.entries[list.n++] = relay->entry;
        }
        if (runs != presence_runs(r, relay)) {
            log_info("relay_state", "name=%s state=%s", relay->entry.name, runs ? "up" : "down");
        }
    }
    replace_list(r, &list);
}

void presence_send_list(struct relay_conn *conn)
{
    struct node_relays *r = conn->relays;
    if (r->running_frame == NULL) {
        json_t *whole = relay_list_changes(NULL, &r->running);
        r->running_frame = link_encode(LINK_RELAYS, whole);
        json_decref(whole);
    }
    link_send_frame(conn->link, r->running_frame);
}

void presence_stop(struct node_relays *r)
{
    presence_reports_stop(r);
    relay_list_close(&r->running);
    http_body_unref(r->running_frame);
}
