#include "nodes/edge/library/list.h"

#include <stdlib.h>
#include <string.h>

#include "net/json/grow.h"
#include "nodes/edge/library/found.h"
#include "nodes/edge/library/library.h"
#include "nodes/edge/library/ranking.h"
#include "nodes/edge/library/visitor.h"
#include "nodes/edge/listings/json.h"
#include "nodes/runtime/conventions.h"
#include "nodes/site/audience/right.h"
#include "views/recording/collections.h"

/* The last value of each stands for an absent parameter. */
enum list_order { BY_NEWEST, BY_OLDEST, BY_VIEWS, BY_TITLE, BY_DEFAULT };
enum list_state { IS_DRAFT, IS_PUBLISHED, IS_PUBLIC, IS_UNLISTED, IS_PROTECTED, ANY_STATE };
enum list_kind { IS_UPLOAD, IS_STREAM, ANY_KIND };

static const char *const orders[BY_DEFAULT] = {"newest", "oldest", "views", "title"};
static const char *const states[ANY_STATE] = {"draft", "published", "public", "unlisted",
                                              "protected"};
static const char *const kinds[ANY_KIND] = {"upload", "stream"};

const struct field library_list_fields[] = {
    PAGE_LIMIT_FIELD,
    AFTER_FIELD,
    OPTIONAL("personal", STRING),
    SHARED_FIELD,
    OPTIONAL("order", STRING, ONE_IN(orders)),
    OPTIONAL("q", STRING, .max = WORDS_QUERY_MAX),
    PASSAGES_FIELD,
    OPTIONAL("state", STRING, ONE_IN(states)),
    OPTIONAL("kind", STRING, ONE_IN(kinds)),
    OPTIONAL("collection", STRING),
    {0},
};

struct selection {
    struct visitor visitor;
    enum list_order order;
    enum list_state state;
    enum list_kind kind;
    struct words_terms terms;
    struct found_videos *found;    /* NULL: chapters and captions don't count */
    struct library_video *running; /* owned; only they can select it */
    struct ranking ranking;
};

bool library_list_is_asked(const struct endpoint_call *call)
{
    static const char *const names[] = {"order", "q", "state", "kind", "collection", NULL};
    for (const char *const *name = names; *name != NULL; name++) {
        if (http_query(call->ex, *name) != NULL) {
            return true;
        }
    }
    return false;
}

static size_t choice_of(const struct endpoint_call *call, const char *name)
{
    struct field field = {0};
    const char *text = http_query(call->ex, name);
    (void)field_find(library_list_fields, name, &field);
    return field_choice(&field, text != NULL ? text : "");
}

/* --- Selecting --- */

static bool has_state(const struct library_video *v, enum list_state state)
{
    switch (state) {
    case IS_DRAFT:
        return v->is_draft;
    case IS_PUBLISHED:
        return !v->is_draft;
    case IS_PUBLIC:
        return v->level == AUDIENCE_PUBLIC;
    case IS_UNLISTED:
        return v->level == AUDIENCE_UNLISTED;
    case IS_PROTECTED:
        return audience_is_protected(v->level) && !v->is_draft;
    default:
        return true;
    }
}

/* Of a locked video, only the title counts. */
static bool has_terms(struct selection *s, const struct library_video *v, bool is_open)
{
    if (v != s->running && words_match(&s->terms, v->title, is_open ? v->description : "")) {
        return true;
    }
    return is_open && s->found != NULL && found_videos_have(s->found, v->id);
}

/* The right comes first. Otherwise `is_partial` would tell which words a hidden video has. */
static bool is_selected(struct selection *s, const struct library_video *v)
{
    const enum video_access access = visitor_access(&s->visitor, v);
    return access != VIDEO_HIDDEN && has_state(v, s->state) &&
           (s->kind == ANY_KIND || v->is_upload == (s->kind == IS_UPLOAD)) &&
           has_terms(s, v, access == VIDEO_OPEN);
}

static struct ranked rank_of(struct selection *s, const struct library_video *v)
{
    switch (s->order) {
    case BY_OLDEST:
        return (struct ranked){v->date_ms, "", v->start_offset, v};
    case BY_VIEWS: {
        const bool shows_views = visitor_access(&s->visitor, v) == VIDEO_OPEN;
        return (struct ranked){shows_views ? -v->views : 0, "", -v->start_offset, v};
    }
    case BY_TITLE:
        return (struct ranked){0, v->sort_key, v->start_offset, v};
    default:
        return (struct ranked){-v->date_ms, "", -v->start_offset, v};
    }
}

static int select_in_channel(struct selection *s)
{
    const struct video_index *index = s->visitor.index;
    LIST_FOREACH(it, &index->all)
    {
        const struct library_video *v = list_entry(it, struct video_entry, in_all)->video;
        if (is_selected(s, v)) {
            ranking_add(&s->ranking, rank_of(s, v));
        }
    }
    if (s->found == NULL) {
        return 0;
    }
    const int rc = library_running_read(index->views, index->channel, &s->running);
    if (rc == 0 && is_selected(s, s->running)) {
        ranking_add(&s->ranking, rank_of(s, s->running));
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* A page continues behind the last video of the one before, wherever that is now. If it is gone,
 * another one has taken its position. */
static void rank_by_position(struct ranking *r, const struct library_video *const *videos, size_t n)
{
    const int64_t last_offset = r->after.tie;
    r->after.tie = -1;
    for (size_t i = 0; i < n; i++) {
        if (videos[i]->start_offset == last_offset) {
            r->after = (struct ranked){(int64_t)i, "", last_offset, videos[i]};
        }
    }
    for (size_t i = 0; i < n; i++) {
        ranking_add(r, (struct ranked){(int64_t)i, "", videos[i]->start_offset, videos[i]});
    }
}

static int select_in_collection(void *data, uint64_t id, const Weir__Collection *c)
{
    struct selection *s = data;
    const struct library_video *videos[COLLECTION_VIDEOS_MAX];
    size_t n = 0;
    (void)id;
    for (size_t i = 0; i < c->n_broadcasts && i < COLLECTION_VIDEOS_MAX; i++) {
        const struct library_video *v = video_index_find(s->visitor.index, c->broadcasts[i]);
        if (v != NULL && is_selected(s, v)) {
            videos[n++] = v;
        }
    }
    if (s->order == BY_DEFAULT) {
        rank_by_position(&s->ranking, videos, n);
        return 0;
    }
    for (size_t i = 0; i < n; i++) {
        ranking_add(&s->ranking, rank_of(s, videos[i]));
    }
    return 0;
}

static int select_videos(struct selection *s, const struct endpoint_call *call)
{
    const char *collection = http_query(call->ex, "collection");
    const char *query = http_query(call->ex, "q");
    char *folded = words_fold(query != NULL ? query : "", WORDS_QUERY_MAX);
    int rc = 0;
    if (folded == NULL) {
        return WEIR_ENOMEM;
    }
    s->terms = words_split(folded);
    s->order = (enum list_order)choice_of(call, "order");
    s->state = (enum list_state)choice_of(call, "state");
    s->kind = (enum list_kind)choice_of(call, "kind");
    if (collection != NULL && s->visitor.reader.is_confined) {
        rc = WEIR_ENOTFOUND;
    } else if (collection != NULL) {
        rc = collection_find(s->visitor.index->views, call->name, node_id_parse(collection),
                             select_in_collection, s);
    } else {
        rc = select_in_channel(s);
    }
    free(folded);
    return rc;
}

/* False: the selection or its page needs texts that are unread. */
static bool has_all_texts(struct selection *s)
{
    if (s->found == NULL) {
        return true;
    }
    for (size_t i = 0; i < s->ranking.n; i++) {
        const uint64_t id = s->ranking.page[i].video->id;
        if (list_reader_sees(&s->visitor.reader, id)) {
            found_videos_need_passages(s->found, id);
        }
    }
    return !found_videos_have_unread(s->found);
}

/* --- The answer --- */

/* NULL: the visitor knows of no stream. Uploads and reruns are none. */
static json_t *last_live_json(struct visitor *visitor)
{
    int64_t ms = 0;
    LIST_FOREACH(it, &visitor->index->all)
    {
        const struct library_video *v = list_entry(it, struct video_entry, in_all)->video;
        if (!v->is_upload && !v->is_rerun && v->ended_ms > ms &&
            visitor_access(visitor, v) != VIDEO_HIDDEN) {
            ms = v->ended_ms;
        }
    }
    return ms != 0 ? json_integer(ms) : json_null();
}

static json_t *page_json(struct selection *s)
{
    json_t *page = json_array();
    for (size_t i = 0; i < s->ranking.n; i++) {
        const struct library_video *v = s->ranking.page[i].video;
        json_t *video = visitor_video_json(&s->visitor, v);
        if (s->found != NULL && list_reader_sees(&s->visitor.reader, v->id)) {
            video = found_videos_add_passages(s->found, v->id, video);
        }
        if (json_array_append_new(page, video) != 0) {
            json_decref(page);
            return NULL;
        }
    }
    return page;
}

static json_t *answer_json(struct selection *s)
{
    const struct video_index *index = s->visitor.index;
    char next[RANKING_CURSOR_SIZE];
    const bool is_live = lifecycle_live(index->views, index->channel) != NULL &&
                         list_reader_sees(&s->visitor.reader, WATCH_LIVE);
    json_t *answer =
        json_pack("{s:s, s:b, s:o, s:s?, s:I}", "channel", index->channel, "live", is_live,
                  "broadcasts", page_json(s), "next", ranking_next(&s->ranking, next) ? next : NULL,
                  "total", (json_int_t)s->ranking.total);
    json_t *last_live = last_live_json(&s->visitor);
    if (!json_is_null(last_live)) {
        answer = json_with_field(answer, "last_live_ms", last_live);
    }
    if (s->found != NULL && found_videos_are_incomplete(s->found)) {
        answer = json_with_field(answer, "incomplete", json_true());
    }
    return list_reader_mark(&s->visitor.reader, answer);
}

/* A library_found_cb, whose `found` may be NULL. */
static bool serve_list(const struct endpoint_call *call, struct found_videos *found)
{
    struct selection s = {.found = found};
    if (!visitor_open(call, &s.visitor)) {
        return true;
    }
    const size_t most = found != NULL ? TRANSCRIPTS_PAGE_MAX : RANKING_PAGE_MAX;
    if (!ranking_init(&s.ranking, endpoint_limit(call, most), http_query(call->ex, "after"))) {
        edge_error(call->ex, 400, "after: `next` of the page before was expected\n");
        return true;
    }
    const int rc = select_videos(&s, call);
    const bool responds = rc != 0 || has_all_texts(&s);
    if (rc != 0) {
        edge_fail(call->ex, rc, "videos");
    } else if (responds) {
        edge_answer_json(call->ex, answer_json(&s));
    }
    free(s.running);
    return responds;
}

void library_list_serve(const struct endpoint_call *call)
{
    const struct edge *e = call->role;
    const char *query = http_query(call->ex, "q");
    if (!edge_check_query(call)) {
        return;
    }
    if (query == NULL || query[0] == '\0' || endpoint_number(call, "passages", 0) == 0) {
        (void)serve_list(call, NULL);
        return;
    }
    http_keep_private(call->ex);                   /* a cache could show words after their cut */
    if (library_index(e->library, call) != NULL) { /* else the hits would wait, and age */
        library_search(e->library, call, serve_list);
    }
}
