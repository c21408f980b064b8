#include "nodes/services/relays/list_changes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/services/relays/priv.h"
#include "proto/messages.h"

void list_changes_init(struct list_changes *c, struct env *env)
{
    c->own.source = env_random_u64(env) | 1;
}

/* --- On a home of the directory --- */

static void note_name(struct list_changes *c, const json_t *name)
{
    char *slot = c->names[c->own.n_changes++ % LIST_CHANGES_KEPT];
    (void)snprintf(slot, sizeof(c->names[0]), "%s", json_string_value(name));
}

void list_changes_note(struct list_changes *c, const json_t *difference)
{
    const json_t *changed = json_object_get(difference, "relays");
    const json_t *gone = json_object_get(difference, "gone");
    if (difference == NULL) {
        c->own.n_changes += LIST_CHANGES_KEPT + 1;
    }
    for (size_t i = 0; i < json_array_size(changed); i++) {
        note_name(c, json_object_get(json_array_get(changed, i), "name"));
    }
    for (size_t i = 0; i < json_array_size(gone); i++) {
        note_name(c, json_array_get(gone, i));
    }
}

/* A node gets them only when the entry changes. So they state the entry's members, also where those
 * depend on earlier figures. No processes: the relay has no link. */
static struct relay_figures listed_figures(const struct node_relays *r, const char *name)
{
    const struct relay_entry *entry = relay_list_find(&r->running, name);
    const struct relay *relay = tokens_find(r, name);
    if (entry == NULL || entry->unlinked || relay == NULL) {
        return (struct relay_figures){0};
    }
    struct relay_figures f = relay->figures;
    f.load = entry->load * f.processes;
    f.n_reached = !entry->unreachable;
    f.n_unreached = entry->unreachable;
    f.connections = f.viewers = 0;
    f.requests = f.hits = 0;
    return f;
}

/* The memory of one relay in a reply. */
struct row {
    const char *name;
    struct relay_figures figures;
    Weir__NamedRelayFigures named;
    Weir__RelayFigures message;
};

static Weir__NamedRelayFigures *fill_row(const struct node_relays *r, struct row *row)
{
    row->figures = listed_figures(r, row->name);
    figures_write(&row->figures, &row->message);
    weir__named_relay_figures__init(&row->named);
    row->named.key = message_text(row->name);
    row->named.value = &row->message;
    return &row->named;
}

static bool has_changes_since(const struct list_changes *c, const Weir__RelayReportRequest *request)
{
    return request->source == c->own.source && request->position <= c->own.n_changes &&
           c->own.n_changes - request->position <= LIST_CHANGES_KEPT;
}

static int compare_rows(const void *a, const void *b)
{
    return strcmp(((const struct row *)a)->name, ((const struct row *)b)->name);
}

void list_changes_reply(const struct node_relays *r, struct incoming *in,
                        const Weir__RelayReportRequest *request)
{
    const struct list_changes *c = &r->changes;
    Weir__RelayReportReply reply = WEIR__RELAY_REPORT_REPLY__INIT;
    reply.source = c->own.source;
    reply.position = c->own.n_changes;
    reply.is_partial = has_changes_since(c, request);
    size_t n = reply.is_partial ? (size_t)(reply.position - request->position) : r->running.n;
    struct row *rows = calloc(n + 1, sizeof(*rows));
    reply.relays = (Weir__NamedRelayFigures **)calloc(n + 1, sizeof(void *));
    if (rows == NULL || reply.relays == NULL) {
        free(rows);
        free((void *)reply.relays);
        call_fail(in, WEIR_ENOMEM);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        rows[i].name = reply.is_partial ? c->names[(request->position + i) % LIST_CHANGES_KEPT]
                                        : r->running.entries[i].name;
    }
    qsort(rows, n, sizeof(*rows), compare_rows);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || compare_rows(&rows[i - 1], &rows[i]) != 0) {
            reply.relays[reply.n_relays++] = fill_row(r, &rows[i]);
        }
    }
    call_reply(in, &reply.base);
    free((void *)reply.relays);
    free(rows);
}

/* --- On the other nodes --- */

void list_changes_ask(const struct list_changes *c, Weir__RelayReportRequest *request)
{
    request->takes_changes = true;
    request->source = c->received.source;
    request->position = c->received.n_changes;
}

bool list_changes_apply(struct node_relays *r, const Weir__RelayReportReply *reply)
{
    bool is_stored = reply->is_partial
                         ? presence_report_change(&r->totals, reply->relays, reply->n_relays)
                         : presence_report_set(&r->totals, reply->relays, reply->n_relays);
    if (!is_stored) {
        return false; /* the next report asks for the same changes */
    }
    r->changes.received = (struct list_position){reply->source, reply->position};
    r->totals_tag[0] = '\0';
    return !reply->is_partial || reply->n_relays > 0;
}
