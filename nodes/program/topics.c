#include "nodes/program/topics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "config/records_only.h"
#include "nodes/broker/cluster/file.h"
#include "nodes/broker/topics/names.h"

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

/* A cluster without the topic `meta` has no record of its topics. */
static bool made_without(struct env *env, const struct config *config)
{
    char path[PATH_SIZE];
    struct folders f = {.config = config};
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

/* A site would fold the records of such a topic, and hide it from its users. */
static int check_names(const struct config *config, const struct cluster *c, struct error *err)
{
    for (uint32_t i = 0; c->id != 0 && i < config->n_topics; i++) {
        const char *name = config->topics[i].name;
        bool is_taken =
            topic_name_is_own(NAMES_OF_SITE, name) &&
            created_named(&c->created, topic_stored_name(NAMES_OF_RECORDS, name)) != NULL;
        if (is_taken) {
            return error_set(
                err, WEIR_ECONFIG,
                "this cluster is for records only, and clients have created the topic %s: write "
                "log.own_topics = no, and no log.topic line for a topic of a site",
                name);
        }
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
        rv = check_names(config, cluster, err);
    }
    if (rv == 0) {
        keep_to_cluster(config, cluster,
                        listed && (cluster->id != 0 || config->log_own_topics == 0 ||
                                   made_without(env, config)));
    }
    for (uint32_t i = 0; i < config->n_topics && !listed; i++) {
        /* Without any log.topic line a running cluster gets its missing topics. */
        config->topics[i].implicit = false;
    }
    cluster_close(cluster);
    free(cluster);
    return rv;
}
