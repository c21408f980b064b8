/* Posters of recordings and clips, and MP4 indexes of clips. A worker makes one at its first
 * request; it stays in memory only. A converted clip has its video behind the index.
 *
 * Crawlers ask for the posters of all recordings, and link previews give up within seconds. So
 * those have their own worker and memory. The small thumbnail replaces one that can't be made. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits/worker_time.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/services/video/movie.h"
#include "views/recording/details.h"

#define CLIP_WORKERS       2
#define WORKERS            (CLIP_WORKERS + 1) /* the last one is for recordings */
#define WAITERS_MAX        1024
#define POSTER_WAITERS_MAX 16
#define FAILURE_NS         (UINT64_C(300) * 1000000000) /* until a poster is tried again */
#define FAILED             "failed"                     /* the state of such a poster */
#define NAME_BYTES         96

struct waiter {
    struct list link;
    struct edge_movies *all;
    struct http_exchange *ex;
    struct edge_path path;
    struct channel_owner account;
    uint32_t rendition;
    char name[NAME_BYTES]; /* of what it waits for */
};

struct edge_movies {
    struct edge *edge;
    struct lru kept, converted, posters;
    struct list waiters;
    unsigned n_waiters, n_for_posters;
    struct env_defer defer;
    struct worker_time times;
    struct job {
        struct edge_movies *all;
        struct movie *movie; /* NULL: free */
        char name[NAME_BYTES];
        struct channel_owner account;
        uint64_t started_ns;
    } jobs[WORKERS];
};

/* The caller gets a reference; NULL: it is not in memory. */
static struct http_body *find_kept(struct edge_movies *all, const struct waiter *w)
{
    const char *name = w->name;
    if (w->path.target == EDGE_POSTER) {
        return edge_kept_find(&all->posters, name, "");
    }
    struct http_body *file = edge_kept_find(&all->converted, name, "");
    return file != NULL ? file : edge_kept_find(&all->kept, name, "");
}

/* Of a failure, it keeps the time for the next try. */
static void keep_poster(struct edge_movies *all, const char *name, struct http_body *poster)
{
    if (poster != NULL) {
        edge_kept_add(&all->posters, name, "", poster);
        return;
    }
    const uint64_t retry_ns = env_now_ns(all->edge->node->env) + FAILURE_NS;
    struct http_body *failure = http_body_copy(&retry_ns, sizeof(retry_ns));
    if (failure != NULL) {
        edge_kept_add(&all->posters, name, FAILED, failure);
    }
    http_body_unref(failure);
}

static bool has_failed_lately(struct edge_movies *all, const char *name)
{
    uint64_t retry_ns = 0;
    struct http_body *failure = edge_kept_find(&all->posters, name, FAILED);
    if (failure != NULL) {
        memcpy(&retry_ns, failure->data, sizeof(retry_ns));
    }
    http_body_unref(failure);
    return env_now_ns(all->edge->node->env) < retry_ns;
}

static bool may_wait(struct edge_movies *all, const struct waiter *w)
{
    if (w->path.target != EDGE_POSTER) {
        return all->n_waiters - all->n_for_posters <= WAITERS_MAX;
    }
    return all->n_for_posters <= POSTER_WAITERS_MAX && !has_failed_lately(all, w->name) &&
           edge_is_demand(all->edge, w->ex, &w->path);
}

/* Moves the index in front of the converted video. NULL: that has failed. */
static struct http_body *file_of(const struct movie_result *made)
{
    size_t len = made->body->len, video_bytes = made->video_bytes;
    uint8_t *data = video_bytes < len ? malloc(len) : NULL;
    if (data == NULL) {
        return NULL;
    }
    memcpy(data, made->body->data + video_bytes, len - video_bytes);
    memcpy(data + len - video_bytes, made->body->data, video_bytes);
    return http_body_new(data, len);
}

/* The segment of the frame that is a recording's thumbnail. WEIR_ENOTFOUND: it has no such one. */
static int find_poster(struct recording *r, struct recording_span *ret_span)
{
    Weir__RecordingDetails *details = NULL;
    struct lifecycle_thumbnail frame;
    int rc = recording_details_get(r, &details);
    if (rc == 0) {
        const bool is_frame = r->broadcast.ended_ms != 0 && details->image == 0;
        rc = is_frame ? recording_thumbnail(r, &frame) : WEIR_ENOTFOUND;
    }
    if (rc != 0) {
        return rc;
    }
    const int64_t msn = (int64_t)frame.msn;
    *ret_span = (struct recording_span){.from.msn = msn, .to.msn = msn + 1};
    return recording_kept(r, *ret_span).msn > 0 ? 0 : WEIR_ENOTFOUND;
}

static int describe_poster(struct waiter *w, struct movie_options *ret)
{
    const struct edge_path *path = &w->path;
    struct recording r;
    *ret = (struct movie_options){
        .channel = path->channel, .broadcast = path->broadcast, .poster = true, .is_large = true};
    int rc = recording_open_listed(w->all->edge->node->views, path->channel, path->broadcast, &r);
    if (rc == 0) {
        rc = find_poster(&r, &ret->span);
    }
    recording_close(&r);
    (void)snprintf(w->name, NAME_BYTES, "poster %s %" PRIx64 " %" PRId64, path->channel,
                   path->broadcast, ret->span.from.msn);
    return rc;
}

/* The name describes the contents, so a cut changes it, and equal clips share it. */
static int describe(struct waiter *w, struct movie_options *ret)
{
    struct recording r;
    if (w->path.target == EDGE_POSTER) {
        return describe_poster(w, ret);
    }
    *ret = (struct movie_options){.channel = w->path.channel,
                                  .broadcast = w->path.broadcast,
                                  .poster = w->path.target == EDGE_CLIP_THUMB,
                                  .converts = true};
    int rc = edge_clip_open(w->all->edge, &w->path, &r, &ret->span);
    if (rc == 0 && !ret->poster) {
        ret->rendition = movie_clip_rendition(w->all->edge->node->views, &r, ret->span);
    }
    w->rendition = ret->rendition;
    (void)snprintf(w->name, NAME_BYTES, "%" PRIx64 " %u %" PRId64 " %" PRId64 " %" PRId64, r.id,
                   ret->rendition, ret->span.from.msn, ret->poster ? 0 : ret->span.to.msn,
                   ret->poster ? 0 : recording_kept(&r, ret->span).msn);
    recording_close(&r);
    return rc;
}

static void on_gone(void *data, struct http_exchange *ex)
{
    struct waiter *w = data;
    (void)ex;
    w->all->n_waiters--;
    w->all->n_for_posters -= w->path.target == EDGE_POSTER;
    list_remove(&w->link);
    free(w);
}

static void answer(struct waiter *waiter, int status, struct http_body *body)
{
    const struct waiter w = *waiter;
    on_gone(waiter, NULL);
    http_on_abort(w.ex, NULL, NULL);
    if (w.path.target == EDGE_POSTER && status != 0 && status != WEIR_ECLOSED) {
        edge_media_thumb(w.all->edge, w.ex, &w.path); /* an uploaded image, or the small frame */
    } else if (status == WEIR_EVERSION) {
        edge_error(w.ex, 409, "%s\n", movie_refusal(status));
    } else if (status != 0) {
        edge_fail(w.ex, status, "clip");
    } else if (w.path.target == EDGE_CLIP_VIDEO) {
        edge_download(w.all->edge, w.ex, &w.path, w.rendition, body);
    } else {
        const struct http_entity entity = {.body = http_body_ref(body),
                                           .content_type = "image/jpeg",
                                           .headers = EDGE_REVOCABLE EDGE_CORS};
        http_respond_entity(w.ex, &entity);
    }
}

static void on_made(void *data, int status, const struct movie_result *made);

/* A free job, unless one makes this already. */
static struct job *job_for(struct edge_movies *all, const struct waiter *w)
{
    struct job *free_job = NULL, *of_posters = &all->jobs[CLIP_WORKERS];
    if (w->path.target == EDGE_POSTER) {
        return of_posters->movie == NULL ? of_posters : NULL;
    }
    for (struct job *j = all->jobs; j < of_posters; j++) {
        if (j->movie != NULL && strcmp(j->name, w->name) == 0) {
            return NULL;
        }
        free_job = j->movie == NULL ? j : free_job;
    }
    return free_job;
}

/* The first waiter of the account that has used the least time; NULL: none can have a job. */
static struct waiter *next_waiter(struct edge_movies *all, uint64_t now_ns)
{
    struct waiter *next = NULL;
    uint64_t least_ns = UINT64_MAX;
    LIST_FOREACH(it, &all->waiters)
    {
        struct waiter *w = list_entry(it, struct waiter, link);
        if (job_for(all, w) == NULL) {
            continue;
        }
        uint64_t used_ns = worker_time_used_ns(&all->times, w->account.name, now_ns);
        if (used_ns < least_ns) {
            least_ns = used_ns;
            next = w;
        }
    }
    return next;
}

static void start_jobs(struct env_defer *defer)
{
    struct edge_movies *all = defer->data;
    const uint64_t now_ns = env_now_ns(all->edge->node->env);
    struct movie_options options;
    for (struct waiter *w; (w = next_waiter(all, now_ns)) != NULL;) {
        struct job *j = job_for(all, w);
        int rc = describe(w, &options);
        options.cb = on_made;
        options.data = j;
        *j = (struct job){.all = all, .account = w->account, .started_ns = now_ns};
        memcpy(j->name, w->name, NAME_BYTES);
        rc = rc == 0 ? movie_start(all->edge->node, &options, &j->movie) : rc;
        if (rc != 0) {
            answer(w, rc, NULL);
            env_defer(all->edge->node->env, defer, start_jobs);
            return;
        }
    }
}

static void on_made(void *data, int status, const struct movie_result *made)
{
    struct job *j = data;
    struct edge_movies *all = j->all;
    struct movie_options options;
    struct list waiters;
    j->movie = NULL;
    worker_time_charge(&all->times, j->account.name, j->started_ns,
                       env_now_ns(all->edge->node->env));
    struct http_body *body = NULL;
    if (j == &all->jobs[CLIP_WORKERS]) {
        body = status == 0 ? http_body_ref(made->body) : NULL;
        keep_poster(all, j->name, body);
    } else if (status == 0 && made->video_bytes == 0) {
        body = http_body_ref(made->body);
        edge_kept_add(&all->kept, j->name, "", body);
    } else if (status == 0 && (body = file_of(made)) != NULL) {
        edge_kept_add(&all->converted, j->name, "", body);
    } else if (status == 0) {
        status = WEIR_ENOMEM;
    }
    list_init(&waiters);
    list_move_all(&waiters, &all->waiters);
    for (struct list *it; (it = list_pop(&waiters)) != NULL;) {
        struct waiter *w = list_entry(it, struct waiter, link);
        list_push_back(&all->waiters, it);
        if (strcmp(w->name, j->name) == 0 && describe(w, &options) == 0 &&
            strcmp(w->name, j->name) == 0) {
            answer(w, status, body); /* no cut came in between */
        }
    }
    http_body_unref(body);
    env_defer(all->edge->node->env, &all->defer, start_jobs);
}

void edge_movie(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct edge_movies *all = e->movies;
    struct movie_options options;
    struct waiter *w = malloc(sizeof(*w));
    if (w == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "clip");
        return;
    }
    *w = (struct waiter){.all = all, .ex = ex, .path = *path};
    list_push_back(&all->waiters, &w->link);
    all->n_waiters++;
    all->n_for_posters += path->target == EDGE_POSTER;
    int rc = describe(w, &options);
    struct http_body *kept = rc == 0 ? find_kept(all, w) : NULL;
    if (rc != 0 || kept != NULL || !may_wait(all, w)) {
        answer(w, rc == 0 && kept == NULL ? WEIR_EBUSY : rc, kept);
        http_body_unref(kept);
        return;
    }
    w->account = channel_owner_of(e->node, path->channel);
    http_on_abort(ex, on_gone, w);
    env_defer(e->node->env, &all->defer, start_jobs);
}

int edge_movies_new(struct edge *e, struct edge_movies **ret_movies)
{
    struct edge_movies *all = *ret_movies = calloc(1, sizeof(*all));
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    all->edge = e;
    all->defer.data = all;
    list_init(&all->waiters);
    worker_time_init(&all->times);
    edge_kept_init(&all->kept);
    edge_kept_init_videos(&all->converted);
    edge_kept_init_posters(&all->posters);
    return 0;
}

void edge_movies_free(struct edge_movies *all)
{
    if (all == NULL) {
        return;
    }
    while (!list_empty(&all->waiters)) {
        answer(list_entry(all->waiters.next, struct waiter, link), WEIR_ECLOSED, NULL);
    }
    for (unsigned i = 0; i < WORKERS; i++) {
        movie_cancel(all->jobs[i].movie);
    }
    lru_clear(&all->converted);
    lru_clear(&all->posters);
    env_defer_cancel(&all->defer);
    lru_clear(&all->kept);
    worker_time_close(&all->times);
    free(all);
}
