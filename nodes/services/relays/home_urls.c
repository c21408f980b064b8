/* Tells relays the public addresses of the homes (nodes/upstream/home_table.h), so that their
 * requests need no further node. */
#include "net/json/grow.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/relays/priv.h"

struct listing {
    json_t *urls;
    json_t *indexes; /* by address */
};

static json_t *add_home(struct listing *l, const struct config_node *home, json_t *row)
{
    const char *url = home->public_url;
    if (url[0] == '\0') {
        return row;
    }
    if (json_object_get(l->indexes, url) == NULL) {
        l->indexes =
            json_with_field(l->indexes, url, json_integer((json_int_t)json_array_size(l->urls)));
        l->urls = json_with_element(l->urls, json_string(url));
    }
    row = json_with_element(row, json_incref(json_object_get(l->indexes, url)));
    return row;
}

/* A joining home forwards the requests until it serves. Where every node is a home, relays keep to
 * the nodes of their configuration. NULL: out of memory. */
static json_t *describe(const struct node *node)
{
    struct listing l = {.urls = json_array(), .indexes = json_object()};
    json_t *rows = json_array();
    for (uint32_t p = 0; p < homes_partitions(node->homes); p++) {
        struct home_list targets = {0};
        json_t *row = json_array();
        if (!home_is_everywhere(node, p)) {
            homes_targets(node->homes, p, &targets);
        }
        for (unsigned i = 0; i < targets.n; i++) {
            row = add_home(&l, targets.at[i], row);
        }
        rows = json_with_element(rows, row);
    }
    json_decref(l.indexes);
    return json_pack("{s:o, s:o}", "urls", l.urls, "partitions", rows);
}

void home_urls_send(struct relay_conn *conn)
{
    json_t *table = conn->relays->home_urls;
    if (table != NULL && conn->handle.name[0] != '\0') {
        link_send(conn->link, LINK_HOMES, json_incref(table));
    }
}

void home_urls_update(struct node_relays *r)
{
    if (!r->are_homes_changed) {
        return;
    }
    json_t *table = describe(r->node);
    r->are_homes_changed = table == NULL;
    if (table == NULL || json_equal(table, r->home_urls)) {
        json_decref(table);
        return;
    }
    json_decref(r->home_urls);
    r->home_urls = table;
    conns_tell_all(r, LINK_HOMES, json_incref(table));
}

static void on_homes_changed(void *data)
{
    struct node_relays *r = data;
    r->are_homes_changed = true;
}

void home_urls_start(struct node_relays *r)
{
    r->are_homes_changed = true;
    r->homes_listener = (struct homes_listener){.data = r, .changed = on_homes_changed};
    homes_listen(r->node->homes, &r->homes_listener);
}

void home_urls_stop(struct node_relays *r)
{
    homes_unlisten(&r->homes_listener);
    json_decref(r->home_urls);
}
