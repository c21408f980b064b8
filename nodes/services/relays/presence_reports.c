/* Exchanges the figures of the relays' links. The homes of the directory poll each other. Every
 * other node reports to one of them, and gets the changes of its list (list_changes.h). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/relays/operator_figures.h"
#include "nodes/services/relays/priv.h"
#include "proto/calls/lists.pb-c.h"
#include "proto/messages.h"

#define REPORT_AGE_US 3000000
/* The tags of a home before 0.4 repeat after its restart, so a node trusts one only this long. */
#define TAG_AGE_US 5000000
/* Without a directory, a node keeps its last list for this long. */
#define TOTALS_AGE_US 60000000

/* --- Messages --- */

static void figures_read(const Weir__RelayFigures *m, struct relay_figures *ret)
{
    *ret =
        (struct relay_figures){.processes = (int64_t)MIN(m->processes, FIGURE_MAX),
                               .overloaded = (int64_t)MIN(m->overloaded, FIGURE_MAX),
                               .stopping = (int64_t)MIN(m->stopping, FIGURE_MAX),
                               .uplink_mbit = (int64_t)MIN(m->uplink_mbit, CONFIG_UPLINK_MBIT_MAX),
                               .load = (int64_t)MIN(m->load, FIGURE_MAX),
                               .connections = (int64_t)MIN(m->connections, FIGURE_MAX),
                               .viewers = (int64_t)MIN(m->viewers, FIGURE_MAX),
                               .n_reached = (int64_t)MIN(m->reached, FIGURE_MAX),
                               .n_unreached = (int64_t)MIN(m->unreached, FIGURE_MAX),
                               .requests = figures_rate(m->requests),
                               .hits = figures_rate(m->hits)};
    if (!str_copy(ret->version, sizeof(ret->version), m->version) ||
        !str_copy(ret->announcement, sizeof(ret->announcement), m->announcement)) {
        ret->version[0] = ret->announcement[0] = '\0';
    }
}

static bool named_figures_read(const Weir__NamedRelayFigures *m, struct named_figures *ret)
{
    if (m->value == NULL || !str_copy(ret->name, sizeof(ret->name), m->key)) {
        return false;
    }
    figures_read(m->value, &ret->figures);
    return true;
}

/* The name is the first member, so a name also serves as the key of a search. */
static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

struct named_figures *presence_report_find(const struct presence_report *report, const char *name)
{
    if (report->n == 0) {
        return NULL;
    }
    return bsearch(name, report->all, report->n, sizeof(report->all[0]), compare_names);
}

static bool report_resize(struct presence_report *report, size_t n)
{
    struct named_figures *all = realloc(report->all, (n + 1) * sizeof(*all));
    if (all == NULL) {
        return false;
    }
    report->all = all;
    report->at_us = relays_now_us(report->relays);
    return true;
}

/* Keeps those of its first `n` relays that have a link. */
static void report_settle(struct presence_report *report, size_t n)
{
    struct named_figures *all = report->all;
    bool is_sorted = true;
    report->n = 0;
    for (size_t i = 0; i < n; i++) {
        if (all[i].figures.processes == 0) {
            continue;
        }
        if (report->n > 0 && strcmp(all[report->n - 1].name, all[i].name) > 0) {
            is_sorted = false;
        }
        if (report->n != i) {
            all[report->n] = all[i];
        }
        report->n++;
    }
    if (!is_sorted) {
        qsort(all, report->n, sizeof(*all), compare_names);
    }
}

bool presence_report_set(struct presence_report *report, Weir__NamedRelayFigures **relays, size_t n)
{
    size_t n_read = 0;
    if (!report_resize(report, n)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        n_read += named_figures_read(relays[i], &report->all[n_read]);
    }
    report_settle(report, n_read);
    return true;
}

bool presence_report_change(struct presence_report *report, Weir__NamedRelayFigures **relays,
                            size_t n)
{
    size_t n_all = report->n;
    if (!report_resize(report, report->n + n)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        struct named_figures *known = presence_report_find(report, relays[i]->key);
        if (known != NULL) {
            (void)named_figures_read(relays[i], known);
        } else {
            n_all += named_figures_read(relays[i], &report->all[n_all]);
        }
    }
    report_settle(report, n_all);
    return true;
}

void figures_write(const struct relay_figures *f, Weir__RelayFigures *ret)
{
    weir__relay_figures__init(ret);
    ret->processes = (uint64_t)f->processes;
    ret->overloaded = (uint64_t)f->overloaded;
    ret->stopping = (uint64_t)f->stopping;
    ret->uplink_mbit = (uint64_t)f->uplink_mbit;
    ret->load = (uint64_t)f->load;
    ret->connections = (uint64_t)f->connections;
    ret->viewers = (uint64_t)f->viewers;
    ret->reached = (uint64_t)f->n_reached;
    ret->unreached = (uint64_t)f->n_unreached;
    ret->requests = f->requests;
    ret->hits = f->hits;
    ret->version = message_text(f->version);
    ret->announcement = message_text(f->announcement);
}

/* The relays whose `sum` has processes, in one block for free(). NULL: out of memory. */
static Weir__NamedRelayFigures **list_sums(struct node_relays *r, size_t *ret_n)
{
    struct row {
        Weir__NamedRelayFigures named;
        Weir__RelayFigures figures;
    };
    Weir__NamedRelayFigures **list = calloc(r->n + 1, sizeof(void *) + sizeof(struct row));
    if (list == NULL) {
        return NULL;
    }
    struct row *rows = (void *)(list + r->n);
    *ret_n = 0;
    for (size_t i = 0; i < r->n; i++) {
        if (r->all[i].sum.processes > 0) {
            figures_write(&r->all[i].sum, &rows[i].figures);
            weir__named_relay_figures__init(&rows[i].named);
            rows[i].named.key = r->all[i].entry.name;
            rows[i].named.value = &rows[i].figures;
            list[(*ret_n)++] = &rows[i].named;
        }
    }
    return list;
}

/* --- The reports of other nodes --- */

/* The id is its own hash. NULL: out of memory. */
static struct presence_report *report_of(struct node_relays *r, uint32_t node_id)
{
    struct map_link *known = map_find(&r->reports, NULL, node_id);
    if (known != NULL) {
        return container_of(known, struct presence_report, link);
    }
    struct presence_report *report = calloc(1, sizeof(*report));
    if (report != NULL) {
        report->relays = r;
        map_add(&r->reports, &report->link, node_id);
    }
    return report;
}

static void report_free(struct presence_report *report)
{
    call_cancel(&report->call);
    map_remove(&report->relays->reports, &report->link);
    free(report->all);
    free(report);
}

bool presence_report_is_younger(const struct presence_report *report, int64_t age_us)
{
    return report->all != NULL && relays_now_us(report->relays) - report->at_us < age_us;
}

/* The totals replace this node's own figures, which are part of them. */
static void add_report(struct node_relays *r, const struct presence_report *report)
{
    for (size_t i = 0; i < report->n; i++) {
        struct relay *relay = tokens_find(r, report->all[i].name);
        if (relay != NULL && report == &r->totals) {
            relay->sum = report->all[i].figures;
        } else if (relay != NULL) {
            figures_add(&relay->sum, &report->all[i].figures);
        }
    }
}

static void add_reports(struct node_relays *r, bool with_homes)
{
    MAP_FOREACH(it, &r->reports)
    {
        struct presence_report *report = container_of(it, struct presence_report, link);
        bool is_recent = presence_report_is_younger(report, REPORT_AGE_US);
        if (is_recent && (with_homes || !report->is_of_home)) {
            add_report(r, report);
        } else if (!is_recent && report->call == NULL) {
            report_free(report);
        }
    }
}

bool presence_uses_totals(const struct node_relays *r)
{
    return !homes_serves(r->node->homes, HOMES_DIRECTORY) &&
           presence_report_is_younger(&r->totals, TOTALS_AGE_US);
}

void presence_add_other_nodes(struct node_relays *r)
{
    if (presence_uses_totals(r)) {
        add_report(r, &r->totals);
    } else {
        add_reports(r, true);
    }
}

/* --- On a home of the directory --- */

static void reply_and_free(struct incoming *in, const ProtobufCMessage *reply,
                           Weir__NamedRelayFigures **list)
{
    if (list != NULL) {
        call_reply(in, reply);
    } else {
        call_fail(in, WEIR_ENOMEM);
    }
    free((void *)list);
}

static void serve_links(void *relays, struct incoming *in, const void *request)
{
    Weir__RelayLinksReply reply = WEIR__RELAY_LINKS_REPLY__INIT;
    (void)request;
    presence_sum_own(relays);
    add_reports(relays, false);
    reply.relays = list_sums(relays, &reply.n_relays);
    reply_and_free(in, &reply.base, reply.relays);
}

static void serve_report(void *relays, struct incoming *in, const void *message)
{
    struct node_relays *r = relays;
    const Weir__RelayReportRequest *request = message;
    Weir__RelayReportReply reply = WEIR__RELAY_REPORT_REPLY__INIT;
    struct presence_report *report = report_of(r, request->node);
    char tag[PRESENCE_TAG_SIZE];
    if (report != NULL) {
        report->is_of_home = false;
        (void)presence_report_set(report, request->relays, request->n_relays);
    }
    if (request->takes_changes) {
        list_changes_reply(r, in, request);
        return;
    }
    (void)snprintf(tag, sizeof(tag), "%" PRIu32 "-%" PRIu64, r->node->self->id,
                   r->running.generation);
    if (strcmp(request->known, tag) == 0) {
        call_reply(in, &reply.base);
        return;
    }
    for (size_t i = 0; i < r->n; i++) {
        r->all[i].sum = r->all[i].entry.unlinked ? (struct relay_figures){0} : r->all[i].figures;
    }
    reply.tag = tag;
    reply.relays = list_sums(r, &reply.n_relays);
    reply_and_free(in, &reply.base, reply.relays);
}

static void on_links(void *data, int rc, const void *message)
{
    struct presence_report *report = data;
    const Weir__RelayLinksReply *reply = message;
    if (rc == 0) {
        report->is_of_home = true;
        (void)presence_report_set(report, reply->relays, reply->n_relays);
    }
}

static void poll_homes(struct node_relays *r)
{
    const Weir__RelayLinksRequest request = WEIR__RELAY_LINKS_REQUEST__INIT;
    struct home_list others;
    homes_route(r->node->homes, HOMES_DIRECTORY, NULL, &others);
    for (unsigned i = 0; i < others.n; i++) {
        struct presence_report *report = report_of(r, others.at[i]->id);
        if (report != NULL && report->call == NULL) {
            (void)call_node(r->node, others.at[i], &request.base, on_links, report, &report->call);
        }
    }
}

/* --- On the other nodes --- */

/* From a home before 0.4. True: the totals have changed. */
static bool take_tagged(struct node_relays *r, const Weir__RelayReportReply *reply)
{
    if (reply->tag[0] == '\0' || strlen(reply->tag) >= sizeof(r->totals_tag) ||
        !presence_report_set(&r->totals, reply->relays, reply->n_relays)) {
        return false;
    }
    memcpy(r->totals_tag, reply->tag, strlen(reply->tag) + 1);
    r->changes.received = (struct list_position){0};
    return true;
}

static void on_totals(void *relays, int rc, const void *message)
{
    struct node_relays *r = relays;
    const Weir__RelayReportReply *reply = message;
    if (rc == 0 && (reply->source != 0 ? list_changes_apply(r, reply) : take_tagged(r, reply))) {
        presence_update(r);
    }
}

static void send_report(struct node_relays *r)
{
    Weir__RelayReportRequest request = WEIR__RELAY_REPORT_REQUEST__INIT;
    presence_sum_own(r);
    request.node = r->node->self->id;
    request.known =
        message_text(presence_report_is_younger(&r->totals, TAG_AGE_US) ? r->totals_tag : "");
    list_changes_ask(&r->changes, &request);
    request.relays = list_sums(r, &request.n_relays);
    if (request.relays != NULL) {
        (void)call_home(r->node, &request.base, on_totals, r, &r->totals.call);
    }
    free((void *)request.relays);
}

/* --- All nodes --- */

void presence_exchange(struct node_relays *r)
{
    if (homes_serves(r->node->homes, HOMES_DIRECTORY)) {
        poll_homes(r);
    } else if (r->totals.call == NULL) {
        send_report(r);
    }
    operator_figures_tend(r);
}

void presence_reports_start(struct node_relays *r)
{
    r->totals.relays = r->operator_figures.relays = r;
    list_changes_init(&r->changes, r->node->env);
    call_serve(r->node, &weir__relay_links_request__descriptor, serve_links, r);
    call_serve(r->node, &weir__relay_report_request__descriptor, serve_report, r);
}

void presence_reports_stop(struct node_relays *r)
{
    MAP_FOREACH(it, &r->reports)
    {
        report_free(container_of(it, struct presence_report, link));
    }
    call_cancel(&r->totals.call);
    free(r->totals.all);
    operator_figures_stop(r);
}
