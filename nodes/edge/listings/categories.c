/* /api/categories: those of the live channels. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/json/grow.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/edge/listings/streams.h"
#include "nodes/services/directory/directory.h"

/* Most viewers first, and equal ones by name. */
static int by_popularity(const void *a, const void *b)
{
    const json_t *x = *(json_t *const *)a, *y = *(json_t *const *)b;
    json_int_t more = json_integer_value(json_object_get(y, "viewers")) -
                      json_integer_value(json_object_get(x, "viewers"));
    return more != 0 ? (more > 0 ? 1 : -1)
                     : strcmp(json_string_value(json_object_get(x, "name")),
                              json_string_value(json_object_get(y, "name")));
}

static void add_to(json_t *category, const char *name, uint64_t n)
{
    json_t *sum = json_object_get(category, name);
    (void)json_integer_set(sum, json_integer_value(sum) + (json_int_t)n);
}

/* A category has the spelling of its first stream, and the first picture. */
json_t *edge_categories_add(json_t *by_name, const struct edge_stream *s)
{
    char key[sizeof("0123456789abcdef")];
    if (s->category[0] == '\0') {
        return by_name;
    }
    (void)snprintf(key, sizeof(key), "%" PRIx64, s->category_key);
    json_t *category = json_object_get(by_name, key);
    if (category == NULL) {
        category = json_pack("{s:s, s:i, s:i, s:n}", "name", s->category, "channels", 0, "viewers",
                             0, "thumbnail");
        if (json_object_set_new(by_name, key, category) != 0) {
            json_decref(by_name);
            return NULL;
        }
    }
    add_to(category, "channels", 1);
    add_to(category, "viewers", s->viewers);
    if (s->has_thumbnail && json_is_null(json_object_get(category, "thumbnail"))) {
        json_t *path = edge_thumb_json(s->channel, s->broadcast);
        return json_unless_failed(by_name, json_object_set_new(category, "thumbnail", path));
    }
    return by_name;
}

/* NULL: out of memory. */
static json_t *categories_json(json_t *by_name)
{
    if (by_name == NULL) {
        return NULL;
    }
    json_t **all = malloc((json_object_size(by_name) + 1) * sizeof(json_t *));
    if (all == NULL) {
        return NULL;
    }
    json_t *list = json_array(), *category;
    const char *name;
    size_t n = 0;
    json_object_foreach(by_name, name, category)
    {
        all[n++] = category;
    }
    qsort(all, n, sizeof(json_t *), by_popularity);
    for (size_t i = 0; i < n; i++) {
        list = json_with_element(list, json_incref(all[i]));
    }
    free(all);
    return json_pack("{s:o}", "categories", list);
}

void edge_api_categories(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    struct edge *e = call->role;
    char state[EDGE_STATE_MAX];
    uint64_t version = 0;
    if (directory_forward(e->node, ex)) {
        return;
    }
    int rc = edge_streams_refresh(e->streams, &version);
    (void)snprintf(state, sizeof(state), "%" PRIu64, version);
    struct http_body *body = rc == 0 ? edge_kept_find(&e->kept, "categories", state) : NULL;
    if (rc == 0 && body == NULL) {
        json_t *json = categories_json(edge_streams_categories(e->streams));
        if (edge_streams_are_incomplete(e->streams)) {
            json = json_with_field(json, "incomplete", json_true());
        }
        body = edge_json_body(json);
        if (body != NULL) {
            edge_kept_add(&e->kept, "categories", state, body);
        }
    }
    if (body == NULL) {
        edge_fail(ex, rc != 0 ? rc : WEIR_ENOMEM, "categories");
    } else {
        edge_send_json(ex, body);
    }
}
