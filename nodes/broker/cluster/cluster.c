#include "nodes/broker/cluster/cluster.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "config/shard.h"
#include "nodes/broker/access/table.h"
#include "nodes/broker/cluster/placement.h"
#include "nodes/homes/wire.h"
#include "proto/messages.h"
#include "proto/meta.pb-c.h"

/* --- Ids --- */

bool cluster_ids_have(const struct cluster_ids *ids, uint32_t id)
{
    for (unsigned i = 0; i < ids->n; i++) {
        if (ids->at[i] == id) {
            return true;
        }
    }
    return false;
}

bool cluster_ids_equal(const struct cluster_ids *a, const struct cluster_ids *b)
{
    return a->n == b->n && memcmp(a->at, b->at, a->n * sizeof(a->at[0])) == 0;
}

void cluster_ids_add(struct cluster_ids *ids, uint32_t id)
{
    if (ids->n < CLUSTER_REPLICAS_MAX && !cluster_ids_have(ids, id)) {
        ids->at[ids->n++] = id;
    }
}

void cluster_ids_remove(struct cluster_ids *ids, uint32_t id)
{
    unsigned n = 0;
    for (unsigned i = 0; i < ids->n; i++) {
        if (ids->at[i] != id) {
            ids->at[n++] = ids->at[i];
        }
    }
    ids->n = n;
}

/* False: too many, zero, or one twice. */
static bool ids_take(struct cluster_ids *out, const uint32_t *from, size_t n)
{
    out->n = 0;
    if (n > CLUSTER_REPLICAS_MAX) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        if (from[i] == 0 || cluster_ids_have(out, from[i])) {
            return false;
        }
        out->at[out->n++] = from[i];
    }
    return true;
}

/* --- Queries --- */

/* Position of `id`, or where it belongs. */
static unsigned node_position(const struct cluster *c, uint32_t id)
{
    unsigned i = 0;
    while (i < c->n_nodes && c->nodes[i].node.id < id) {
        i++;
    }
    return i;
}

const struct cluster_node *cluster_node(const struct cluster *c, uint32_t id)
{
    unsigned i = node_position(c, id);
    return i < c->n_nodes && c->nodes[i].node.id == id ? &c->nodes[i] : NULL;
}

const struct cluster_node *cluster_node_named(const struct cluster *c, const char *name)
{
    const struct cluster_node *removed = NULL;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        if (strcmp(c->nodes[i].node.name, name) == 0) {
            if (c->nodes[i].state != CLUSTER_REMOVED) {
                return &c->nodes[i];
            }
            removed = &c->nodes[i];
        }
    }
    return removed;
}

unsigned cluster_log_nodes(const struct cluster *c, uint32_t ret_ids[CLUSTER_NODES_MAX])
{
    unsigned n = 0;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        if (c->nodes[i].state == CLUSTER_ACTIVE && !c->nodes[i].node.no_log) {
            ret_ids[n++] = c->nodes[i].node.id;
        }
    }
    return n;
}

const struct cluster_topic *cluster_topic(const struct cluster *c, const char *name)
{
    for (unsigned i = 0; i < c->n_topics; i++) {
        if (strcmp(c->topics[i].name, name) == 0) {
            return &c->topics[i];
        }
    }
    return NULL;
}

bool cluster_topic_differs(const struct cluster *c, const struct config_topic *topic)
{
    const struct cluster_topic *t = cluster_topic(c, topic->name);
    return t != NULL && t->partitions != topic->partitions;
}

int64_t cluster_index(const struct config *config, const char *topic, size_t topic_len,
                      uint32_t partition)
{
    uint32_t first = 0;
    for (uint32_t i = 0; i < config->n_topics; i++) {
        const struct config_topic *t = &config->topics[i];
        if (strlen(t->name) == topic_len && memcmp(t->name, topic, topic_len) == 0) {
            return partition < t->partitions ? (int64_t)first + partition : -1;
        }
        first += t->partitions;
    }
    return -1;
}

int64_t cluster_meta_index(const struct config *config)
{
    return cluster_index(config, CLUSTER_META_TOPIC, strlen(CLUSTER_META_TOPIC), 0);
}

bool cluster_is_drained(const struct cluster *c, uint32_t id)
{
    int64_t meta = cluster_meta_index(c->config);
    for (uint32_t i = 0; i < c->n_placements; i++) {
        if ((int64_t)i != meta && (cluster_ids_have(&c->placements[i].replicas, id) ||
                                   cluster_ids_have(&c->placements[i].leaving, id))) {
            return false;
        }
    }
    return true;
}

bool cluster_has_open_log(const struct cluster *c)
{
    return cluster_has_level(c, 1);
}

bool cluster_has_level(const struct cluster *c, uint32_t level)
{
    return c->level >= level || cluster_meta_index(c->config) < 0;
}

unsigned cluster_replicas_now(const struct cluster *c)
{
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n = cluster_log_nodes(c, ids);
    return n < c->replicas ? n : c->replicas;
}

/* --- Bootstrap --- */

static bool node_set(struct cluster *c, const struct cluster_node *n)
{
    unsigned at = node_position(c, n->node.id);
    if (at < c->n_nodes && c->nodes[at].node.id == n->node.id) {
        c->nodes[at] = *n;
        return true;
    }
    if (c->n_nodes == CLUSTER_NODES_MAX) {
        return false;
    }
    memmove(&c->nodes[at + 1], &c->nodes[at], (c->n_nodes - at) * sizeof(c->nodes[0]));
    c->nodes[at] = *n;
    c->n_nodes++;
    return true;
}

bool cluster_add_node(struct cluster *c, const struct config_node *node)
{
    return node_set(c, &(struct cluster_node){.node = *node, .state = CLUSTER_ACTIVE});
}

static void place_all(struct cluster *c)
{
    uint32_t ids[CLUSTER_NODES_MAX], at = 0;
    unsigned n = cluster_log_nodes(c, ids);
    for (uint32_t i = 0; i < c->config->n_topics; i++) {
        const struct config_topic *t = &c->config->topics[i];
        bool meta = strcmp(t->name, CLUSTER_META_TOPIC) == 0;
        unsigned replicas = meta ? CLUSTER_META_VOTERS : c->replicas;
        for (uint32_t k = 0; k < t->partitions; k++) {
            placement_initial(ids, n, k, replicas, &c->placements[at++].replicas);
        }
    }
}

int cluster_bootstrap(struct cluster *c, const struct config *config, struct error *err)
{
    memset(c, 0, sizeof(*c));
    c->config = config;
    c->replicas = config->log_replicas != 0 ? config->log_replicas : 3;
    c->shards = config->log_shards != 0 ? config->log_shards : 1;
    for (uint32_t i = 0; i < config->n_topics; i++) {
        c->n_placements += config->topics[i].partitions;
    }
    c->n_configured = c->cap_placements = c->n_placements;
    c->placements = calloc(c->n_placements + 1, sizeof(*c->placements));
    if (c->placements == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for %u placements", c->n_placements);
    }
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        (void)cluster_add_node(c, &config->nodes[i]);
    }
    if (config->cluster_join == 0) {
        place_all(c);
    }
    return 0;
}

void cluster_close(struct cluster *c)
{
    free(c->placements);
    c->placements = NULL;
    c->n_placements = c->cap_placements = 0;
    created_close(&c->created);
    home_table_free(c->homes);
    c->homes = NULL;
    access_table_release(c->access);
    c->access = NULL;
}

int cluster_reserve(struct cluster *c, uint32_t n_placements)
{
    if (n_placements <= c->cap_placements && c->placements != NULL) {
        return 0;
    }
    uint32_t cap = n_placements + n_placements / 2 + 1;
    struct cluster_placement *more = realloc(c->placements, cap * sizeof(*more));
    if (more == NULL) {
        return WEIR_ENOMEM;
    }
    c->placements = more;
    c->cap_placements = cap;
    return 0;
}

/* Created topics, and the placements from `first` on. */
static int copy_topics(struct cluster *to, const struct cluster *from, uint32_t first)
{
    if (cluster_reserve(to, from->n_placements) != 0 ||
        created_copy(&to->created, &from->created) != 0) {
        return WEIR_ENOMEM;
    }
    memcpy(to->placements + first, from->placements + first,
           (from->n_placements - first) * sizeof(*to->placements));
    to->n_placements = from->n_placements;
    return 0;
}

static void take_access(struct cluster *to, const struct cluster *from)
{
    struct access_table *shared = access_table_share(from->access);
    access_table_release(to->access);
    to->access = shared;
}

int cluster_copy(struct cluster *to, const struct cluster *from)
{
    int rv = copy_topics(to, from, 0);
    if (rv != 0) {
        return rv;
    }
    struct cluster_placement *placements = to->placements;
    uint32_t cap = to->cap_placements;
    struct created created = to->created;
    take_access(to, from);
    *to = *from;
    to->placements = placements;
    to->cap_placements = cap;
    to->created = created;
    to->homes = NULL;
    return 0;
}

int cluster_take_level(struct cluster *c, const struct cluster *from)
{
    uint64_t created_changes = c->created.changes;
    int rv = copy_topics(c, from, c->n_configured);
    if (rv == 0) {
        take_access(c, from);
        c->level = from->level;
        c->upgrade_wait = from->upgrade_wait;
        c->created.changes = created_changes + 1;
        c->changes++;
    }
    return rv;
}

/* --- The fold --- */

/* Topics are never removed or changed. */
static bool topics_good(const struct cluster *c, const Weir__MetaCluster *m)
{
    unsigned known = 0;
    if (m->n_topics > CLUSTER_TOPICS_MAX) {
        return false;
    }
    for (size_t i = 0; i < m->n_topics; i++) {
        const Weir__MetaTopic *t = m->topics[i];
        if (t->name[0] == '\0' || strlen(t->name) >= CONFIG_NAME_MAX || t->partitions == 0) {
            return false;
        }
        for (size_t k = 0; k < i; k++) {
            if (strcmp(m->topics[k]->name, t->name) == 0) {
                return false;
            }
        }
        const struct cluster_topic *was = cluster_topic(c, t->name);
        if (was != NULL && was->partitions != t->partitions) {
            return false;
        }
        known += was != NULL;
    }
    return known == c->n_topics;
}

static void take_topics(struct cluster *c, const Weir__MetaCluster *m)
{
    c->n_topics = (unsigned)m->n_topics;
    for (unsigned i = 0; i < c->n_topics; i++) {
        (void)snprintf(c->topics[i].name, sizeof(c->topics[i].name), "%s", m->topics[i]->name);
        c->topics[i].partitions = m->topics[i]->partitions;
    }
    for (uint32_t i = 0; i < c->n_configured; i++) {
        if (!c->placements[i].written && (int64_t)i != cluster_meta_index(c->config)) {
            c->placements[i] = (struct cluster_placement){0};
        }
    }
}

static bool fold_cluster(struct cluster *c, const uint8_t *value, size_t len)
{
    Weir__MetaCluster *m = weir__meta_cluster__unpack(NULL, len, value);
    bool good = m != NULL && m->version == CLUSTER_VERSION && m->id != 0 && m->replicas > 0 &&
                m->replicas <= CLUSTER_REPLICAS_MAX && m->shards <= SHARDS_MAX &&
                (c->id == 0 || c->id == m->id) && topics_good(c, m);
    if (good) {
        take_topics(c, m);
        c->id = m->id;
        c->former_id = m->former_id;
        c->refounded = m->refounded != 0;
        c->replicas = m->replicas;
        c->has_new_defaults = m->has_new_defaults != 0;
        c->shards = m->shards != 0 ? m->shards : 1;
    }
    weir__meta_cluster__free_unpacked(m, NULL);
    return good;
}

static bool addresses_take(struct config_node *n, const Weir__MetaNode *m)
{
    bool good = true;
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const char *text = message_get_text(&m->base, node_addresses[i].name);
        good = good && ((text[0] == '\0' && node_addresses[i].use != ADDRESS_REQUIRED) ||
                        config_address_parse(text, node_address_at(n, i), NULL) == 0);
    }
    return good;
}

static bool fold_node(struct cluster *c, uint32_t id, const uint8_t *value, size_t len)
{
    struct cluster_node n = {0};
    Weir__MetaNode *m = weir__meta_node__unpack(NULL, len, value);
    bool good = m != NULL && m->id == id && id != 0 && m->name[0] != '\0' &&
                strlen(m->name) < sizeof(n.node.name) &&
                m->state >= WEIR__META_NODE_STATE__META_NODE_ACTIVE &&
                m->state <= WEIR__META_NODE_STATE__META_NODE_REMOVED && addresses_take(&n.node, m);
    if (good) {
        config_default_internal(&n.node);
        n.node.id = id;
        n.node.no_log = m->no_log != 0;
        n.state = (enum cluster_state)m->state;
        (void)snprintf(n.node.name, sizeof(n.node.name), "%s", m->name);
        good = node_set(c, &n);
    }
    weir__meta_node__free_unpacked(m, NULL);
    return good;
}

static bool fold_level(struct cluster *c, const uint8_t *value, size_t len)
{
    Weir__MetaLevel *m = weir__meta_level__unpack(NULL, len, value);
    bool good = m != NULL && m->level > 0 && m->level >= c->level;
    if (good) {
        c->level = m->level;
        c->upgrade_wait = (struct upgrade_wait){0};
    }
    /* The time that a cluster has spent on another release does not count for this one. */
    if (good && m->upgraded_level == CLUSTER_LEVEL) {
        c->upgrade_wait = (struct upgrade_wait){m->upgraded_ms, m->upgraded_term};
    }
    weir__meta_level__free_unpacked(m, NULL);
    return good;
}

bool cluster_placement_take(struct cluster_placement *ret_placement, const Weir__MetaPlacement *m)
{
    struct cluster_placement p = {.written = true};
    bool good = m->n_replicas > 0 && ids_take(&p.replicas, m->replicas, m->n_replicas) &&
                ids_take(&p.leaving, m->leaving, m->n_leaving) &&
                ids_take(&p.founders, m->founders, m->n_founders);
    for (unsigned i = 0; good && i < p.leaving.n; i++) {
        good = !cluster_ids_have(&p.replicas, p.leaving.at[i]);
    }
    for (unsigned i = 0; good && i < p.founders.n; i++) {
        good = cluster_ids_have(&p.replicas, p.founders.at[i]);
    }
    if (good) {
        *ret_placement = p;
    }
    return good;
}

/* `where` is TOPIC/PARTITION. */
static bool fold_placement(struct cluster *c, const char *where, const uint8_t *value, size_t len)
{
    const char *slash = strrchr(where, '/');
    if (slash == NULL || slash[1] < '0' || slash[1] > '9') {
        return false;
    }
    char *end;
    unsigned long partition = strtoul(slash + 1, &end, 10);
    int64_t at = *end == '\0' && partition <= UINT32_MAX
                     ? cluster_index(c->config, where, (size_t)(slash - where), (uint32_t)partition)
                     : -1;
    Weir__MetaPlacement *m = weir__meta_placement__unpack(NULL, len, value);
    bool good = at >= 0 && at != cluster_meta_index(c->config) && m != NULL &&
                cluster_placement_take(&c->placements[at], m);
    weir__meta_placement__free_unpacked(m, NULL);
    return good;
}

static bool is_of_homes(const char *key)
{
    return strncmp(key, "front/", 6) == 0 || strncmp(key, "homes/", 6) == 0;
}

static bool fold_homes(struct cluster *c, const char *key, const uint8_t *value, size_t len)
{
    char expected[CLUSTER_KEY_MAX];
    bool good = false;
    if (c->homes == NULL && (c->homes = home_table_new()) == NULL) {
        return false;
    }
    if (key[0] == 'f') {
        Weir__HomesFront *m = weir__homes_front__unpack(NULL, len, value);
        (void)snprintf(expected, sizeof(expected), "front/%u", m != NULL ? m->slot : 0);
        good = m != NULL && strcmp(key, expected) == 0 && home_fold_front(c->homes, m) == 0;
        weir__homes_front__free_unpacked(m, NULL);
    } else {
        Weir__HomesPartition *m = weir__homes_partition__unpack(NULL, len, value);
        (void)snprintf(expected, sizeof(expected), "homes/%u", m != NULL ? m->index : 0);
        good = m != NULL && strcmp(key, expected) == 0 && home_fold_partition(c->homes, m) == 0;
        weir__homes_partition__free_unpacked(m, NULL);
    }
    return good;
}

static bool fold_keyed(struct cluster *c, const char *key, const uint8_t *value, size_t len)
{
    char *end;
    if (strcmp(key, "cluster") == 0) {
        return fold_cluster(c, value, len);
    }
    if (strncmp(key, "node/", 5) == 0 && key[5] >= '1' && key[5] <= '9') {
        unsigned long id = strtoul(key + 5, &end, 10);
        return *end == '\0' && id <= UINT32_MAX && fold_node(c, (uint32_t)id, value, len);
    }
    if (strcmp(key, "level") == 0) {
        return fold_level(c, value, len);
    }
    if (strncmp(key, CREATED_KEY, strlen(CREATED_KEY)) == 0) {
        return created_fold(c, key + strlen(CREATED_KEY), value, len);
    }
    if (strcmp(key, TOPIC_DEFAULTS_KEY) == 0) {
        return topic_defaults_fold(c, value, len);
    }
    if (strncmp(key, REFUSALS_KEY, strlen(REFUSALS_KEY)) == 0) {
        return refusals_fold(c, key, value, len);
    }
    if (strncmp(key, "placement/", 10) == 0) {
        return fold_placement(c, key + 10, value, len);
    }
    if (access_is_key(key, strlen(key))) {
        return access_table_fold(&c->access, key, value, len);
    }
    return is_of_homes(key) && fold_homes(c, key, value, len);
}

bool cluster_fold(struct cluster *c, const struct batch_record *r)
{
    char key[CLUSTER_KEY_MAX];
    bool good = r->key_len > 0 && (size_t)r->key_len < sizeof(key) && r->value_len >= 0 &&
                (uint32_t)r->value_len <= CREATED_VALUE_MAX;
    c->lacked_memory = false;
    if (good) {
        memcpy(key, r->key, (size_t)r->key_len);
        key[r->key_len] = '\0';
        good =
            strlen(key) == (size_t)r->key_len && fold_keyed(c, key, r->value, (size_t)r->value_len);
    }
    if (c->lacked_memory) {
        return false;
    }
    if (r->offset.v >= c->next) {
        c->next = r->offset.v + 1;
    }
    if (good && !is_of_homes(key)) {
        c->changes++;
        c->changed_next = c->next;
    }
    c->n_rejected += !good;
    return good;
}

/* --- Records --- */

void cluster_record_init(struct cluster_record *r)
{
    bytes_init(&r->key, CLUSTER_KEY_MAX);
    bytes_init(&r->value, CREATED_VALUE_MAX);
}

void cluster_record_close(struct cluster_record *r)
{
    bytes_close(&r->key);
    bytes_close(&r->value);
}

__attribute__((format(printf, 3, 4))) static void
put_record(struct cluster_record *r, const ProtobufCMessage *value, const char *key_fmt, ...)
{
    char key[CLUSTER_KEY_MAX];
    va_list args;
    bytes_reset(&r->key);
    bytes_reset(&r->value);
    va_start(args, key_fmt);
    bool fits = str_vformat(key, sizeof(key), key_fmt, args);
    va_end(args);
    assert(fits);
    bytes_put(&r->key, key, strlen(key));
    message_pack(&r->value, value);
}

static_assert(CONFIG_TOPICS_MAX <= CLUSTER_TOPICS_MAX, "a new cluster's topics fit");

struct topic_memory {
    Weir__MetaTopic topics[CLUSTER_TOPICS_MAX], *list[CLUSTER_TOPICS_MAX];
    unsigned n;
};

static void put_topic(struct topic_memory *m, const char *name, uint32_t partitions)
{
    if (m->n < CLUSTER_TOPICS_MAX) {
        Weir__MetaTopic *t = &m->topics[m->n];
        weir__meta_topic__init(t);
        t->name = message_text(name);
        t->partitions = partitions;
        m->list[m->n++] = t;
    }
}

void cluster_put_cluster(struct cluster_record *r, const struct cluster *c, uint64_t id,
                         const struct config_topic *more)
{
    Weir__MetaCluster m = WEIR__META_CLUSTER__INIT;
    struct topic_memory topics = {.n = 0};
    for (uint32_t i = 0; i < c->config->n_topics && c->id == 0; i++) {
        put_topic(&topics, c->config->topics[i].name, c->config->topics[i].partitions);
    }
    for (unsigned i = 0; i < c->n_topics && c->id != 0; i++) {
        put_topic(&topics, c->topics[i].name, c->topics[i].partitions);
    }
    if (more != NULL) {
        put_topic(&topics, more->name, more->partitions);
    }
    m.version = CLUSTER_VERSION;
    m.id = id;
    m.former_id = c->former_id;
    m.refounded = c->refounded;
    m.replicas = c->replicas;
    bool is_new = c->id == 0 && !c->refounded;
    m.has_new_defaults = is_new ? config_topic_named(c->config, CONFIG_TOPIC_SNAPSHOTS) != NULL
                                : c->has_new_defaults;
    m.shards = c->shards > 1 ? c->shards : 0;
    m.topics = topics.list;
    m.n_topics = topics.n;
    put_record(r, &m.base, "cluster");
}

void cluster_put_level(struct cluster_record *r, uint32_t level, const struct upgrade_wait *wait)
{
    Weir__MetaLevel m = WEIR__META_LEVEL__INIT;
    m.level = level;
    if (wait != NULL && wait->term != 0) {
        m.upgraded_level = CLUSTER_LEVEL;
        m.upgraded_ms = wait->since_ms;
        m.upgraded_term = wait->term;
    }
    put_record(r, &m.base, "level");
}

void cluster_put_node(struct cluster_record *r, const struct cluster_node *n)
{
    char addresses[NODE_ADDRESSES][ADDRESS_TEXT_MAX];
    Weir__MetaNode m = WEIR__META_NODE__INIT;
    m.id = n->node.id;
    m.name = message_text(n->node.name);
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const struct config_address *at = node_address(&n->node, i);
        if (at->port != 0) {
            message_set_text(&m.base, node_addresses[i].name,
                             address_write(addresses[i], at->host, at->port));
        }
    }
    m.no_log = n->node.no_log;
    m.state = (Weir__MetaNodeState)n->state;
    put_record(r, &m.base, "node/%u", n->node.id);
}

static uint32_t *borrow(const struct cluster_ids *ids)
{
    return (uint32_t *)(uintptr_t)ids->at;
}

void cluster_placement_to_message(const struct cluster_placement *p, Weir__MetaPlacement *ret_m)
{
    weir__meta_placement__init(ret_m);
    ret_m->replicas = borrow(&p->replicas);
    ret_m->n_replicas = p->replicas.n;
    ret_m->leaving = borrow(&p->leaving);
    ret_m->n_leaving = p->leaving.n;
    ret_m->founders = borrow(&p->founders);
    ret_m->n_founders = p->founders.n;
}

void cluster_put_placement(struct cluster_record *r, const char *topic, uint32_t partition,
                           const struct cluster_placement *p)
{
    Weir__MetaPlacement m;
    cluster_placement_to_message(p, &m);
    put_record(r, &m.base, "placement/%s/%u", topic, partition);
}

void cluster_put_front(struct cluster_record *r, const struct home_front *front)
{
    struct home_front_message m;
    home_front_to_message(front, &m);
    put_record(r, &m.front.base, "front/%u", front->slot);
}

void cluster_put_homes(struct cluster_record *r, const struct home_partition *partition)
{
    struct home_partition_message m;
    home_partition_to_message(partition, &m);
    put_record(r, &m.partition.base, "homes/%u", partition->index);
}

int cluster_each_homes_record(const struct home_table *table, struct cluster_record *r,
                              int (*put)(void *data, const struct cluster_record *r), void *data)
{
    int rc = 0;
    if (table == NULL) {
        return 0;
    }
    for (uint32_t slot = 0; slot < table->n_slots && rc == 0; slot++) {
        if (table->fronts[slot] != NULL) {
            cluster_put_front(r, table->fronts[slot]);
            rc = put(data, r);
        }
    }
    for (uint32_t i = 0; i < home_table_size(table) && rc == 0; i++) {
        if (table->partitions[i].version != 0) {
            cluster_put_homes(r, &table->partitions[i]);
            rc = put(data, r);
        }
    }
    return rc;
}
