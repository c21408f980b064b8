#include "nodes/api/disks/warning.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/health/disk_forecast.h"
#include "nodes/services/journal/published.h"
#include "proto/calls/api.pb-c.h"

#define REFRESH_NS UINT64_C(10000000000)
#define VALID_NS   (6 * REFRESH_NS)
#define DELAYED_US INT64_C(10000000) /* beyond the open segment */

static const struct disk_forecast unknown = {DISK_LEVEL_ENOUGH, -1};

/* --- The disks of the homes --- */

struct home_disk {
    struct lru_entry entry;
    char node[CONFIG_NAME_MAX];
    struct disk_forecast forecast;
    uint64_t refresh_ns;
    struct call *call;
};

static void release_disk(struct lru *lru, void *element)
{
    struct home_disk *disk = element;
    (void)lru;
    call_cancel(&disk->call);
    free(disk);
}

LRU_KIND(home_disks, "home_disks", .release = release_disk);

/* Nodes of 0.4 send no forecast. */
static void on_state(void *data, int rc, const void *message)
{
    const Weir__NodeStateReply *reply = message;
    struct home_disk *disk = data;
    json_t *state = rc == 0 ? json_loads(reply->json, 0, NULL) : NULL;
    const char *name = "";
    json_int_t full_in_s = -1;
    (void)json_unpack(state, "{s:s, s?I}", "space", &name, "full_in_s", &full_in_s);
    disk->forecast = unknown;
    for (enum disk_level level = DISK_LEVEL_ENOUGH; level < DISK_LEVELS; level++) {
        if (strcmp(name, disk_level_name(level)) == 0) {
            disk->forecast = (struct disk_forecast){level, full_in_s};
        }
    }
    json_decref(state);
}

static struct disk_forecast check_home(struct api *api, const struct config_node *home)
{
    const Weir__NodeStateRequest request = WEIR__NODE_STATE_REQUEST__INIT;
    const uint64_t now_ns = env_now_ns(api->node->env);
    if (home->id == api->node->self->id) {
        return disk_forecast_get(api->node->config);
    }
    lru_expire(&api->home_disks, now_ns);
    struct home_disk *disk = lru_get(&api->home_disks, home->name);
    if (disk == NULL) {
        disk = api->stopping ? NULL : calloc(1, sizeof(*disk));
        if (disk == NULL) {
            return unknown;
        }
        memcpy(disk->node, home->name, sizeof(disk->node));
        disk->forecast = unknown;
        lru_add(&api->home_disks, &disk->entry, disk->node, sizeof(*disk));
    }
    disk->entry.expires_at = now_ns + VALID_NS;
    if (disk->call == NULL && now_ns >= disk->refresh_ns) {
        disk->refresh_ns = now_ns + REFRESH_NS;
        (void)call_node(api->node, home, &request.base, on_state, disk, &disk->call);
    }
    return disk->forecast;
}

static int best_first(const void *first, const void *second)
{
    const struct disk_forecast *a = first;
    const struct disk_forecast *b = second;
    const int64_t a_s = a->full_in_s < 0 ? INT64_MAX : a->full_in_s;
    const int64_t b_s = b->full_in_s < 0 ? INT64_MAX : b->full_in_s;
    if (a->level != b->level) {
        return a->level < b->level ? -1 : 1;
    }
    return (a_s < b_s) - (a_s > b_s);
}

/* A channel records while one of its homes has space. */
static struct disk_forecast check_homes(struct api *api, const char *channel)
{
    const struct node *node = api->node;
    struct disk_forecast all[HOMES_LIST_MAX];
    struct home_list homes;
    homes_targets(node->homes, homes_partition(node->homes, channel), &homes);
    if (homes.n == 0) {
        return unknown;
    }
    for (unsigned i = 0; i < homes.n; i++) {
        all[i] = check_home(api, homes.at[i]);
    }
    qsort(all, homes.n, sizeof(all[0]), best_first);
    return all[0];
}

void recording_warnings_start(struct api *api)
{
    lru_init(&api->home_disks, &home_disks, HOMES_NODES_MAX, LRU_UNLIMITED);
}

void recording_warnings_stop(struct api *api)
{
    lru_clear(&api->home_disks);
}

/* --- The channel --- */

static const struct lifecycle_segment *newest_segment(const struct lifecycle_channel *c)
{
    const struct lifecycle_rendition *r =
        c != NULL && c->n_renditions > 0 ? c->renditions[0] : NULL;
    return r != NULL && r->n_segments > 0 ? r->segments[r->n_segments - 1] : NULL;
}

static enum warning_kind warning_of_stream(const struct node *node, const char *channel)
{
    const struct lifecycle_channel *logged = lifecycle_live(node->views, channel);
    if (logged == NULL) {
        return WARNING_NONE;
    }
    const struct lifecycle_segment *last = newest_segment(logged);
    if (last != NULL && last->unrecorded == GAP_NO_SPACE) {
        return WARNING_NO_SPACE;
    }
    if (last != NULL && last->unrecorded == GAP_NO_MEMORY) {
        return WARNING_NO_MEMORY;
    }
    const struct lifecycle_segment *open = newest_segment(published_live(node, channel));
    const bool is_delayed = open != NULL && open->start_us - logged->end_us > DELAYED_US;
    return is_delayed ? WARNING_DELAYED : WARNING_NONE;
}

struct recording_warning recording_warning_check(struct api *api, const char *channel)
{
    const struct disk_forecast disks = check_homes(api, channel);
    const enum warning_kind kind = warning_of_stream(api->node, channel);
    if (disks.level == DISK_LEVEL_FULL) {
        return (struct recording_warning){WARNING_NO_SPACE, -1};
    }
    if (kind == WARNING_NONE && disks.level == DISK_LEVEL_LOW) {
        return (struct recording_warning){WARNING_LOW_SPACE, disks.full_in_s};
    }
    return (struct recording_warning){kind, -1};
}

json_t *recording_warning_json(struct recording_warning warning)
{
    static const struct {
        const char *state, *reason;
    } names[WARNING_KINDS] = {
        [WARNING_LOW_SPACE] = {"low_space", NULL},
        [WARNING_DELAYED] = {"delayed", NULL},
        [WARNING_NO_SPACE] = {"stopped", "no_space"},
        [WARNING_NO_MEMORY] = {"stopped", "no_memory"},
    };
    if (warning.kind == WARNING_NONE) {
        return NULL;
    }
    return JSON_OBJECT(JSON_TEXT("state", names[warning.kind].state),
                       JSON_TEXT_IF_ANY("reason", names[warning.kind].reason),
                       JSON_WHEN(warning.full_in_s >= 0, JSON_INT("full_in_s", warning.full_in_s)));
}
