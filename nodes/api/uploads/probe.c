#include "nodes/api/uploads/probe.h"

#include "media/input/file/wire.h"
#include "nodes/runtime/children/child.h"
#include "nodes/services/video/reading.h"

#define ENOUGH_BYTES (1U << 20) /* a shorter first piece may not show the format */
#define PIECES_MAX   256
#define AT_ONCE_MAX  4
#define TIMEOUT_US   8000000

struct probe {
    struct api_request *req;
    uint64_t id, length;
    struct bytes head;
    bool is_unreadable;
    struct child child;
    bool is_refused;
    struct file_refusal refusal;
};

static unsigned n_running;

static void release(void *data)
{
    struct probe *p = data;
    child_close(&p->child);
    bytes_close(&p->head);
    n_running--;
}

static bool submit_refusal(struct api_request *req, struct probe *p)
{
    Weir__UploadEnd m = WEIR__UPLOAD_END__INIT;
    m.id = p->id;
    m.how = UPLOAD_UNSUPPORTED;
    m.reason = p->refusal.reason;
    m.message = p->refusal.message;
    return api_submit(req, "upload", VIEW_LIFECYCLE, req->name, &m.base, ACCEPT(ORDER));
}

static void on_output(void *data)
{
    struct probe *p = data;
    struct wire_frame f;
    if (child_next_frame(&p->child, &f)) {
        p->is_refused = f.type == FILE_REFUSAL && file_get_refusal(&f, &p->refusal) == 0;
        child_stop(&p->child);
        api_wake(p->req);
    }
}

static void on_ended(void *data)
{
    const struct probe *p = data;
    api_wake(p->req);
}

/* Sets is_refused. */
static bool ask_child(struct api_request *req, struct probe *p)
{
    const struct child_options options = {CHILD_CONVERT, .argument = FILE_PROBE_ARGUMENT, .data = p,
                                          .output = on_output, .ended = on_ended};
    struct bytes frame;
    bytes_init(&frame, WIRE_HEADER_SIZE + WIRE_PAYLOAD_MAX);
    file_put_range(&frame, FILE_PROBE, &(struct file_range){p->length, p->head.data, p->head.len});
    if (bytes_error(&frame) == 0 && child_start(&p->child, req->node->env, &options) == 0) {
        api_start_sleep(req, TIMEOUT_US);
        child_send(&p->child, frame.data, frame.len);
    }
    bytes_close(&frame);
    api_await(req, "child");
    child_stop(&p->child);
    return !req->answered;
}

static void on_piece(void *data, int status, struct http_body *body)
{
    struct probe *p = data;
    if (status == 0) {
        bytes_put(&p->head, body->data, body->len);
    }
    p->is_unreadable = status != 0 || bytes_error(&p->head) != 0;
    api_resume(p->req);
}

/* False: a piece is unreadable, or the request is answered. */
static bool read_head(struct api_request *req, struct probe *p)
{
    const struct reader reader = {
        .node = req->node, .once = true, .cb = on_piece, .data = p, .channel = req->name};
    struct upload_piece piece;
    while (p->head.len < ENOUGH_BYTES &&
           upload_piece_at(req->views, req->name, p->id, p->head.len, &piece) == 0) {
        if (api_wait(req)) {
            int rc = reading_object(&reader, &piece.object);
            if (rc != 0) {
                on_piece(p, rc, NULL);
            }
        }
        if (!api_await(req, "store") || p->is_unreadable) {
            return false;
        }
    }
    return true;
}

bool upload_probe_if_due(struct api_request *req, const Weir__UploadPiece *piece)
{
    struct upload u;
    const bool is_due = piece->offset == 0 || (piece->offset < ENOUGH_BYTES &&
                                               piece->offset + piece->size >= ENOUGH_BYTES);
    if (!is_due || n_running == AT_ONCE_MAX ||
        !views_support(req->views, VIEW_LIFECYCLE, req->name, UPLOAD_CONTENTS_RULES)) {
        return !req->answered;
    }
    if (upload_get(req->views, req->name, piece->id, &u) != 0 || u.state != UPLOAD_RECEIVING ||
        u.n_pieces > PIECES_MAX) {
        return !req->answered;
    }
    struct probe *p = api_alloc(req, sizeof(*p));
    if (p == NULL) {
        return false;
    }
    p->req = req;
    p->id = u.id;
    p->length = u.length;
    bytes_init(&p->head, ENOUGH_BYTES + UPLOAD_PIECE_MAX);
    n_running++;
    if (api_own(req, p, release) != NULL && read_head(req, p) && ask_child(req, p) &&
        p->is_refused) {
        return submit_refusal(req, p);
    }
    return !req->answered;
}
