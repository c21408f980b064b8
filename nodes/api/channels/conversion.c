#include "nodes/api/channels/conversion.h"

#define AT_ONCE_MAX 2
#define TIMEOUT_US                                                                                 \
    5000000 /* the process ends itself within its limits; this is for one that hangs */
#define EXIT_TOO_BIG 2
#define PIECE_BYTES  (256u << 10)

static void on_read(void *data, const uint8_t *bytes, size_t n)
{
    struct conversion *c = data;
    bytes_put(&c->out, bytes, n);
}

/* What the pipe does not accept is copied. For a whole picture, that would hold the loop. */
static void send_more(void *data)
{
    struct conversion *c = data;
    size_t len = 0;
    const uint8_t *body = c->req->ex != NULL ? http_request_body(c->req->ex, &len) : NULL;
    while (c->n_sent < len && process_queued_bytes(c->process) == 0) {
        size_t n = len - c->n_sent < PIECE_BYTES ? len - c->n_sent : PIECE_BYTES;
        if (!api_check(c->req, process_write(c->process, body + c->n_sent, n), c->code)) {
            api_wake(c->req);
            return;
        }
        c->n_sent += n;
    }
}

static void on_exited(void *data, int status, int signal)
{
    struct conversion *c = data;
    c->exited = true;
    c->status = signal == 0 ? status : -1;
    api_wake(c->req);
}

static void release(void *data)
{
    struct conversion *c = data;
    c->req->api->n_pictures--;
    process_free(c->process);
    bytes_close(&c->out);
}

static void read_result(struct api_request *req)
{
    struct conversion *c = req->state;
    size_t len = c->out.len;
    if (!c->exited) {
        api_error(req, 400, c->code, "this %s takes too long to read", c->noun);
    } else if (c->status == EXIT_TOO_BIG) {
        api_error(req, 400, c->code, "%s", c->kind->too_big);
    } else if (c->status != 0 || len <= 4 || load_le32(c->out.data) != len - 4 ||
               len > c->kind->result_max + 4) {
        api_error(req, 400, c->code, "%s", c->kind->unreadable);
    } else {
        c->result = (ProtobufCBinaryData){len - 4, c->out.data + 4};
    }
}

void conversion_start_of(struct api_request *req, const struct conversion_kind *kind,
                         const char *code, const char *noun)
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
    bytes_init(&c->out, 2 * kind->result_max);
    req->api->n_pictures++;
    if (api_own(req, c, release) == NULL) {
        return;
    }
    const struct process_events events = {
        .data = c, .read = on_read, .drained = send_more, .exited = on_exited};
    store_le32(size, (uint32_t)n);
    int rc = process_spawn(req->node->env, kind->verb, &events, &c->process, NULL);
    rc = rc == 0 ? process_write(c->process, size, sizeof(size)) : rc;
    if (api_check(req, rc, code)) {
        send_more(c);
    }
    API_STEPS(req, read_result);
    api_sleep(req, TIMEOUT_US);
}

void conversion_start(struct api_request *req, const struct conversion_kind *kind)
{
    conversion_start_of(req, kind, "picture", "picture");
}
