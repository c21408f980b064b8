#include "nodes/program/topics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "config/records_only.h"
#include "nodes/broker/cluster/file.h"
#include "nodes/broker/cluster/site.h"

#define PATH_SIZE (CONFIG_PATH_MAX + 16)

/* The cluster of the data folder; id 0: none yet, or unknown. */
static int read_cluster(struct env *env, const struct config *config, struct cluster *c,
                        struct error *err)
{
    char path[PATH_SIZE];
    uint64_t id = 0;
    int rv = cluster_bootstrap(c, config, err);
    (void)snprintf(path, sizeof(path), "%s/cluster", config->data_dir);
    /* The broker reports errors in the file. */
    if (rv == 0 && cluster_file_load(env, path, c, &id, NULL) != 0) {
        c->id = 0;
    }
    return rv;
}

struct folders {
    const struct config *config;
    bool any, own; /* partitions; of one of Weir's own topics that no line names */
};

static int see_folder(void *data, const char *name)
{
    struct folders *f = data;
    const char *dash = strrchr(name, '-');
    f->any = f->any || (dash != NULL && dash[1] >= '0' && dash[1] <= '9');
    for (uint32_t i = 0; i < f->config->n_topics && dash != NULL; i++) {
        const struct config_topic *t = &f->config->topics[i];
        f->own = f->own || (t->implicit && strcmp(t->name, CONFIG_TOPIC_GROUPS) != 0 &&
                            strlen(t->name) == (size_t)(dash - name) &&
                            strncmp(t->name, name, strlen(t->name)) == 0);
    }
    return 0;
}

/* A cluster without the topic `meta` has no record of its topics. No node can join such a cluster,
 * and a joining node's folders show only what it has received so far. */
static bool made_without(struct env *env, const struct config *config)
{
    char path[PATH_SIZE];
    struct folders f = {.config = config};
    if (config->cluster_join != 0) {
        return false;
    }
    (void)snprintf(path, sizeof(path), "%s/log", config->data_dir);
    return env_dir_list(env, path, see_folder, &f, NULL) == 0 && f.any && !f.own;
}

static void leave_out(struct config *config, uint32_t i, char *left_out, size_t size)
{
    size_t n = strlen(left_out);
    (void)str_shorten(left_out + n, size - n, " %s", config->topics[i].name);
    config->n_topics--;
    memmove(&config->topics[i], &config->topics[i + 1],
            (config->n_topics - i) * sizeof(config->topics[0]));
}

/* True for topics that a running cluster gets by itself. */
static bool is_for_all(const struct cluster *c, const char *name)
{
    return strcmp(name, CONFIG_TOPIC_GROUPS) == 0 ||
           (config_is_late_topic(name) && c->id != 0 && cluster_topic(c, "accounts") != NULL);
}

/* `all`: the cluster has no topics but the known ones. */
static void keep_to_cluster(struct config *config, const struct cluster *c, bool all)
{
    char left_out[128] = "";
    for (uint32_t i = 0; i < config->n_topics; i++) {
        struct config_topic *t = &config->topics[i];
        const struct cluster_topic *has = c->id != 0 ? cluster_topic(c, t->name) : NULL;
        if (t->implicit && has != NULL) {
            t->partitions = has->partitions;
        } else if (t->implicit && all && !is_for_all(c, t->name)) {
            leave_out(config, i--, left_out, sizeof(left_out));
        }
    }
    if (left_out[0] != '\0' && config->log_own_topics != 0) {
        config_warn(config,
                    "log.topic: this cluster was created without the topics%s, and does not add "
                    "them: write log.own_topics = no on every node, or a log.topic line for each",
                    left_out);
    }
}

/* As `weir init --records-only` creates it: only `meta` and `groups`. */
static bool is_bare(const struct cluster *c)
{
    return c->id != 0 && cluster_has_level(c, 2) && c->n_topics == 2 &&
           cluster_topic(c, CONFIG_TOPIC_GROUPS) != NULL;
}

/* For a node that is configured for a site. Topics are added permanently, so a missing option must
 * not add them. */
static int check_site(const struct cluster *c, bool listed, struct error *err)
{
    const char *obstacle = c->id != 0 ? cluster_site_obstacle(c) : NULL;
    if (obstacle != NULL) {
        return error_set(err, WEIR_ECONFIG,
                         "this cluster is for records only, and clients have created the topic "
                         "%.60s: write log.own_topics = no, and no log.topic line for a topic of a "
                         "site",
                         obstacle);
    }
    if (!listed && is_bare(c)) {
        return error_set(err, WEIR_ECONFIG,
                         "this cluster is for records only, but this node is configured for a "
                         "site: write log.own_topics = no");
    }
    return 0;
}

/* Without any log.topic line, `meta` is the only way to get topics. */
static void keep_meta(struct config *config)
{
    for (uint32_t i = 0; i < config->n_topics; i++) {
        if (strcmp(config->topics[i].name, CONFIG_TOPIC_META) == 0) {
            config->topics[i].implicit = false;
        }
    }
}

int topics_settle(struct env *env, struct config *config, struct error *err)
{
    struct cluster *cluster = calloc(1, sizeof(*cluster));
    bool listed = config->log_own_topics == 0;
    if (cluster == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the topics");
    }
    for (uint32_t i = 0; i < config->n_topics; i++) {
        listed = listed || !config->topics[i].implicit;
    }
    bool is_records_only = config_is_records_only(config);
    if (is_records_only) {
        keep_meta(config);
    }
    config_add_own_topics(config);
    int rv = read_cluster(env, config, cluster, err);
    if (rv == 0 && !is_records_only) {
        rv = check_site(cluster, listed, err);
    }
    if (rv == 0) {
        keep_to_cluster(config, cluster,
                        listed && (cluster->id != 0 || config->log_own_topics == 0 ||
                                   made_without(env, config)));
    }
    for (uint32_t i = 0; i < config->n_topics && !listed && cluster->id != 0; i++) {
        /* Without any log.topic line a running cluster gets its missing topics. An unknown one may
         * be for records only. */
        config->topics[i].implicit = false;
    }
    cluster_close(cluster);
    free(cluster);
    return rv;
}
