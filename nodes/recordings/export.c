/* Exports a recording: a worker makes its MP4 index, which is stored in pieces like media. */
#include <stdlib.h>

#include "base/crc32c.h"
#include "nodes/common/movie.h"
#include "nodes/recordings/recordings_priv.h"

struct exporting {
    struct task *task;
    struct movie *movie; /* NULL: the index is made */
    struct http_body *index;
    Weir__TaskStep piece;
    struct view_submit submit;
    bool aborted;
};

static void end(struct exporting *x, int status)
{
    struct task *t = x->task;
    movie_cancel(x->movie);
    http_body_unref(x->index);
    free(x);
    task_end(t, status);
}

static void store_piece(struct exporting *x);

static void on_recorded(struct view_submit *submit, int status, enum verdict verdict)
{
    struct exporting *x = submit->data;
    status = status == 0 && (verdict != VERDICT_OK || x->aborted) ? WEIR_ECLOSED : status;
    if (status != 0 || (size_t)++x->piece.piece * EXPORT_PIECE_BYTES >= x->index->len) {
        end(x, status);
    } else {
        store_piece(x);
    }
}

static void on_stored(void *data, int status, const char *const *nodes, unsigned n)
{
    struct exporting *x = data;
    x->piece.nodes = (char **)(uintptr_t)nodes;
    x->piece.n_nodes = n;
    status = status != 0  ? status
             : x->aborted ? WEIR_ECLOSED
                          : task_submit(x->task, &x->piece, &x->submit, on_recorded);
    if (status != 0) {
        end(x, status);
    }
}

static void store_piece(struct exporting *x)
{
    const struct task *t = x->task;
    char name[LIFECYCLE_OBJECT_MAX + 1];
    size_t from = (size_t)x->piece.piece * EXPORT_PIECE_BYTES, left = x->index->len - from;
    x->piece.step = TASK_PROGRESS;
    x->piece.size = left < EXPORT_PIECE_BYTES ? (uint32_t)left : EXPORT_PIECE_BYTES;
    x->piece.crc32c = crc32c(0, x->index->data + from, x->piece.size);
    recording_index_name(t->broadcast, t->epoch, x->piece.piece, name);
    struct http_body *body = http_body_copy(x->index->data + from, x->piece.size);
    int rc = body == NULL ? WEIR_ENOMEM
                          : store_replicate(t->recordings->node->store_cluster, name, 0, body,
                                            on_stored, x, NULL);
    http_body_unref(body);
    if (rc != 0) {
        end(x, rc);
    }
}

static void on_index(void *data, int status, struct http_body *body)
{
    struct exporting *x = data;
    x->movie = NULL;
    if (status != 0) {
        end(x, status);
    } else {
        x->index = http_body_ref(body);
        store_piece(x);
    }
}

static int export_start(struct task *t)
{
    struct recording r;
    struct exporting *x = malloc(sizeof(*x));
    if (x == NULL) {
        return WEIR_ENOMEM;
    }
    *x = (struct exporting){.task = t, .piece = WEIR__TASK_STEP__INIT, .submit.data = x};
    struct movie_options options = {
        .channel = t->channel, .broadcast = t->broadcast, .cb = on_index, .data = x};
    int rc = recording_open_listed(t->recordings->node->views, t->channel, t->broadcast, &r);
    rc = rc == 0 ? recording_whole(&r, &options.span) : rc;
    recording_close(&r);
    rc = rc == 0 ? movie_start(t->recordings->node, &options, &x->movie) : rc;
    if (rc != 0) {
        free(x);
        return rc;
    }
    t->state = x;
    return 0;
}

static void export_abort(struct task *t)
{
    struct exporting *x = t->state;
    x->aborted = true;
    if (x->movie != NULL) {
        end(x, WEIR_ECLOSED);
    }
}

static unsigned export_percent(const struct task *t)
{
    const struct exporting *x = t->state;
    return x->movie != NULL ? movie_percent(x->movie) : 99;
}

const struct task_work export_work = {TASK_EXPORT, export_start, export_abort, export_percent};
