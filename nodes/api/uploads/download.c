/* The request sleeps during the download, so the end of the role also ends the download. */
#include "nodes/api/uploads/download.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "nodes/services/video/reading.h"
#include "views/upload/metadata.h"

#define PER_NODE_MAX    64
#define PER_USER_MAX    4
#define DURATION_US_MAX (UINT64_C(24) * 3600 * 1000000)
#define HEADERS_SIZE    ((3 * LIFECYCLE_TITLE_MAX) + 256)

struct download {
    struct api_request *req;  /* NULL: it has ended, and only a read is left */
    struct http_exchange *ex; /* NULL: the response has ended */
    size_t skipped;           /* of the piece that is being read */
    bool is_reading;
};

static void on_done(void *data)
{
    struct download *d = data;
    d->ex = NULL;
    api_wake(d->req);
}

static void release(void *data)
{
    struct download *d = data;
    if (d->ex != NULL) {
        http_flow_break(d->ex);
    }
    d->req = NULL;
    if (!d->is_reading) {
        free(d);
    }
}

static void on_read(void *data, int status, struct http_body *body)
{
    struct download *d = data;
    d->is_reading = false;
    if (d->req == NULL) {
        free(d);
    } else if (d->ex != NULL && status == 0 && d->skipped < body->len) {
        http_flow_write(d->ex, body, d->skipped);
    } else if (d->ex != NULL) {
        http_flow_break(d->ex);
    }
}

static void on_more(void *data, uint64_t position)
{
    struct download *d = data;
    const struct api_request *req = d->req;
    const struct reader reader = {
        .node = req->node, .once = true, .cb = on_read, .data = d, .channel = req->name};
    struct upload_piece piece;
    if (upload_piece_at(req->views, req->name, node_id_parse(req->id), position, &piece) != 0 ||
        reading_object(&reader, &piece.object) != 0) {
        http_flow_break(d->ex);
        return;
    }
    d->skipped = (size_t)(position - piece.offset);
    d->is_reading = true;
}

/* Each download takes one of the API's places for a long time. */
static bool has_place(const struct api_request *req)
{
    unsigned n_all = 0, n_own = 0;
    LIST_FOREACH(it, &req->api->waiting)
    {
        const struct api_request *other = list_entry(it, struct api_request, link);
        if (other->endpoint == req->endpoint && other->answered) {
            n_all++;
            n_own += strcmp(other->who.user, req->who.user) == 0;
        }
    }
    return n_all < PER_NODE_MAX && n_own < PER_USER_MAX;
}

/* The bytes and the name are a user's, so a browser must only save them. */
static void put_headers(struct strbuf *out, const struct api_request *req, const struct upload *u)
{
    struct upload_metadata metadata;
    const bool has_name =
        upload_metadata_parse(u->metadata, &metadata) && metadata.filename[0] != '\0';
    strbuf_put(out, "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n"
                    "Content-Disposition: attachment; filename*=UTF-8''");
    url_encode(out, has_name ? metadata.filename : req->id, "");
    strbuf_put(out, "\r\n");
}

void upload_download(struct api_request *req, const struct upload *u)
{
    char text[HEADERS_SIZE];
    struct strbuf headers = strbuf_over(text, sizeof(text));
    const struct http_entity entity = {
        .content_type = "application/octet-stream", .headers = text, .tag = u->id};
    if (!api_check(req, has_place(req) ? 0 : WEIR_EBUSY, "download")) {
        return;
    }
    struct download *d = api_own(req, calloc(1, sizeof(*d)), release);
    if (d == NULL) {
        (void)api_check(req, WEIR_ENOMEM, "download");
        return;
    }
    put_headers(&headers, req, u);
    api_start_sleep(req, DURATION_US_MAX);
    d->req = req;
    d->ex = api_take_exchange(req);
    const struct http_flow_events events = {d, on_more, on_done};
    if (d->ex == NULL || !http_respond_flow(d->ex, &entity, u->length, &events)) {
        on_done(d);
    }
    api_await(req, "download");
}
