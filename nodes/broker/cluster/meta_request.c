#include "nodes/broker/cluster/meta_request.h"

#include "nodes/broker/broker_priv.h"

#define TIMEOUT_MS        30000U
#define SILENCE_NS        2000000000ULL /* until a request is sent again */
#define OLDER_NS          8000000000ULL /* the longest wait in a cluster that is not upgraded */
#define WAITING_MAX       2048U
#define WAITING_BYTES_MAX (32U << 20U)

void meta_requests_init(struct broker *b)
{
    struct meta_requests *all = &b->meta_requests;
    list_init(&all->waiting);
    list_init(&all->jobs);
    all->wake.data = all->run.data = b;
}

/* --- Sending --- */

void meta_request_forward(struct broker *b, const void *body, size_t len)
{
    uint32_t to = report_controller(b);
    if (to == b->self->id) {
        (void)meta_queue_take(b, to, body, len);
    } else if (to != 0) {
        report_send_packed(b, to, REPORT_META_ASK, body, len);
    }
}

static void send_request(struct meta_request *req, uint32_t controller, uint64_t now_ns)
{
    struct broker *b = req->broker;
    Weir__MetaAsk m = WEIR__META_ASK__INIT;
    struct bytes packed;
    m.token = req->token;
    m.shard = b->shard;
    m.kind = req->kind;
    m.repeated_ask = req->sent_to != 0;
    m.body = (ProtobufCBinaryData){.len = req->body.len, .data = req->body.data};
    req->sent_to = controller;
    req->resend_ns = now_ns + SILENCE_NS;
    bytes_init(&packed, META_REQUEST_BYTES_MAX + 64);
    message_pack(&packed, &m.base);
    if (bytes_error(&packed) == 0 && b->shard == 0) {
        meta_request_forward(b, packed.data, packed.len);
    } else if (bytes_error(&packed) == 0) {
        struct bus_mail mail = {.type = BUS_META_ASK, .body = packed.data, .len = packed.len};
        (void)bus_send(b->bus, 0, &mail);
    }
    bytes_close(&packed);
}

/* --- Completing --- */

static void unlist(struct meta_request *req)
{
    struct meta_requests *all = &req->broker->meta_requests;
    list_remove(&req->link);
    all->n_waiting--;
    all->waiting_bytes -= req->counted_bytes;
}

void meta_request_cancel(struct meta_request *req)
{
    unlist(req);
    bytes_close(&req->body);
}

/* The callback may free the request. */
static void complete(struct meta_request *req)
{
    struct bytes reply = req->body;
    struct error err = req->error;
    unlist(req);
    req->cb(req, &err, reply.data, err.code == 0 ? reply.len : 0);
    bytes_close(&reply);
}

static bool is_complete(struct meta_request *req, uint64_t now_ns)
{
    const struct cluster_view *view = &req->broker->cluster_view;
    if (req->answered && (req->error.code != 0 || view->done_next >= req->offset)) {
        return true;
    }
    /* An older program ignores the request. */
    if (!req->answered && req->sent_to != 0 && view->known && view->cluster.level == 0 &&
        now_ns >= req->deadline_ns) {
        (void)error_set(&req->error, WEIR_EVERSION,
                        "This needs every node with the log upgraded: the controller runs an older "
                        "version, or is down");
        return true;
    }
    if (now_ns < req->deadline_ns) {
        return false;
    }
    (void)error_set(&req->error, WEIR_ETIMEOUT, "%s",
                    req->sent_to == 0
                        ? "The cluster has no controller: most nodes are unreachable"
                        : "The change was not confirmed in time; it may still happen");
    return true;
}

static void on_wake(struct env_defer *defer)
{
    struct broker *b = defer->data;
    struct meta_requests *all = &b->meta_requests;
    uint64_t now_ns = env_now_ns(b->env);
    uint32_t controller = report_controller(b);
    struct list completed;
    list_init(&completed);
    LIST_FOREACH_SAFE(it, nx, &all->waiting)
    {
        struct meta_request *req = list_entry(it, struct meta_request, link);
        if (is_complete(req, now_ns)) {
            list_remove(it);
            list_push_back(&completed, it);
        } else if (!req->answered && controller != 0 &&
                   (controller != req->sent_to || now_ns >= req->resend_ns)) {
            send_request(req, controller, now_ns);
        }
    }
    for (struct list *el = list_pop(&completed); el != NULL; el = list_pop(&completed)) {
        complete(list_entry(el, struct meta_request, link));
    }
}

void meta_requests_wake(struct broker *b)
{
    if (!b->stopping && b->meta_requests.n_waiting > 0) {
        env_defer(b->env, &b->meta_requests.wake, on_wake);
    }
}

void meta_requests_tick(struct broker *b, uint64_t now_ns)
{
    LIST_FOREACH(it, &b->meta_requests.waiting)
    {
        struct meta_request *req = list_entry(it, struct meta_request, link);
        req->resend_ns = req->refused ? now_ns : req->resend_ns;
        req->refused = false;
    }
    meta_requests_wake(b);
    meta_queue_wake(b);
}

static void take_answer(struct meta_request *req, const Weir__MetaAnswer *m)
{
    if (m->code == WEIR_ENOTLEADER) {
        req->refused = true;
        return;
    }
    req->answered = true;
    req->offset = m->offset;
    bytes_reset(&req->body);
    if (m->body.len > 0) {
        bytes_put(&req->body, m->body.data, m->body.len);
    }
    if (m->code != 0) {
        (void)error_set(&req->error, m->code, "%s", m->text);
    } else if (bytes_error(&req->body) != 0) {
        (void)error_set(&req->error, WEIR_ETIMEOUT, "No memory for the controller's reply");
    }
    meta_requests_wake(req->broker);
}

bool meta_request_answered(struct broker *b, const void *body, size_t len)
{
    Weir__MetaAnswer *m = weir__meta_answer__unpack(NULL, len, body);
    if (m == NULL) {
        return false;
    }
    if (m->shard != b->shard && b->shard == 0 && b->bus != NULL) {
        struct bus_mail mail = {.type = BUS_META_ANSWER, .body = body, .len = len};
        (void)bus_send(b->bus, m->shard, &mail);
    }
    LIST_FOREACH(it, &b->meta_requests.waiting)
    {
        struct meta_request *req = list_entry(it, struct meta_request, link);
        if (req->token == m->token && !req->answered) {
            take_answer(req, m);
        }
    }
    weir__meta_answer__free_unpacked(m, NULL);
    return true;
}

/* --- Starting and closing --- */

int meta_request_start(struct broker *b, struct meta_request *req, enum meta_kind kind,
                       const void *body, size_t len, uint32_t timeout_ms, meta_request_cb cb)
{
    struct meta_requests *all = &b->meta_requests;
    uint64_t timeout_ns = (uint64_t)(timeout_ms != 0 ? timeout_ms : TIMEOUT_MS) * 1000000U;
    if (b->stopping) {
        return WEIR_ECLOSED;
    }
    if (b->cluster_view.known && b->cluster_view.cluster.level == 0 && timeout_ns > OLDER_NS) {
        timeout_ns = OLDER_NS;
    }
    if (len > META_REQUEST_BYTES_MAX) {
        return WEIR_ETOOBIG;
    }
    if (all->n_waiting == WAITING_MAX || all->waiting_bytes + len > WAITING_BYTES_MAX) {
        return WEIR_EBUSY;
    }
    *req = (struct meta_request){.data = req->data,
                                 .cb = cb,
                                 .broker = b,
                                 .kind = kind,
                                 .token = env_random_u64(b->env) | 1U,
                                 .counted_bytes = len,
                                 .deadline_ns = env_now_ns(b->env) + timeout_ns};
    bytes_init(&req->body, META_REQUEST_BYTES_MAX);
    if (len > 0) {
        bytes_put(&req->body, body, len);
    }
    if (bytes_error(&req->body) != 0) {
        bytes_close(&req->body);
        return WEIR_ENOMEM;
    }
    if (cluster_meta_index(b->config) < 0) {
        req->answered = true;
        (void)error_set(&req->error, WEIR_EVERSION,
                        "This cluster has no topic meta, so only its configuration changes it");
    }
    list_push_back(&all->waiting, &req->link);
    all->n_waiting++;
    all->waiting_bytes += len;
    meta_requests_wake(b);
    return 0;
}

void meta_requests_close(struct broker *b)
{
    struct meta_requests *all = &b->meta_requests;
    env_defer_cancel(&all->wake);
    meta_queue_close(b);
    for (struct list *el = list_pop(&all->waiting); el != NULL; el = list_pop(&all->waiting)) {
        struct meta_request *req = list_entry(el, struct meta_request, link);
        (void)error_set(&req->error, WEIR_ECLOSED, "This node is stopping");
        complete(req);
    }
}
