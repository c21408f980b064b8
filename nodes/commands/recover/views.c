/* The views of the stopped node. They may be the last copy of what its log has lost. */
#include <inttypes.h>
#include <stdio.h>

#include "nodes/bootstrap/folder.h"
#include "nodes/commands/recover/recover.h"
#include "views/accounts/pictures.h"

/* As in nodes/program/view_origin.h. */
static bool are_of_cluster(const char *dir, uint64_t cluster_id)
{
    char mark[32];
    (void)snprintf(mark, sizeof(mark), "cluster-%016" PRIx64, cluster_id);
    return cluster_id == 0 ? folder_has(dir, ".") : folder_has(dir, mark);
}

void recover_open_views(struct recovery *r)
{
    const struct survivors *s = r->survivors;
    char dir[FOLDER_PATH_SIZE];
    uint32_t partitions[VIEW_TOPICS] = {0};
    struct error err = {0};
    if (!are_of_cluster(folder_path(dir, s->config->data_dir, "views"), s->cluster.id)) {
        return;
    }
    for (size_t i = 0; i < s->n_partitions; i++) {
        const struct survivor_partition *p = &s->partitions[i];
        if (recover_view_of(p) != VIEW_TOPICS) {
            partitions[recover_view_of(p)] = p->partitions;
        }
    }
    if (views_open_detached(NULL, dir, partitions, &r->views, &err) != 0) {
        (void)cli_fail(CLI_OK, "the views can't be used: %s", err.text);
        return;
    }
    picture_refs_enable(r->views);
}

void recover_close_views(struct recovery *r)
{
    if (r->views != NULL) {
        views_close(r->views, NULL, NULL);
        r->views = NULL;
    }
}

int64_t recover_view_offset(const struct recovery *r, const struct survivor_partition *p)
{
    const enum view_topic topic = recover_view_of(p);
    if (r->views == NULL || topic == VIEW_TOPICS) {
        return 0;
    }
    return views_offset(r->views, topic, p->partition);
}
