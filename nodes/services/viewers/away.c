#include "nodes/services/viewers/away.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/text/strbuf.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/viewers/groups.h"
#include "views/accounts/accounts.h"

#define GROUPS_MAX   65536
#define IDLE_REPORTS 6 /* a group that is unused for this many reports is forgotten */
#define NAME_SIZE    (2 * CONFIG_NAME_MAX)

/* The viewers of one key in one region. */
struct group {
    struct map_link link;
    char name[NAME_SIZE]; /* as in a report */
    char channel[NAME_LEN_MAX + 1];
    struct sketch seen; /* since the last report */
    struct viewer_figures figures;
    unsigned idle_reports;
};

struct report {
    struct viewer_groups groups; /* while it is made */
    struct call *call;
};

struct away_viewers {
    const struct node *node;
    struct map groups;
    struct report reports[CONFIG_PARTITIONS_MAX];
};

bool viewers_channel_of_key(const char *key, char ret_channel[NAME_LEN_MAX + 1])
{
    size_t len = strcspn(key, "/");
    return str_copy_n(ret_channel, NAME_LEN_MAX + 1, key, len) && name_valid(ret_channel);
}

/* --- Groups --- */

static void group_free(struct away_viewers *away, struct group *g)
{
    sketch_close(&g->seen);
    map_remove(&away->groups, &g->link);
    free(g);
}

/* NULL: there is no such channel, or no room. */
static struct group *group_new(struct away_viewers *away, const char *key, const char *name)
{
    char channel[NAME_LEN_MAX + 1];
    struct account_channel account;
    if (away->groups.n == GROUPS_MAX || strchr(key, '@') != NULL ||
        !viewers_channel_of_key(key, channel) ||
        accounts_channel(away->node->views, channel, &account) != 0) {
        return NULL;
    }
    struct group *g = calloc(1, sizeof(*g));
    if (g != NULL) {
        (void)snprintf(g->name, sizeof(g->name), "%s", name);
        memcpy(g->channel, channel, sizeof(g->channel));
        map_add(&away->groups, &g->link, map_hash_text(g->name));
    }
    return g;
}

static struct group *group_use(struct away_viewers *away, const char *key, const char *region)
{
    char name[NAME_SIZE];
    bool fits = region != NULL ? str_format(name, sizeof(name), "%s@%s", key, region)
                               : str_copy(name, sizeof(name), key);
    if (!fits) {
        return NULL;
    }
    struct group *g = MAP_GET(&away->groups, name, struct group, name);
    if (g == NULL) {
        return group_new(away, key, name);
    }
    g->idle_reports = 0;
    return g;
}

void away_viewers_add(struct away_viewers *away, const char *key, uint64_t hash)
{
    struct group *g = group_use(away, key, NULL);
    if (g != NULL) {
        sketch_add(&g->seen, hash);
    }
}

void away_viewers_add_report(struct away_viewers *away, const char *key, const char *region,
                             const struct sketch *hashes)
{
    struct group *g = group_use(away, key, region);
    if (g != NULL) {
        sketch_merge(&g->seen, hashes);
    }
}

struct viewer_figures away_viewers_figures(struct away_viewers *away, const char *key,
                                           const char *region)
{
    const struct group *g = group_use(away, key, region);
    return g != NULL ? g->figures : (struct viewer_figures){0};
}

/* --- Reports --- */

static void on_reply(void *data, int rc, const void *message)
{
    const struct away_viewers *away = data;
    const Weir__ViewerReportReply *reply = message;
    for (size_t i = 0; rc == 0 && i < reply->n_groups; i++) {
        const Weir__ViewerGroup *counts = reply->groups[i];
        struct group *g = MAP_GET(&away->groups, counts->key, struct group, name);
        if (g != NULL && counts->n_value >= 2) {
            g->figures = (struct viewer_figures){counts->value[0], counts->value[1]};
        }
    }
}

/* A lost report does no harm: the next one has the same persons. */
static void send_report(struct away_viewers *away, uint32_t partition)
{
    struct report *report = &away->reports[partition];
    Weir__ViewerReportRequest request = WEIR__VIEWER_REPORT_REQUEST__INIT;
    request.partition = partition;
    request.groups = report->groups.at;
    request.n_groups = report->groups.n;
    call_cancel(&report->call);
    (void)call_home(away->node, &request.base, on_reply, away, &report->call);
    viewer_groups_close(&report->groups);
}

void away_viewers_report(struct away_viewers *away)
{
    MAP_FOREACH(it, &away->groups)
    {
        struct group *g = container_of(it, struct group, link);
        struct report *report = &away->reports[homes_partition(away->node->homes, g->channel)];
        if (++g->idle_reports > IDLE_REPORTS) {
            group_free(away, g);
            continue;
        }
        viewer_groups_add_sketch(&report->groups, g->name, &g->seen, sketch_limit(g->figures.all));
        sketch_close(&g->seen);
    }
    for (uint32_t p = 0; p < homes_partitions(away->node->homes); p++) {
        if (away->reports[p].groups.at != NULL) {
            send_report(away, p);
        }
    }
}

/* --- Start and stop --- */

struct away_viewers *away_viewers_new(const struct node *node)
{
    struct away_viewers *away = calloc(1, sizeof(*away));
    if (away != NULL) {
        away->node = node;
    }
    return away;
}

void away_viewers_free(struct away_viewers *away)
{
    if (away == NULL) {
        return;
    }
    for (uint32_t p = 0; p < CONFIG_PARTITIONS_MAX; p++) {
        call_cancel(&away->reports[p].call);
    }
    MAP_FOREACH(it, &away->groups)
    {
        group_free(away, container_of(it, struct group, link));
    }
    free(away);
}
