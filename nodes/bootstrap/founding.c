#include "nodes/bootstrap/founding.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "consensus/group.h"
#include "consensus/vote_log.h"
#include "log/meta.h"
#include "nodes/bootstrap/folder.h"
#include "nodes/broker/access/table.h"
#include "nodes/broker/cluster/file.h"
#include "nodes/broker/cluster/placement.h"
#include "nodes/broker/topics/names.h"

/* More elections than the former cluster can have held without the founder knowing. No old log can
 * then win an election. */
#define TERM_GAP 1000000

struct founding {
    struct env *env;
    const struct config *given;
    struct config config; /* a copy whose topics are those of the new cluster */
    const struct former *former;
    uint16_t enlarged[CREATED_SLOTS]; /* partitions of its topics; 0: as before */
    struct env_file *lock;
    struct log_term term;
    struct bytes voters;
    char dir[FOLDER_PATH_SIZE];
};

/* --- Opening --- */

/* Files of another user would keep the node from starting. */
static int check_owner(const char *data_dir, struct error *err)
{
    struct stat st;
    if (stat(data_dir, &st) == 0 && geteuid() == 0 && st.st_uid != 0) {
        return error_set(err, WEIR_ECONFIG,
                         "data folder %.100s belongs to user %u: run the command as that user, for "
                         "example with sudo -u weir",
                         data_dir, (unsigned)st.st_uid);
    }
    return 0;
}

static int lock_folder(struct founding *f, struct error *err)
{
    const char *data_dir = f->config.data_dir;
    char path[FOLDER_PATH_SIZE];
    int rc = env_dir_make(f->env, data_dir, err);
    if (rc == 0) {
        rc = env_file_open(f->env, folder_path(path, data_dir, "lock"),
                           ENV_OPEN_WRITE | ENV_OPEN_CREATE | ENV_OPEN_LOCK, &f->lock, err);
    }
    if (rc == WEIR_EBUSY) {
        return error_set(err, rc, "data folder %.150s is in use: stop node %s first", data_dir,
                         f->config.node_name);
    }
    return rc;
}

static int prepare(struct founding *f, bool resume, struct error *err)
{
    char path[FOLDER_PATH_SIZE];
    const char *data_dir = f->config.data_dir;
    group_put_sole_voter(config_self(&f->config)->id, &f->voters);
    if (bytes_error(&f->voters) != 0) {
        return error_set(err, WEIR_ENOMEM, "no memory for the members");
    }
    int rc = check_owner(data_dir, err);
    rc = rc == 0 ? lock_folder(f, err) : rc;
    rc = rc == 0 ? folder_check(data_dir, err) : rc;
    rc = rc == 0 ? folder_replace(f->env, data_dir, err) : rc;
    if (rc == 0 && !resume) {
        rc = folder_remove(f->dir, err);
    }
    return rc == 0 ? env_dir_make(f->env, folder_path(path, f->dir, "log"), err) : rc;
}

int founding_begin(struct env *env, const struct config *config, bool resume,
                   struct founding **ret_founding, struct error *err)
{
    struct founding *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for founding a cluster");
    }
    f->env = env;
    f->given = config;
    f->config = *config;
    f->config.n_topics = 0;
    founding_above_term(f, LOG_TERM(0));
    bytes_init(&f->voters, META_CONFIG_MAX);
    folder_path(f->dir, config->data_dir, FOLDER_STAGED);
    int rc = prepare(f, resume, err);
    if (rc != 0) {
        founding_close(f);
        return rc;
    }
    *ret_founding = f;
    return 0;
}

void founding_above_term(struct founding *f, struct log_term term)
{
    f->term = LOG_TERM(term.v + TERM_GAP);
}

int founding_above_votes(struct founding *f, struct log_term term, struct error *err)
{
    for (uint32_t shard = 0; shard < f->config.log_shards; shard++) {
        char name[32] = "votes";
        char path[FOLDER_PATH_SIZE];
        struct vote_log *votes = NULL;
        if (shard > 0) {
            (void)snprintf(name, sizeof(name), "votes-%u", shard);
        }
        if (!folder_has(f->config.data_dir, name)) {
            continue;
        }
        int rc = vote_log_open(f->env, folder_path(path, f->config.data_dir, name), &votes, err);
        if (rc != 0) {
            return rc;
        }
        term.v = MAX(term.v, vote_log_highest_term(votes));
        vote_log_close(votes);
    }
    founding_above_term(f, term);
    return 0;
}

void founding_close(struct founding *f)
{
    if (f != NULL) {
        env_file_close(f->lock);
        bytes_close(&f->voters);
        free(f);
    }
}

void founding_discard(struct founding *f)
{
    (void)folder_remove(f->dir, NULL); /* else the next start or founding removes it */
}

const char *founding_dir(const struct founding *f)
{
    return f->dir;
}

/* --- Topics and partitions --- */

static int add_topic(struct founding *f, const char *name, uint32_t partitions, struct error *err)
{
    if (config_topic_named(&f->config, name) != NULL) {
        return 0;
    }
    if (f->config.n_topics == CONFIG_TOPICS_MAX) {
        return error_set(err, WEIR_ECONFIG, "topic %s: a cluster has at most %d topics", name,
                         CONFIG_TOPICS_MAX);
    }
    struct config_topic *t = &f->config.topics[f->config.n_topics++];
    *t = (struct config_topic){.partitions = partitions};
    (void)snprintf(t->name, sizeof(t->name), "%s", name);
    return 0;
}

void founding_inherit(struct founding *f, const struct former *former)
{
    f->former = former;
}

static uint32_t partitions_of_created(const struct founding *f, uint32_t number, uint32_t before)
{
    return MAX(before, f->enlarged[number % CREATED_SLOTS]);
}

/* 0: the new cluster has no such topic. */
static uint32_t partitions_of(const struct founding *f, const char *name)
{
    const struct config_topic *t = config_topic_named(&f->config, name);
    struct former_topic created;
    if (former_topic(f->former, name, &created)) {
        return partitions_of_created(f, created.number, created.partitions);
    }
    return t != NULL ? t->partitions : 0;
}

int founding_topic(struct founding *f, const char *name, uint32_t partitions, struct error *err)
{
    const struct config_topic *line = config_topic_named(f->given, name);
    struct former_topic created;
    if (former_topic(f->former, name, &created) && partitions <= FOUNDING_PARTITIONS_MAX) {
        f->enlarged[created.number % CREATED_SLOTS] = (uint16_t)partitions;
        return 0;
    }
    if (name[0] == '\0' || strlen(name) >= CONFIG_NAME_MAX || strchr(name, '/') != NULL ||
        partitions == 0 || partitions > FOUNDING_PARTITIONS_MAX) {
        return error_set(err, WEIR_EINVAL, "topic '%.80s' with %u partitions is invalid", name,
                         partitions);
    }
    if (line != NULL && !line->implicit && line->partitions != partitions) {
        return error_set(err, WEIR_ECONFIG,
                         "log.topic %s partitions=%u: the data has %u, which can't be changed",
                         name, line->partitions, partitions);
    }
    return strcmp(name, CONFIG_TOPIC_META) == 0 ? 0 : add_topic(f, name, partitions, err);
}

static const char *partition_path(const struct founding *f, const char *topic, uint32_t partition,
                                  char path[FOLDER_PATH_SIZE])
{
    struct former_topic created = {0};
    (void)former_topic(f->former, topic, &created);
    return folder_of_replica(path, f->dir, topic, created.number, partition);
}

int founding_partition(struct founding *f, const char *topic, uint32_t partition,
                       struct log_offset start, struct log_writer **ret_writer, struct error *err)
{
    char path[FOLDER_PATH_SIZE];
    char mark[FOLDER_PATH_SIZE];
    const struct log_writer_options options = {
        .start = start,
        .term = f->term,
        .config = f->voters.data,
        .config_len = (uint32_t)f->voters.len,
        .segment_bytes = (uint64_t)f->config.log_segment_mib << 20,
    };
    if (partition >= partitions_of(f, topic)) {
        return error_set(err, WEIR_ENOTFOUND, "the new cluster has no partition %s-%u", topic,
                         partition);
    }
    partition_path(f, topic, partition, path);
    /* First, so that a half-removed folder does not count as finished. */
    int rc = folder_remove(folder_path(mark, path, "mark"), err);
    rc = rc == 0 ? folder_remove(path, err) : rc;
    return rc == 0 ? log_writer_open(f->env, path, &options, ret_writer, err) : rc;
}

int founding_end_log(struct log_writer *writer, int rc, struct error *err)
{
    if (rc != 0) {
        log_writer_abandon(writer);
        return rc;
    }
    return log_writer_finish(writer, err);
}

bool founding_has(struct founding *f, const char *topic, uint32_t partition)
{
    char path[FOLDER_PATH_SIZE];
    return log_writer_has_finished(f->env, partition_path(f, topic, partition, path));
}

static int write_empty(struct founding *f, const char *topic, struct error *err)
{
    int rc = 0;
    for (uint32_t k = 0, n = partitions_of(f, topic); rc == 0 && k < n; k++) {
        struct log_writer *w = NULL;
        if (!founding_has(f, topic, k)) {
            rc = founding_partition(f, topic, k, LOG_OFFSET(0), &w, err);
            rc = rc == 0 ? log_writer_finish(w, err) : rc;
        }
    }
    return rc;
}

/* A created topic takes precedence over a line, as in a running cluster. */
static bool is_line_new(const struct founding *f, const char *name)
{
    const struct cluster *former = former_cluster(f->former);
    return partitions_of(f, name) == 0 &&
           (former == NULL || !created_has_groups_of(&former->created, name));
}

static int write_missing(struct founding *f, struct error *err)
{
    struct former_topic created;
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < f->given->n_topics; i++) {
        const struct config_topic *t = &f->given->topics[i];
        rc = is_line_new(f, t->name) ? founding_topic(f, t->name, t->partitions, err) : 0;
    }
    for (uint32_t i = 0; rc == 0 && i < f->config.n_topics; i++) {
        rc = write_empty(f, f->config.topics[i].name, err);
    }
    for (uint32_t at = 0; rc == 0 && former_next_topic(f->former, &at, &created);) {
        rc = write_empty(f, created.name, err);
    }
    return rc;
}

/* --- The topic `meta` --- */

struct meta_writer {
    struct cluster cluster;
    struct cluster_record record;
    struct log_writer *log;
    int64_t now_ms;
};

/* Writes m->record, and folds it for the file `cluster`. */
static int put_record(struct meta_writer *m, struct error *err)
{
    const struct batch_record r = {.offset = log_writer_next(m->log),
                                   .timestamp_ms = m->now_ms,
                                   .key = m->record.key.data,
                                   .key_len = (int32_t)m->record.key.len,
                                   .value = m->record.value.data,
                                   .value_len = (int32_t)m->record.value.len};
    if (bytes_error(&m->record.key) != 0 || bytes_error(&m->record.value) != 0 ||
        !cluster_fold(&m->cluster, &r)) {
        return error_set(err, WEIR_ENOMEM, "no memory for a record of the topic meta");
    }
    return log_writer_record(m->log, &r, err);
}

/* The usual placement in a new cluster. The founder leaves it, unless it is a part of it. */
static struct cluster_placement place(const struct cluster *c, uint32_t position, uint32_t founder)
{
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n = cluster_log_nodes(c, ids);
    struct cluster_placement p = {0};
    placement_initial(ids, n, position, c->replicas, &p.replicas);
    if (!cluster_ids_have(&p.replicas, founder)) {
        cluster_ids_add(&p.leaving, founder);
    }
    return p;
}

static int put_placements(struct meta_writer *m, const struct config_topic *t, uint32_t founder,
                          struct error *err)
{
    int rc = 0;
    for (uint32_t k = 0; rc == 0 && k < t->partitions; k++) {
        struct cluster_placement p = place(&m->cluster, k, founder);
        cluster_put_placement(&m->record, t->name, k, &p);
        rc = put_record(m, err);
    }
    return rc;
}

static int put_created_topic(struct meta_writer *m, const struct founding *f,
                             const struct created_topic *from, struct error *err)
{
    uint32_t founder = config_self(&f->config)->id;
    struct created_topic t = {.number = from->number,
                              .partitions =
                                  partitions_of_created(f, from->number, from->partitions),
                              .settings = from->settings};
    struct cluster_placement *placements = calloc(t.partitions, sizeof(*placements));
    if (placements == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the partitions of a topic");
    }
    /* A restore to an earlier level has no record for defaults, but must keep the retention. */
    if (!cluster_has_level(&m->cluster, TOPIC_DEFAULTS_LEVEL) &&
        !topic_name_is_own(topic_names_of(&f->config), from->name)) {
        t.settings =
            topic_settings_inherit(&t.settings, &former_cluster(f->former)->created.defaults);
        t.settings.inherited = 0;
    }
    memcpy(t.name, from->name, sizeof(t.name));
    memcpy(t.id, from->id, sizeof(t.id));
    for (uint32_t k = 0; k < t.partitions; k++) {
        placements[k] = place(&m->cluster, m->cluster.created.n_partitions + k, founder);
    }
    created_put(&m->record, &t, 0, placements);
    free(placements);
    return put_record(m, err);
}

static int put_own_record(void *data, const struct cluster_record *record)
{
    (void)record; /* the writer's own */
    return put_record(data, NULL);
}

/* Deleted topics keep their records, so their numbers stay used. */
static int put_former(struct meta_writer *m, const struct founding *f, struct error *err)
{
    const struct cluster *former = former_cluster(f->former);
    if (former == NULL || former->level == 0) {
        return 0;
    }
    cluster_put_level(&m->record, former->level, NULL);
    int rc = put_record(m, err);
    if (rc == 0 && cluster_has_level(&m->cluster, TOPIC_DEFAULTS_LEVEL)) {
        rc = created_each_rule(&former->created, &m->record, put_own_record, m);
        if (rc != 0) {
            return error_set(err, rc, "the topics' defaults can't be written: %s", error_name(rc));
        }
    }
    for (uint32_t i = 0; rc == 0 && i < former->created.n_slots; i++) {
        const struct created_slot *slot = &former->created.slots[i];
        if (slot->topic != NULL) {
            rc = put_created_topic(m, f, slot->topic, err);
        } else if (slot->number != 0) {
            created_put_deleted(&m->record, slot->number, 0);
            rc = put_record(m, err);
        }
    }
    if (rc == 0) {
        rc = access_table_each_record(former->access, &m->record, put_own_record, m);
        rc = rc == 0 ? 0 : error_set(err, rc, "the users can't be written: %s", error_name(rc));
    }
    return rc;
}

static int put_cluster(struct meta_writer *m, const struct config *config, uint64_t id,
                       struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < m->cluster.n_nodes; i++) {
        cluster_put_node(&m->record, &m->cluster.nodes[i]);
        rc = put_record(m, err);
    }
    for (uint32_t i = 0; rc == 0 && i < config->n_topics; i++) {
        if (strcmp(config->topics[i].name, CONFIG_TOPIC_META) != 0) {
            rc = put_placements(m, &config->topics[i], config_self(config)->id, err);
        }
    }
    cluster_put_cluster(&m->record, &m->cluster, id, NULL);
    return rc == 0 ? put_record(m, err) : rc;
}

/* With the file `cluster`, the node knows the new id before its first link to another node. */
static int write_meta(struct founding *f, const struct founding_cluster *former, uint64_t id,
                      struct error *err)
{
    char path[FOLDER_PATH_SIZE];
    struct meta_writer *m = calloc(1, sizeof(*m));
    if (m == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the cluster");
    }
    m->now_ms = env_wall_ms(f->env);
    cluster_record_init(&m->record);
    int rc = add_topic(f, CONFIG_TOPIC_META, 1, err);
    rc = rc == 0 ? cluster_bootstrap(&m->cluster, &f->config, err) : rc;
    m->cluster.refounded = true;
    m->cluster.has_new_defaults = former->has_new_defaults;
    m->cluster.former_id = former->id;
    m->cluster.replicas = former->replicas != 0 ? former->replicas : m->cluster.replicas;
    rc = rc == 0 ? founding_partition(f, CONFIG_TOPIC_META, 0, former->meta_offset, &m->log, err)
                 : rc;
    rc = rc == 0 ? put_cluster(m, &f->config, id, err) : rc;
    rc = rc == 0 ? put_former(m, f, err) : rc;
    if (rc == 0) {
        rc = cluster_each_homes_record(former->homes, &m->record, put_own_record, m);
        rc = rc == 0 ? 0 : error_set(err, rc, "the homes can't be written: %s", error_name(rc));
    }
    rc = founding_end_log(m->log, rc, err);
    if (rc == 0) {
        folder_path(path, f->dir, "cluster");
        rc = cluster_file_save(f->env, f->dir, path, &m->cluster, id, err);
    }
    cluster_record_close(&m->record);
    cluster_close(&m->cluster);
    free(m);
    return rc;
}

/* --- The commit --- */

int founding_check(const struct config *config, struct error *err)
{
    if ((config->roles & CONFIG_ROLE_LOG) == 0 || config_self(config)->no_log) {
        return error_set(
            err, WEIR_ECONFIG,
            "node %s has no log, so it can't found a cluster; use a node with the role "
            "log",
            config->node_name);
    }
    if (config->log_own_topics == 0 && config_topic_named(config, CONFIG_TOPIC_META) == NULL) {
        return error_set(err, WEIR_ECONFIG,
                         "log.own_topics = no: the new cluster needs the topic meta; write "
                         "log.topic = meta partitions=1 on every node");
    }
    return 0;
}

static int commit(struct founding *f, struct error *err)
{
    int rc = folder_commit(f->env, f->config.data_dir, err);
    return rc == 0 ? folder_replace(f->env, f->config.data_dir, err) : rc;
}

int founding_commit(struct founding *f, const struct founding_cluster *cluster, uint64_t *ret_id,
                    struct error *err)
{
    uint64_t id = 0;
    while (id == 0) {
        id = env_random_u64(f->env);
    }
    int rc = founding_check(f->given, err);
    rc = rc == 0 ? write_missing(f, err) : rc;
    rc = rc == 0 ? write_meta(f, cluster, id, err) : rc;
    rc = rc == 0 ? commit(f, err) : rc;
    if (rc == 0) {
        *ret_id = id;
    }
    return rc;
}

int founding_commit_replicas(struct founding *f, struct error *err)
{
    int rc = folder_commit_replicas(f->env, f->config.data_dir, err);
    return rc == 0 ? folder_replace(f->env, f->config.data_dir, err) : rc;
}

int founding_commit_empty(struct founding *f, struct error *err)
{
    char path[FOLDER_PATH_SIZE];
    int rc = folder_remove(f->dir, err);
    rc = rc == 0 ? env_dir_make(f->env, folder_path(path, f->dir, "log"), err) : rc;
    return rc == 0 ? commit(f, err) : rc;
}
