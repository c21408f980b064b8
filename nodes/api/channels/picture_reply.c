#include "nodes/api/channels/picture_reply.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/services/forwarding/forward.h"
#include "nodes/services/pictures/pictures.h"

/* It waits outside its API request, so that pictures can't use up API_WAITING_MAX. */
struct pending_reply {
    struct picture_request read;
    struct http_exchange *ex;
    const char *type;
};

/* Takes the reference to `body`. */
static void respond(struct http_exchange *ex, const char *type, struct http_body *body)
{
    const struct http_entity entity = {
        .body = body,
        .content_type = type,
        .headers = "Cache-Control: max-age=300\r\nX-Content-Type-Options: nosniff\r\n" HTTP_OPEN};
    http_respond_entity(ex, &entity);
}

static void on_read(void *data, int status, struct http_body *body)
{
    static const char refusal[] =
        "{\"error\":\"unavailable\",\"message\":\"this picture can't be read now; try again\"}";
    struct pending_reply *reply = data;
    http_on_abort(reply->ex, NULL, NULL);
    if (status == 0) {
        respond(reply->ex, reply->type, http_body_ref(body));
    } else {
        http_respond(reply->ex, 503, "application/json", "Cache-Control: no-store\r\n" HTTP_OPEN,
                     http_body_copy(refusal, strlen(refusal)));
    }
    free(reply);
}

static void on_abort(void *data, struct http_exchange *ex)
{
    struct pending_reply *reply = data;
    (void)ex;
    picture_read_cancel(&reply->read);
    free(reply);
}

static int read_and_reply(struct api_request *req, const char *type, const struct picture_ref *ref)
{
    struct pending_reply *reply = malloc(sizeof(*reply));
    if (reply == NULL) {
        return WEIR_ENOMEM;
    }
    *reply = (struct pending_reply){.read = {.data = reply, .cb = on_read}, .type = type};
    int rc = picture_read(req->node->pictures, ref, &reply->read);
    if (rc != 0) {
        free(reply);
        return rc;
    }
    reply->ex = api_take_exchange(req);
    http_on_abort(reply->ex, on_abort, reply);
    return 0;
}

bool picture_require_view(struct api_request *req)
{
    uint32_t n = views_partitions(req->views, VIEW_PRIVATE);
    for (uint32_t i = 0; i < n && req->ex != NULL; i++) {
        if (views_partition_caught_up(req->views, VIEW_PRIVATE, i)) {
            continue;
        }
        if (home_is_forwarded(req->node, req->ex)) {
            home_refuse_misdirected(api_take_exchange(req));
        } else {
            (void)api_check(req, WEIR_EUNAVAILABLE, "picture");
        }
    }
    return req->ex != NULL;
}

void picture_reply(struct api_request *req, const char *type, Weir__PrivateRecord__BodyCase kind,
                   const char *name)
{
    struct picture_ref ref;
    if (!picture_require_view(req) ||
        !api_check(req, picture_ref_get(req->views, kind, name, &ref), "picture")) {
        return;
    }
    struct http_body *cached = picture_cached(req->node->pictures, &ref);
    if (cached != NULL) {
        respond(api_take_exchange(req), type, cached);
    } else {
        (void)api_check(req, read_and_reply(req, type, &ref), "picture");
    }
}

void picture_reply_bytes(struct api_request *req, const char *type,
                         const ProtobufCBinaryData *picture)
{
    if (picture == NULL) {
        (void)api_check(req, WEIR_ENOTFOUND, "picture");
    } else if (req->ex != NULL) {
        struct http_body *body = http_body_copy(picture->data, picture->len);
        if (api_check(req, body != NULL ? 0 : WEIR_ENOMEM, "picture")) {
            respond(api_take_exchange(req), type, body);
        }
    }
}
