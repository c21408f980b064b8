/* Exports a recording: a worker makes its MP4 index, which is stored in pieces like media. Video
 * that has to be converted is stored in front of it. */
#include <stdlib.h>

#include "base/crc32c.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/services/video/movie.h"

/* An export that gives way must start again, and a paused one would keep its worker's memory. So
 * four run to their end, and accounts take turns in the fifth place. */
#define AT_ONCE 5
#define TURN_MS 30000

struct exporting {
    struct movie *movie; /* NULL: the last piece is made */
    bool storing;
    Weir__TaskStep piece;
};

static void next_piece(struct task *t)
{
    struct exporting *x = t->state;
    x->storing = false;
    x->piece.piece++;
    if (t->write_verdict != VERDICT_OK) {
        task_end(t, WEIR_ECLOSED);
    } else if (x->movie == NULL) {
        task_end(t, 0);
    } else {
        movie_resume(x->movie);
    }
}

static void on_stored(void *data, int status, const char *const *nodes, unsigned n)
{
    struct task *t = data;
    struct exporting *x = t->state;
    if (status != 0) {
        task_end(t, status);
        return;
    }
    x->piece.nodes = (char **)(uintptr_t)nodes;
    x->piece.n_nodes = n;
    task_fill_step(t, TASK_PROGRESS, &x->piece);
    task_write(t, VIEW_LIFECYCLE, t->channel, &x->piece.base, next_piece);
}

static int store_piece(struct task *t, const struct movie_result *made)
{
    struct exporting *x = t->state;
    char name[LIFECYCLE_OBJECT_MAX + 1];
    x->storing = true;
    x->piece.size = (uint32_t)made->body->len;
    x->piece.crc32c = crc32c(0, made->body->data, made->body->len);
    x->piece.video_bytes = (int64_t)made->video_bytes;
    recording_index_name(t->id, t->epoch, x->piece.piece, name);
    return store_replicate(t->node->store_cluster, t->channel, name, 0, made->body, on_stored, t,
                           NULL);
}

static void on_made(void *data, int status, const struct movie_result *made)
{
    struct task *t = data;
    struct exporting *x = t->state;
    if (!made->more) {
        x->movie = NULL;
    }
    int rc = status == 0 ? store_piece(t, made) : status;
    if (rc != 0) {
        task_end(t, rc);
    }
}

static void export_start(struct task *t)
{
    struct exporting *x = t->state;
    struct recording r;
    struct movie_options options = {
        .channel = t->channel,
        .broadcast = t->id,
        .converts = views_support(t->node->views, VIEW_LIFECYCLE, t->channel, VIEW_RULES_9),
        .piece_bytes = EXPORT_PIECE_BYTES,
        .cb = on_made,
        .data = t};
    weir__task_step__init(&x->piece);
    int rc = recording_open_listed(t->node->views, t->channel, t->id, &r);
    rc = rc == 0 ? recording_whole(&r, &options.span) : rc;
    recording_close(&r);
    rc = rc == 0 ? movie_start(t->node, &options, &x->movie) : rc;
    if (rc != 0) {
        task_end(t, rc);
    }
}

/* A piece that is being stored ends the task itself. */
static void export_abort(struct task *t)
{
    const struct exporting *x = t->state;
    if (!x->storing) {
        task_end(t, WEIR_ECLOSED);
    }
}

static void export_cleanup(struct task *t)
{
    struct exporting *x = t->state;
    movie_cancel(x->movie);
    t->refusal = movie_refusal(t->status);
    recordings_log_task(t, "recording_export");
}

static unsigned export_percent(const struct task *t)
{
    const struct exporting *x = t->state;
    return x->movie != NULL ? movie_percent(x->movie) : 99;
}

const struct task_work export_work = {.kind = TASK_EXPORT,
                                      .order = TASK_BY_TIME,
                                      .running_max = AT_ONCE,
                                      .last_place_turn_ms = TURN_MS,
                                      .state_size = sizeof(struct exporting),
                                      .start = export_start,
                                      .abort = export_abort,
                                      .cleanup = export_cleanup,
                                      .percent = export_percent};
