#include "nodes/services/pictures/response.h"

#include <stdlib.h>
#include <string.h>

struct pending_reply {
    struct picture_request read;
    struct http_exchange *ex;
    struct http_entity entity;
};

static void refuse(struct http_exchange *ex)
{
    static const char refusal[] =
        "{\"error\":\"unavailable\",\"message\":\"this picture can't be read now; try again\"}";
    http_respond(ex, 503, "application/json", "Cache-Control: no-store\r\n" HTTP_OPEN,
                 http_body_copy(refusal, strlen(refusal)));
}

static void on_read(void *data, int status, struct http_body *body)
{
    struct pending_reply *reply = data;
    http_on_abort(reply->ex, NULL, NULL);
    if (status == 0) {
        reply->entity.body = http_body_ref(body);
        http_respond_entity(reply->ex, &reply->entity);
    } else {
        refuse(reply->ex);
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

void picture_respond(struct pictures *pictures, struct http_exchange *ex,
                     const struct picture_ref *ref, struct http_entity entity)
{
    entity.body = picture_cached(pictures, ref);
    if (entity.body != NULL) {
        http_respond_entity(ex, &entity);
        return;
    }
    struct pending_reply *reply = malloc(sizeof(*reply));
    if (reply == NULL) {
        refuse(ex);
        return;
    }
    *reply = (struct pending_reply){{.data = reply, .cb = on_read}, ex, entity};
    if (picture_read(pictures, ref, &reply->read) != 0) {
        free(reply);
        refuse(ex);
        return;
    }
    http_on_abort(ex, on_abort, reply);
}
