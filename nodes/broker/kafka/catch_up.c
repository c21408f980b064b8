#include "nodes/broker/kafka/catch_up.h"

#include "nodes/broker/cluster/meta_request.h"
#include "nodes/broker/kafka/slices.h"

#define PATIENCE_MS 1000

struct catch_up {
    struct meta_request meta;
    kafka_handler then;
};

static void on_answered(struct meta_request *meta, const struct error *err, const uint8_t *reply,
                        size_t len)
{
    (void)reply;
    (void)len;
    struct kafka_request *r = meta->data;
    const struct catch_up *c = r->data;
    /* WEIR_EVERSION: this cluster can't create topics. */
    r->may_lack_topics = err->code != 0 && err->code != WEIR_EVERSION;
    r->data = NULL;
    r->cancel = NULL;
    kafka_continue(r, c->then);
}

static void cancel(struct kafka_request *r)
{
    struct catch_up *c = r->data;
    meta_request_cancel(&c->meta);
    kafka_reply_none(r);
}

void kafka_catch_up(struct kafka_request *request, kafka_handler then)
{
    struct catch_up *c = kafka_arena_alloc(&request->arena, 1, sizeof(*c));
    if (c == NULL) {
        kafka_reply(request);
        return;
    }
    c->meta.data = request;
    c->then = then;
    if (meta_request_start(request->broker, &c->meta, META_CATCH_UP, NULL, 0, PATIENCE_MS,
                           on_answered) != 0) {
        request->may_lack_topics = true;
        then(request);
        return;
    }
    request->data = c;
    request->cancel = cancel;
}
