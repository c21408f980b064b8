#include "nodes/api/pictures/picture_reply.h"

#include "nodes/services/forwarding/forward.h"
#include "nodes/services/pictures/response.h"

static struct http_entity entity_of(const char *type, struct http_body *body)
{
    return (struct http_entity){
        .body = body,
        .content_type = type,
        .headers = "Cache-Control: max-age=300\r\nX-Content-Type-Options: nosniff\r\n" HTTP_OPEN};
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
    /* It waits outside its API request, so that pictures can't use up API_WAITING_MAX. */
    picture_respond(req->node->pictures, api_take_exchange(req), &ref, entity_of(type, NULL));
}

void picture_reply_bytes(struct api_request *req, const char *type,
                         const ProtobufCBinaryData *picture)
{
    if (picture == NULL) {
        (void)api_check(req, WEIR_ENOTFOUND, "picture");
    } else if (req->ex != NULL) {
        struct http_body *body = http_body_copy(picture->data, picture->len);
        if (api_check(req, body != NULL ? 0 : WEIR_ENOMEM, "picture")) {
            const struct http_entity entity = entity_of(type, body);
            http_respond_entity(api_take_exchange(req), &entity);
        }
    }
}
