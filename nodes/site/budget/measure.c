/* Gathers a storage_report. It asks the partitions of the account's channels, or all of them if the
 * site has a size limit, and the disks of the channel's homes. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/disk_space.h"
#include "nodes/site/budget/storage.h"
#include "nodes/site/site_limits.h"
#include "nodes/site/site_settings.h"
#include "proto/calls/media.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/ladder/cache.h"
#include "views/text.h"
#include "views/upload/upload.h"

#define DERIVED           UINT32_MAX /* as the setting `account_mib` */
#define SOLE_CHANNELS_MAX 1000
#define DISK_PER_LENGTH   3 /* the free space that admits an upload, rounded up (storage.c) */
#define AMPLE_BYTES       (INT64_C(1) << 30) /* more room changes no decision (logged.c) */

struct storage_measurement {
    const struct node *node;
    void (*cb)(void *data, const struct storage_report *report);
    void *data;
    struct storage_measurement **handle;
    struct fanout *uses, *disks;
    bool has_channel_in[CONFIG_PARTITIONS_MAX];
    bool is_sole_owner;             /* of all channels of the site */
    uint32_t partition;             /* of the channel */
    char limited[NAME_LEN_MAX + 1]; /* the channel, if its size limit applies; else "" */
    int64_t length;
    uint64_t disk_bytes; /* of the account's largest home */
    struct storage_report report;
};

void storage_measure_cancel(struct storage_measurement **handle)
{
    struct storage_measurement *m = *handle;
    if (m == NULL) {
        return;
    }
    *handle = NULL;
    fanout_cancel(&m->uses);
    fanout_cancel(&m->disks);
    free(m);
}

/* Three quarters of what the disks hold; the rest is for other accounts. A bucket has no size. */
static int64_t derived_budget(const struct storage_measurement *m)
{
    struct disk_space disk = {.total_bytes = m->disk_bytes};
    if (m->disk_bytes == 0) {
        (void)disk_space_get(&disk);
    }
    if (disk.total_bytes == 0 || m->node->bucket != NULL || m->is_sole_owner) {
        return STORAGE_UNLIMITED;
    }
    const double disks = (double)homes_fronts(m->node->homes) / m->report.n_replicas;
    return (int64_t)MIN((double)disk.total_bytes * MAX(disks, 1) * 3 / 4,
                        (double)STORAGE_UNLIMITED);
}

static int64_t account_budget(const struct storage_measurement *m)
{
    const uint32_t mib = site_setting_number(m->node, "account_mib", DERIVED);
    if (mib == 0) {
        return STORAGE_UNLIMITED;
    }
    const int64_t budget = mib == DERIVED ? derived_budget(m) : (int64_t)mib << 20;
    return MAX(budget, m->report.account.granted);
}

int64_t storage_channel_cache_max(const struct node *node, uint64_t limit_bytes)
{
    if (limit_bytes != 0) {
        return storage_share_beside((int64_t)limit_bytes);
    }
    const uint32_t mib = site_setting_number(node, "account_mib", 0);
    return mib != 0 ? storage_share_beside((int64_t)mib << 20) : STORAGE_UNLIMITED;
}

/* The exact room costs a scan of all the channel's recordings. The account's sum includes them, so
 * it gives a lower bound, which is enough far from the limit. */
static int read_channel_left(struct storage_measurement *m)
{
    struct storage_report *r = &m->report;
    const int64_t at_least = r->channel_max - r->account.stored;
    struct upload_room room;
    if (!r->counts_all && !r->is_incomplete &&
        at_least - r->channel.announced - m->length >= AMPLE_BYTES) {
        r->channel_left = at_least;
        return 0;
    }
    int rc = upload_room(m->node->views, m->limited, site_limits(m->node).quota_mib, &room);
    if (rc != 0) {
        return rc;
    }
    r->channel_left = (int64_t)MIN(room.bytes, (uint64_t)STORAGE_UNLIMITED);
    const int64_t cached = r->channel.cached;
    /* An upload that has ended meanwhile must not count twice. */
    rc = storage_use_running(m->node->views, m->limited, &r->channel);
    r->channel.cached = cached;
    return rc;
}

static void finish_if_done(void *data)
{
    struct storage_measurement *m = data;
    if (m->uses != NULL || m->disks != NULL) {
        return;
    }
    if (m->limited[0] != '\0' && read_channel_left(m) != 0) {
        m->report.is_incomplete = true;
    }
    m->report.account_max = account_budget(m);
    *m->handle = NULL;
    m->cb(m->data, &m->report);
    free(m);
}

/* --- Partitions --- */

static bool wants_partition(void *data, uint32_t partition)
{
    const struct storage_measurement *m = data;
    return m->report.site_max != STORAGE_UNLIMITED || m->has_channel_in[partition];
}

static void add_bytes(struct storage_use *sum, const Weir__StorageBytes *b)
{
    if (b != NULL) {
        const struct storage_use use = {b->stored,
                                        b->announced,
                                        b->converted,
                                        b->pending,
                                        b->granted,
                                        .cached = b->cached,
                                        .originals = b->originals};
        storage_use_add(sum, &use, 1);
    }
}

static void on_use(void *data, uint32_t partition, int rc, const void *message)
{
    struct storage_measurement *m = data;
    const Weir__StorageUseReply *reply = message;
    if (rc != 0) {
        m->report.is_incomplete = true;
        return;
    }
    add_bytes(&m->report.account, reply->own);
    add_bytes(&m->report.site, reply->all);
    if (m->has_channel_in[partition]) {
        m->disk_bytes = MAX(m->disk_bytes, reply->disk_bytes);
    }
}

static int note_channel(void *data, const char *channel)
{
    struct storage_measurement *m = data;
    m->has_channel_in[homes_partition(m->node->homes, channel)] = true;
    return 0;
}

/* The limit bounds the walk, because closed channels stay in the table. */
struct owner_search {
    const char *owner;
    unsigned n_left;
};

static int may_have_other_owner(void *data, const struct account_channel *channel)
{
    struct owner_search *s = data;
    return s->n_left-- == 0 || (!channel->closed && strcmp(channel->owner, s->owner) != 0);
}

static bool is_sole_owner(struct views *views, const char *owner)
{
    struct owner_search search = {owner, SOLE_CHANNELS_MAX};
    return accounts_channels(views, may_have_other_owner, &search) == 0;
}

/* It asks no other node, so that a clip waits for none. */
uint32_t storage_viewer_clips_mib(const struct node *node, const char *owner)
{
    const struct storage_measurement m = {.node = node,
                                          .is_sole_owner = is_sole_owner(node->views, owner),
                                          .report.n_replicas =
                                              MAX(node->config->media_replicas, 1)};
    const int64_t site_bytes = (int64_t)site_limits(node).retain_gib << 30;
    const int64_t budget = account_budget(&m);
    const int64_t bytes = site_bytes != 0 ? MIN(budget, site_bytes) : budget;
    return bytes < STORAGE_UNLIMITED ? (uint32_t)MIN(howmany(bytes, 1 << 20), UINT32_MAX) : 0;
}

static int ask_partitions(struct storage_measurement *m, const char *owner)
{
    const struct fanout_events events = {m, wants_partition, on_use, finish_if_done};
    const uint32_t site_gib = site_limits(m->node).retain_gib;
    Weir__StorageUseRequest request = WEIR__STORAGE_USE_REQUEST__INIT;
    struct storage_subject subject;
    m->is_sole_owner = is_sole_owner(m->node->views, owner);
    request.owner = message_text(owner);
    request.wants_all = site_gib != 0 && storage_limit_applies(STORAGE_SITE, m->report.purpose);
    m->report.site_max = request.wants_all ? (int64_t)site_gib << 30 : STORAGE_UNLIMITED;
    if (storage_subject_of(m->node->views, owner, &subject) == 0) {
        m->report.logged = storage_logged(m->node, &subject);
    }
    int rc = accounts_channels_of(m->node->views, owner, note_channel, m);
    return rc == 0 ? fanout_start(m->node, &request.base, &events, &m->uses) : rc;
}

/* --- The channel and its disks --- */

static bool wants_node(void *data, uint32_t id)
{
    const struct storage_measurement *m = data;
    const struct front_node *front = homes_front(m->node->homes, id);
    return id == m->node->self->id ||
           (front != NULL && front->is_live && node_is_holder(m->node, m->partition, id));
}

static void on_disk(void *data, uint32_t id, int rc, const void *message)
{
    struct storage_report *r = &((struct storage_measurement *)data)->report;
    const Weir__DiskRoomReply *reply = message;
    (void)id;
    if (rc == 0 && r->n_disks < HOMES_LIST_MAX) {
        r->disks[r->n_disks++] = (struct storage_disk){
            reply->free, reply->pending, reply->own_pending, reply->headroom, reply->evictable};
    }
}

static int ask_disks(struct storage_measurement *m, const struct account_channel *channel)
{
    const struct fanout_events events = {m, wants_node, on_disk, finish_if_done};
    Weir__DiskRoomRequest request = WEIR__DISK_ROOM_REQUEST__INIT;
    request.owner = message_text(channel->owner);
    request.wanted = DISK_PER_LENGTH * m->length;
    m->partition = homes_partition(m->node->homes, channel->name);
    return fanout_start(m->node, &request.base, &events, &m->disks);
}

static int read_channel_cache(struct storage_measurement *m, const char *channel)
{
    struct storage_use ended = {0};
    const bool has_share = m->report.channel_cache_max != STORAGE_UNLIMITED;
    int rc = has_share ? storage_use_ended(m->node->views, channel, &ended) : 0;
    m->report.channel.cached = ended.cached;
    return rc;
}

static int read_channel(struct storage_measurement *m, const char *channel)
{
    const uint32_t quota_mib = site_limits(m->node).quota_mib;
    Weir__ChannelLimits limits;
    int rc = recording_limits(m->node->views, channel, &limits);
    if (rc != 0) {
        return rc;
    }
    const uint64_t limit_bytes = recording_limit_bytes(&limits, quota_mib);
    m->report.channel_max = limit_bytes != 0 ? (int64_t)limit_bytes : STORAGE_UNLIMITED;
    m->report.channel_cache_max = storage_channel_cache_max(m->node, limit_bytes);
    const bool is_for_cache = m->report.purpose == STORAGE_FOR_CACHE;
    if (is_for_cache && !m->report.counts_all) {
        return read_channel_cache(m, channel);
    }
    if (limit_bytes != 0) {
        text_copy(m->limited, sizeof(m->limited), channel);
    }
    rc = storage_use_running(m->node->views, channel, &m->report.channel);
    return rc == 0 && is_for_cache ? read_channel_cache(m, channel) : rc;
}

static int ask_about_channel(struct storage_measurement *m, const char *name)
{
    struct account_channel channel;
    int rc = accounts_channel(m->node->views, name, &channel);
    if (rc == 0 && storage_limit_applies(STORAGE_CHANNEL, m->report.purpose)) {
        rc = read_channel(m, name);
    }
    if (rc == 0) { /* a conversion needs them only for its original */
        rc = ask_disks(m, &channel);
    }
    return rc == 0 ? ask_partitions(m, channel.owner) : rc;
}

static bool has_shares(const struct views *views, const char *channel)
{
    return channel != NULL ? views_support(views, VIEW_LIFECYCLE, channel, LADDER_CACHE_RULES)
                           : views_support_all(views, VIEW_LIFECYCLE, LADDER_CACHE_RULES);
}

int storage_measure(const struct node *node, const struct storage_question *question,
                    struct storage_measurement **handle)
{
    assert(*handle == NULL && (question->channel == NULL) != (question->user == NULL));
    struct storage_measurement *m = malloc(sizeof(*m));
    if (m == NULL) {
        return WEIR_ENOMEM;
    }
    *m = (struct storage_measurement){.node = node,
                                      .cb = question->cb,
                                      .data = question->data,
                                      .handle = handle,
                                      .length = question->length};
    m->report.purpose = question->purpose;
    m->report.counts_all = !has_shares(node->views, question->channel);
    m->report.channel_left = m->report.channel_max = STORAGE_UNLIMITED;
    m->report.channel_cache_max = STORAGE_UNLIMITED;
    m->report.n_replicas = MAX(node->config->media_replicas, 1);
    *handle = m;
    int rc = question->channel != NULL ? ask_about_channel(m, question->channel)
                                       : ask_partitions(m, question->user);
    if (rc != 0) {
        storage_measure_cancel(handle);
    }
    return rc;
}
