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
    list_init(&all->due);
    list_init(&all->jobs);
    all->wake.data = all->run.data = b;
}

static uint32_t hash_of(uint64_t token)
{
    return (uint32_t)(token >> 32U);
}

/* --- Sending --- */

void meta_request_forward(struct broker *b, uint32_t to, const void *body, size_t len)
{
    if (to == b->self->id) {
        (void)meta_queue_take(b, to, body, len);
    } else {
        report_send_packed(b, to, REPORT_META_ASK, body, len);
    }
}

static void send_request(struct meta_request *req, uint32_t to, uint32_t shard, uint64_t now_ns)
{
    struct broker *b = req->broker;
    Weir__MetaAsk m = WEIR__META_ASK__INIT;
    struct bytes packed;
    m.token = req->token;
    m.shard = b->shard;
    m.kind = req->kind;
    m.repeated_ask = req->sent_to != 0;
    m.body = (ProtobufCBinaryData){.len = req->body.len, .data = req->body.data};
    req->sent_to = to;
    req->resend_ns = now_ns + SILENCE_NS;
    bytes_init(&packed, META_REQUEST_BYTES_MAX + 64);
    message_pack(&packed, &m.base);
    if (bytes_error(&packed) == 0 && b->shard == shard) {
        meta_request_forward(b, to, packed.data, packed.len);
    } else if (bytes_error(&packed) == 0) {
        struct bus_mail mail = {
            .type = BUS_META_ASK, .a = to, .body = packed.data, .len = packed.len};
        (void)bus_send(b->bus, shard, &mail);
    }
    bytes_close(&packed);
}

static void send_if_due(struct meta_request *req, uint64_t now_ns)
{
    struct partition_route route = {0};
    if (req->is_call) {
        replica_route(broker_replica_of_group(req->broker, req->group_id), &route);
    } else {
        route.leader.node_id = report_controller(req->broker);
    }
    uint32_t to = route.leader.node_id;
    if (to != 0 && (to != req->sent_to || now_ns >= req->resend_ns)) {
        send_request(req, to, route.shard, now_ns);
    }
}

void meta_request_answer(struct broker *b, const struct meta_caller *caller,
                         const struct error *err, int64_t offset, void *body, size_t len)
{
    Weir__MetaAnswer m = WEIR__META_ANSWER__INIT;
    struct bytes packed;
    m.token = caller->token;
    m.shard = caller->shard;
    m.code = err->code;
    m.text = message_text(err->text);
    m.offset = offset;
    if (err->code == 0) {
        m.body = (ProtobufCBinaryData){.len = len, .data = body};
    }
    bytes_init(&packed, META_REQUEST_BYTES_MAX + 2 * ERROR_TEXT_MAX);
    message_pack(&packed, &m.base);
    if (bytes_error(&packed) == 0 && caller->node_id == b->self->id) {
        (void)meta_request_answered(b, packed.data, packed.len);
    } else if (bytes_error(&packed) == 0) {
        report_send_packed(b, caller->node_id, REPORT_META_ANSWER, packed.data, packed.len);
    }
    bytes_close(&packed);
}

/* --- Completing --- */

static void unlist(struct meta_request *req)
{
    struct meta_requests *all = &req->broker->meta_requests;
    list_remove(&req->link);
    map_remove(&all->by_token, &req->token_link);
    all->n_waiting -= !req->is_call;
    all->n_calls -= req->is_call;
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

static bool is_call_complete(struct meta_request *req, uint64_t now_ns)
{
    if (req->answered) {
        return true;
    }
    if (broker_replica_of_group(req->broker, req->group_id) == NULL) {
        (void)error_set(&req->error, WEIR_ENOTFOUND, "The topic is deleted");
    } else if (now_ns >= req->deadline_ns) {
        (void)error_set(&req->error, WEIR_ETIMEOUT, "The partition's leader did not answer");
    }
    return req->error.code != 0;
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
    struct list due;
    list_init(&due);
    list_move_all(&due, &all->due);
    for (struct list *el = list_pop(&due); el != NULL; el = list_pop(&due)) {
        struct meta_request *req = list_entry(el, struct meta_request, link);
        list_push_back(&all->waiting, el);
        if (req->is_call ? is_call_complete(req, now_ns) : is_complete(req, now_ns)) {
            complete(req);
        } else if (!req->answered) {
            send_if_due(req, now_ns);
        }
    }
}

static void make_due(struct meta_request *req)
{
    struct broker *b = req->broker;
    if (!b->stopping) {
        list_remove(&req->link);
        list_push_back(&b->meta_requests.due, &req->link);
        env_defer(b->env, &b->meta_requests.wake, on_wake);
    }
}

void meta_requests_wake(struct broker *b)
{
    struct meta_requests *all = &b->meta_requests;
    if (!b->stopping && all->by_token.n > 0) {
        list_move_all(&all->waiting, &all->due); /* the older ones first */
        list_move_all(&all->due, &all->waiting);
        env_defer(b->env, &all->wake, on_wake);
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
        (void)error_set(&req->error, WEIR_ETIMEOUT, "No memory for the reply");
    }
    make_due(req);
}

bool meta_request_answered(struct broker *b, const void *body, size_t len)
{
    Weir__MetaAnswer *m = weir__meta_answer__unpack(NULL, len, body);
    if (m == NULL) {
        return false;
    }
    if (m->shard != b->shard && m->shard < b->n_shards && b->bus != NULL) {
        struct bus_mail mail = {.type = BUS_META_ANSWER, .body = body, .len = len};
        (void)bus_send(b->bus, m->shard, &mail);
    }
    MAP_FIND(it, &b->meta_requests.by_token, hash_of(m->token))
    {
        struct meta_request *req = container_of(it, struct meta_request, token_link);
        if (req->token == m->token && !req->answered) {
            take_answer(req, m);
        }
    }
    weir__meta_answer__free_unpacked(m, NULL);
    return true;
}

/* --- Starting and closing --- */

static int start(struct meta_request *req, const void *body, size_t len, uint64_t timeout_ns)
{
    struct broker *b = req->broker;
    struct meta_requests *all = &b->meta_requests;
    if (b->stopping) {
        return WEIR_ECLOSED;
    }
    if (len > META_REQUEST_BYTES_MAX) {
        return WEIR_ETOOBIG;
    }
    req->counted_bytes = req->is_call ? 0 : len;
    if ((req->is_call ? all->n_calls >= META_CALLS_MAX : all->n_waiting == WAITING_MAX) ||
        all->waiting_bytes + req->counted_bytes > WAITING_BYTES_MAX) {
        return WEIR_EBUSY;
    }
    req->token = env_random_u64(b->env) | 1U;
    req->deadline_ns = env_now_ns(b->env) + timeout_ns;
    bytes_init(&req->body, META_REQUEST_BYTES_MAX);
    if (len > 0) {
        bytes_put(&req->body, body, len);
    }
    if (bytes_error(&req->body) != 0) {
        bytes_close(&req->body);
        return WEIR_ENOMEM;
    }
    map_add(&all->by_token, &req->token_link, hash_of(req->token));
    all->n_waiting += !req->is_call;
    all->n_calls += req->is_call;
    all->waiting_bytes += req->counted_bytes;
    list_init(&req->link);
    make_due(req);
    return 0;
}

static uint64_t timeout_ns_of(uint32_t timeout_ms)
{
    return (uint64_t)(timeout_ms != 0 ? timeout_ms : TIMEOUT_MS) * 1000000U;
}

int meta_request_start(struct broker *b, struct meta_request *req, enum meta_kind kind,
                       const void *body, size_t len, uint32_t timeout_ms, meta_request_cb cb)
{
    uint64_t timeout_ns = timeout_ns_of(timeout_ms);
    if (b->cluster_view.known && b->cluster_view.cluster.level == 0 && timeout_ns > OLDER_NS) {
        timeout_ns = OLDER_NS;
    }
    *req = (struct meta_request){.data = req->data, .cb = cb, .broker = b, .kind = kind};
    if (cluster_meta_index(b->config) < 0) {
        req->answered = true;
        (void)error_set(&req->error, WEIR_EVERSION,
                        "This cluster has no topic meta, so only its configuration changes it");
    }
    int rv = start(req, body, len, timeout_ns);
    meta_requests_wake(b); /* it must not overtake those that wait for a controller */
    return rv;
}

int meta_request_call(const struct replica *to, struct meta_request *req, enum meta_kind kind,
                      const void *body, size_t len, uint32_t timeout_ms, meta_request_cb cb)
{
    *req = (struct meta_request){.data = req->data,
                                 .cb = cb,
                                 .broker = to->broker,
                                 .kind = kind,
                                 .is_call = true,
                                 .group_id = to->group_id};
    return start(req, body, len, timeout_ns_of(timeout_ms));
}

void meta_requests_close(struct broker *b)
{
    struct meta_requests *all = &b->meta_requests;
    env_defer_cancel(&all->wake);
    meta_queue_close(b);
    list_move_all(&all->waiting, &all->due);
    for (struct list *el = list_pop(&all->waiting); el != NULL; el = list_pop(&all->waiting)) {
        struct meta_request *req = list_entry(el, struct meta_request, link);
        (void)error_set(&req->error, WEIR_ECLOSED, "This node is stopping");
        complete(req);
    }
}
