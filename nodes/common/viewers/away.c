#include "nodes/common/viewers/away.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/text/strbuf.h"
#include "nodes/common/homes/call.h"
#include "nodes/homes/homes.h"
#include "nodes/upstream/sketch.h"
#include "views/accounts/accounts.h"

#define GROUPS_MAX   65536
#define IDLE_REPORTS 6 /* a group that is unused for this many reports is forgotten */
#define TRY_MS       1500
#define NAME_SIZE    (2 * CONFIG_NAME_MAX)

/* The viewers of one key in one region. */
struct group {
    struct map_link link;
    char name[NAME_SIZE]; /* as in a report */
    uint32_t partition;
    struct sketch seen; /* since the last report */
    struct viewer_figures figures;
    unsigned idle_reports;
};

struct report {
    struct away_viewers *away;
    json_t *groups;         /* NULL: none is being made */
    struct home_call *call; /* NULL: none is open */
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
        g->partition = homes_partition(away->node->homes, channel);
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
                             const json_t *hashes)
{
    struct group *g = group_use(away, key, region);
    if (g != NULL) {
        sketch_add_json(&g->seen, hashes);
    }
}

struct viewer_figures away_viewers_figures(struct away_viewers *away, const char *key,
                                           const char *region)
{
    const struct group *g = group_use(away, key, region);
    return g != NULL ? g->figures : (struct viewer_figures){0};
}

/* --- Reports --- */

static uint64_t count_at(const json_t *figures, size_t i)
{
    json_int_t n = json_integer_value(json_array_get(figures, i));
    return n > 0 ? (uint64_t)n : 0;
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct report *report = data;
    json_t *answer =
        status == 200 ? json_loadb((const char *)body->data, body->len, 0, NULL) : NULL;
    const char *key = NULL;
    json_t *figures = NULL;
    report->call = NULL;
    json_object_foreach(answer, key, figures)
    {
        struct group *g = MAP_GET(&report->away->groups, key, struct group, name);
        if (g != NULL) {
            g->figures = (struct viewer_figures){count_at(figures, 0), count_at(figures, 1)};
        }
    }
    json_decref(answer);
}

/* A lost report does no harm: the next one has the same persons. */
static void send_report(struct report *report, uint32_t partition)
{
    char path[sizeof(AWAY_REPORT_PATH) + 24];
    char *text = json_dumps(report->groups, JSON_COMPACT);
    json_decref(report->groups);
    report->groups = NULL;
    home_call_cancel(report->call);
    report->call = NULL;
    (void)snprintf(path, sizeof(path), AWAY_REPORT_PATH "?partition=%" PRIu32, partition);
    const struct home_request request = {
        .partition = partition,
        .method = "POST",
        .path = path,
        .body = text != NULL ? http_body_new((uint8_t *)text, strlen(text)) : NULL,
        .is_repeatable = true,
        .try_ms = TRY_MS,
        .response_max = AWAY_REPORT_MAX};
    if (request.body != NULL) {
        (void)home_call(report->away->node, &request, on_answer, report, &report->call);
    }
    http_body_unref(request.body);
}

void away_viewers_report(struct away_viewers *away)
{
    MAP_FOREACH(it, &away->groups)
    {
        struct group *g = container_of(it, struct group, link);
        struct report *report = &away->reports[g->partition];
        if (++g->idle_reports > IDLE_REPORTS) {
            group_free(away, g);
            continue;
        }
        if (report->groups == NULL) {
            report->away = away;
            report->groups = json_object();
        }
        (void)json_object_set_new(report->groups, g->name,
                                  sketch_to_json(&g->seen, sketch_limit(g->figures.all)));
        sketch_close(&g->seen);
    }
    for (uint32_t p = 0; p < homes_partitions(away->node->homes); p++) {
        if (away->reports[p].groups != NULL) {
            send_report(&away->reports[p], p);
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
        home_call_cancel(away->reports[p].call);
    }
    MAP_FOREACH(it, &away->groups)
    {
        group_free(away, container_of(it, struct group, link));
    }
    free(away);
}
