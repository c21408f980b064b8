#include "nodes/api/pictures/conversion.h"

#include "nodes/api/budget/budget.h"
#include "nodes/api/limits.h"

#define AT_ONCE_MAX  2
#define TIMEOUT_US   90000000 /* even for a child that makes progress */
#define EXIT_INVALID 1
#define EXIT_TOO_BIG 2
#define SECOND_US    UINT64_C(1000000)
#define RETRY_AFTER  "Retry-After: 2\r\n"
#define PIECE_BYTES  (256u << 10)

struct conversion {
    struct api_request *req;
    const struct conversion_kind *kind;
    const char *code, *noun;
    struct child child;
    size_t n_sent; /* of the body */
};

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

/* Only CPU time is the file's fault. The deadline also counts some of the wait for a CPU. */
static bool has_used_its_time(const struct child *child)
{
    bool is_late = child->end.error == 0 || child->end.error == WEIR_ETIMEOUT;
    return is_late && child->cpu_us + SECOND_US >= child->deadline_s * SECOND_US;
}

/* It lacked CPU time, memory or another resource, or was ended from outside. */
static bool was_interrupted(const struct child *child)
{
    const struct child_end *end = &child->end;
    if (end->error != WEIR_ECLOSED) {
        return end->error != WEIR_ETOOBIG;
    }
    if (end->signal != 0) {
        return child_was_killed(child);
    }
    return end->status != 0 && end->status != EXIT_INVALID && end->status != EXIT_TOO_BIG;
}

static void refuse_for_overload(struct api_request *req, const char *code, const char *noun)
{
    req->headers = RETRY_AFTER;
    api_error(req, 503, code, "the server can't read this %s now; try again", noun);
}

static bool read_result(struct api_request *req, const struct conversion *c,
                        ProtobufCBinaryData *ret_result)
{
    const struct child_end *end = &c->child.end;
    const struct bytes *out = &c->child.output;
    if (has_used_its_time(&c->child)) {
        api_error(req, 400, c->code, "this %s takes too long to read", c->noun);
    } else if (was_interrupted(&c->child)) {
        refuse_for_overload(req, "unavailable", c->noun);
    } else if (end->status == EXIT_TOO_BIG) {
        api_error(req, 400, c->code, "%s", c->kind->too_big);
    } else if (end->error != WEIR_ECLOSED || end->status != 0 || end->signal != 0 ||
               out->len <= 4 || load_le32(out->data) != out->len - 4) {
        api_error(req, 400, c->code, "%s", c->kind->unreadable);
    } else {
        *ret_result = (ProtobufCBinaryData){out->len - 4, out->data + 4};
    }
    return !req->answered;
}

/* At their high rate, imports could keep all places taken. So they leave the last one. */
static bool has_place(const struct api_request *req)
{
    return req->api->n_pictures < (api_is_import_step(req) ? AT_ONCE_MAX - 1U : AT_ONCE_MAX);
}

bool conversion_run_of(struct api_request *req, const struct conversion_kind *kind,
                       const char *argument, const char *code, const char *noun,
                       ProtobufCBinaryData *ret_result)
{
    size_t n = 0;
    uint8_t size[4];
    const uint8_t *data = req->ex != NULL ? http_request_body(req->ex, &n) : NULL;
    struct conversion *c = api_alloc(req, sizeof(*c));
    if (data == NULL || n == 0) {
        api_error(req, 400, code, "the body must be a %s", noun);
    } else if (!has_place(req)) {
        refuse_for_overload(req, "busy", noun);
    }
    if (c == NULL || req->answered) {
        return false;
    }
    *c = (struct conversion){.req = req, .kind = kind, .code = code, .noun = noun};
    req->api->n_pictures++;
    if (api_own(req, c, release) == NULL) {
        return false;
    }
    const struct child_options options = {
        kind->child,          argument,         .output_max = kind->result_max + 4, .data = c,
        .drained = send_more, .ended = on_ended};
    store_le32(size, (uint32_t)n);
    if (child_start(&c->child, req->node->env, &options) != 0) {
        refuse_for_overload(req, "unavailable", noun);
        return false;
    }
    c->child.is_awaited = true;
    child_send(&c->child, size, sizeof(size));
    send_more(c);
    return api_sleep(req, TIMEOUT_US) && read_result(req, c, ret_result);
}

bool conversion_run(struct api_request *req, const struct conversion_kind *kind,
                    ProtobufCBinaryData *ret_result)
{
    return conversion_run_of(req, kind, NULL, "picture", "picture", ret_result) &&
           budget_charge_log(req, ret_result->len);
}
