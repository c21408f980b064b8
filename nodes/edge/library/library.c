#include "nodes/edge/library/library.h"

#include <stdlib.h>

#include "base/scheduler.h"
#include "base/system/memory.h"
#include "nodes/edge/edge.h"
#include "nodes/site/audience/right.h"
#include "views/text.h"

#define STEPS_AT_ONCE 32       /* within a request */
#define SEARCH_NS     60000000 /* of the processor, for the index of transcripts */

struct library {
    const struct node *node;
    struct lru channels;
    struct view_listener lifecycle, accounts;
    struct list searchers; /* the waiters for the index of transcripts */
    size_t n_waiters;
};

struct cached_channel {
    struct lru_entry entry;
    struct library *library;
    struct video_index index;
    uint64_t resets; /* of the views that it was read from */
    struct work work;
    struct list waiters;
};

struct waiter {
    struct list link;
    struct library *library;
    struct endpoint_call call;
    bool was_protected;               /* the channel */
    struct transcript_search *search; /* NULL: it waits for its channel's videos */
    library_hits_cb serve_hits;
};

/* --- Requests that wait --- */

static enum video_depth depth_of(const struct endpoint_call *call)
{
    const char *query = http_query(call->ex, "q");
    return query != NULL && query[0] != '\0' ? FOR_SEARCH : FOR_LISTS;
}

static void waiter_free(struct waiter *w)
{
    if (w->search != NULL) {
        transcripts_cancel(w->search);
    }
    w->library->n_waiters--;
    list_remove(&w->link);
    free(w);
}

static void on_abort(void *waiter, struct http_exchange *ex)
{
    (void)ex;
    waiter_free(waiter);
}

static int add_waiter(struct library *library, struct list *waiters,
                      const struct endpoint_call *call, struct waiter **ret_waiter)
{
    if (library->n_waiters == LIBRARY_WAITERS_MAX) {
        return WEIR_EUNAVAILABLE;
    }
    struct waiter *w = malloc(sizeof(*w));
    if (w == NULL) {
        return WEIR_ENOMEM;
    }
    *w = (struct waiter){.library = library,
                         .call = *call,
                         .was_protected = watch_is_protected(library->node->views, call->name)};
    library->n_waiters++;
    list_push_back(waiters, &w->link);
    http_on_abort(call->ex, on_abort, w);
    *ret_waiter = w;
    return 0;
}

static struct endpoint_call take_waiter(struct list *link)
{
    struct waiter *w = list_entry(link, struct waiter, link);
    const struct endpoint_call call = w->call;
    http_on_abort(call.ex, NULL, NULL);
    waiter_free(w);
    return call;
}

/* NULL: none can be answered yet. */
static struct waiter *ready_waiter(struct cached_channel *c)
{
    LIST_FOREACH(it, &c->waiters)
    {
        struct waiter *w = list_entry(it, struct waiter, link);
        if (video_index_is_current(&c->index, depth_of(&w->call))) {
            return w;
        }
    }
    return NULL;
}

static void fail_waiters(struct list *waiters)
{
    LIST_FOREACH_SAFE(it, next, waiters)
    {
        edge_fail(take_waiter(it).ex, WEIR_EUNAVAILABLE, "videos");
    }
}

/* False: the request was refused. The answer of a channel that has become protected meanwhile must
 * not reach a cache. */
static bool release_waiter(struct waiter *w, struct endpoint_call *ret_call)
{
    const bool has_become_protected =
        !w->was_protected && watch_is_protected(w->library->node->views, w->call.name);
    *ret_call = take_waiter(&w->link);
    if (has_become_protected) {
        edge_fail(ret_call->ex, WEIR_EUNAVAILABLE, "videos");
    }
    return !has_become_protected;
}

static void serve_waiter(struct waiter *w)
{
    struct endpoint_call call;
    if (release_waiter(w, &call)) {
        call.endpoint->serve(&call);
    }
}

/* --- Channels --- */

static void release_channel(struct lru *lru, void *element)
{
    struct cached_channel *c = element;
    (void)lru;
    fail_waiters(&c->waiters);
    work_close(&c->work);
    video_index_clear(&c->index);
    free(c);
}

static bool has_waiters(const void *element)
{
    const struct cached_channel *c = element;
    return !list_empty(&c->waiters);
}

LRU_KIND(channels_kind, "video_indexes", .release = release_channel, .is_pinned = has_waiters);

static void update_size(struct cached_channel *c)
{
    lru_resize(&c->library->channels, &c->entry, sizeof(*c) + c->index.bytes);
    lru_trim(&c->library->channels, &c->entry);
}

static void on_slice(struct work *work)
{
    struct cached_channel *c = work->data;
    while (!video_index_is_current(&c->index, FOR_SEARCH)) {
        if (video_index_step(&c->index) != 0) {
            lru_drop(&c->library->channels, &c->entry);
            return;
        }
        if (!work_has_time(work)) {
            break;
        }
    }
    update_size(c);
    struct waiter *w = ready_waiter(c);
    if (w != NULL) {
        serve_waiter(w);
    }
    if (has_waiters(c) || !video_index_is_current(&c->index, FOR_SEARCH)) {
        work_start(work, 0, on_slice);
    }
}

/* NULL: out of memory. */
static struct cached_channel *channel_get(struct library *library, const char *name)
{
    struct cached_channel *c = lru_get(&library->channels, name);
    if (c != NULL) {
        return c;
    }
    c = calloc(1, sizeof(*c));
    if (c == NULL || work_init(library->node->env, &c->work) != 0) {
        free(c);
        return NULL;
    }
    c->library = library;
    c->work.data = c;
    list_init(&c->waiters);
    video_index_init(&c->index, library->node->views, name);
    lru_add(&library->channels, &c->entry, c->index.channel, sizeof(*c));
    return c;
}

static int read_at_once(struct cached_channel *c, enum video_depth depth)
{
    const struct views *views = c->index.views;
    const uint64_t resets =
        views_resets(views, VIEW_LIFECYCLE) + views_resets(views, VIEW_ACCOUNTS);
    int rc = 0;
    if (resets != c->resets) {
        c->resets = resets;
        video_index_clear(&c->index);
    }
    for (unsigned i = 0; rc == 0 && i < STEPS_AT_ONCE && !video_index_is_current(&c->index, depth);
         i++) {
        rc = video_index_step(&c->index);
    }
    update_size(c);
    return rc;
}

const struct video_index *library_index(struct library *library, const struct endpoint_call *call)
{
    struct cached_channel *c = channel_get(library, call->name);
    int rc = c != NULL ? read_at_once(c, depth_of(call)) : WEIR_ENOMEM;
    if (rc == 0 && !video_index_is_current(&c->index, FOR_SEARCH)) {
        work_start(&c->work, 0, on_slice);
    }
    if (rc == 0 && video_index_is_current(&c->index, depth_of(call))) {
        return &c->index;
    }
    if (rc == 0) {
        rc = add_waiter(library, &c->waiters, call, &(struct waiter *){NULL});
    }
    if (rc != 0) {
        edge_fail(call->ex, rc, "videos");
    }
    return NULL;
}

/* --- Chapters and captions --- */

static void on_hits(void *waiter, struct transcript_hits *hits, uint64_t took_ns)
{
    struct waiter *w = waiter;
    const library_hits_cb serve = w->serve_hits;
    struct endpoint_call call;
    w->search = NULL;
    http_charge(w->call.ex, took_ns);
    if (release_waiter(w, &call)) {
        serve(&call, hits);
    }
    free(hits->at);
}

static int begin_search(struct library *library, const struct endpoint_call *call,
                        library_hits_cb serve)
{
    struct transcript_query query = {.time_ns = SEARCH_NS, .n_channels = 1};
    struct waiter *w = NULL;
    int rc = add_waiter(library, &library->searchers, call, &w);
    if (rc != 0) {
        return rc;
    }
    text_copy(query.text, sizeof(query.text), http_query(call->ex, "q"));
    text_copy(query.channels[0], sizeof(query.channels[0]), call->name);
    w->serve_hits = serve;
    rc = transcripts_search(library->node->transcripts, &query, on_hits, w, &w->search);
    if (rc != 0) {
        (void)take_waiter(&w->link);
    }
    return rc;
}

void library_search(struct library *library, const struct endpoint_call *call,
                    library_hits_cb serve)
{
    if (library->node->transcripts == NULL || begin_search(library, call, serve) != 0) {
        serve(call, &(struct transcript_hits){.is_incomplete = true});
    }
}

/* --- Records --- */

static void note(struct library *library, const char *channel, const struct view_event *event,
                 void (*apply)(struct video_index *index, const struct view_event *event))
{
    struct cached_channel *c = channel != NULL ? lru_peek(&library->channels, channel) : NULL;
    if (c == NULL) {
        return;
    }
    const bool was_current = video_index_is_current(&c->index, FOR_SEARCH);
    apply(&c->index, event);
    if (was_current && !video_index_is_current(&c->index, FOR_SEARCH)) {
        work_start(&c->work, 0, on_slice);
    }
}

static void on_lifecycle(void *library, const struct view_event *event)
{
    const struct lifecycle_outcome *outcome = event->outcome;
    if (event->verdict == VERDICT_OK) {
        note(library, outcome->channel, event, video_index_note_lifecycle);
    }
}

static void on_account(void *library, const struct view_event *event)
{
    const struct account_outcome *outcome = event->outcome;
    if (event->verdict == VERDICT_OK) {
        note(library, outcome->channel, event, video_index_note_account);
    }
}

int library_new(const struct node *node, struct library **ret_library)
{
    struct library *library = calloc(1, sizeof(*library));
    if (library == NULL) {
        return WEIR_ENOMEM;
    }
    library->node = node;
    list_init(&library->searchers);
    lru_init(&library->channels, &channels_kind, LRU_UNLIMITED, memory_fit(LIBRARY_BYTES_MAX));
    library->lifecycle = (struct view_listener){.data = library, .event = on_lifecycle};
    library->accounts = (struct view_listener){.data = library, .event = on_account};
    views_listen(node->views, VIEW_LIFECYCLE, &library->lifecycle);
    views_listen(node->views, VIEW_ACCOUNTS, &library->accounts);
    *ret_library = library;
    return 0;
}

void library_free(struct library *library)
{
    if (library == NULL) {
        return;
    }
    views_unlisten(&library->lifecycle);
    views_unlisten(&library->accounts);
    fail_waiters(&library->searchers);
    lru_clear(&library->channels);
    free(library);
}
