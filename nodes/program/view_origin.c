#include "nodes/program/view_origin.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "clients/log/binding.h"
#include "nodes/broker/view_ends.h"
#include "nodes/homes/refusal.h"
#include "views/views.h"

#define PREFIX    "cluster-"
#define ID_DIGITS 16
#define PATH_SIZE (CONFIG_PATH_MAX + 48)

struct search {
    bool found;
    uint64_t id;
};

static const char *folder_of(const struct node *node, char path[PATH_SIZE])
{
    (void)snprintf(path, PATH_SIZE, "%s/views", node->config->data_dir);
    return path;
}

static const char *mark_of(const struct node *node, uint64_t id, char path[PATH_SIZE])
{
    (void)snprintf(path, PATH_SIZE, "%s/views/" PREFIX "%016" PRIx64, node->config->data_dir, id);
    return path;
}

static int on_entry(void *data, const char *name)
{
    struct search *s = data;
    if (s->id == 0 && strlen(name) == strlen(PREFIX) + ID_DIGITS &&
        strncmp(name, PREFIX, strlen(PREFIX)) == 0) {
        s->found = true;
        s->id = strtoull(name + strlen(PREFIX), NULL, 16);
    }
    return 0;
}

/* A node with a full disk must start, so a failure is only logged. The next start tries again. */
static void write_mark(void *data)
{
    const struct node *node = data;
    uint64_t id = client_binding(node->client)->id;
    char folder[PATH_SIZE];
    char mark[PATH_SIZE];
    struct env_file *file = NULL;
    struct error err = {0};
    int rc = env_dir_make(node->env, folder_of(node, folder), &err);
    if (rc == 0) {
        rc = env_file_open(node->env, mark_of(node, id, mark), ENV_OPEN_WRITE | ENV_OPEN_CREATE,
                           &file, &err);
        env_file_close(file);
    }
    if (rc != 0 || env_dir_sync(node->env, folder, &err) != 0) {
        log_error("file_not_written", "reason=" LOG_Q, err.text);
    } else if (id != 0) {
        (void)env_unlink(node->env, mark_of(node, 0, mark), NULL);
    }
}

void view_origin_bind(struct node *node)
{
    char folder[PATH_SIZE];
    struct search mark = {0};
    struct cluster_binding *binding = client_binding(node->client);
    bool has_views = env_dir_list(node->env, folder_of(node, folder), on_entry, &mark, NULL) == 0;
    *binding = (struct cluster_binding){.id = mark.id, .bound = write_mark, .data = node};
    if (!mark.found) {
        binding->id = has_views ? homes_cluster_id(node->homes) : 0;
        write_mark(node);
    }
}

void view_origin_publish_ends(const struct node *node)
{
    if (node->views == NULL) {
        view_ends_publish(0);
        return;
    }
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        for (uint32_t i = 0; i < views_partitions(node->views, topic); i++) {
            view_ends_add(view_topic_names[topic], views_offset(node->views, topic, i));
        }
    }
    view_ends_publish(client_binding(node->client)->id);
}
