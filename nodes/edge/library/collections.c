#include "nodes/edge/library/collections.h"

#include <inttypes.h>

#include "nodes/edge/library/visitor.h"
#include "nodes/edge/listings/json.h"
#include "nodes/runtime/conventions.h"
#include "views/recording/collections.h"

struct collection_walk {
    struct visitor visitor;
    bool is_editor;
    uint64_t broadcast; /* whose place is wanted; 0: none */
    uint64_t n_to_skip, limit;
    json_t *items;
};

struct summary {
    json_int_t n_videos, duration_ms;
    bool has_open_video; /* else a paywall shows only its title */
    const struct library_video *first;
    /* Of the walk's broadcast: */
    json_int_t position; /* from 1; 0: it is not among them */
    const struct library_video *previous, *next;
};

static struct summary summarise(struct collection_walk *w, const Weir__Collection *c)
{
    struct summary s = {0};
    if (w->visitor.reader.is_confined) { /* a collection's texts are about its other videos too */
        return s;
    }
    for (size_t i = 0; i < c->n_broadcasts; i++) {
        const struct library_video *v = video_index_find(w->visitor.index, c->broadcasts[i]);
        const enum video_access access = visitor_access(&w->visitor, v);
        if (v == NULL || access == VIDEO_HIDDEN) {
            continue;
        }
        s.n_videos++;
        s.has_open_video |= access == VIDEO_OPEN;
        s.duration_ms += v->duration_ms;
        if (s.first == NULL) {
            s.first = v;
        }
        if (v->id == w->broadcast) {
            s.position = s.n_videos;
        } else if (s.position == 0) {
            s.previous = v;
        } else if (s.next == NULL) {
            s.next = v;
        }
    }
    return s;
}

static json_t *collection_json(struct collection_walk *w, uint64_t id, const Weir__Collection *c,
                               const struct summary *s)
{
    return json_pack("{s:o, s:s, s:s, s:I, s:I, s:o}", "collection",
                     json_sprintf("%016" PRIx64, id), "title", c->title, "description",
                     s->has_open_video || w->is_editor ? c->description : "", "videos", s->n_videos,
                     "duration_ms", s->duration_ms, "first",
                     visitor_video_json(&w->visitor, s->first));
}

/* 1: it belongs to the next page. */
static int add_collection(void *data, uint64_t id, const Weir__Collection *c)
{
    struct collection_walk *w = data;
    const struct summary s = summarise(w, c);
    if (s.n_videos == 0 && !w->is_editor) {
        w->visitor.reader.has_left_out = true;
        return 0;
    }
    if (w->n_to_skip > 0) {
        w->n_to_skip--;
        return 0;
    }
    if (json_array_size(w->items) == w->limit) {
        return 1;
    }
    return json_array_append_new(w->items, collection_json(w, id, c, &s)) == 0 ? 0 : WEIR_ENOMEM;
}

static int add_place(void *data, uint64_t id, const Weir__Collection *c)
{
    struct collection_walk *w = data;
    if (!collection_has(c, w->broadcast)) {
        return 0;
    }
    const struct summary s = summarise(w, c);
    if (s.position == 0) {
        return 0;
    }
    json_t *item = collection_json(w, id, c, &s);
    if (json_array_append_new(w->items, item) != 0) {
        return WEIR_ENOMEM;
    }
    json_t *place = json_pack("{s:I, s:o, s:o}", "position", s.position, "previous",
                              visitor_video_json(&w->visitor, s.previous), "next",
                              visitor_video_json(&w->visitor, s.next));
    return json_object_update_new(item, place) == 0 ? 0 : WEIR_ENOMEM;
}

/* As visitor_open. */
static bool walk_begin(const struct endpoint_call *call, struct collection_walk *ret)
{
    *ret = (struct collection_walk){.limit = EDGE_LIST_MAX};
    if (!visitor_open(call, &ret->visitor)) {
        return false;
    }
    ret->is_editor = visitor_is_editor(&ret->visitor);
    ret->items = json_array();
    return true;
}

/* Takes the reference to `answer`. */
static void walk_end(struct collection_walk *w, struct http_exchange *ex, int rc, json_t *answer)
{
    json_decref(w->items);
    if (rc < 0) {
        json_decref(answer);
        edge_fail(ex, rc, "collection");
        return;
    }
    edge_answer_json(ex, list_reader_mark(&w->visitor.reader, answer));
}

/* The cursor is the number of collections on earlier pages. */
static void serve_all(const struct endpoint_call *call)
{
    struct collection_walk w;
    uint64_t limit = EDGE_LIST_MAX;
    int64_t after = 0;
    if (!edge_api_page(call, &limit, &after) || !walk_begin(call, &w)) {
        return;
    }
    const uint64_t n_earlier = http_query(call->ex, "after") != NULL ? (uint64_t)after : 0;
    w.limit = limit;
    w.n_to_skip = n_earlier;
    int rc = collections_each(w.visitor.index->views, call->name, add_collection, &w);
    json_t *next = rc == 1 ? json_sprintf("%" PRIu64, n_earlier + limit) : json_null();
    walk_end(&w, call->ex, rc, json_pack("{s:O, s:o}", "collections", w.items, "next", next));
}

static void serve_one(const struct endpoint_call *call)
{
    struct collection_walk w;
    if (!walk_begin(call, &w)) {
        return;
    }
    int rc = collection_find(w.visitor.index->views, call->name, node_id_parse(call->id),
                             add_collection, &w);
    json_t *found = json_incref(json_array_get(w.items, 0));
    walk_end(&w, call->ex, rc == 0 && found == NULL ? WEIR_ENOTFOUND : rc, found);
}

static void serve_places(const struct endpoint_call *call)
{
    struct collection_walk w;
    if (!walk_begin(call, &w)) {
        return;
    }
    w.broadcast = node_id_parse(call->id);
    int rc = collections_each(w.visitor.index->views, call->name, add_place, &w);
    walk_end(&w, call->ex, rc, json_pack("{s:O}", "collections", w.items));
}

#define VISITOR_FIELDS OPTIONAL("personal", STRING), SHARED_FIELD

const struct endpoint collection_endpoints[] = {
    PUBLIC_GET("/api/channels/NAME/collections", AT_HOME, CACHED_PAGE, serve_all,
               TAKES(PAGE_LIMIT_FIELD, AFTER_FIELD, VISITOR_FIELDS), "CollectionList",
               "collections of a channel", .cache_by = "after limit shared",
               .takes_video_link = true),
    PUBLIC_GET("/api/channels/NAME/collections/ID", AT_HOME, CACHED_PAGE, serve_one,
               TAKES(VISITOR_FIELDS), "Collection", "one collection", .cache_by = "shared",
               .takes_video_link = true),
    PUBLIC_GET("/api/channels/NAME/broadcasts/ID/collections", AT_HOME, CACHED_PAGE, serve_places,
               TAKES(VISITOR_FIELDS), "CollectionPlaces",
               "a video's position and neighbours in its collections", .cache_by = "shared"),
    {0},
};
