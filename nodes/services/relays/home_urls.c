/* Tells relays the public addresses of the homes (nodes/upstream/home_table.h), so that their
 * requests need no further node. */
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/relays/priv.h"

struct listing {
    json_t *urls;
    json_t *indexes; /* by address */
};

static void add_home(struct listing *l, const struct config_node *home, json_t *row)
{
    const char *url = home->public_url;
    if (url[0] == '\0') {
        return;
    }
    if (json_object_get(l->indexes, url) == NULL) {
        (void)json_object_set_new(l->indexes, url,
                                  json_integer((json_int_t)json_array_size(l->urls)));
        (void)json_array_append_new(l->urls, json_string(url));
    }
    (void)json_array_append(row, json_object_get(l->indexes, url));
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
            add_home(&l, targets.at[i], row);
        }
        (void)json_array_append_new(rows, row);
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
