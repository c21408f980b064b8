#include "nodes/broker/topics/topics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "config/shard.h"
#include "nodes/broker/broker_priv.h"

#define ERASED_WITHIN_MS (7 * 86400000ULL)
#define PARTITION_MASK   ((1U << GROUP_PARTITION_BITS) - 1)

static const struct cluster_placement nowhere;

/* --- Lookups --- */

/* A created topic takes precedence over a log.topic line of its name. */
static struct topic *find(const struct topics *topics, const char *name)
{
    struct topic *found = NULL;
    MAP_FIND(it, &topics->by_name, map_hash_text(name))
    {
        struct topic *t = container_of(it, struct topic, link);
        if (strcmp(t->name, name) == 0 && (found == NULL || t->line == NULL)) {
            found = t;
        }
    }
    return found;
}

const struct topic *broker_topic(const struct broker *b, const char *name)
{
    const struct topic *t = find(&b->topics, name);
    return t != NULL && t->served ? t : NULL;
}

const struct topic *broker_topic_with_id(const struct broker *b, const uint8_t id[TOPIC_ID_SIZE])
{
    MAP_FIND(it, &b->topics.by_id, map_hash(id, TOPIC_ID_SIZE))
    {
        const struct topic *t = container_of(it, struct topic, id_link);
        if (t->served && memcmp(t->id, id, TOPIC_ID_SIZE) == 0) {
            return t;
        }
    }
    return NULL;
}

const struct topic *broker_topic_numbered(const struct broker *b, uint32_t number)
{
    const struct topic *t =
        b->topics.created != NULL ? b->topics.created[number % CREATED_SLOTS] : NULL;
    return t != NULL && t->number == number ? t : NULL;
}

bool topic_name_is_free(const struct broker *b, const char *name)
{
    return topic_name_check(name, NULL) == 0 && !topic_name_is_own(b->topics.names, name) &&
           find(&b->topics, name) == NULL;
}

const struct topic *broker_next_topic(const struct broker *b, uint32_t *cursor)
{
    while (*cursor < b->n_replicas) {
        const struct topic *t = b->replicas[*cursor]->topic;
        *cursor += t->partitions;
        if (t->served) {
            return t;
        }
    }
    return NULL;
}

struct replica *topic_replica(const struct topic *t, uint32_t partition)
{
    return t != NULL && partition < t->partitions ? t->replicas[partition] : NULL;
}

struct replica *broker_replica(struct broker *b, const char *topic, uint32_t partition)
{
    return topic_replica(find(&b->topics, topic), partition);
}

static struct replica *replica_with_group(const struct topic *t, uint32_t group_id)
{
    struct replica *r = topic_replica(t, group_id & PARTITION_MASK);
    return r != NULL && r->group_id == group_id ? r : NULL;
}

struct replica *broker_replica_of_group(struct broker *b, uint32_t group_id)
{
    const struct topics *topics = &b->topics;
    struct replica *r = NULL;
    if (topics->created != NULL) {
        uint32_t slot = (group_id >> GROUP_PARTITION_BITS) % CREATED_SLOTS;
        r = replica_with_group(topics->created[slot], group_id);
    }
    for (uint32_t i = 0; r == NULL && i < topics->n_configured; i++) {
        r = replica_with_group(topics->configured[i], group_id);
    }
    return r;
}

/* --- Settings --- */

uint32_t topic_batch_bytes_max(const struct broker *b, const struct topic_settings *s)
{
    uint32_t initial = (b->config->log_batch_kib_max << 10U) + BROKER_BATCH_EXTRA;
    if (s == NULL || !topic_setting_is_given(s, TOPIC_MAX_MESSAGE_BYTES)) {
        return initial;
    }
    uint32_t most = MAX(initial, TOPIC_BATCH_BYTES_MAX); /* any value is accepted */
    return MIN((uint32_t)s->values[TOPIC_MAX_MESSAGE_BYTES], most);
}

/* compression.type names a codec. */
static struct batch_compression compression_of(const struct topic_settings *s)
{
    struct batch_compression how = {.codec =
                                        (enum batch_codec)(s->values[TOPIC_COMPRESSION_TYPE] - 1)};
    unsigned id = TOPIC_ZSTD_LEVEL;
    if (how.codec == BATCH_CODEC_GZIP) {
        id = TOPIC_GZIP_LEVEL;
    } else if (how.codec == BATCH_CODEC_LZ4) {
        id = TOPIC_LZ4_LEVEL;
    } else if (how.codec != BATCH_CODEC_ZSTD) {
        return how;
    }
    if (s->values[id] != topic_setting_table[id].initial) {
        how.level = (int)s->values[id];
    }
    return how;
}

/* 0: never. */
static uint64_t duration_ms(int64_t value)
{
    return value < 0 || (uint64_t)value > TOPIC_MS_MAX ? 0 : (uint64_t)MAX(value, 1);
}

static void take_settings(const struct broker *b, struct topic *t, const struct topic_settings *s)
{
    const int64_t *values = s->values;
    uint64_t policy = (uint64_t)values[TOPIC_CLEANUP_POLICY];
    bool deletes = (policy & TOPIC_CLEANUP_DELETE) != 0;
    int64_t bytes = values[TOPIC_RETENTION_BYTES], within_ms = values[TOPIC_MAX_COMPACTION_LAG_MS];
    int64_t after_ms = MIN(values[TOPIC_MIN_COMPACTION_LAG_MS], (int64_t)TOPIC_MS_MAX);
    if (topic_setting_is_given(s, TOPIC_SEGMENT_MS) &&
        !topic_setting_is_given(s, TOPIC_DIRTY_RATIO) &&
        values[TOPIC_SEGMENT_MS] < within_ms - after_ms) {
        within_ms = after_ms + values[TOPIC_SEGMENT_MS];
    }
    t->settings = *s;
    t->compact = (policy & TOPIC_CLEANUP_COMPACT) != 0;
    t->retain_ms = deletes ? duration_ms(values[TOPIC_RETENTION_MS]) : 0;
    t->retain_bytes = 0;
    if (deletes && bytes >= 0) {
        t->retain_bytes = (uint64_t)MAX(bytes, 1);
    }
    t->tombstone_ms = duration_ms(MIN(values[TOPIC_DELETE_RETENTION_MS], (int64_t)TOPIC_MS_MAX));
    t->compact_after_ms = (uint64_t)after_ms;
    t->compact_within_ms = t->compact ? duration_ms(within_ms) : 0;
    t->append_time = values[TOPIC_TIMESTAMP_TYPE] == TOPIC_LOG_APPEND_TIME;
    t->batch_bytes_max = topic_batch_bytes_max(b, s);
    t->settings.values[TOPIC_MAX_MESSAGE_BYTES] = t->batch_bytes_max;
    t->has_codec = values[TOPIC_COMPRESSION_TYPE] != 0 && s->converts && !t->own;
    if (t->has_codec) {
        t->compression = compression_of(s);
    }
}

static void take_line(const struct broker *b, struct topic *t)
{
    const struct config_topic *line = t->line;
    struct topic_settings s;
    bool retains = line->retain_ms != 0 || line->retain_mib != 0;
    topic_settings_init(&s);
    topic_setting_give(&s, TOPIC_RETENTION_MS,
                       line->retain_ms != 0 ? (int64_t)line->retain_ms : -1);
    if (line->retain_mib != 0) {
        topic_setting_give(&s, TOPIC_RETENTION_BYTES, (int64_t)(line->retain_mib << 20U));
    }
    if (line->compact != 0) {
        unsigned also = retains ? TOPIC_CLEANUP_DELETE : 0;
        topic_setting_give(&s, TOPIC_CLEANUP_POLICY, TOPIC_CLEANUP_COMPACT | also);
    }
    if (line->tombstone_ms != 0) {
        topic_setting_give(&s, TOPIC_DELETE_RETENTION_MS, (int64_t)line->tombstone_ms);
    }
    if (t->own) {
        topic_setting_give(&s, TOPIC_TIMESTAMP_TYPE, TOPIC_LOG_APPEND_TIME);
    }
    take_settings(b, t, &s);
    t->compact_within_ms = strcmp(t->name, CONFIG_TOPIC_PRIVATE) == 0 ? ERASED_WITHIN_MS : 0;
}

void topics_set_retention(struct broker *b, const char *name, uint64_t retain_ms)
{
    struct topic *t = find(&b->topics, name);
    t->retain_ms = retain_ms;
    topic_setting_give(&t->settings, TOPIC_RETENTION_MS, retain_ms != 0 ? (int64_t)retain_ms : -1);
    for (uint32_t i = 0; i < t->partitions; i++) {
        replica_set_limits(t->replicas[i]);
    }
}

/* --- Making and freeing --- */

static void replica_free(struct replica *r)
{
    env_defer_cancel(&r->serve);
    list_remove(&r->settle_link);
    metric_release(r->lag);
    metric_release(r->high_watermark);
    free(r);
}

static void topic_free(struct topic *t)
{
    if (t == NULL) {
        return;
    }
    for (uint32_t i = 0; i < t->partitions; i++) {
        replica_free(t->replicas[i]);
    }
    created_topic_release(t->created);
    free((void *)t->replicas);
    free(t);
}

static struct replica *replica_new(struct broker *b, const struct topic *t, uint32_t partition)
{
    struct replica *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return NULL;
    }
    r->broker = b;
    r->topic = t;
    r->partition = partition;
    r->placement = &nowhere;
    r->group_id = t->line != NULL ? configured_group_id(t->name, partition)
                                  : created_group_id(t->number, partition);
    r->uses_reserve = t->own && space_reserve_is_for(t->name);
    r->shard = shard_of(t->name, partition, b->n_shards);
    r->foreign = r->shard != b->shard;
    list_init(&r->fetches);
    list_init(&r->news_link);
    list_init(&r->settle_link);
    list_init(&r->active_link);
    replica_stir(r);
    return r;
}

/* False: no memory; the topic has fewer. */
static bool add_replicas(struct broker *b, struct topic *t, uint32_t partitions)
{
    struct replica **more =
        (struct replica **)realloc((void *)t->replicas, partitions * sizeof(struct replica *));
    if (more == NULL) {
        return false;
    }
    t->replicas = more;
    b->topics.version++;
    while (t->partitions < partitions) {
        t->replicas[t->partitions] = replica_new(b, t, t->partitions);
        if (t->replicas[t->partitions] == NULL) {
            return false;
        }
        t->partitions++;
    }
    return true;
}

static struct topic *topic_new(struct broker *b, const char *name, const uint8_t *id)
{
    struct topic *t = calloc(1, sizeof(*t));
    if (t != NULL) {
        (void)snprintf(t->name, sizeof(t->name), "%s", name);
        memcpy(t->id, id, TOPIC_ID_SIZE);
        t->own = topic_name_is_own(b->topics.names, name);
        t->hidden = topic_name_is_hidden(b->topics.names, name);
        map_add(&b->topics.by_name, &t->link, map_hash_text(name));
        map_add(&b->topics.by_id, &t->id_link, map_hash(id, TOPIC_ID_SIZE));
    }
    return t;
}

/* --- Deleting --- */

static void free_deleted(struct broker *b, struct topic *t)
{
    for (uint32_t i = 0; i < t->partitions; i++) {
        replica_serve_now(t->replicas[i]);
    }
    map_remove(&b->topics.closing, &t->number_link);
    topic_free(t);
    folders_check_soon(b);
}

void topics_replica_closed(struct replica *r)
{
    struct topic *t = (struct topic *)(uintptr_t)r->topic;
    if (--t->n_closing == 0) {
        free_deleted(r->broker, t);
    }
}

bool topics_is_closing(const struct broker *b, uint32_t number)
{
    return map_find(&b->topics.closing, NULL, number) != NULL;
}

/* Takes it out of the table. Nothing is notified before the table is whole again. */
static void unlink_deleted(struct topics *topics, uint32_t slot, struct list *deleted)
{
    struct topic *t = topics->created[slot];
    topics->created[slot] = NULL;
    topics->version++;
    map_remove(&topics->by_name, &t->link);
    map_remove(&topics->by_id, &t->id_link);
    list_push_back(deleted, &t->closing_link);
    t->served = false;
    for (uint32_t i = 0; i < t->partitions; i++) {
        struct replica *r = t->replicas[i];
        r->gone = true;
        r->broker->n_feeding -= r->feeding;
        r->wanted = false;
        r->placement = &nowhere;
        list_remove(&r->news_link);
        list_remove(&r->active_link);
    }
}

static void close_deleted(struct broker *b, struct topic *t)
{
    map_add(&b->topics.closing, &t->number_link, t->number);
    for (uint32_t i = 0; i < t->partitions; i++) {
        struct replica *r = t->replicas[i];
        t->n_closing += r->group != NULL || r->closing;
        leaders_changed(r);
        replica_close_deleted(r);
    }
    if (t->n_closing == 0) {
        free_deleted(b, t);
    }
}

/* --- Following the view --- */

/* False: no memory. */
static bool follow_slot(struct broker *b, uint32_t slot, struct created_topic *created,
                        bool has_new_defaults)
{
    struct topic *t = b->topics.created[slot];
    if (t == NULL) {
        t = b->topics.created[slot] = topic_new(b, created->name, created->id);
        if (t == NULL) {
            return false;
        }
        t->number = created->number;
    }
    if (t->created != created || (has_new_defaults && !t->own)) {
        struct topic_settings settings = created->settings;
        if (!t->own) {
            settings = topic_settings_inherit(&settings, &b->topics.defaults);
        }
        created_topic_release(t->created);
        t->created = created_topic_share(created);
        take_settings(b, t, &settings);
        for (uint32_t i = 0; i < t->partitions; i++) {
            replica_set_limits(t->replicas[i]);
            replica_stir(t->replicas[i]); /* its placement may be new */
        }
    }
    bool whole = t->partitions >= created->partitions || add_replicas(b, t, created->partitions);
    t->served = t->partitions > 0;
    return whole;
}

static bool is_line_served(const struct broker *b, const struct topic *t)
{
    const struct cluster *c = &b->cluster_view.cluster;
    bool absent = c->id != 0 && cluster_topic(c, t->name) == NULL;
    bool never_added = t->line->implicit || config_is_late_topic(t->name);
    return !(absent && never_added) && !cluster_topic_differs(c, t->line) &&
           find(&b->topics, t->name) == t;
}

/* Leaves a NULL for each partition that has no replica yet. */
static void place(struct broker *b, const struct topic *t, uint32_t first)
{
    for (uint32_t i = 0; t != NULL && i < t->partitions; i++) {
        t->replicas[i]->placement = &b->cluster_view.cluster.placements[first + i];
        if (first + i < b->topics.cap_replicas) {
            b->replicas[first + i] = t->replicas[i];
        }
    }
}

static void index_replicas(struct broker *b)
{
    const struct cluster *c = &b->cluster_view.cluster;
    struct topics *topics = &b->topics;
    uint32_t n = MIN(c->n_placements, topics->cap_replicas), first = 0;
    memset((void *)b->replicas, 0, n * sizeof(struct replica *));
    for (uint32_t i = 0; i < topics->n_configured; i++) {
        topics->configured[i]->served = is_line_served(b, topics->configured[i]);
        place(b, topics->configured[i], first);
        first += topics->configured[i]->partitions;
    }
    for (uint32_t i = 0; i < c->created.n_slots && topics->created != NULL; i++) {
        place(b, topics->created[i], c->created.slots[i].first);
    }
    b->n_replicas = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (b->replicas[i] != NULL) {
            b->replicas[i]->index = b->n_replicas;
            b->replicas[b->n_replicas++] = b->replicas[i];
        }
    }
}

/* False: no memory. */
static bool reserve(struct broker *b)
{
    const struct cluster *c = &b->cluster_view.cluster;
    struct topics *topics = &b->topics;
    if (c->created.n_slots > 0 && topics->created == NULL) {
        topics->created = (struct topic **)calloc(CREATED_SLOTS, sizeof(struct topic *));
    }
    if (c->n_placements >= topics->cap_replicas) {
        uint32_t cap = 2 * c->n_placements + 1;
        struct replica **more =
            (struct replica **)realloc((void *)b->replicas, cap * sizeof(struct replica *));
        if (more == NULL) {
            return false;
        }
        b->replicas = more;
        topics->cap_replicas = cap;
    }
    return c->created.n_slots == 0 || topics->created != NULL;
}

static uint64_t states_of_nodes(const struct cluster *c)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        sum = sum * 1000003U + 4ULL * c->nodes[i].node.id + c->nodes[i].state;
    }
    return sum;
}

void topics_follow(struct broker *b)
{
    const struct cluster *c = &b->cluster_view.cluster;
    struct topics *topics = &b->topics;
    struct list deleted;
    if (topics->followed == c->changes && topics->placements == c->placements &&
        !topics->incomplete) {
        return;
    }
    topics->followed = c->changes;
    topics->placements = c->placements;
    bool has_new_defaults =
        topics->incomplete || !topic_defaults_equal(&topics->defaults, &c->created.defaults);
    topics->defaults = c->created.defaults;
    topics->incomplete = !reserve(b);
    list_init(&deleted);
    for (uint32_t i = 0; i < c->created.n_slots && topics->created != NULL; i++) {
        struct created_topic *created = c->created.slots[i].topic;
        const struct topic *t = topics->created[i];
        if (t != NULL && (created == NULL || created->number != t->number)) {
            unlink_deleted(topics, i, &deleted);
        }
        if (created != NULL && !topics->incomplete) {
            topics->incomplete = !follow_slot(b, i, created, has_new_defaults);
        }
    }
    index_replicas(b);
    if (states_of_nodes(c) != topics->states_of_nodes) {
        topics->states_of_nodes = states_of_nodes(c);
        activity_stir_all(b);
    }
    for (struct list *el = list_pop(&deleted); el != NULL; el = list_pop(&deleted)) {
        close_deleted(b, list_entry(el, struct topic, closing_link));
    }
}

/* --- Opening and closing --- */

int topics_check(const struct config *config, struct error *err)
{
    for (uint32_t i = 0; i < config->n_topics; i++) {
        const char *name = config->topics[i].name;
        uint32_t id = configured_group_id(name, 0);
        for (uint32_t k = 0; k < i; k++) {
            if (id == configured_group_id(config->topics[k].name, 0)) {
                return error_set(err, WEIR_ECONFIG,
                                 "topics %s and %s hash to the same group id: rename one", name,
                                 config->topics[k].name);
            }
        }
        if ((id | PARTITION_MASK) == REPORT_GROUP_ID) {
            return error_set(err, WEIR_ECONFIG, "topic %s hashes to a reserved id: rename it",
                             name);
        }
    }
    return 0;
}

/* The same on every node, without a record. No other configured topic has this group id. */
static void id_of_line(const char *name, uint8_t ret_id[TOPIC_ID_SIZE])
{
    static const uint8_t mark[8] = {'w', 'e', 'i', 'r', 'l', 'i', 'n', 'e'};
    memcpy(ret_id, mark, sizeof(mark));
    store_be32(ret_id + 8, configured_group_id(name, 0));
    store_be32(ret_id + 12, crc32c(1, name, strlen(name)));
}

static bool add_line(struct broker *b, const struct config_topic *line)
{
    uint8_t id[TOPIC_ID_SIZE];
    id_of_line(line->name, id);
    struct topic *t = topic_new(b, line->name, id);
    if (t == NULL) {
        return false;
    }
    b->topics.configured[b->topics.n_configured++] = t;
    t->line = line;
    take_line(b, t);
    return add_replicas(b, t, line->partitions);
}

int topics_open(struct broker *b, struct error *err)
{
    b->topics.names = topic_names_of(b->config);
    activity_init(&b->activity);
    list_init(&b->news);
    int rv = topics_check(b->config, err);
    if (rv != 0) {
        return rv;
    }
    bool whole = reserve(b);
    for (uint32_t i = 0; whole && i < b->config->n_topics; i++) {
        whole = add_line(b, &b->config->topics[i]);
    }
    if (whole) {
        topics_follow(b);
    }
    if (!whole || b->topics.incomplete) {
        b->n_replicas = 0;
        return error_set(err, WEIR_ENOMEM, "no memory for the replicas");
    }
    return 0;
}

void topics_close(struct broker *b)
{
    struct topics *topics = &b->topics;
    map_close(&topics->by_name);
    map_close(&topics->by_id);
    for (uint32_t i = 0; i < topics->n_configured; i++) {
        topic_free(topics->configured[i]);
    }
    for (uint32_t i = 0; i < CREATED_SLOTS && topics->created != NULL; i++) {
        topic_free(topics->created[i]);
    }
    free((void *)topics->created);
    free((void *)b->replicas);
    *topics = (struct topics){0};
    b->replicas = NULL;
    b->n_replicas = 0;
}
