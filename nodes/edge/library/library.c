#include "nodes/edge/library/library.h"

#include <stdlib.h>
#include <string.h>

#include "base/scheduler.h"
#include "base/system/memory.h"
#include "net/http/budget.h"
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
    struct list readers;   /* and those for their passages */
    size_t n_waiters, n_readers;
};

struct cached_channel {
    struct lru_entry entry;
    struct library *library;
    struct video_index index;
    enum video_depth depth; /* to which it is kept current */
    uint64_t resets;        /* of the views that it was read from */
    struct work work;
    struct list waiters;
};

struct waiter {
    struct list link;
    struct library *library;
    struct endpoint_call call; /* without `ex`, the client has left during its search */
    struct http_payer payer;
    bool was_protected; /* the channel */
    /* With neither of these two, it waits for its channel's videos. */
    struct transcript_search *search;
    struct found_videos *found; /* `work` reads them */
    struct work work;
    library_found_cb serve_found;
};

/* For a waiter's time on the loop. It outlasts the waiter. */
struct bill {
    struct env *env;
    struct http_payer payer;
    uint64_t began_ns;
};

static struct bill bill_open(const struct waiter *w)
{
    struct env *env = w->library->node->env;
    return (struct bill){env, w->payer, env_now_ns(env)};
}

static void bill_charge(const struct bill *bill)
{
    http_payer_charge(bill->payer, env_now_ns(bill->env) - bill->began_ns);
}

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
    w->library->n_readers -= w->found != NULL;
    found_videos_free(w->found);
    work_close(&w->work);
    w->library->n_waiters--;
    list_remove(&w->link);
    free(w);
}

/* A search that has begun keeps its waiter, so that its time is charged. */
static void on_abort(void *waiter, struct http_exchange *ex)
{
    struct waiter *w = waiter;
    (void)ex;
    if (w->search != NULL && !transcripts_withdraw(w->search)) {
        w->call.ex = NULL;
        return;
    }
    w->search = NULL;
    waiter_free(w);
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
                         .payer = http_payer_of(call->ex),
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
        struct waiter *w = list_entry(it, struct waiter, link);
        if (w->call.ex != NULL) {
            edge_fail(take_waiter(it).ex, WEIR_EUNAVAILABLE, "videos");
        } else {
            waiter_free(w);
        }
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
    const struct bill bill = bill_open(w);
    struct endpoint_call call;
    if (release_waiter(w, &call)) {
        call.endpoint->serve(&call);
    }
    bill_charge(&bill);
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
    while (!video_index_is_current(&c->index, c->depth)) {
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
    if (has_waiters(c) || !video_index_is_current(&c->index, c->depth)) {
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
    if (depth == FOR_SEARCH) {
        c->depth = FOR_SEARCH;
    }
    if (resets != c->resets) {
        c->resets = resets;
        video_index_clear(&c->index);
    }
    for (unsigned i = 0; rc == 0 && i < STEPS_AT_ONCE && !video_index_is_current(&c->index, depth);
         i++) {
        rc = video_index_step(&c->index);
    }
    update_size(c);
    if (rc == 0 && !video_index_is_current(&c->index, c->depth)) {
        work_start(&c->work, 0, on_slice);
    }
    return rc;
}

void library_expect_search(struct library *library, const char *channel)
{
    struct cached_channel *c = channel_get(library, channel);
    if (c != NULL) {
        c->depth = FOR_SEARCH;
    }
}

const struct video_index *library_index_at_once(struct library *library, const char *channel)
{
    struct cached_channel *c = channel_get(library, channel);
    const bool is_current = c != NULL && read_at_once(c, FOR_LISTS) == 0 &&
                            video_index_is_current(&c->index, FOR_LISTS);
    return is_current ? &c->index : NULL;
}

const struct video_index *library_index(struct library *library, const struct endpoint_call *call)
{
    struct cached_channel *c = channel_get(library, call->name);
    int rc = c != NULL ? read_at_once(c, depth_of(call)) : WEIR_ENOMEM;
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

static void on_reading_slice(struct work *work);

/* After success, the waiter owns `found`. */
static int begin_reading(struct library *library, const struct endpoint_call *call,
                         struct found_videos *found, library_found_cb serve)
{
    struct waiter *w = NULL;
    if (library->n_readers == LIBRARY_READERS_MAX) {
        return WEIR_EUNAVAILABLE;
    }
    int rc = add_waiter(library, &library->readers, call, &w);
    if (rc != 0) {
        return rc;
    }
    rc = work_init(library->node->env, &w->work);
    if (rc != 0) {
        (void)take_waiter(&w->link);
        return rc;
    }
    library->n_readers++;
    w->found = found;
    w->serve_found = serve;
    w->work.data = w;
    work_start(&w->work, 0, on_reading_slice);
    return 0;
}

/* Owns `found`, which is NULL without memory. */
static void serve_or_read(struct library *library, const struct endpoint_call *call,
                          struct found_videos *found, library_found_cb serve)
{
    if (found != NULL && serve(call, found)) {
        found_videos_free(found);
        return;
    }
    const int rc = found != NULL ? begin_reading(library, call, found, serve) : WEIR_ENOMEM;
    if (rc != 0) {
        found_videos_free(found);
        edge_fail(call->ex, rc, "videos");
    }
}

/* The same for a request that has waited. */
static void resume_search(struct waiter *w, struct found_videos *found)
{
    struct library *library = w->library;
    const library_found_cb serve = w->serve_found;
    struct endpoint_call call;
    if (release_waiter(w, &call)) {
        serve_or_read(library, &call, found, serve);
    } else {
        found_videos_free(found);
    }
}

static void on_reading_slice(struct work *work)
{
    struct waiter *w = work->data;
    const struct bill bill = bill_open(w);
    struct found_videos *found = w->found;
    do {
        found_videos_read_next(found);
    } while (found_videos_have_unread(found) && work_has_time(work));
    if (found_videos_have_unread(found)) {
        work_start(work, 0, on_reading_slice);
    } else {
        w->found = NULL;
        w->library->n_readers--;
        resume_search(w, found);
    }
    bill_charge(&bill);
}

static void on_hits(void *waiter, struct transcript_hits *hits, uint64_t took_ns)
{
    struct waiter *w = waiter;
    const struct bill bill = bill_open(w);
    w->search = NULL;
    http_payer_charge(w->payer, took_ns);
    if (w->call.ex == NULL) {
        free(hits->at);
        waiter_free(w);
        return;
    }
    resume_search(w, found_videos_new(w->library->node, &w->call, hits));
    bill_charge(&bill);
}

static int begin_search(struct library *library, const struct endpoint_call *call,
                        library_found_cb serve)
{
    struct transcript_query query = {.time_ns = SEARCH_NS, .n_channels = 1};
    struct waiter *w = NULL;
    int rc = add_waiter(library, &library->searchers, call, &w);
    if (rc != 0) {
        return rc;
    }
    text_copy(query.text, sizeof(query.text), http_query(call->ex, "q"));
    text_copy(query.channels[0], sizeof(query.channels[0]), call->name);
    w->serve_found = serve;
    rc = transcripts_search(library->node->transcripts, &query, on_hits, w, &w->search);
    if (rc != 0) {
        (void)take_waiter(&w->link);
    }
    return rc;
}

void library_search(struct library *library, const struct endpoint_call *call,
                    library_found_cb serve)
{
    if (library->node->transcripts == NULL || begin_search(library, call, serve) != 0) {
        const struct transcript_hits none = {.is_incomplete = true};
        serve_or_read(library, call, found_videos_new(library->node, call, &none), serve);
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
    const bool was_current = video_index_is_current(&c->index, c->depth);
    apply(&c->index, event);
    if (was_current && !video_index_is_current(&c->index, c->depth)) {
        work_start(&c->work, 0, on_slice);
    }
}

static void tell_readers(struct library *library, const char *channel,
                         const struct view_event *event)
{
    LIST_FOREACH(it, &library->readers)
    {
        const struct waiter *w = list_entry(it, struct waiter, link);
        if (channel != NULL && strcmp(w->call.name, channel) == 0) {
            found_videos_note_lifecycle(w->found, event);
        }
    }
}

static void on_lifecycle(void *library, const struct view_event *event)
{
    const struct lifecycle_outcome *outcome = event->outcome;
    if (event->verdict == VERDICT_OK) {
        note(library, outcome->channel, event, video_index_note_lifecycle);
        tell_readers(library, outcome->channel, event);
    }
}

/* The snapshot can have a cut of the passages that were read. */
static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct library *library = data;
    (void)topic;
    (void)partition;
    fail_waiters(&library->readers);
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
    list_init(&library->readers);
    lru_init(&library->channels, &channels_kind, LRU_UNLIMITED, memory_fit(LIBRARY_BYTES_MAX));
    library->lifecycle =
        (struct view_listener){.data = library, .event = on_lifecycle, .skipped = on_skipped};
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
    fail_waiters(&library->readers);
    lru_clear(&library->channels);
    free(library);
}
