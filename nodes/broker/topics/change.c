#include "nodes/broker/topics/change.h"

#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "log/transactions/stable.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/topics/plan.h"

#define TIMEOUT_MS         30000U
#define POLL_US            5000U
#define PATIENCE_NS        3000000000ULL /* for the next leader */
#define SETTINGS_MAX       256U          /* of one change */
#define REFUSAL_TIMEOUT_MS 3600000U

struct topic_request {
    struct broker *broker;
    struct meta_request meta;
    struct list link; /* in broker.topic_requests, once the controller has answered */
    struct env_timer timer;
    topic_request_cb cb;
    void *data;
    bool needs_leaders;
    uint64_t deadline_ns, progress_ns;
    unsigned n, n_led;  /* changes; those whose topics have all leaders */
    uint32_t partition; /* of the next topic: the first without a leader */
    struct error error;
    struct bytes refusals; /* a request that notes its creations, in case it gets no answer */
    Weir__BrokerTopicChanged *reply;
    struct topic_result results[];
};

/* --- Creations that the controller may not have seen --- */

static void pack_change(struct bytes *out, const struct topic_change *change);

static void on_refusals_noted(struct meta_request *req, const struct error *err,
                              const uint8_t *reply, size_t len)
{
    (void)reply;
    (void)len;
    if (err->code != 0) {
        log_warn("topic_refusals_not_recorded", "reason=\"%s\"", err->text);
    }
    free(req);
}

static void send_refusals(struct broker *b, const struct bytes *packed)
{
    if (packed->len == 0 || !cluster_has_level(&b->cluster_view.cluster, REFUSALS_LEVEL)) {
        return;
    }
    struct meta_request *req = calloc(1, sizeof(*req));
    int rv = req != NULL ? bytes_error(packed) : WEIR_ENOMEM;
    if (rv == 0) {
        rv = meta_request_start(b, req, META_TOPICS, packed->data, packed->len, REFUSAL_TIMEOUT_MS,
                                on_refusals_noted);
    }
    if (rv != 0) {
        log_warn("topic_refusals_not_recorded", "reason=\"%s\"", error_name(rv));
        free(req);
    }
}

void topic_refusals_send(struct broker *b, const struct topic_change *changes, unsigned n)
{
    struct bytes packed;
    bytes_init(&packed, META_REQUEST_BYTES_MAX);
    for (unsigned i = 0; i < n; i++) {
        pack_change(&packed, &changes[i]);
    }
    send_refusals(b, &packed);
    bytes_close(&packed);
}

static void prepare_refusals(struct topic_request *request, const Weir__BrokerTopicChange *m)
{
    bytes_init(&request->refusals, META_REQUEST_BYTES_MAX);
    if (m->validate_only || m->first_use || m->as_weir) {
        return;
    }
    for (size_t i = 0; i < m->n_changes; i++) {
        const struct topic_change note = {.action = TOPIC_NOTE_REFUSAL,
                                          .name = m->changes[i]->name};
        if (m->changes[i]->action == TOPIC_CREATE &&
            broker_topic(request->broker, note.name) == NULL &&
            !topics_first_use_suffices(request->broker, m->changes[i]->partitions,
                                       m->changes[i]->n_settings)) {
            pack_change(&request->refusals, &note);
        }
    }
}

/* --- Completing --- */

static void request_free(struct topic_request *request)
{
    list_remove(&request->link);
    bytes_close(&request->refusals);
    env_timer_close(&request->timer);
    weir__broker_topic_changed__free_unpacked(request->reply, NULL);
    free(request);
}

static void complete(struct topic_request *request)
{
    request->cb(request->data, request->results, request->n);
    request_free(request);
}

void topic_request_cancel(struct topic_request *request)
{
    if (list_empty(&request->link)) {
        meta_request_cancel(&request->meta);
        send_refusals(request->broker, &request->refusals);
    }
    request_free(request);
}

void topic_requests_close(struct broker *b)
{
    for (struct list *el = list_pop(&b->topic_requests); el != NULL;
         el = list_pop(&b->topic_requests)) {
        complete(list_entry(el, struct topic_request, link));
    }
}

static bool has_all_leaders(struct topic_request *request, uint64_t now_ns)
{
    for (; request->n_led < request->n; request->n_led++, request->partition = 0) {
        const struct topic *t =
            broker_topic_with_id(request->broker, request->results[request->n_led].id);
        for (; t != NULL && request->partition < t->partitions; request->partition++) {
            struct partition_route route;
            replica_route(t->replicas[request->partition], &route);
            if (route.leader.node_id == 0 || route.leader.in_sync.n == 0) {
                return false;
            }
            request->progress_ns = now_ns;
        }
    }
    return true;
}

/* Polls, because other shards learn most of the leaders. */
static void on_poll(struct env_timer *timer)
{
    struct topic_request *request = timer->data;
    uint64_t now_ns = env_now_ns(request->broker->env);
    if (!request->needs_leaders || has_all_leaders(request, now_ns) ||
        now_ns >= request->deadline_ns || now_ns >= request->progress_ns + PATIENCE_NS) {
        complete(request);
    } else {
        env_timer_start(timer, POLL_US, on_poll);
    }
}

static void take_result(struct topic_result *result, const Weir__TopicResult *m)
{
    result->outcome = (enum topic_outcome)m->outcome;
    result->text = m->text;
    result->name = m->name;
    result->partitions = m->partitions;
    result->replicas = m->replicas;
    if (m->id.len == TOPIC_ID_SIZE) {
        memcpy(result->id, m->id.data, TOPIC_ID_SIZE);
    }
    settings_from_message(&result->settings, m->settings, m->n_settings);
}

static void fail_all(struct topic_request *request, const struct error *err)
{
    bool is_refused = err->code == WEIR_EVERSION || err->code == WEIR_ETOOBIG;
    send_refusals(request->broker, &request->refusals);
    request->error = *err;
    request->needs_leaders = false;
    for (unsigned i = 0; i < request->n; i++) {
        request->results[i].outcome = is_refused ? TOPIC_FORBIDDEN : TOPIC_TIMED_OUT;
        request->results[i].text = request->error.text;
        request->results[i].name = "";
        topic_settings_init(&request->results[i].settings);
    }
}

static void on_answered(struct meta_request *req, const struct error *err, const uint8_t *reply,
                        size_t len)
{
    struct topic_request *request = req->data;
    struct broker *b = request->broker;
    if (err->code == 0) {
        request->reply = weir__broker_topic_changed__unpack(NULL, len, reply);
    }
    if (err->code != 0) {
        fail_all(request, err);
    } else if (request->reply == NULL || request->reply->n_results != request->n) {
        fail_all(request, &(struct error){WEIR_EPROTO, "The controller's reply can't be read"});
    } else {
        for (unsigned i = 0; i < request->n; i++) {
            take_result(&request->results[i], request->reply->results[i]);
        }
    }
    list_push_back(&b->topic_requests, &request->link);
    request->progress_ns = env_now_ns(b->env);
    on_poll(&request->timer);
}

/* --- Starting --- */

static struct topic_request *request_new(struct broker *b, const Weir__BrokerTopicChange *m)
{
    uint64_t timeout_ms = m->timeout_ms != 0 ? m->timeout_ms : TIMEOUT_MS;
    struct topic_request *request =
        calloc(1, sizeof(*request) + m->n_changes * sizeof(request->results[0]));
    if (request == NULL || env_timer_init(b->env, &request->timer) != 0) {
        free(request);
        return NULL;
    }
    request->broker = b;
    request->meta.data = request->timer.data = request;
    request->n = (unsigned)m->n_changes;
    /* The reply should arrive before the caller's own timeout. */
    request->deadline_ns = env_now_ns(b->env) + timeout_ms * 1000000U / 4 * 3;
    list_init(&request->link);
    prepare_refusals(request, m);
    for (size_t i = 0; i < m->n_changes && !m->validate_only; i++) {
        uint32_t action = m->changes[i]->action;
        request->needs_leaders |= action == TOPIC_CREATE || action == TOPIC_ENLARGE;
    }
    return request;
}

int topic_request_send(struct broker *b, const Weir__BrokerTopicChange *m,
                       struct topic_request **ret_request, topic_request_cb cb, void *data)
{
    struct bytes body;
    if (m->n_changes == 0 || m->n_changes > TOPIC_CHANGES_MAX) {
        return m->n_changes == 0 ? WEIR_EINVAL : WEIR_ETOOBIG;
    }
    struct topic_request *request = request_new(b, m);
    if (request == NULL) {
        return WEIR_ENOMEM;
    }
    request->cb = cb;
    request->data = data;
    bytes_init(&body, META_REQUEST_BYTES_MAX);
    message_pack(&body, &m->base);
    int rv = bytes_error(&body);
    if (rv == 0) {
        rv = meta_request_start(b, &request->meta, META_TOPICS, body.data, body.len, m->timeout_ms,
                                on_answered);
    }
    bytes_close(&body);
    if (rv != 0) {
        request_free(request);
    } else if (ret_request != NULL) {
        *ret_request = request;
    }
    return rv;
}

/* Appends a BrokerTopicChange with this change. Such messages in a row read as one. */
static void pack_change(struct bytes *out, const struct topic_change *change)
{
    Weir__BrokerTopicChange outer = WEIR__BROKER_TOPIC_CHANGE__INIT;
    Weir__TopicChange m = WEIR__TOPIC_CHANGE__INIT, *changes[] = {&m};
    Weir__TopicSetting items[SETTINGS_MAX], *list[SETTINGS_MAX];
    uint8_t id[TOPIC_ID_SIZE];
    /* More than that name an unknown setting, or one twice. */
    for (; m.n_settings < change->n_settings && m.n_settings < SETTINGS_MAX; m.n_settings++) {
        const struct topic_setting_change *setting = &change->settings[m.n_settings];
        Weir__TopicSetting *item = list[m.n_settings] = &items[m.n_settings];
        weir__topic_setting__init(item);
        item->name = message_text(setting->name != NULL ? setting->name : "");
        item->value = message_text(setting->value != NULL ? setting->value : "");
        item->operation = setting->operation;
    }
    m.settings = list;
    m.action = change->action;
    m.partitions = change->partitions;
    m.replicas = change->replicas;
    m.assignment = change->assignment;
    m.n_assignment = change->n_assignment;
    m.moved = change->moved;
    m.n_moved = change->n_moved;
    if (change->name != NULL) {
        m.name = message_text(change->name);
    } else {
        memcpy(id, change->id, sizeof(id));
        m.id = (ProtobufCBinaryData){.len = sizeof(id), .data = id};
    }
    outer.changes = changes;
    outer.n_changes = 1;
    message_pack(out, &outer.base);
}

int topic_request_start(struct broker *b, const struct topic_change *changes, unsigned n,
                        const struct topic_request_options *options,
                        struct topic_request **ret_request, topic_request_cb cb, void *data)
{
    Weir__BrokerTopicChange *m = NULL;
    struct bytes packed;
    if (n == 0 || n > TOPIC_CHANGES_MAX) {
        return n == 0 ? WEIR_EINVAL : WEIR_ETOOBIG;
    }
    bytes_init(&packed, META_REQUEST_BYTES_MAX);
    for (unsigned i = 0; i < n; i++) {
        pack_change(&packed, &changes[i]);
    }
    int rv = bytes_error(&packed);
    if (rv == 0) {
        m = weir__broker_topic_change__unpack(NULL, packed.len, packed.data);
        rv = m != NULL ? 0 : WEIR_ENOMEM;
    }
    bytes_close(&packed);
    if (m != NULL) {
        m->validate_only = options->validate_only;
        m->first_use = options->first_use;
        m->as_weir = options->as_weir;
        m->timeout_ms = options->timeout_ms;
        rv = topic_request_send(b, m, ret_request, cb, data);
    }
    weir__broker_topic_change__free_unpacked(m, NULL);
    return rv;
}

/* --- Records --- */

int replica_delete_records(struct replica *r, int64_t offset, struct group_propose *req,
                           group_propose_cb cb, struct error *err)
{
    const struct topic *t = r->topic;
    if (t->own) {
        return error_set(err, WEIR_EAUTH, "Weir alone deletes the records of its own topics");
    }
    if (((uint64_t)t->settings.values[TOPIC_CLEANUP_POLICY] & TOPIC_CLEANUP_DELETE) == 0) {
        return error_set(err, WEIR_EINVAL, "The topic's cleanup.policy does not include delete");
    }
    if (r->group == NULL || !group_is_leader(r->group)) {
        return error_set(err, WEIR_ENOTLEADER, "%s", error_name(WEIR_ENOTLEADER));
    }
    int64_t end = partition_high_watermark(group_partition(r->group)).v;
    if (offset < -1 || offset > end) {
        return error_set(err, WEIR_ERANGE,
                         "Offset %lld is outside the partition, which ends at %lld",
                         (long long)offset, (long long)end);
    }
    int64_t stable = partition_deletable_offset(group_partition(r->group)).v;
    if (offset > stable) {
        return error_set(err, WEIR_ERANGE, "A transaction is open from offset %lld on",
                         (long long)stable);
    }
    struct control control = {.kind = CONTROL_START,
                              .offset = LOG_OFFSET(offset == -1 ? stable : offset)};
    int rv = group_propose_control(r->group, req, &control, cb);
    return rv == 0 ? 0 : error_set(err, rv, "%s", error_name(rv));
}
