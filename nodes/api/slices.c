#include "nodes/api/slices.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/runtime/json/dump.h"
#include "nodes/runtime/json/out.h"

#define DEPTH_MAX   4 /* deeper values are written at once */
#define BYTES_MAX   (256U << 20)
#define PIECE_BYTES (32U << 10) /* are compressed in one go */

bool api_yield(struct api_request *req)
{
    if (!api_is_awaited(req)) {
        return api_check(req, WEIR_ECLOSED, "request");
    }
    api_charge(req, MAX(req->resumed_ns, req->charged_ns));
    return req->charged_ns - req->resumed_ns < SCHEDULER_TURN_NS || api_sleep(req, 0);
}

/* --- Large answers --- */

struct level {
    json_t *container;
    void *member; /* the next one of an object */
    size_t n_written;
};

struct writer {
    struct bytes out;
    struct level levels[DEPTH_MAX];
    unsigned depth;
};

static void put_whole(struct writer *w, const json_t *value)
{
    char *text = json_dump_printable(value);
    if (text == NULL) {
        w->out.error = WEIR_ENOMEM;
        return;
    }
    bytes_put(&w->out, text, strlen(text));
    free(text);
}

static void begin_value(struct writer *w, json_t *value)
{
    if (w->depth == DEPTH_MAX || (!json_is_object(value) && !json_is_array(value))) {
        put_whole(w, value);
        return;
    }
    bytes_put_u8(&w->out, json_is_object(value) ? '{' : '[');
    w->levels[w->depth++] = (struct level){.container = value, .member = json_object_iter(value)};
}

/* False: that was the end. */
static bool write_next(struct writer *w)
{
    struct level *l = &w->levels[w->depth - 1];
    const json_t *element = json_array_get(l->container, l->n_written);
    void *member = l->member;
    if (element == NULL && member == NULL) {
        bytes_put_u8(&w->out, json_is_object(l->container) ? '}' : ']');
        return --w->depth > 0;
    }
    if (l->n_written++ > 0) {
        bytes_put_u8(&w->out, ',');
    }
    if (element != NULL) {
        put_whole(w, element);
        (void)json_array_set_new(l->container, l->n_written - 1, json_null()); /* frees it */
        return true;
    }
    l->member = json_object_iter_next(l->container, member);
    json_put_string(&w->out, json_object_iter_key(member));
    bytes_put_u8(&w->out, ':');
    begin_value(w, json_object_iter_value(member));
    return true;
}

/* Takes over `object`. NULL: the request was answered. */
static struct http_body *write_large(struct api_request *req, json_t *object)
{
    if (!api_check(req, api_own_json(req, object) != NULL ? 0 : WEIR_ENOMEM, "answer")) {
        return NULL;
    }
    struct writer w = {0};
    bytes_init(&w.out, BYTES_MAX);
    begin_value(&w, object);
    bool has_more = true;
    while (has_more && !req->answered) {
        has_more = write_next(&w);
        api_yield(req);
    }
    if (!api_check(req, bytes_error(&w.out), "answer")) {
        bytes_close(&w.out);
        return NULL;
    }
    struct http_body *body = http_body_new(w.out.data, w.out.len); /* owns the memory */
    (void)api_check(req, body != NULL ? 0 : WEIR_ENOMEM, "answer");
    return body;
}

void api_reply_large(struct api_request *req, json_t *object, const char *headers)
{
    struct http_body *body = write_large(req, object);
    if (body != NULL) {
        api_reply_body(req, body, headers);
    }
}

/* Out of memory, the body stays uncompressed. */
static void compress_in_slices(struct api_request *req, struct http_body *body)
{
    const unsigned n_pieces = (unsigned)howmany(body->len, PIECE_BYTES);
    struct http_gzip_piece *pieces = calloc(n_pieces, sizeof(*pieces));
    unsigned n = 0;
    while (pieces != NULL && n < n_pieces && api_yield(req)) {
        const size_t at = (size_t)n * PIECE_BYTES;
        if (http_gzip_piece(body->data + at, MIN(PIECE_BYTES, body->len - at), &pieces[n]) != 0) {
            break;
        }
        n++;
    }
    if (n == n_pieces) {
        http_body_set_gzip(body, http_gzip_join(pieces, n));
    }
    for (unsigned i = 0; i < n; i++) {
        free(pieces[i].data);
    }
    free(pieces);
}

void api_reply_document(struct api_request *req, json_t *object)
{
    struct http_body *body = write_large(req, object);
    if (body == NULL) {
        return;
    }
    compress_in_slices(req, body);
    struct http_exchange *ex = api_take_exchange(req);
    if (ex == NULL) {
        http_body_unref(body);
        return;
    }
    const struct http_entity entity = {.body = body,
                                       .content_type = "application/json",
                                       .headers = "Cache-Control: no-cache\r\n" HTTP_OPEN,
                                       .compress = true};
    http_respond_entity(ex, &entity);
}
