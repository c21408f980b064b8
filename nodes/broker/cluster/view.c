#include "nodes/broker/cluster/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "config/shard.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/file.h"
#include "nodes/broker/cluster/placement.h"
#include "nodes/detour/table.h"
#include "nodes/homes/table.h"

#define FOLD_BYTES      (1u << 20) /* in one turn of the loop */
#define FOLD_TOPICS     256u       /* their records in one turn */
#define FOLD_PARTITIONS 512u       /* new ones, after which a turn ends */
#define FORGET_NS       3000000000u
#define SAVE_HOMES_NS   2000000000u /* between two writes of the file for homes alone */

/* --- Between shards --- */

static int publish(struct cluster_view *m, struct error *err)
{
    struct broker *b = m->broker;
    int rv = b->bus != NULL ? bus_publish(b->bus, &m->cluster, m->cluster_id) : 0;
    m->unpublished = rv != 0;
    return rv == 0 ? 0 : error_set(err, rv, "can't inform the other shards: %s", error_name(rv));
}

/* Copies the first shard's view, which is on disk. False: there is none yet. */
static bool copy_published(struct cluster_view *m)
{
    uint64_t id = 0;
    if (!bus_take(m->broker->bus, &m->cluster, &id)) {
        return false;
    }
    m->cluster_id = id != 0 ? id : m->cluster_id;
    m->known = m->cluster.id != 0;
    return true;
}

/* --- Opening --- */

static bool lacks_placements(const struct cluster *c)
{
    for (uint32_t i = 0; i < c->n_configured; i++) {
        if (c->placements[i].replicas.n == 0 && (int64_t)i != cluster_meta_index(c->config)) {
            return true;
        }
    }
    return false;
}

static int reread_start(struct cluster_view *m, struct error *err)
{
    m->reread = calloc(1, sizeof(*m->reread));
    int rv = m->reread != NULL ? cluster_bootstrap(m->reread, m->broker->config, err)
                               : error_set(err, WEIR_ENOMEM, "no memory for the cluster");
    return rv;
}

static void reread_stop(struct cluster_view *m)
{
    if (m->reread != NULL) {
        cluster_close(m->reread);
        free(m->reread);
        m->reread = NULL;
    }
}

/* A key's partition depends on the number of partitions, and a partition's shard on the number of
 * shards. Both are therefore permanent. */
static int check_permanent(const struct cluster *c, uint32_t n_shards, struct error *err)
{
    if (c->id != 0 && c->shards != n_shards) {
        return error_set(err, WEIR_ECONFIG,
                         "log.shards: %u, but this cluster was created with %u, which is permanent",
                         n_shards, c->shards);
    }
    for (uint32_t i = 0; i < c->config->n_topics; i++) {
        const struct config_topic *t = &c->config->topics[i];
        if (cluster_topic_differs(c, t)) {
            return error_set(err, WEIR_ECONFIG,
                             "log.topic %s partitions=%u: the cluster has it with %u, which can't "
                             "be changed",
                             t->name, t->partitions, cluster_topic(c, t->name)->partitions);
        }
    }
    return 0;
}

int cluster_view_check(struct env *env, const struct config *config, struct error *err)
{
    char path[CONFIG_PATH_MAX + 32];
    uint64_t id = 0;
    struct cluster *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the cluster");
    }
    (void)snprintf(path, sizeof(path), "%s/cluster", config->data_dir);
    int rv = cluster_bootstrap(c, config, err);
    rv = rv == 0 ? cluster_file_load(env, path, c, &id, err) : rv;
    rv = rv == 0 ? check_permanent(c, config->log_shards, err) : rv;
    cluster_close(c);
    free(c);
    return rv == WEIR_ENOTFOUND || rv == WEIR_ECORRUPT ? 0 : rv;
}

int cluster_view_open(struct cluster_view *m, struct broker *b, struct error *err)
{
    struct error why = {0};
    *m = (struct cluster_view){.broker = b};
    bytes_init(&m->batches, 4 * FOLD_BYTES + ((size_t)b->config->log_batch_kib_max << 10));
    (void)snprintf(m->path, sizeof(m->path), "%s/cluster", b->config->data_dir);
    int rv = cluster_bootstrap(&m->cluster, b->config, err);
    if (rv != 0) {
        return rv;
    }
    if (b->shard > 0) {
        copy_published(m);
        m->done_changes = m->cluster.changes;
        m->done_next = m->cluster.next;
        return 0;
    }
    if (cluster_meta_index(b->config) < 0) {
        return publish(m, err);
    }
    rv = env_dir_make(b->env, b->config->data_dir, err);
    if (rv != 0) {
        return rv;
    }
    rv = cluster_file_load(b->env, m->path, &m->cluster, &m->cluster_id, &why);
    if (rv == WEIR_ECORRUPT || rv == WEIR_EIO) {
        damage_count(DAMAGED_LOG);
        log_warn("cluster_file_ignored", "path=%s reason=\"%s\"", m->path, why.text);
        rv = WEIR_ENOTFOUND;
    }
    if (rv != 0 && rv != WEIR_ENOTFOUND) {
        return error_set(err, rv, "%s", why.text);
    }
    m->known = m->cluster.id != 0;
    m->done_changes = m->cluster.changes;
    m->done_next = m->cluster.next;
    rv = check_permanent(&m->cluster, b->n_shards, err);
    /* An older version saves its own level, and only what that level knows. */
    if (rv == 0 && m->known &&
        (lacks_placements(&m->cluster) || m->cluster.level < CLUSTER_LEVEL)) {
        rv = reread_start(m, err);
    }
    return rv == 0 ? publish(m, err) : rv;
}

void cluster_view_close(struct cluster_view *m)
{
    cluster_saving_detach(m->saving);
    env_defer_cancel(&m->fold);
    reread_stop(m);
    cluster_close(&m->cluster);
    bytes_close(&m->batches);
}

/* --- Wanted replicas --- */

const struct cluster_node *cluster_view_self(const struct cluster_view *m)
{
    return cluster_node(&m->cluster, m->broker->self->id);
}

static bool differs(const struct cluster_view *m, const struct topic *t)
{
    return t->line != NULL && cluster_topic_differs(&m->cluster, t->line);
}

static bool is_wanted(const struct cluster_view *m, const struct replica *r)
{
    const struct cluster_node *self = cluster_view_self(m);
    const struct cluster_placement *p = r->placement;
    if (r->foreign) {
        return false;
    }
    if (r == m->meta) {
        return self == NULL || self->state != CLUSTER_REMOVED;
    }
    return self != NULL && self->state != CLUSTER_REMOVED && !differs(m, r->topic) &&
           (cluster_ids_have(&p->replicas, self->node.id) ||
            cluster_ids_have(&p->leaving, self->node.id));
}

void cluster_view_place(struct cluster_view *m)
{
    struct broker *b = m->broker;
    int64_t meta = cluster_meta_index(b->config);
    m->meta = meta >= 0 && b->shard == 0 ? b->replicas[meta] : NULL;
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        b->replicas[i]->wanted = is_wanted(m, b->replicas[i]);
    }
}

/* The initial placement of the partition on the configuration's nodes. */
static void founders(const struct cluster_view *m, const struct replica *r,
                     struct cluster_ids *ret_ids)
{
    struct cluster bootstrap = {.config = m->broker->config};
    uint32_t ids[CLUSTER_NODES_MAX];
    const struct config *config = m->broker->config;
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        (void)cluster_add_node(&bootstrap, &config->nodes[i]);
    }
    unsigned n = cluster_log_nodes(&bootstrap, ids);
    unsigned replicas = config->log_replicas != 0 ? config->log_replicas : 3;
    placement_initial(ids, n, r->partition, r == m->meta ? CLUSTER_META_VOTERS : replicas, ret_ids);
}

/* A group is bootstrapped once. Its founders are in `meta` for a topic that was added later, else
 * in the configuration. If `meta` shows that the partition has moved since, the group exists
 * already: this replica waits to be added. */
unsigned cluster_view_voters(const struct cluster_view *m, const struct replica *r,
                             uint32_t ret_ids[CLUSTER_NODES_MAX])
{
    const struct cluster_placement *p = r->placement;
    struct cluster_ids ids = p->founders;
    if (ids.n == 0 && r->topic->line != NULL) {
        founders(m, r, &ids);
        if (m->broker->config->cluster_join != 0 ||
            (m->known && r != m->meta &&
             (p->leaving.n > 0 || !cluster_ids_equal(&p->replicas, &ids)))) {
            return 0;
        }
    }
    for (unsigned i = 0; i < ids.n; i++) {
        ret_ids[i] = ids.at[i];
    }
    return ids.n;
}

bool cluster_view_is_alone(const struct cluster_view *m)
{
    for (unsigned i = 0; i < m->cluster.n_nodes; i++) {
        const struct cluster_node *n = &m->cluster.nodes[i];
        if (n->node.id != m->broker->self->id && !n->node.no_log && n->state != CLUSTER_REMOVED) {
            return false;
        }
    }
    return m->known;
}

/* A node that is none of the founders may have the group's log, because the cluster was founded
 * from its data. Such a node knows the cluster's id, so a link to it shows that. */
bool cluster_view_may_found(const struct cluster_view *m, const struct replica *r)
{
    const struct broker *b = m->broker;
    struct cluster_ids ids;
    bool all_met = m->cluster_id == 0;
    bool all_found = true;
    if (m->known || r->topic->line == NULL) {
        return !m->cluster.refounded || r->placement->founders.n > 0;
    }
    founders(m, r, &ids);
    for (uint32_t i = 0; i < b->config->n_nodes; i++) {
        const struct config_node *n = &b->config->nodes[i];
        if (!n->no_log && n->id != b->self->id) {
            all_met = all_met && transport_connected(b->transport, n->id);
            all_found = all_found && cluster_ids_have(&ids, n->id);
        }
    }
    return all_found || all_met || cluster_meta_index(b->config) < 0;
}

/* --- Files of partitions that have moved away --- */

bool cluster_view_may_delete(const struct cluster_view *m, const struct replica *r)
{
    const struct cluster_node *self = cluster_view_self(m);
    return m->known && !m->unsaved && !r->foreign && r != m->meta && !r->wanted && !r->deleted &&
           !r->closing && r->group == NULL && self != NULL && self->state != CLUSTER_REMOVED &&
           !differs(m, r->topic) && r->placement->replicas.n > 0;
}

/* --- Applying --- */

void cluster_view_hold_back_older(const struct cluster_view *m)
{
    uint32_t level = m->cluster.level < CLUSTER_LEVEL ? m->cluster.level : CLUSTER_LEVEL;
    transport_hold_back_older(m->broker->transport, level);
}

void cluster_view_list_members(const struct cluster_view *m)
{
    struct broker *b = m->broker;
    if (b->detours == NULL || b->shard != 0) {
        return;
    }
    for (unsigned i = 0; i < m->cluster.n_nodes; i++) {
        const struct cluster_node *n = &m->cluster.nodes[i];
        const struct config_node *at = own_line_addresses(b, n);
        if (at != NULL && n->state != CLUSTER_REMOVED) {
            detour_table_list(b->detours, DETOUR_FROM_LOG, at);
        }
    }
    detour_table_end_list(b->detours, DETOUR_FROM_LOG);
}

static void add_peers(struct cluster_view *m)
{
    struct broker *b = m->broker;
    cluster_view_hold_back_older(m);
    own_line_compare(b);
    cluster_view_list_members(m);
    for (unsigned i = 0; i < m->cluster.n_nodes; i++) {
        const struct cluster_node *n = &m->cluster.nodes[i];
        const struct config_node *at = own_line_addresses(b, n);
        if (at == NULL) {
            continue;
        }
        struct transport_peer peer = {.id = n->node.id,
                                      .name = n->node.name,
                                      .host = at->peer.host,
                                      .port = shard_port(at->peer.port, b->shard)};
        struct error err = {0};
        if (n->node.id != b->self->id && !n->node.no_log && n->state != CLUSTER_REMOVED &&
            transport_add_peer(b->transport, &peer, &err) != 0) {
            log_error("peer_ignored", "peer=%s reason=\"%s\"", peer.name, err.text);
        }
    }
}

/* Called some time after the removal, so that the removed node can still receive it. */
static void remove_peers(struct cluster_view *m)
{
    for (unsigned i = 0; i < m->cluster.n_nodes; i++) {
        if (m->cluster.nodes[i].state == CLUSTER_REMOVED) {
            transport_remove_peer(m->broker->transport, m->cluster.nodes[i].node.id);
        }
    }
}

static void update_replicas(struct cluster_view *m)
{
    struct broker *b = m->broker;
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        struct replica *r = b->replicas[i];
        bool wanted = is_wanted(m, r);
        if (wanted != r->wanted || r->topic->line != NULL) {
            replica_stir(r); /* a configured topic's placement may be new */
        }
        r->wanted = wanted;
        if (r->wanted) {
            r->deleted = false;
        }
        replica_settle(r);
    }
}

static void end_save(struct cluster_view *m, int status, const struct error *err)
{
    if (status != 0 && !m->has_save_failed) {
        log_error("cluster_file_not_written", "reason=\"%s\"", err->text);
    }
    m->has_save_failed = status != 0;
    m->unsaved = status != 0 || m->saving_changes != m->cluster.changes ||
                 m->saving_cluster_id != m->cluster_id;
    m->saved_ns = env_now_ns(m->broker->env);
    if (!m->unsaved) {
        (void)publish(m, NULL); /* the next tick retries */
    }
}

static void on_saved(void *data, int status, const struct error *err)
{
    struct cluster_view *m = data;
    m->saving = NULL;
    if (m->broker->stopping) {
        return;
    }
    end_save(m, status, err);
    if (!m->unsaved && m->known) {
        update_replicas(m);
    }
    cluster_view_news(m);
}

/* A fast disk is waited for, so that the replicas change in the same turn. A slow one would delay
 * pings and heartbeats. */
static void save(struct cluster_view *m)
{
    struct broker *b = m->broker;
    const char *dir = b->config->data_dir;
    struct error err = {0};
    m->unsaved = true;
    if (m->saving != NULL) {
        return;
    }
    m->saving_changes = m->cluster.changes;
    m->saving_cluster_id = m->cluster_id;
    m->saved_homes = home_table_version(m->cluster.homes);
    if (disks_would_block(vote_log_disks(b->votes))) {
        m->saving =
            cluster_file_save_start(b->env, dir, m->path, &m->cluster, m->cluster_id, on_saved, m);
        return;
    }
    end_save(m, cluster_file_save(b->env, dir, m->path, &m->cluster, m->cluster_id, &err), &err);
}

static void notify_removed(struct cluster_view *m)
{
    const struct cluster_node *self = cluster_view_self(m);
    if (self != NULL && self->state == CLUSTER_REMOVED && !m->notified_removed) {
        m->notified_removed = true;
        log_error("node_removed",
                  "node=%s id=%u reason=\"the cluster has removed this node: stop it; its data "
                  "folder is no longer needed\"",
                  self->node.name, self->node.id);
    }
}

/* The configuration was read before the topic was added, or the file was lost. Such a topic is not
 * served here, and the next start fails. */
static void report_differing(struct cluster_view *m)
{
    const struct config *config = m->broker->config;
    for (uint32_t i = 0; i < config->n_topics; i++) {
        const struct config_topic *t = &config->topics[i];
        if (cluster_topic_differs(&m->cluster, t) && (m->reported_differs >> i & 1) == 0) {
            m->reported_differs |= UINT64_C(1) << i;
            log_error("topic_differs", "topic=%s configured_partitions=%u partitions=%u", t->name,
                      t->partitions, cluster_topic(&m->cluster, t->name)->partitions);
        }
    }
}

/* Replicas follow the saved file. After a restart that file decides which ones are deleted, so a
 * replica's votes count only while the file places it here. */
static void act(struct cluster_view *m)
{
    struct broker *b = m->broker;
    uint64_t id = m->cluster.id;
    if (id != 0 && transport_set_cluster(b->transport, id) != 0) {
        log_error("cluster_differs", "meta=%016llx links=%016llx", (unsigned long long)id,
                  (unsigned long long)transport_cluster(b->transport));
        return;
    }
    if (id != 0 && m->cluster.shards != b->n_shards) {
        log_error("shards_differ", "meta=%u log.shards=%u", m->cluster.shards, b->n_shards);
        return;
    }
    m->cluster_id = id != 0 ? id : m->cluster_id;
    m->known = id != 0;
    m->done_changes = m->cluster.changes;
    m->done_next = m->cluster.next;
    m->done_ns = env_now_ns(b->env);
    save(m);
    notify_removed(m);
    report_differing(m);
    add_peers(m);
    if (!m->unsaved) {
        update_replicas(m);
    }
    broker_send_metadata(b);
    meta_requests_wake(b);
}

void cluster_view_follow(struct cluster_view *m)
{
    struct broker *b = m->broker;
    uint64_t before = m->cluster_id;
    bool copied = copy_published(m);
    topics_follow(b);
    m->unread = !copied || b->topics.incomplete;
    if (!copied) {
        return;
    }
    if (m->cluster_id != 0 && transport_set_cluster(b->transport, m->cluster_id) != 0) {
        log_error("cluster_differs", "shard=%u meta=%016llx links=%016llx", b->shard,
                  (unsigned long long)m->cluster_id,
                  (unsigned long long)transport_cluster(b->transport));
        m->cluster_id = before;
        m->known = false; /* nothing is deleted */
        return;
    }
    m->done_changes = m->cluster.changes;
    m->done_next = m->cluster.next;
    m->done_ns = env_now_ns(b->env);
    add_peers(m);
    update_replicas(m);
    broker_send_metadata(b);
    meta_requests_wake(b);
}

void cluster_view_learned(void *data, uint64_t cluster_id)
{
    struct cluster_view *m = data;
    struct broker *b = m->broker;
    m->cluster_id = cluster_id;
    if (b->shard == 0) {
        m->unsaved = true; /* saved with the next tick */
    } else {
        struct bus_mail mail = {.type = BUS_CLUSTER_ID, .a = cluster_id};
        (void)bus_send(b->bus, 0, &mail); /* if it is lost, shard 0 learns it from its own peers */
    }
}

void cluster_view_doubt(struct cluster_view *m, const struct replica *r)
{
    if (r != m->meta || !m->known || r->group == NULL || !group_recovering(r->group)) {
        return;
    }
    if (m->doubt == DOUBT_REBUILDING) {
        reread_stop(m);
    }
    m->doubt = DOUBT_WAITING;
}

/* A partly refilled log lacks the records that compaction has replaced by later ones. */
static bool may_rebuild(const struct cluster_view *m)
{
    return m->doubt == DOUBT_WAITING && m->reread == NULL && m->meta->group != NULL &&
           !group_recovering(m->meta->group) &&
           partition_high_watermark(group_partition(m->meta->group)).v >= m->cluster.next;
}

static void begin_rebuild(struct cluster_view *m)
{
    if (reread_start(m, NULL) != 0) {
        reread_stop(m); /* the next tick retries */
        return;
    }
    m->doubt = DOUBT_REBUILDING;
    cluster_view_news(m);
}

void cluster_view_tick(struct cluster_view *m, uint64_t now_ns)
{
    struct broker *b = m->broker;
    if (may_rebuild(m)) {
        begin_rebuild(m);
    }
    if (m->unsaved) {
        save(m);
        if (!m->unsaved && m->known) {
            update_replicas(m);
        }
    }
    if (home_table_version(m->cluster.homes) != m->saved_homes &&
        now_ns > m->saved_ns + SAVE_HOMES_NS && m->done_changes == m->cluster.changes) {
        save(m);
    }
    if (m->unpublished) {
        (void)publish(m, NULL);
    }
    if (m->known && now_ns > m->done_ns + FORGET_NS) {
        remove_peers(m);
    }
    if (m->unread && b->shard > 0) {
        cluster_view_follow(m);
    } else if (m->unread) {
        cluster_view_news(m);
    }
    for (uint32_t i = 0; i < m->cluster.n_configured; i++) {
        if (cluster_view_may_delete(m, b->replicas[i]) && now_ns >= b->replicas[i]->discard_ns) {
            folders_discard(b->replicas[i]);
            return; /* one at a time: each takes the disk's time */
        }
    }
}

/* --- Folding --- */

bool cluster_view_current(const struct cluster_view *m)
{
    return m->meta != NULL && m->meta->group != NULL && !m->fold.scheduled && m->reread == NULL &&
           m->cluster.next >= partition_high_watermark(group_partition(m->meta->group)).v &&
           m->done_changes == m->cluster.changes && !m->broker->topics.incomplete;
}

/* The counts of a cluster at which one turn of its fold ends. */
struct fold_end {
    uint64_t changes;
    uint32_t n_partitions;
};

/* 1: it has stopped after many topics, maybe within the batch. */
static int fold_batch(struct cluster_view *m, struct cluster *c, const uint8_t *data, size_t n,
                      struct fold_end end, size_t *ret_size, struct error *err)
{
    struct batch_iter it;
    struct batch_record record;
    int rv = batch_iter_init(&it, data, n, err);
    if (rv != 0) {
        return rv;
    }
    while ((rv = batch_iter_next(&it, &record, err)) == 1) {
        bool rejected = record.offset.v >= c->next && !cluster_fold(c, &record);
        if (rejected && c->lacked_memory) {
            return error_set(err, WEIR_ENOMEM, "no memory for a record");
        }
        if (rejected && c != m->reread) {
            log_warn("meta_record_void", "offset=%lld", (long long)record.offset.v);
        }
        if (c->created.changes >= end.changes || c->created.n_partitions >= end.n_partitions) {
            return 1;
        }
    }
    *ret_size = it.info.size;
    return rv;
}

/* 1: there is more. */
static int fold_some(struct cluster_view *m, struct cluster *c, struct partition *p,
                     struct error *err)
{
    int64_t start = partition_start_offset(p).v, end = partition_high_watermark(p).v;
    c->next = c->next < start ? start : c->next;
    struct log_offset next = LOG_OFFSET(c->next);
    if (c->next >= end) {
        return 0;
    }
    bytes_reset(&m->batches);
    int rv = partition_fetch(p, next, FOLD_BYTES, &m->batches, &next, err);
    const struct fold_end turn_end = {c->created.changes + FOLD_TOPICS,
                                      c->created.n_partitions + FOLD_PARTITIONS};
    size_t at = 0;
    while (rv == 0 && at < m->batches.len) {
        size_t size = 0;
        rv = fold_batch(m, c, m->batches.data + at, m->batches.len - at, turn_end, &size, err);
        at += size;
    }
    if (rv == 0 && next.v > c->next) {
        c->next = next.v; /* skips what compaction removed */
    }
    return rv == 0 ? c->next < end : rv;
}

/* The counts of changes grow, so that all who follow them look again. */
static int reread_replace(struct cluster_view *m, struct error *err)
{
    const uint64_t changes = m->cluster.changes;
    const uint64_t topic_changes = m->cluster.created.changes;
    struct home_table *homes = m->cluster.homes;
    if (cluster_copy(&m->cluster, m->reread) != 0) {
        return error_set(err, WEIR_ENOMEM, "no memory for the topics");
    }
    m->cluster.changes = changes + 1;
    m->cluster.created.changes = topic_changes + 1;
    m->cluster.homes = m->reread->homes;
    m->reread->homes = homes;
    m->doubt = DOUBT_NONE;
    reread_stop(m);
    return 0;
}

/* Both folds are at the same offset. Copies what the file lacked. */
static int reread_merge(struct cluster_view *m, struct error *err)
{
    if (m->reread->level > m->cluster.level && cluster_take_level(&m->cluster, m->reread) != 0) {
        return error_set(err, WEIR_ENOMEM, "no memory for the topics");
    }
    for (uint32_t i = 0; i < m->cluster.n_configured; i++) {
        if (!m->cluster.placements[i].written && m->reread->placements[i].written) {
            m->cluster.placements[i] = m->reread->placements[i];
            m->cluster.changes++;
        }
    }
    reread_stop(m);
    return 0;
}

/* Replicas change only when the file matches the view. On a slow disk, a series of changes would
 * outdate every write. The controller can't wait: it would refuse the reports of front nodes. */
static bool waits_for_save(const struct cluster_view *m)
{
    return m->saving != NULL && !group_is_leader(m->meta->group);
}

static void continue_fold(struct turn *turn);

static void fold(struct cluster_view *m)
{
    uint64_t topic_changes = m->cluster.created.changes;
    uint32_t n_replicas = m->broker->n_replicas;
    struct error err = {0};
    if (m->meta == NULL || m->meta->group == NULL || m->broker->stopping || waits_for_save(m)) {
        return;
    }
    struct partition *p = group_partition(m->meta->group);
    int rv = fold_some(m, &m->cluster, p, &err);
    if (rv == 0 && m->reread != NULL) {
        rv = fold_some(m, m->reread, p, &err);
    }
    if (rv == 0 && m->reread != NULL && m->reread->next >= m->cluster.next) {
        rv = m->doubt == DOUBT_REBUILDING ? reread_replace(m, &err) : reread_merge(m, &err);
    }
    bool was_incomplete = m->broker->topics.incomplete;
    topics_follow(m->broker);
    m->unread = rv == WEIR_ENOMEM || m->broker->topics.incomplete;
    if (rv < 0) {
        log_error("meta_not_read", "offset=%lld reason=\"%s\"", (long long)m->cluster.next,
                  err.text);
        return; /* the next commit retries */
    }
    /* With many partitions, folding and acting take a slice each. */
    if (m->cluster.created.changes != topic_changes &&
        MAX(n_replicas, m->broker->n_replicas) > FOLD_PARTITIONS) {
        turn_wait(&m->broker->upkeep_share, &m->broker->fold_turn, continue_fold);
        return;
    }
    if (rv == 1) {
        cluster_view_news(m);
        return;
    }
    /* New metadata tells front nodes of the division: until then they report rarely. */
    bool is_newly_divided = m->saved_homes == 0 && home_table_version(m->cluster.homes) != 0;
    if (m->cluster.changes != m->done_changes || is_newly_divided || was_incomplete) {
        act(m);
    }
    meta_queue_wake(m->broker);
}

static void continue_fold(struct turn *turn)
{
    fold(&container_of(turn, struct broker, fold_turn)->cluster_view);
}

static void on_fold(struct env_defer *defer)
{
    fold(defer->data);
}

void cluster_view_news(struct cluster_view *m)
{
    m->fold.data = m;
    env_defer(m->broker->env, &m->fold, on_fold);
}
