#include <stdio.h>
#include <stdlib.h>

#include "base/address.h"
#include "base/descriptors.h"
#include "base/logging.h"
#include "base/system/lost_records.h"
#include "base/system/time_gauge.h"
#include "base/text/strbuf.h"
#include "config/shard.h"
#include "net/tls.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/packs.h"
#include "nodes/broker/cluster/problems.h"
#include "nodes/broker/compare/compare.h"
#include "nodes/broker/kafka/server.h"
#include "nodes/broker/scrub.h"

#define PEER_QUEUE_BYTES (64u << 20)
#define TAIL_BYTES       (2u << 20)
#define INDEX_BYTES      (64u << 10)
#define REOPEN_NS        5000000000u
/* Opening and closing wait for the disk. A turn of the loop does so much of it. */
#define SETTLE_REPLICAS            8
#define SETTLE_REPLICAS_AMONG_MANY 3 /* the others' upkeep takes a part of the turn */
#define SETTLE_NS                  20000000u
#define SETTLE_PAUSE_US            1000u

/* --- Replicas --- */

uint32_t replica_leader(const struct replica *r)
{
    uint32_t leader = r->group != NULL ? group_leader(r->group) : 0;
    return leader == r->broker->self->id && !group_is_leader(r->group) ? 0 : leader;
}

uint64_t replica_term(const struct replica *r)
{
    return r->group != NULL ? group_term(r->group).v : 0;
}

bool replica_is_behind(const struct replica *r)
{
    return r->wanted && (r->group == NULL || r->failed[0] != '\0' || group_recovering(r->group) ||
                         group_leader(r->group) == 0 || group_behind(r->group));
}

static void on_committed(void *data, struct group *g)
{
    struct replica *r = data;
    (void)g;
    replica_stir(r);
    replica_serve_soon(r);
    coordinator_wake(r->broker->coordinator, r);
    if (r == r->broker->cluster_view.meta) {
        cluster_view_news(&r->broker->cluster_view);
    }
}

static void on_leader_changed(void *data, struct group *g, uint32_t leader_id)
{
    struct replica *r = data;
    struct broker *b = r->broker;
    if (r->gone) {
        return;
    }
    if (list_empty(&r->news_link)) {
        list_push_back(&b->news, &r->news_link);
    }
    replica_stir(r);
    leaders_changed(r);
    replica_serve_soon(r);
    b->notify_leaders.data = b;
    env_defer(b->env, &b->notify_leaders, broker_notify_leaders);
    coordinator_wake(b->coordinator, r);
    if (leader_id == b->self->id) {
        log_info("leader_elected", "topic=%s partition=%u term=%llu", r->topic->name, r->partition,
                 (unsigned long long)group_term(g).v);
    } else {
        log_debug("leader_changed", "topic=%s partition=%u leader=%u", r->topic->name, r->partition,
                  leader_id);
    }
}

static void count_failed(struct broker *b)
{
    int64_t n = 0;
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        n += b->replicas[i]->failed[0] != '\0';
    }
    metric_set(b->metrics.failed_replicas, n);
}

static void replica_fail(struct replica *r, const struct error *error)
{
    (void)snprintf(r->failed, sizeof(r->failed), "%s", error->text);
    r->failed_code = error->code;
    r->reopen_ns = env_now_ns(r->broker->env) + REOPEN_NS;
    log_error("replica_failed", "topic=%s partition=%u reason=\"%s\"", r->topic->name, r->partition,
              error->text);
    count_failed(r->broker);
    replica_stir(r);
}

static void on_failed(void *data, struct group *g, const struct error *error)
{
    struct replica *r = data;
    (void)g;
    if (!r->gone) {
        replica_fail(r, error);
    }
}

static bool may_found(void *data)
{
    const struct replica *r = data;
    return !r->gone && cluster_view_may_found(&r->broker->cluster_view, r);
}

void replica_dir(const struct replica *r, char *ret_dir, size_t size)
{
    const char *data_dir = r->broker->config->data_dir;
    const struct topic *t = r->topic;
    char folder[CREATED_FOLDER_MAX];
    if (t->line != NULL) {
        (void)snprintf(ret_dir, size, "%s/log/%s-%u", data_dir, t->line->name, r->partition);
    } else {
        (void)snprintf(ret_dir, size, "%s/log/%s", data_dir,
                       created_folder(t->name, t->number, r->partition, folder));
    }
}

const char *replica_trouble(const struct replica *r)
{
    if (r->gone) {
        return "the topic is deleted";
    }
    if (r->failed[0] != '\0') {
        return r->failed;
    }
    if (replica_is_outvoted(r)) {
        return "this replica differs from the others, and is being replaced";
    }
    if (r->foreign) {
        return "another shard of this node has the partition";
    }
    return r->wanted ? "this replica is being opened"
                     : "this node holds no replica of the partition";
}

void replica_set_limits(struct replica *r)
{
    struct group_options options = {0};
    if (r->group != NULL) {
        trim_set_options(r, &options);
        group_set_limits(r->group, &options);
    }
}

static void add_metrics(struct replica *r)
{
    char labels[TOPIC_NAME_MAX + 64];
    if (r->lag != NULL) {
        return;
    }
    (void)snprintf(labels, sizeof(labels), "topic=\"%s\",partition=\"%u\"", r->topic->name,
                   r->partition);
    r->lag = metric_gauge("weir_broker_lag_entries", labels,
                          "Entries missing on the slowest follower; 0 on followers.");
    r->high_watermark = metric_gauge("weir_broker_high_watermark", labels,
                                     "First offset that is not committed on this replica.");
}

static void replica_open(struct replica *r)
{
    struct broker *b = r->broker;
    const struct config *config = b->config;
    struct error err = {0};
    char dir[BROKER_DIR_MAX];
    uint32_t voters[CLUSTER_NODES_MAX];
    unsigned n_voters = cluster_view_voters(&b->cluster_view, r, voters);
    replica_dir(r, dir, sizeof(dir));
    struct group_options options = {
        .pace = &b->pace,
        .clock = &b->clocks.cluster,
        .id = r->group_id,
        .dir = dir,
        .partition = {.segment_bytes = b->sizes.segment_bytes,
                      .tail_bytes = b->sizes.tail_bytes,
                      .index_bytes = b->sizes.index_bytes,
                      .compact_pace = &b->compact_pace},
        .voters = voters,
        .n_voters = n_voters,
        .first_leader = r->topic->line == NULL && n_voters > 0 ? voters[0] : 0,
        .is_only_node = cluster_view_is_alone(&b->cluster_view),
        .heartbeat_ms = config->raft_heartbeat_ms,
        .election_ms = config->raft_election_ms,
        .may_sleep = true,
        .inflight_bytes_max = (uint64_t)config->log_inflight_mib << 20,
        .vote_log = b->votes,
        .free_bytes_min = space_free_bytes_min(r),
    };
    struct group_events events = {.data = r,
                                  .committed = on_committed,
                                  .leader_changed = on_leader_changed,
                                  .failed = on_failed,
                                  .may_found = may_found};
    /* Weir's configured topics are few, and should not need new descriptors or space to work. */
    options.partition.on_demand = !r->topic->own || r->topic->line == NULL;
    trim_set_options(r, &options);
    int rv = env_dir_make(b->env, dir, &err);
    if (rv == 0) {
        rv = group_open(b->env, b->transport, &options, &events, &r->group, &err);
    }
    if (rv != 0) {
        r->group = NULL;
        replica_fail(r, &err);
    } else if (packs_support(b) == PACKS_EVERYWHERE) {
        partition_allow_packs(group_partition(r->group)); /* an interrupted round resumes at once */
    }
    add_metrics(r);
    replica_stir(r);
    history_replica_opened(r);
    cluster_view_doubt(&b->cluster_view, r);
    if (r->topic->line != NULL) {
        topic_limits_apply(b);
    }
}

/* Opens a closed replica again if it is wanted, and frees it if it is gone. */
static void replica_continue(struct replica *r)
{
    struct broker *b = r->broker;
    bool had_failed = r->failed[0] != '\0';
    r->failed[0] = '\0';
    r->failed_code = 0;
    if (r->gone) {
        topics_replica_closed(r);
    } else if (r->wanted && !b->stopping) {
        replica_open(r);
    } else if (r->topic->line == NULL) {
        folders_check_soon(b);
    }
    if (had_failed) {
        count_failed(b);
    }
}

static void on_replica_closed(void *data)
{
    struct replica *r = data;
    struct broker *b = r->broker;
    r->closing = false;
    b->n_closing--;
    coordinator_forget(b->coordinator, r);
    replica_continue(r);
    if (b->stopping) {
        broker_part_closed(b);
    }
}

/* replica_continue follows: at once if `g` is NULL. */
static void close_group(struct replica *r, struct group *g)
{
    lost_records_drop(r);
    if (g == NULL) {
        replica_continue(r);
        return;
    }
    r->closing = true;
    r->broker->n_closing++;
    group_close(g, on_replica_closed, r);
}

static void close_if_open(struct replica *r)
{
    struct group *g = r->gone ? r->leaving : r->group;
    r->group = r->leaving = NULL;
    if (g != NULL) {
        close_group(r, g);
    }
}

static bool is_settled(const struct replica *r)
{
    if (r->closing || r->broker->stopping) {
        return true;
    }
    return r->wanted ? r->group != NULL || r->failed[0] != '\0' : r->group == NULL;
}

static void settle_now(struct replica *r)
{
    struct group *g = r->group;
    log_event(r->topic->line != NULL ? LOG_INFO : LOG_DEBUG,
              r->wanted ? "replica_opened" : "replica_closed", "topic=%s partition=%u",
              r->topic->name, r->partition);
    r->group = NULL;
    replica_serve_now(r);
    leaders_changed(r);
    close_group(r, g);
}

static void on_settle(struct env_timer *timer)
{
    struct broker *b = timer->data;
    bool has_many = b->n_replicas > TRANSPORT_FEW_GROUPS || transport_has_many_groups(b->transport);
    uint64_t end_ns = env_now_ns(b->env) + (has_many ? TURN_SLICE_NS : SETTLE_NS);
    unsigned n_max = has_many ? SETTLE_REPLICAS_AMONG_MANY : SETTLE_REPLICAS;
    for (unsigned n = 0; n < n_max && env_now_ns(b->env) < end_ns; n++) {
        struct list *el = list_pop(&b->unsettled);
        if (el == NULL) {
            return;
        }
        struct replica *r = list_entry(el, struct replica, settle_link);
        if (r->gone) {
            close_if_open(r);
        } else if (!is_settled(r)) {
            settle_now(r);
        }
    }
    env_timer_start(&b->settle, has_many ? 0 : SETTLE_PAUSE_US, on_settle);
}

static void settle_later(struct replica *r)
{
    struct broker *b = r->broker;
    if (list_empty(&b->unsettled)) {
        env_timer_start(&b->settle, 0, on_settle);
    }
    if (list_empty(&r->settle_link)) {
        list_push_back(&b->unsettled, &r->settle_link);
    }
}

void replica_settle(struct replica *r)
{
    if (is_settled(r)) {
        return;
    }
    if (r->topic->line != NULL) {
        settle_now(r);
    } else {
        settle_later(r);
    }
}

void replica_close_deleted(struct replica *r)
{
    r->leaving = r->group;
    r->group = NULL;
    replica_serve_now(r);
    if (r->leaving != NULL) {
        settle_later(r);
    }
    if (r->failed[0] != '\0') {
        count_failed(r->broker);
    }
}

/* A temporary shortage of memory or file descriptors. */
static bool is_shortage(int code)
{
    return code == WEIR_ENOMEM || descriptors_ran_out(code);
}

void replica_try_again(struct replica *r, uint64_t now_ns)
{
    struct broker *b = r->broker;
    uint64_t free_bytes = 0;
    bool space = r->failed_code == WEIR_ENOSPC;
    if ((!space && !is_shortage(r->failed_code)) || r->closing || !r->wanted ||
        now_ns < r->reopen_ns) {
        return;
    }
    r->reopen_ns = now_ns + REOPEN_NS;
    if (space && (env_dir_free_bytes(b->env, b->config->data_dir, &free_bytes, NULL) != 0 ||
                  free_bytes < (uint64_t)b->config->log_free_mib_min << 20)) {
        return;
    }
    log_info("replica_reopened", "topic=%s partition=%u", r->topic->name, r->partition);
    struct group *g = r->group;
    r->group = NULL;
    close_group(r, g);
}

int broker_check(struct env *env, const struct config *config, struct error *err)
{
    int rv = cluster_view_check(env, config, err);
    return rv == 0 ? topics_check(config, err) : rv;
}

/* --- Closing --- */

static void broker_free(struct broker *b)
{
    turns_close(&b->own_turns);
    turns_close(&b->upkeep_turns);
    turns_close(&b->user_turns);
    free(b->kafka);
    lag_close(&b->lag);
    coordinator_free(b->coordinator);
    broker_problems_close(b);
    controller_close(&b->controller);
    topics_close(b);
    cluster_view_close(&b->cluster_view);
    free(b);
}

static void on_transport_closed(void *data)
{
    struct broker *b = data;
    history_close(b);
    vote_log_close(b->votes);
    broker_close_cb cb = b->closed;
    void *cb_data = b->closed_data;
    broker_free(b);
    cb(cb_data);
}

static void on_nothing_open(struct env_defer *defer)
{
    on_transport_closed(defer->data);
}

static void close_transport(struct broker *b)
{
    comparer_free(b->comparer);
    b->comparer = NULL;
    env_timer_close(&b->sweep);
    turn_cancel(&b->sweep_turn);
    turn_cancel(&b->fold_turn);
    env_timer_close(&b->settle);
    env_defer_cancel(&b->notify_leaders);
    env_defer_cancel(&b->send_metadata);
    env_defer_cancel(&b->cluster_view.fold);
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        env_defer_cancel(&b->replicas[i]->serve);
    }
    if (b->transport != NULL) {
        transport_close(b->transport, on_transport_closed, b);
    } else {
        b->last.data = b;
        env_defer(b->env, &b->last, on_nothing_open);
    }
}

void broker_part_closed(void *data)
{
    struct broker *b = data;
    if (--b->parts_open == 0) {
        close_transport(b);
    }
}

static void close_replicas(struct broker *b)
{
    /* Only this list has the replicas of deleted topics. */
    for (struct list *el = list_pop(&b->unsettled); el != NULL; el = list_pop(&b->unsettled)) {
        close_if_open(list_entry(el, struct replica, settle_link));
    }
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        close_if_open(b->replicas[i]);
    }
    b->parts_open += b->n_closing;
}

void broker_close(struct broker *b, broker_close_cb cb, void *data)
{
    b->stopping = true;
    b->closed = cb;
    b->closed_data = data;
    report_close(b);
    scrub_close(b->scrub);
    b->scrub = NULL;
    if (b->listener != NULL) {
        env_listener_close(b->listener);
        b->listener = NULL;
    }
    b->parts_open = 1 + b->n_conns + b->n_hashes; /* this function's own */
    kafka_server_stop(b->kafka);
    coordinator_stop(b->coordinator);
    meta_requests_close(b);
    topic_requests_close(b);
    LIST_FOREACH_SAFE(it, nx, &b->conns)
    {
        broker_conn_close(list_entry(it, struct conn, link));
    }
    close_replicas(b);
    folders_close(b);
    broker_detach(b);
    broker_part_closed(b);
}

/* --- Starting --- */

/* Users have no certificate. */
static bool admits_guests(void *broker)
{
    return access_has_users(broker);
}

static void metrics_init(struct broker *b)
{
    const char *shard = b->metric_labels;
    if (b->n_shards > 1) {
        (void)snprintf(b->metric_labels, sizeof(b->metric_labels), "shard=\"%u\"", b->shard);
    }
    b->metrics.records = metric_counter("weir_broker_produce_records_total", shard,
                                        "Records acknowledged by this node.");
    b->metrics.bytes =
        metric_counter("weir_broker_produce_bytes_total", shard, "Batch bytes acknowledged.");
    b->metrics.repeated = metric_counter("weir_broker_produce_repeated_total", shard,
                                         "Repeated batches that were already stored.");
    b->metrics.refused = metric_counter("weir_broker_produce_refused_total", shard,
                                        "Produce requests rejected temporarily.");
    b->metrics.invalid = metric_counter("weir_broker_produce_invalid_total", shard,
                                        "Produce requests rejected as malformed.");
    b->metrics.fetched_bytes = metric_counter("weir_broker_fetch_bytes_total", shard,
                                              "Bytes of batches sent to consumers.");
    b->metrics.connections =
        metric_gauge("weir_broker_connections", shard, "Connections of log clients.");
    b->metrics.leading =
        metric_gauge("weir_broker_leaders", shard, "Partitions that this node leads.");
    b->metrics.disk_full =
        metric_gauge("weir_broker_disk_full", shard,
                     "1 while this node's disk has too little free space for writes.");
    b->metrics.sync_delay_ms =
        metric_time_gauge("weir_broker_sync_delay_seconds", shard,
                          "Duration of the log's last sync, or of a longer pending one.");
    b->metrics.disk_grade =
        metric_gauge("weir_broker_disk_grade", shard,
                     "2 while the disk is far slower than its peers', then 1 for five minutes.");
    b->metrics.failed_replicas = metric_gauge("weir_broker_replicas_failed", shard,
                                              "Replicas on this node that have failed.");
    b->metrics.topics_differing = metric_gauge("weir_broker_topics_differing", shard,
                                               "Topics whose limits differ between the nodes.");
    b->metrics.duplicate = metric_gauge("weir_broker_duplicate", shard,
                                        "1 when another process runs with this node's id.");
    b->metrics.replaced = metric_gauge("weir_broker_replaced", shard,
                                       "1 when a recovered cluster has replaced this node's.");
    b->metrics.displaced =
        metric_gauge("weir_broker_displaced", shard,
                     "1 while the cluster has other peer or broker addresses for this node.");
    b->metrics.no_controller =
        metric_gauge("weir_broker_no_controller", shard,
                     "1 while this node has known no controller for more than 3 s.");
    b->metrics.damaged = metric_gauge("weir_log_damaged_ranges", shard,
                                      "Unreadable ranges in the logs on this node.");
    b->metrics.beyond_repair =
        metric_gauge("weir_broker_replicas_beyond_repair", shard,
                     "Replicas here that have lost entries which no connected replica has.");
    b->metrics.disputed =
        metric_gauge("weir_broker_partitions_disputed", shard,
                     "Partitions led here whose replicas differ, without a majority for any.");
    b->metrics.inflight_bytes = metric_gauge("weir_broker_inflight_bytes", shard,
                                             "Bytes of batches that are not committed yet.");
    b->metrics.produce_us = metric_histogram(
        "weir_broker_produce_us", shard, "Time from receiving a batch to its commit, in seconds.");
}

/* Names the option of the listener that failed. */
static int listen_failed(const char *option, int code, const struct error *why, struct error *err)
{
    return error_set(err, code, "%s: %.200s", option, why->text);
}

/* Before any group: without it they can't vote. */
static int open_votes(struct broker *b, struct error *err)
{
    char dir[CONFIG_PATH_MAX + 32];
    struct strbuf path = strbuf_over(dir, sizeof(dir));
    strbuf_printf(&path, "%s/votes", b->config->data_dir);
    if (b->shard > 0) {
        strbuf_printf(&path, "-%u", b->shard);
    }
    int rv = vote_log_open(b->env, dir, &b->votes, err);
    return rv == 0 ? history_open(b, err) : rv;
}

static int open_transport(struct broker *b, struct error *err)
{
    const struct config *config = b->config;
    const struct cluster *cluster = &b->cluster_view.cluster;
    struct transport_peer peers[CLUSTER_NODES_MAX];
    unsigned n = 0;
    for (unsigned i = 0; i < cluster->n_nodes; i++) {
        const struct config_node *node = own_line_addresses(b, &cluster->nodes[i]);
        if (node != NULL && node->id != b->self->id && !node->no_log &&
            cluster->nodes[i].state != CLUSTER_REMOVED) {
            peers[n++] = (struct transport_peer){.id = node->id,
                                                 .name = node->name,
                                                 .host = node->peer.host,
                                                 .port = shard_port(node->peer.port, b->shard)};
        }
    }
    cluster_view_list_members(&b->cluster_view);
    struct transport_options options = {
        .sockets = b->sockets,
        .self_id = b->self->id,
        .cluster_id = b->cluster_view.cluster_id,
        .joining = config->cluster_join != 0,
        .cluster_learned = cluster_view_learned,
        .data = &b->cluster_view,
        .listen_host = config->listen.peer.host,
        .listen_port = shard_port(config->listen.peer.port, b->shard),
        .shard = b->shard,
        .n_shards = b->n_shards,
        .peers = peers,
        .n_peers = n,
        .secret = config->secret,
        .other_secret = config->other_secret,
        .queue_bytes_max = PEER_QUEUE_BYTES,
        .per_address_max = config->limits_unauthenticated_per_address,
    };
    struct error why = {0};
    int rv = transport_new(b->env, &options, &b->transport, &why);
    if (rv != 0) {
        return listen_failed("listen.peer", rv, &why, err);
    }
    cluster_view_hold_back_older(&b->cluster_view);
    return 0;
}

/* All at once: the check for an old copy of the data folder needs them open (cluster/history.h). */
static void open_replicas(struct broker *b)
{
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        struct replica *r = b->replicas[i];
        if (r->topic->line != NULL && !r->foreign) {
            add_metrics(r);
        }
        if (r->wanted) {
            replica_open(r);
        }
    }
    folders_check_soon(b);
}

static int start(struct broker *b, struct env *kafka_tls, struct error *err)
{
    controller_open(&b->controller, b);
    int rv = cluster_view_open(&b->cluster_view, b, err);
    if (rv == 0) {
        rv = topics_open(b, err);
    }
    if (rv == 0) {
        cluster_view_place(&b->cluster_view);
        own_line_compare(b);
        rv = coordinator_new(b, &b->coordinator, err);
    }
    if (rv == 0) {
        rv = open_votes(b, err);
    }
    if (rv == 0) {
        rv = open_transport(b, err);
    }
    if (rv == 0) {
        rv = report_open(b, err);
    }
    if (rv == 0) {
        rv = env_timer_init(b->env, &b->sweep);
        b->sweep.data = b;
    }
    if (rv == 0) {
        rv = env_timer_init(b->env, &b->settle);
        b->settle.data = b;
    }
    if (rv != 0) {
        return rv;
    }
    /* The port first: a broker that can't listen must not take part in elections. */
    struct error why = {0};
    uint16_t port = shard_port(b->config->listen.broker.port, b->shard);
    rv = env_listen(b->sockets, b->config->listen.broker.host, port, broker_conn_accept, b,
                    &b->listener, &why);
    if (rv != 0) {
        return listen_failed("listen.broker", rv, &why, err);
    }
    tls_listener_admit_guests(b->listener, admits_guests);
    rv = kafka_server_open(b, kafka_tls, &b->kafka, err);
    if (rv != 0) {
        return rv;
    }
    open_replicas(b);
    b->scrub = scrub_new(b);
    b->comparer = comparer_new(b);
    if (b->scrub == NULL || b->comparer == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for scrubbing");
    }
    broker_sweep_start(b);
    broker_attach(b);
    log_info("broker_started", "node=%s id=%u shard=%u listen=%s replicas=%u", b->self->name,
             b->self->id, b->shard, ADDRESS_TEXT(b->config->listen.broker.host, port),
             b->n_replicas);
    return 0;
}

int broker_open(struct env *env, struct env *sockets, const struct config *config,
                const struct broker_options *options, struct broker **ret_broker, struct error *err)
{
    const struct broker_options none = {0}, *o = options != NULL ? options : &none;
    struct broker *b = calloc(1, sizeof(*b));
    if (b == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the broker");
    }
    b->env = env;
    b->sockets = sockets != NULL ? sockets : env;
    b->detours = o->detours;
    b->config = config;
    b->bus = o->bus;
    b->shard = o->bus != NULL ? o->shard : 0;
    b->n_shards = o->bus != NULL ? bus_shards(o->bus) : 1;
    b->pace.bytes_per_s = ((uint64_t)config->log_catchup_mib_s << 20) / b->n_shards;
    b->inflight_bytes_max = ((uint64_t)config->log_node_inflight_mib << 20) / b->n_shards;
    b->compact_pace.bytes_per_s = ((uint64_t)config->log_compact_mib_s << 20) / b->n_shards;
    b->self = config_self(config);
    b->sizes = o->sizes != NULL
                   ? *o->sizes
                   : (struct broker_sizes){.segment_bytes = (uint64_t)config->log_segment_mib << 20,
                                           .tail_bytes = TAIL_BYTES,
                                           .index_bytes = INDEX_BYTES};
    b->started_ns = env_now_ns(env);
    const struct admission_options rules = {
        .port = "broker",
        .per_address_max = config->limits_unauthenticated_per_address,
        .descriptors_max = descriptors_share(DESCRIPTORS_LOG),
    };
    admission_init(&b->admission, env, &rules);
    auth_guard_init(&b->auth, env);
    turns_init(&b->own_turns, env);
    turns_init(&b->user_turns, env);
    turn_share_init(&b->own_share, &b->own_turns);
    turns_init(&b->upkeep_turns, env);
    turn_share_init(&b->upkeep_share, &b->upkeep_turns);
    turn_init(&b->sweep_turn);
    turn_init(&b->fold_turn);
    list_init(&b->conns);
    list_init(&b->unsettled);
    list_init(&b->topic_requests);
    meta_requests_init(b);
    b->activity.now_ns = b->started_ns;
    metrics_init(b);
    *ret_broker = b;
    return start(b, o->kafka_tls, err);
}
