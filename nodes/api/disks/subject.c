/* Warns the operators of this node's disk, and the owners of live channels of their recordings. */
#include <stdio.h>
#include <stdlib.h>

#include "nodes/api/disks/warning.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/subject.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/services/health/disk_forecast.h"
#include "nodes/site/channel_settings.h"
#include "views/accounts/restored.h"
#include "views/lifecycle/lifecycle.h"

#define TICK_US           5000000
#define CHANNELS_PER_TICK 128

struct disk_alerts {
    struct api *api;
    struct env_timer timer;
    uint64_t ticks;
    uint64_t n_shares; /* of the live channels; each tick checks one */
};

static void warn_operators(const struct disk_alerts *a)
{
    const struct node *node = a->api->node;
    const struct disk_forecast disk = disk_forecast_get(node->config);
    const struct problem_notice notice = {.key = disk.level == DISK_LEVEL_FULL ? "diskFull"
                                                                               : "diskLow",
                                          .name = node->self->name,
                                          .path = "/-/admin/nodes",
                                          .full_in_s = disk.full_in_s};
    problem_notices_offer_to_operators(&a->api->notifier->notices, &notice);
}

static bool is_due(const struct disk_alerts *a, const char *channel)
{
    const struct homes *homes = a->api->node->homes;
    if (map_hash_text(channel) % a->n_shares != a->ticks % a->n_shares) {
        return false;
    }
    const uint32_t partition = homes_partition(homes, channel);
    return homes_serves(homes, partition) && homes_rank(homes, partition, 0) == 0;
}

static bool wants_recording(const struct node *node, const struct lifecycle_channel *live)
{
    struct setting_value since;
    channel_setting_get(node, channel_setting_find("no_recording"), live->name, &since);
    return since.text[0] == '\0' && !lifecycle_is_rerun(&live->broadcast);
}

static int warn_owner(void *data, const struct lifecycle_channel *live)
{
    static const char *const keys[WARNING_KINDS] = {[WARNING_LOW_SPACE] = "recordingLow",
                                                    [WARNING_NO_SPACE] = "recordingFull",
                                                    [WARNING_NO_MEMORY] = "recordingSlow"};
    struct disk_alerts *a = data;
    char path[NAME_LEN_MAX + 32];
    if (!is_due(a, live->name)) {
        return 0;
    }
    const struct recording_warning warning = recording_warning_check(a->api, live->name);
    if (keys[warning.kind] == NULL || !wants_recording(a->api->node, live)) {
        return 0;
    }
    (void)snprintf(path, sizeof(path), "/-/go-live/%s", live->name);
    const struct problem_notice notice = {.key = keys[warning.kind],
                                          .name = live->name,
                                          .path = path,
                                          .full_in_s = warning.full_in_s};
    const struct channel_owner owner = channel_owner_of(a->api->node, live->name);
    problem_notices_offer(&a->api->notifier->notices, &notice, owner.name);
    return 0;
}

static void on_tick(struct env_timer *timer)
{
    struct disk_alerts *a = timer->data;
    const struct node *node = a->api->node;
    env_timer_start_aligned(timer, TICK_US, on_tick);
    if (!views_ready(node->views) || accounts_restore_holds(node->views)) {
        return;
    }
    if (disk_forecast_get(node->config).level != DISK_LEVEL_ENOUGH) {
        warn_operators(a);
    }
    a->ticks++;
    a->n_shares = lifecycle_live_count(node->views) / CHANNELS_PER_TICK + 1;
    (void)lifecycle_live_each(node->views, warn_owner, a);
}

static int start(struct api *api, struct error *err)
{
    struct disk_alerts *a = calloc(1, sizeof(*a));
    if (a == NULL || env_timer_init(api->node->env, &a->timer) != 0) {
        free(a);
        return error_set(err, WEIR_ENOMEM, "disk alerts: out of memory");
    }
    a->api = api;
    a->timer.data = a;
    recording_warnings_start(api);
    env_timer_start_aligned(&a->timer, TICK_US, on_tick);
    api->disk_alerts = a;
    return 0;
}

static void stop(struct api *api)
{
    struct disk_alerts *a = api->disk_alerts;
    if (a == NULL) {
        return;
    }
    env_timer_close(&a->timer);
    recording_warnings_stop(api);
    free(a);
    api->disk_alerts = NULL;
}

const struct api_subject api_subject_disks = {.start = start, .stop = stop};
