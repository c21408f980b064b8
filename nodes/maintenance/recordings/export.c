/* Exports a recording: a worker makes its MP4 index, which is stored in pieces like media. Video
 * that has to be converted is stored in front of it. */
#include <stdlib.h>

#include "base/crc32c.h"
#include "base/fiber/signal.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/services/video/movie.h"
#include "store/await.h"

/* An export that gives way must start again, and a paused one would keep its worker's memory. So
 * four run to their end, and accounts take turns in the fifth place. */
#define AT_ONCE 5
#define TURN_MS 30000

struct exporting {
    struct movie *movie; /* NULL: the last piece is made */
    struct fiber_signal has_made;
    int status;
    struct movie_result made; /* holds a reference to its body */
};

static void on_made(void *data, int status, const struct movie_result *made)
{
    struct exporting *x = data;
    if (!made->more) {
        x->movie = NULL;
    }
    x->status = status;
    if (status == 0) {
        x->made = *made;
        x->made.body = http_body_ref(made->body);
    }
    fiber_signal_raise(&x->has_made);
}

static int start_movie(const struct task *t, struct exporting *x)
{
    struct recording r;
    struct movie_options options = {
        .channel = t->channel,
        .broadcast = t->id,
        .converts = views_support(t->node->views, VIEW_LIFECYCLE, t->channel, VIEW_RULES_9),
        .piece_bytes = EXPORT_PIECE_BYTES,
        .cb = on_made,
        .data = x};
    int rc = recording_open_listed(t->node->views, t->channel, t->id, &r);
    if (rc != 0) {
        return rc;
    }
    rc = recording_whole(&r, &options.span);
    recording_close(&r);
    return rc != 0 ? rc : movie_start(t->node, &options, &x->movie);
}

static int store_piece(struct task *t, uint32_t number, const struct movie_result *made)
{
    Weir__TaskStep piece = WEIR__TASK_STEP__INIT;
    char name[LIFECYCLE_OBJECT_MAX + 1];
    struct store_holders holders;
    recording_index_name(t->id, t->epoch, number, name);
    int rc = store_await_replicate(t->node->store_cluster, t->channel, name, made->body, &holders);
    if (rc != 0) {
        return rc;
    }
    piece.piece = number;
    piece.size = (uint32_t)made->body->len;
    piece.crc32c = crc32c(0, made->body->data, made->body->len);
    piece.video_bytes = (int64_t)made->video_bytes;
    piece.nodes = holders.nodes;
    piece.n_nodes = holders.n;
    task_fill_step(t, TASK_PROGRESS, &piece);
    rc = task_write(t, VIEW_LIFECYCLE, t->channel, &piece.base);
    if (rc != 0) {
        return rc;
    }
    return t->write_verdict == VERDICT_OK ? 0 : WEIR_ECLOSED;
}

static int export_pieces(struct task *t, struct exporting *x)
{
    int rc = start_movie(t, x);
    if (rc != 0) {
        return rc;
    }
    for (uint32_t number = 0;; number++) {
        if (fiber_signal_await(&x->has_made, "MP4 worker") != 0) {
            return WEIR_ECLOSED;
        }
        if (x->status != 0) {
            return x->status;
        }
        rc = store_piece(t, number, &x->made);
        if (rc != 0 || !x->made.more) {
            return rc;
        }
        http_body_unref(x->made.body);
        x->made.body = NULL;
        movie_resume(x->movie);
    }
}

static int run(struct task *t)
{
    struct exporting x = {0};
    t->progress = &x;
    const int rc = export_pieces(t, &x);
    t->progress = NULL;
    movie_cancel(x.movie);
    http_body_unref(x.made.body);
    t->refusal = movie_refusal(rc);
    recordings_log_task(t, "recording_export", rc);
    return rc;
}

static unsigned export_percent(const struct task *t)
{
    const struct exporting *x = t->progress;
    return x->movie != NULL ? movie_percent(x->movie) : 99;
}

const struct task_work export_work = {.kind = TASK_EXPORT,
                                      .order = TASK_BY_TIME,
                                      .running_max = AT_ONCE,
                                      .last_place_turn_ms = TURN_MS,
                                      .run = run,
                                      .percent = export_percent};
