#include "nodes/broker/access/change.h"

#include <stdio.h>

#include "base/logging.h"
#include "proto/messages.h"

static void on_answer(struct meta_request *req, const struct error *err, const uint8_t *reply,
                      size_t len)
{
    struct access_change *change = req->data;
    struct error lost = {0};
    if (err->code != 0) {
        change->cb(change, err, NULL);
        return;
    }
    log_info("access_changed", "by=\"%s\"", change->by);
    Weir__AccessChanged *m = weir__access_changed__unpack(NULL, len, reply);
    if (m == NULL) {
        (void)error_set(&lost, WEIR_ENOMEM, "the change is stored, but its answer can't be read");
    }
    change->cb(change, &lost, m);
    weir__access_changed__free_unpacked(m, NULL);
}

static const char *name_of(const struct access_session *s)
{
    if (s->kind == ACCESS_USER) {
        return s->user;
    }
    return s->kind == ACCESS_CLUSTER_SECRET ? "the cluster secret" : "no log-in";
}

int access_change_start(struct broker *b, struct access_change *change,
                        const struct access_session *by, const Weir__AccessChange *m,
                        access_change_cb cb)
{
    struct bytes body;
    bytes_init(&body, META_REQUEST_BYTES_MAX);
    message_pack(&body, &m->base);
    change->cb = cb;
    change->request.data = change;
    (void)snprintf(change->by, sizeof(change->by), "%s", name_of(by));
    int rv = bytes_error(&body);
    if (rv == 0) {
        rv =
            meta_request_start(b, &change->request, META_ACCESS, body.data, body.len, 0, on_answer);
    }
    bytes_close(&body);
    return rv;
}
