/* The transcode role: accepts streams from ingest nodes over upgraded HTTP connections.
 *
 *   GET /internal/transcode/stream/<channel>    Upgrade: weir-flv; then frames of
 *                                               media/worker_wire.h both ways
 *   GET /internal/transcode/chunks              Upgrade: weir-chunks; then CHUNK frames
 *
 * Query of the first: epoch, broadcast (hex), wall_ms, discontinuity, and `names` of the renditions
 * from 1 on, between commas (struct stream_options). Of the second: channel, epoch, rendition. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/limits/shares.h"
#include "base/list.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/system/resources.h"
#include "base/text/strbuf.h"
#include "config/budget.h"
#include "media/package/rendition.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/runtime/role.h"
#include "nodes/services/encoders/path_check.h"
#include "nodes/transcode/budget/budget.h"
#include "nodes/transcode/notices.h"
#include "nodes/transcode/stream.h"
#include "proto/calls/media.pb-c.h"

#define STREAMS_MAX   256
#define LOAD_FULL     INT32_MAX /* any node with a free slot is preferred */
#define HARDWARE_GAIN 3         /* decoding and scaling remain */
#define PAUSED_GAIN   10        /* some paused qualities will get viewers */
#define STREAM_PREFIX "/internal/transcode/stream/"

/* When the node stops, a worker waits so long for the end of its segments. */
#define BOUNDARY_WAIT_MS 2500

struct transcode {
    struct node *node;
    struct stream *streams[STREAMS_MAX];
    unsigned n_streams;
    struct shares slots;
    long millicores;
    struct hardware hardware;
    struct budget budget;
    struct path_checks path_checks;
    struct notices notices;
    struct metric *gauge;
};

struct seat {
    struct transcode *role;
    struct stream *stream;
    struct share_slot slot;
    bool is_local; /* this node has its encoder */
};

/* An upgrade in progress. */
struct taking {
    struct transcode *role;
    struct stream_options options;
    bool is_local;
};

static long load_of(const struct transcode *t)
{
    long load = 0;
    for (unsigned i = 0; i < t->n_streams; i++) {
        const struct stream_options *o = stream_options(t->streams[i]);
        for (unsigned id = 0; id < WIRE_RENDITIONS; id++) {
            struct rendition r = rendition_of(o->plan.names[id]);
            bool made = id == 0 || o->plan.names[id][0] != '\0';
            uint32_t cost = made ? rendition_cost(&r) : 0;
            cost /= o->hardware != NULL ? HARDWARE_GAIN : 1;
            load += stream_is_paused(t->streams[i], id) ? cost / PAUSED_GAIN : cost;
        }
    }
    return (load * 1000 + t->millicores - 1) / t->millicores;
}

static bool has_room(struct transcode *t, const char *channel)
{
    const struct channel_owner owner = channel_owner_of(t->node, channel);
    return shares_have_room(&t->slots, owner.name);
}

static void on_load(void *data, struct incoming *in, const void *request)
{
    struct transcode *t = data;
    const Weir__WorkerLoadRequest *m = request;
    Weir__WorkerLoadReply reply = WEIR__WORKER_LOAD_REPLY__INIT;
    if (t->node->is_stopping || !has_room(t, m->channel)) {
        call_fail(in, WEIR_EBUSY);
        return;
    }
    reply.load = t->n_streams == STREAMS_MAX ? LOAD_FULL : (uint32_t)load_of(t);
    call_reply(in, &reply.base);
}

static void on_stream_closed(void *data, struct stream *s)
{
    struct seat *seat = data;
    struct transcode *t = seat->role;
    for (unsigned i = 0; i < t->n_streams; i++) {
        if (t->streams[i] == s) {
            t->streams[i] = t->streams[--t->n_streams];
            break;
        }
    }
    metric_set(t->gauge, t->n_streams);
    share_release(&seat->slot);
    free(seat);
}

/* Its ingest node then looks for another worker. */
static void evict(struct share_slot *slot)
{
    struct seat *seat = container_of(slot, struct seat, slot);
    struct stream *s = seat->stream;
    on_stream_closed(seat, s);
    stream_kill(s);
}

static const struct share_kind slot_kind = {.displaced = evict};

static void on_upgraded(void *data, struct env_stream *link, const uint8_t *early, size_t n_early)
{
    struct taking *taking = data;
    struct transcode *t = taking->role;
    const struct channel_owner owner = channel_owner_of(t->node, taking->options.channel);
    struct seat *seat = calloc(1, sizeof(*seat));
    struct error err = {0};
    if (seat == NULL || !shares_take(&t->slots, &seat->slot, owner.name)) {
        free(seat);
        env_stream_close(link, NULL, NULL);
        return;
    }
    seat->role = t;
    memcpy(taking->options.account, owner.name, sizeof(owner.name));
    if (t->node->config->media_encode_policy != CONFIG_BUDGET_NO) {
        taking->options.budget = &t->budget;
    }
    int rc = stream_new(t->node, &taking->options, link, early, n_early, on_stream_closed, seat,
                        &seat->stream, &err);
    if (rc == 0) {
        assert(t->n_streams < STREAMS_MAX);
        t->streams[t->n_streams++] = seat->stream;
        seat->is_local = taking->is_local;
        notices_add(&t->notices, taking->options.channel);
        metric_set(t->gauge, t->n_streams);
    } else {
        share_release(&seat->slot);
        free(seat);
        log_error("transcode_refused", "channel=%s error=\"%s\"", taking->options.channel,
                  err.code != 0 ? err.text : error_name(rc));
    }
}

static bool number(struct http_exchange *ex, const char *name, int base, uint64_t max,
                   uint64_t *ret_value)
{
    return http_query_number(ex, name, base, max, ret_value) == 0;
}

static bool parse_options(struct http_exchange *ex, struct stream_options *o)
{
    const char *channel = http_path(ex) + strlen(STREAM_PREFIX);
    uint64_t epoch, wall, discontinuity;
    bool ok = strlen(channel) > 0 && strlen(channel) <= NAME_LEN_MAX &&
              number(ex, "epoch", 10, INT64_MAX, &epoch) &&
              number(ex, "broadcast", 16, UINT64_MAX, &o->broadcast) &&
              number(ex, "wall_ms", 10, INT64_MAX >> 8, &wall) &&
              number(ex, "discontinuity", 10, 1, &discontinuity);
    if (ok) {
        (void)snprintf(o->channel, sizeof(o->channel), "%s", channel);
        o->worker_epoch = (int64_t)epoch;
        o->wall_ms = (int64_t)wall;
        o->discontinuity = discontinuity != 0;
    }
    return ok;
}

/* Ingest nodes of earlier versions send no names. */
static void take_plan(struct transcode *t, const char *names, struct stream_options *o)
{
    if (names == NULL) {
        (void)snprintf(o->plan.names[1], WIRE_NAME_SIZE, "%up",
                       t->node->config->media_low_rendition_height);
    }
    for (unsigned id = 1; names != NULL && id < WIRE_RENDITIONS; id++) {
        size_t n = strcspn(names, ",");
        bool fits = str_copy_n(o->plan.names[id], WIRE_NAME_SIZE, names, n); /* else: none */
        names += n + (names[n] == ',');
        if (fits && rendition_of(o->plan.names[id]).kind == RENDITION_ENCODED &&
            hardware_now(&t->hardware, env_now_ns(t->node->env)) != NULL) {
            o->hardware = &t->hardware;
        }
    }
}

static void on_stream(void *data, struct http_exchange *ex)
{
    struct transcode *t = data;
    if (!node_authorised(t->node, ex)) {
        return;
    }
    struct taking taking = {.role = t};
    const char *upgrade = http_header(ex, "Upgrade");
    if (upgrade == NULL || strcmp(upgrade, "weir-flv") != 0) {
        http_respond_text(ex, 426, "Upgrade: weir-flv expected");
    } else if (!parse_options(ex, &taking.options)) {
        http_respond_text(ex, 400, "missing or malformed parameter");
    } else if (!has_room(t, taking.options.channel)) {
        http_respond_text(ex, 503, "too many streams");
    } else {
        take_plan(t, http_query(ex, "names"), &taking.options);
        http_upgrade(ex, "Upgrade: weir-flv\r\nConnection: Upgrade\r\n", on_upgraded, &taking);
    }
}

/* The link's data is the loan of its pictures, or NULL. */
static void on_local_stream(void *role, const struct node_job *job, struct env_stream *link)
{
    struct taking taking = {.role = role,
                            .is_local = true,
                            .options = {.worker_epoch = job->epoch,
                                        .broadcast = job->broadcast,
                                        .wall_ms = job->wall_ms,
                                        .discontinuity = job->discontinuity,
                                        .loan = env_stream_data(link)}};
    (void)snprintf(taking.options.channel, sizeof(taking.options.channel), "%s", job->channel);
    take_plan(role, job->names, &taking.options);
    on_upgraded(&taking, link, NULL, 0);
}

/* NULL: that worker is not here. */
static struct stream *find_stream(const struct transcode *t, const char *channel, int64_t epoch)
{
    for (unsigned i = 0; i < t->n_streams; i++) {
        const struct stream_options *o = stream_options(t->streams[i]);
        if (o->worker_epoch == epoch && strcmp(o->channel, channel) == 0) {
            return t->streams[i];
        }
    }
    return NULL;
}

struct relaying {
    struct stream *stream;
    uint64_t rendition;
};

static void on_edge(void *data, struct env_stream *link, const uint8_t *early, size_t n_early)
{
    const struct relaying *r = data;
    (void)early;
    (void)n_early;
    stream_relay(r->stream, link, (uint8_t)r->rendition);
}

static void on_chunks(void *data, struct http_exchange *ex)
{
    const struct transcode *t = data;
    struct relaying r;
    uint64_t epoch = 0;
    if (!node_authorised(t->node, ex)) {
        return;
    }
    const char *channel = http_query(ex, "channel");
    bool valid = channel != NULL && number(ex, "epoch", 10, INT64_MAX, &epoch) &&
                 number(ex, "rendition", 10, WIRE_SOUND_CHUNKS, &r.rendition);
    r.stream = valid ? find_stream(t, channel, (int64_t)epoch) : NULL;
    if (r.stream != NULL) {
        http_upgrade(ex, "Upgrade: weir-chunks\r\nConnection: Upgrade\r\n", on_edge, &r);
    } else {
        http_respond_text(ex, 404, "no such worker here");
    }
}

static void on_demand(void *data, struct incoming *in, const void *request)
{
    const Weir__WorkerDemandRequest *m = request;
    struct stream *s = find_stream(data, m->channel, m->worker_epoch);
    if (s != NULL) {
        stream_see_viewers(s, m->viewers);
    }
    if (s != NULL && m->requested != 0) {
        stream_request(s, m->requested);
    }
    call_reply(in, NULL);
}

static void on_divide(void *data, struct incoming *in, const void *request)
{
    const struct transcode *t = data;
    const Weir__DivideBroadcastRequest *m = request;
    for (unsigned i = 0; i < t->n_streams; i++) {
        const struct stream_options *o = stream_options(t->streams[i]);
        if (o->broadcast == m->broadcast && strcmp(o->channel, m->channel) == 0) {
            stream_divide(t->streams[i], m->is_routine);
        }
    }
    call_reply(in, NULL);
}

static int transcode_start(struct node *node, void **ret_state, struct error *err)
{
    struct transcode *t = calloc(1, sizeof(*t));
    if (t == NULL || notices_init(&t->notices, node) != 0) {
        free(t);
        return error_set(err, WEIR_ENOMEM, "transcode: out of memory");
    }
    t->node = node;
    shares_init(&t->slots, &slot_kind, STREAMS_MAX);
    hardware_init(&t->hardware, node->env, node->config->media_encoder,
                  node->config->media_encoder_device);
    struct resources resources;
    resources_read(&resources);
    t->millicores = resources.millicores;
    if (budget_init(&t->budget, node->env, (uint32_t)t->millicores,
                    node->config->media_encode_policy, STREAMS_MAX) != 0) {
        notices_close(&t->notices);
        free(t);
        return error_set(err, WEIR_ENOMEM, "transcode: out of memory");
    }
    t->gauge = metric_gauge("weir_transcode_streams", "", "Streams transcoded on this node.");
    const struct http_route routes[] = {
        {.method = "GET", .path = "/internal/transcode/chunks", .handler = on_chunks, .data = t},
        {.method = "GET", .path = STREAM_PREFIX, .prefix = true, .handler = on_stream, .data = t},
    };
    int rc = node_routes(node, routes, sizeof(routes) / sizeof(routes[0]), err);
    if (rc != 0) {
        budget_close(&t->budget);
        notices_close(&t->notices);
        free(t); /* the node ends before it serves a request */
        return rc;
    }
    call_serve(node, &weir__worker_load_request__descriptor, on_load, t);
    call_serve(node, &weir__divide_broadcast_request__descriptor, on_divide, t);
    call_serve(node, &weir__worker_demand_request__descriptor, on_demand, t);
    path_checks_start(&t->path_checks, node);
    node->transcode = on_local_stream;
    node->transcode_role = t;
    *ret_state = t;
    return 0;
}

/* A successor encodes the open segments again while viewers wait, so a worker moves when it has
 * none. That also spreads the moves. The streams of local encoders end with their sessions. */
static bool transcode_hand_over(void *state, uint64_t elapsed_ms)
{
    struct transcode *t = state;
    notices_announce_stop(&t->notices);
    LIST_FOREACH_SAFE(it, next, &t->slots.slots)
    {
        struct seat *seat = list_entry(it, struct seat, slot.link);
        const bool is_due =
            elapsed_ms >= BOUNDARY_WAIT_MS || stream_is_between_segments(seat->stream);
        if (is_due && !seat->is_local) {
            log_info("worker_handed_over", "channel=%s", stream_options(seat->stream)->channel);
            evict(&seat->slot);
        }
    }
    return t->n_streams == 0;
}

static void transcode_stop(void *state, void (*cb)(void *data), void *data)
{
    struct transcode *t = state;
    t->node->transcode = NULL;
    notices_close(&t->notices);
    path_checks_stop(&t->path_checks);
    while (t->n_streams > 0) {
        evict(list_entry(t->slots.slots.next, struct share_slot, link));
    }
    budget_close(&t->budget);
    free(t);
    cb(data);
}

const struct role role_transcode = {
    .name = "transcode",
    .bit = CONFIG_ROLE_TRANSCODE,
    .start = transcode_start,
    .hand_over = transcode_hand_over,
    .stop = transcode_stop,
};
