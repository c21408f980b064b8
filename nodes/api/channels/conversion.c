#include "nodes/api/channels/conversion.h"

#include <signal.h>

#include "nodes/api/recordings/budget.h"

#define AT_ONCE_MAX  2
#define TIMEOUT_US   90000000 /* even for a child that makes progress */
#define EXIT_TOO_BIG 2
#define PIECE_BYTES  (256u << 10)

/* What the pipe does not accept is copied. For a whole picture, that would hold the loop. */
static void send_more(void *data)
{
    struct conversion *c = data;
    size_t len = 0;
    const uint8_t *body = c->req->ex != NULL ? http_request_body(c->req->ex, &len) : NULL;
    while (c->n_sent < len && child_is_drained(&c->child)) {
        size_t n = len - c->n_sent < PIECE_BYTES ? len - c->n_sent : PIECE_BYTES;
        child_send(&c->child, body + c->n_sent, n);
        c->n_sent += n;
    }
}

static void on_ended(void *data)
{
    const struct conversion *c = data;
    api_wake(c->req);
}

static void release(void *data)
{
    struct conversion *c = data;
    c->req->api->n_pictures--;
    child_close(&c->child);
}

static void read_result(struct api_request *req)
{
    struct conversion *c = req->state;
    const struct child_end *end = &c->child.end;
    const struct bytes *out = &c->child.output;
    if (end->error == 0 || end->error == WEIR_ETIMEOUT) {
        api_error(req, 400, c->code, "this %s takes too long to read", c->noun);
    } else if (end->signal == SIGKILL || end->error == WEIR_ENOMEM) {
        api_error(req, 503, "unavailable", "reading this %s was interrupted; try again", c->noun);
    } else if (end->status == EXIT_TOO_BIG) {
        api_error(req, 400, c->code, "%s", c->kind->too_big);
    } else if (end->error != WEIR_ECLOSED || end->status != 0 || end->signal != 0 ||
               out->len <= 4 || load_le32(out->data) != out->len - 4) {
        api_error(req, 400, c->code, "%s", c->kind->unreadable);
    } else {
        c->result = (ProtobufCBinaryData){out->len - 4, out->data + 4};
    }
}

void conversion_start_of(struct api_request *req, const struct conversion_kind *kind,
                         const char *argument, const char *code, const char *noun)
{
    size_t n = 0;
    uint8_t size[4];
    const uint8_t *data = req->ex != NULL ? http_request_body(req->ex, &n) : NULL;
    struct conversion *c = api_state(req, sizeof(*c));
    if (data == NULL || n == 0) {
        api_error(req, 400, code, "the body must be a %s", noun);
    }
    if (!api_check(req, req->api->n_pictures < AT_ONCE_MAX ? 0 : WEIR_EBUSY, code)) {
        return;
    }
    *c = (struct conversion){.req = req, .kind = kind, .code = code, .noun = noun};
    req->api->n_pictures++;
    if (api_own(req, c, release) == NULL) {
        return;
    }
    const struct child_options options = {
        kind->child,          argument,         .output_max = kind->result_max + 4, .data = c,
        .drained = send_more, .ended = on_ended};
    store_le32(size, (uint32_t)n);
    if (api_check(req, child_start(&c->child, req->node->env, &options), code)) {
        c->child.is_awaited = true;
        child_send(&c->child, size, sizeof(size));
        send_more(c);
    }
    API_STEPS(req, read_result);
    api_sleep(req, TIMEOUT_US);
}

static void charge_picture(struct api_request *req)
{
    const struct conversion *c = req->state;
    budget_charge_log(req, c->result.len);
}

void conversion_start(struct api_request *req, const struct conversion_kind *kind)
{
    API_STEPS(req, charge_picture);
    conversion_start_of(req, kind, NULL, "picture", "picture");
}
