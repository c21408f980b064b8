#include "nodes/program/services.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/address.h"
#include "base/crc32c.h"
#include "base/fault.h"
#include "base/logging.h"
#include "clients/log/overload.h"
#include "clients/log/refusal.h"
#include "config/site_move.h"
#include "nodes/bootstrap/members.h"
#include "nodes/homes/members.h"
#include "nodes/maintenance/eraser.h"
#include "nodes/maintenance/event_titles.h"
#include "nodes/maintenance/events/events.h"
#include "nodes/maintenance/holding.h"
#include "nodes/maintenance/ladder/ladder.h"
#include "nodes/maintenance/listen/listen.h"
#include "nodes/maintenance/migrator.h"
#include "nodes/maintenance/probes.h"
#include "nodes/maintenance/recordings/recordings.h"
#include "nodes/maintenance/rules.h"
#include "nodes/maintenance/settings.h"
#include "nodes/maintenance/snapshots.h"
#include "nodes/maintenance/transcription/transcriber.h"
#include "nodes/maintenance/uploads/uploads.h"
#include "nodes/program/directory.h"
#include "nodes/program/local_backups.h"
#include "nodes/program/problem_reports.h"
#include "nodes/program/version.h"
#include "nodes/program/view_origin.h"
#include "nodes/services/directory/directory.h"
#include "nodes/services/forwarding/in_node.h"
#include "nodes/services/forwarding/media.h"
#include "nodes/services/health/condition.h"
#include "nodes/services/journal/service.h"
#include "nodes/services/pictures/pictures.h"
#include "nodes/services/recorder/recorder.h"
#include "nodes/services/relays/relays.h"
#include "nodes/services/speech/speech.h"
#include "nodes/services/stage/service.h"
#include "nodes/services/store_routes.h"
#include "nodes/services/transcripts/transcripts.h"
#include "store/bucket.h"
#include "views/accounts/restored.h"
#include "views/stop/crash_marks.h"
#include "views/store.h"

#define PATH_SIZE (CONFIG_PATH_MAX + 16)

/* --- The log's client and the homes --- */

struct membership {
    struct node *node;
    struct config_node line; /* this node's, from the file */
    bool line_agreed;        /* with the cluster, since the start */
    enum { LISTING_UNKNOWN, LISTING_MEMBER, LISTING_ABSENT } listing; /* by the brokers */
    struct homes_listener homes_listener;
};

static void follow_homes(void *data)
{
    const struct membership *s = data;
    struct homes *homes = s->node->homes;
    if (s->line.no_log && s->listing == LISTING_ABSENT && homes != NULL && homes_are_known(homes) &&
        s->node->self->standing != homes_own_standing(homes)) {
        directory_set_standing(s->node->directory, homes_own_standing(homes));
        homes_follow_members(homes);
    }
}

static void on_nodes(void *data, const struct weir_node *nodes, unsigned n)
{
    struct membership *s = data;
    const struct config *config = s->node->config;
    uint32_t before = crc32c(0, config->nodes, sizeof(config->nodes));
    directory_update(s->node->directory, nodes, n);
    if (crc32c(0, config->nodes, sizeof(config->nodes)) != before) {
        homes_follow_members(s->node->homes);
    }
    s->listing = LISTING_ABSENT;
    for (unsigned i = 0; i < n; i++) {
        s->listing = nodes[i].id == s->line.id ? LISTING_MEMBER : s->listing;
    }
    follow_homes(s);
    /* A broker has its node's line written to the cluster; other nodes can only report it. */
    if (s->line.no_log && !s->line_agreed && s->listing == LISTING_MEMBER) {
        config_follow_node(config, &s->line);
        s->line_agreed = directory_has_line(config, &s->line);
        metric_set(condition_gauge(CONDITION_LINE_DIFFERS), !s->line_agreed);
    }
}

static int client_open(struct membership *s, struct error *err)
{
    struct node *node = s->node;
    const struct config *config = node->config;
    char addresses[CONFIG_NODES_MAX][ADDRESS_TEXT_MAX], name[CONFIG_NAME_MAX + 8];
    const char *seeds[CONFIG_NODES_MAX];
    unsigned n = 0;
    /* This node's own broker first: consumers read from it. Without one, the id decides. */
    uint32_t first = node->self->no_log ? node->self->id : 0;
    for (unsigned pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < config->n_nodes; i++) {
            const struct config_node *other = &config->nodes[(first + i) % config->n_nodes];
            bool own = other->id == node->self->id && (config->roles & CONFIG_ROLE_LOG) != 0;
            if (own == (pass == 0) && !other->no_log) {
                seeds[n] = address_write(addresses[n], other->broker.host, other->broker.port);
                n++;
            }
        }
    }
    /* All members in a front node's configuration may have been replaced since it joined. */
    struct members stored = {0};
    (void)members_read_at_front(config, &stored);
    for (unsigned i = 0; i < stored.n && n < CONFIG_NODES_MAX; i++) {
        const struct config_node *other = &stored.at[i];
        if (config_node_by_id(config, other->id) == NULL) {
            seeds[n] = address_write(addresses[n], other->broker.host, other->broker.port);
            n++;
        }
    }
    (void)snprintf(name, sizeof(name), "node %s", node->self->name);
    struct weir_client_options options = {.sockets = node->sockets,
                                          .nodes = on_nodes,
                                          .nodes_data = s,
                                          .seeds = seeds,
                                          .n_seeds = n,
                                          .secret = config->secret,
                                          .name = name};
    int rc = weir_client_new(node->env, &options, &node->client, err);
    if (rc != 0) {
        return rc;
    }
    client_ignore_refusals(node->client); /* watch.c decides whether the node stops */
    return 0;
}

static int membership_start(struct node *node, void **ret_state, struct error *err)
{
    struct membership *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the log's client");
    }
    s->node = node;
    s->line = *node->self;
    int rc = client_open(s, err);
    if (rc != 0) {
        free(s);
        return rc;
    }
    rc = homes_new(node->env, node->config, node->client, &node->homes, err);
    if (rc != 0) {
        weir_client_free(node->client, free, s);
        return rc;
    }
    s->homes_listener = (struct homes_listener){.data = s, .changed = follow_homes};
    homes_listen(node->homes, &s->homes_listener);
    *ret_state = s;
    return 0;
}

static void membership_stop(void *state, void (*cb)(void *data), void *data)
{
    struct membership *s = state;
    struct node *node = s->node;
    homes_unlisten(&s->homes_listener);
    homes_free(node->homes);
    node->homes = NULL;
    weir_client_free(node->client, cb, data);
    free(s);
}

/* --- The layers that know no `struct node` --- */

static int store_start(struct node *node, void **ret_state, struct error *err)
{
    const struct config *config = node->config;
    char dir[PATH_SIZE];
    (void)snprintf(dir, sizeof(dir), "%s/store", config->data_dir);
    uint64_t disk_bytes = 0;
    if (env_dir_total_bytes(node->env, dir, &disk_bytes, NULL) != 0) { /* the first start */
        (void)env_dir_total_bytes(node->env, config->data_dir, &disk_bytes, NULL);
    }
    struct store_options options = {.dir = dir,
                                    .cache_bytes_max = (uint64_t)config->media_cache_mib << 20,
                                    .free_bytes_min = config_media_free_bytes(config),
                                    .reserve_bytes = config_live_reserve_bytes(config, disk_bytes)};
    recorder_export_budget(node);
    int rc = store_open(node->env, &options, &node->store, err);
    *ret_state = node->store;
    return rc;
}

static void store_stop(void *store, void (*cb)(void *data), void *data)
{
    store_close(store, cb, data);
}

/* Transfers start after the views, and are aborted before them. */
static bool is_on_hold(void *node)
{
    return accounts_restore_holds(((struct node *)node)->views);
}

static int transfers_start(struct node *node, void **ret_state, struct error *err)
{
    int rc = transfers_new(node->env, &node->transfers, err);
    if (rc == 0) {
        transfers_hold_while(node->transfers, is_on_hold, node);
        *ret_state = node->transfers;
    }
    return rc;
}

static void transfers_stop(void *transfers, void (*cb)(void *data), void *data)
{
    transfers_free(transfers, cb, data);
}

static int bucket_start(struct node *node, void **ret_state, struct error *err)
{
    int rc = bucket_open(node->env, node->transfers, node->config, &node->bucket, err);
    *ret_state = node->bucket;
    return rc;
}

static void bucket_stop(void *bucket, void (*cb)(void *data), void *data)
{
    bucket_close(bucket, cb, data);
}

static int http_client_start(struct node *node, void **ret_state, struct error *err)
{
    struct env *sockets = node->sockets != NULL ? node->sockets : node->env;
    int rc = http_client_new_over(node->env, sockets, &node->http_client, err);
    *ret_state = node->http_client;
    return rc;
}

static void http_client_stop(void *client)
{
    http_client_free(client);
}

static int store_cluster_start(struct node *node, void **ret_state, struct error *err)
{
    int rc = store_routes_add(node, err);
    if (rc != 0) {
        return rc;
    }
    rc = store_cluster_new(node->env, node->store, node->http_client, node->config,
                           &node->store_cluster, err);
    if (rc == 0) {
        home_media_follow(node);
        *ret_state = node->store_cluster;
    }
    return rc;
}

static void store_cluster_stop(void *cluster)
{
    store_cluster_free(cluster);
}

static int views_start(struct node *node, void **ret_state, struct error *err)
{
    char dir[PATH_SIZE];
    (void)snprintf(dir, sizeof(dir), "%s/views", node->config->data_dir);
    view_store_set_cache_bytes((size_t)node->config->views_cache_mib << 20);
    view_origin_bind(node);
    producer_prefer_topic(node->client, view_topic_names[VIEW_LIFECYCLE]); /* live parts */
    crash_marks_install(program_version);
    int rc = views_open(node->env, node->client, dir, &node->views, err);
    *ret_state = node->views;
    return rc;
}

static void views_stop(void *views, void (*cb)(void *data), void *data)
{
    views_close(views, cb, data);
}

/* --- Starting and stopping --- */

/* Starts and stops like `struct role`. One that needs no wait has `close` instead of `stop`. */
struct service {
    const char *name;
    uint32_t roles; /* started when one of them is on */
    int (*start)(struct node *node, void **ret_state, struct error *err);
    void (*stop)(void *state, void (*cb)(void *data), void *data);
    void (*close)(void *state);
    bool (*hand_over)(void *state, uint64_t elapsed_ms); /* may be NULL */
};

#define FRONT (CONFIG_ROLE_ALL & ~(uint32_t)CONFIG_ROLE_LOG)

static const struct service shared[] = {
    {"membership", FRONT, membership_start, .stop = membership_stop},
    {"store", FRONT, store_start, .stop = store_stop},
    {"transfers", FRONT, transfers_start, .stop = transfers_stop},
    {"bucket", FRONT, bucket_start, .stop = bucket_stop},
    {"http_client", FRONT, http_client_start, .close = http_client_stop},
    {"store_cluster", FRONT, store_cluster_start, .close = store_cluster_stop},
    {"views", FRONT, views_start, .stop = views_stop},
    {"speech", FRONT, speech_start, .close = speech_stop},
    {"holding", FRONT, holding_start, .stop = holding_stop},
    {"journals", FRONT, journals_start, .close = journals_stop},
    {"relays", FRONT, relays_start, .close = relays_stop},
    {"forwarding", FRONT, in_node_start, .close = in_node_stop},
    {"stages", FRONT, stage_service_start, .stop = stage_service_stop},
    {"directory", CONFIG_ROLE_EDGE | CONFIG_ROLE_API, directory_start, .close = directory_stop},
    {"transcripts", CONFIG_ROLE_EDGE | CONFIG_ROLE_API, transcripts_start,
     .stop = transcripts_stop},
    {"pictures", FRONT, pictures_start, .stop = pictures_stop},
    {"probes", FRONT, probes_start, .close = probes_stop},
    {"rules", FRONT, rules_start, .close = rules_stop},
    {"migrator", FRONT, migrator_start, .close = migrator_stop},
    {"snapshots", FRONT, node_snapshots_start, .close = node_snapshots_stop},
    {"eraser", FRONT, eraser_start, .close = eraser_stop},
    {"events", FRONT, events_start, .close = events_stop},
    {"event_titles", FRONT, event_titles_start, .close = event_titles_stop},
    {"settings", FRONT, settings_start, .close = settings_stop},
    {"listen", FRONT, listen_service_start, .stop = listen_service_stop,
     .hand_over = listen_service_hand_over},
    {"recordings", FRONT, recordings_start, .stop = recordings_stop},
    {"uploads", FRONT, uploads_start, .stop = uploads_stop},
    {"ladder", FRONT, ladder_service_start, .stop = ladder_service_stop},
    {"transcriber", FRONT, transcriber_start, .stop = transcriber_stop},
    {"backups", CONFIG_ROLE_LOG, local_backups_start, .stop = local_backups_stop},
    {"problems", CONFIG_ROLE_ALL, problem_reports_start, .stop = problem_reports_stop},
};
static const struct role *const roles[] = {&role_edge, &role_api, &role_chat, &role_transcode,
                                           &role_ingest};
#define N_SHARED (sizeof(shared) / sizeof(shared[0]))
#define N_ALL    (N_SHARED + sizeof(roles) / sizeof(roles[0]))

struct services {
    struct node *node;
    unsigned n_started; /* or passed over */
    void *states[N_ALL];
    void (*cb)(void *data);
    void *data;
};

static struct service service_at(unsigned index)
{
    if (index < N_SHARED) {
        return shared[index];
    }
    const struct role *role = roles[index - N_SHARED];
    return (struct service){role->name, role->bit, role->start, .stop = role->stop,
                            .hand_over = role->hand_over};
}

int services_start(struct node *node, struct services **ret_services, struct error *err)
{
    struct services *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the node's services");
    }
    s->node = node;
    *ret_services = s;
#ifdef WEIR_FAULTS
    if (fault_on("removal_ignored") && node->self->id == 2) {
        fault_set("removal_ignored_here");
    }
#endif
    for (; s->n_started < N_ALL; s->n_started++) {
        const struct service service = service_at(s->n_started);
        if ((node->config->roles & service.roles) == 0) {
            continue;
        }
        int rc = service.start(node, &s->states[s->n_started], err);
        if (rc != 0) {
            return rc;
        }
        log_debug("service_started", "name=%s", service.name);
    }
    return 0;
}

bool services_hand_over(struct services *s, uint64_t elapsed_ms)
{
    bool is_done = true;
    for (unsigned i = 0; i < s->n_started; i++) {
        const struct service service = service_at(i);
        if ((s->node->config->roles & service.roles) != 0 && service.hand_over != NULL) {
            is_done &= service.hand_over(s->states[i], elapsed_ms);
        }
    }
    return is_done;
}

static void stop_next(void *services)
{
    struct services *s = services;
    while (s->n_started > 0) {
        const struct service service = service_at(--s->n_started);
        if ((s->node->config->roles & service.roles) == 0) {
            continue;
        }
        log_debug("service_stopping", "name=%s", service.name);
        if (service.stop != NULL) {
            service.stop(s->states[s->n_started], stop_next, s);
            return;
        }
        assert(service.close != NULL);
        service.close(s->states[s->n_started]);
    }
    void (*cb)(void *data) = s->cb;
    void *data = s->data;
    free(s);
    cb(data);
}

void services_stop(struct services *s, void (*cb)(void *data), void *data)
{
    s->cb = cb;
    s->data = data;
    /* Routes use the services that are freed next. */
    http_server_drain(s->node->http);
    if (s->node->internal != NULL) {
        http_server_drain(s->node->internal);
    }
    stop_next(s);
}
