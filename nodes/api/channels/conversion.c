#include "nodes/api/channels/conversion.h"

#include <stdlib.h>

#include "base/process.h"

#define AT_ONCE_MAX 2
#define PATIENCE_US 5000000

struct conversion {
    struct api *api;
    struct api_request *req;
    struct process *process;
    struct env_timer timer;
    struct bytes out;
    const struct conversion_kind *kind;
};

static void on_read(void *data, const uint8_t *bytes, size_t n)
{
    struct conversion *c = data;
    bytes_put(&c->out, bytes, n);
}

static void on_drained(void *data)
{
    (void)data;
}

static void conversion_end(struct conversion *c)
{
    c->api->n_pictures--;
    process_free(c->process);
    env_timer_close(&c->timer);
    bytes_close(&c->out);
    free(c);
}

static void on_exited(void *data, int status, int signal)
{
    struct conversion *c = data;
    struct api_request *req = c->req;
    bool good = status == 0 && signal == 0 && c->out.len > 4 &&
                load_le32(c->out.data) == c->out.len - 4 && c->out.len <= c->kind->result_max + 4;
    if (good) {
        c->kind->done(req, c->out.data + 4, c->out.len - 4);
    } else {
        api_error(req->ex, 400, "picture", "%s",
                  status == 2 && signal == 0 ? c->kind->too_big : c->kind->unreadable);
        api_request_free(req);
    }
    conversion_end(c);
}

/* The process ends itself within its limits; this is for one that hangs. */
static void on_late(struct env_timer *timer)
{
    struct conversion *c = timer->data;
    struct api_request *req = c->req;
    api_error(req->ex, 400, "picture", "this picture takes too long to read");
    conversion_end(c);
    api_request_free(req);
}

struct api_request *conversion_start(const struct api_call *call,
                                     const struct conversion_kind *kind)
{
    struct api *api = call->api;
    size_t n = 0;
    struct error err = {0};
    uint8_t size[4];
    const uint8_t *data = http_request_body(call->ex, &n);
    struct api_request *req = NULL;
    if (n == 0) {
        api_error(call->ex, 400, "picture", "the body must be a picture");
        return NULL;
    }
    struct conversion *c = api->n_pictures < AT_ONCE_MAX ? calloc(1, sizeof(*c)) : NULL;
    if (c == NULL || env_timer_init(api->node->env, &c->timer) != 0) {
        free(c);
        api_failed(call->ex, WEIR_EBUSY, "picture");
        return NULL;
    }
    const struct process_events events = {
        .data = c, .read = on_read, .drained = on_drained, .exited = on_exited};
    bytes_init(&c->out, 2 * kind->result_max);
    c->kind = kind;
    c->timer.data = c;
    store_le32(size, (uint32_t)n);
    int rc = process_spawn(api->node->env, kind->verb, &events, &c->process, &err);
    rc = rc == 0 ? process_write(c->process, size, sizeof(size)) : rc;
    rc = rc == 0 ? process_write(c->process, data, n) : rc;
    req = rc == 0 ? api_request_new(api, call->ex) : NULL;
    if (req == NULL) {
        if (rc != 0) {
            api_failed(call->ex, rc, "picture");
        }
        process_free(c->process);
        env_timer_close(&c->timer);
        free(c);
        return NULL;
    }
    api_request_watch(req);
    c->api = api;
    c->req = req;
    api->n_pictures++;
    env_timer_start(&c->timer, PATIENCE_US, on_late);
    return req;
}

void conversion_serve(struct http_exchange *ex, int rc, const char *type,
                      const ProtobufCBinaryData *picture)
{
    struct http_body *body = rc == 0 ? http_body_copy(picture->data, picture->len) : NULL;
    if (body == NULL) {
        api_failed(ex, rc != 0 ? rc : WEIR_ENOMEM, "picture");
        return;
    }
    const struct http_entity entity = {
        .body = body,
        .content_type = type,
        .headers = "Cache-Control: max-age=300\r\nX-Content-Type-Options: nosniff\r\n" HTTP_OPEN};
    http_respond_entity(ex, &entity);
}
