/* Exports a recording: a worker makes its MP4 index, which is stored in pieces like media. */
#include <stdlib.h>

#include "base/crc32c.h"
#include "nodes/common/movie.h"
#include "nodes/recordings/recordings_priv.h"

struct exporting {
    struct movie *movie; /* NULL: the index is made */
    struct http_body *index;
    Weir__TaskStep piece;
};

static void store_piece(struct task *t);

static void next_piece(struct task *t)
{
    struct exporting *x = t->state;
    if (t->write_verdict != VERDICT_OK) {
        task_end(t, WEIR_ECLOSED);
    } else if ((size_t)++x->piece.piece * EXPORT_PIECE_BYTES >= x->index->len) {
        task_end(t, 0);
    } else {
        store_piece(t);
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

static void store_piece(struct task *t)
{
    struct exporting *x = t->state;
    char name[LIFECYCLE_OBJECT_MAX + 1];
    size_t from = (size_t)x->piece.piece * EXPORT_PIECE_BYTES, left = x->index->len - from;
    x->piece.size = left < EXPORT_PIECE_BYTES ? (uint32_t)left : EXPORT_PIECE_BYTES;
    x->piece.crc32c = crc32c(0, x->index->data + from, x->piece.size);
    recording_index_name(t->id, t->epoch, x->piece.piece, name);
    struct http_body *body = http_body_copy(x->index->data + from, x->piece.size);
    int rc = body == NULL
                 ? WEIR_ENOMEM
                 : store_replicate(t->node->store_cluster, name, 0, body, on_stored, t, NULL);
    http_body_unref(body);
    if (rc != 0) {
        task_end(t, rc);
    }
}

static void on_index(void *data, int status, struct http_body *body)
{
    struct task *t = data;
    struct exporting *x = t->state;
    x->movie = NULL;
    if (status != 0) {
        task_end(t, status);
    } else {
        x->index = http_body_ref(body);
        store_piece(t);
    }
}

static void export_start(struct task *t)
{
    struct exporting *x = t->state;
    struct recording r;
    struct movie_options options = {
        .channel = t->channel, .broadcast = t->id, .cb = on_index, .data = t};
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
    if (x->movie != NULL) {
        task_end(t, WEIR_ECLOSED);
    }
}

static void export_cleanup(struct task *t)
{
    struct exporting *x = t->state;
    movie_cancel(x->movie);
    http_body_unref(x->index);
    t->refusal = movie_refusal(t->status);
    recordings_log_task(t, "recording_export");
}

static unsigned export_percent(const struct task *t)
{
    const struct exporting *x = t->state;
    return x->movie != NULL ? movie_percent(x->movie) : 99;
}

const struct task_work export_work = {.kind = TASK_EXPORT,
                                      .running_max = 1,
                                      .state_size = sizeof(struct exporting),
                                      .start = export_start,
                                      .abort = export_abort,
                                      .cleanup = export_cleanup,
                                      .percent = export_percent};
