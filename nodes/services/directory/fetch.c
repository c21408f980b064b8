/* Polls a home of a partition that this node does not serve for its live channels. */
#include "base/logging.h"
#include "nodes/runtime/await.h"
#include "nodes/services/directory/priv.h"
#include "proto/calls/lists.pb-c.h"
#include "proto/checksummed.h"

#define PAUSE_US   2000000u
#define AGAIN_US   250000u /* after a failure, while this node fills its directory */
#define PAGE_US    5000u   /* between the pages of one partition */
#define STAGGER_US (PAUSE_US / CONFIG_PARTITIONS_MAX)
#define SILENT_NS  15000000000ull /* then the partition leaves the lists */

static bool is_valid(const Weir__DirectoryChanges *changes)
{
    for (size_t i = 0; i < changes->n_entries; i++) {
        if (!name_valid(changes->entries[i]->channel)) {
            return false;
        }
    }
    return changes->version == DIRECTORY_VERSION && changes->source != 0;
}

Weir__DirectoryChanges *directory_changes_unpack(const uint8_t *changes, size_t len)
{
    if (!checksummed_is_intact(changes, len)) {
        return NULL;
    }
    Weir__DirectoryChanges *unpacked =
        weir__directory_changes__unpack(NULL, len - CHECKSUMMED_HEAD, changes + CHECKSUMMED_HEAD);
    if (unpacked != NULL && !is_valid(unpacked)) {
        weir__directory_changes__free_unpacked(unpacked, NULL);
        return NULL;
    }
    return unpacked;
}

static int apply(struct directory_part *part, const Weir__DirectoryChanges *changes)
{
    if (changes->source != part->source) {
        directory_mark_stale(part);
        part->source = changes->source;
        part->position = 0;
    }
    for (size_t i = 0; i < changes->n_entries; i++) {
        int rc = directory_put(part, changes->entries[i], 0);
        if (rc != 0) {
            return rc;
        }
    }
    part->position = changes->position;
    if (changes->has_more) {
        return 1;
    }
    directory_drop_stale(part);
    part->is_filled = true;
    part->videos_tag = changes->videos_tag;
    directory_videos_check(part);
    return 0;
}

int directory_part_update(struct directory_part *part, const uint8_t *changes, size_t len)
{
    Weir__DirectoryChanges *unpacked = directory_changes_unpack(changes, len);
    if (unpacked == NULL) {
        return WEIR_EPROTO;
    }
    int rc = apply(part, unpacked);
    weir__directory_changes__free_unpacked(unpacked, NULL);
    return rc;
}

static void note_failure(struct directory_part *part, int rc)
{
    struct node_directory *d = part->directory;
    bool is_silent = env_now_ns(d->node->env) - part->answered_ns >= SILENT_NS;
    if (is_silent && (part->is_filled || part->n_items > 0)) {
        log_warn("directory_partition_missing", "partition=%u reason=\"%s\"", part->partition,
                 error_name(rc));
        directory_part_clear(part);
    }
    part->has_failed = true;
    routine_start(&part->routine, d->is_filled ? PAUSE_US : AGAIN_US);
    directory_check_filled(d, is_silent);
}

struct polled {
    struct directory_part *part;
    int rc;
};

static void take_reply(void *data, int rc, const void *message)
{
    struct polled *polled = data;
    const Weir__DirectoryReply *reply = message;
    polled->rc = rc;
    if (rc == 0) {
        polled->rc = directory_part_update(polled->part, reply->changes.data, reply->changes.len);
    }
}

/* 1: the home has more. */
static int fetch_page(struct directory_part *part)
{
    Weir__DirectoryRequest request = WEIR__DIRECTORY_REQUEST__INIT;
    struct polled polled = {.part = part};
    request.partition = part->partition;
    request.source = part->source;
    request.position = part->position;
    request.only_live = true;
    request.lagging = part->has_failed; /* a home that lags is better than none */
    const int rc = await_call(part->directory->node, NULL, &request.base, take_reply, &polled);
    return rc != 0 ? rc : polled.rc;
}

void directory_fetch_poll(void *directory_part)
{
    struct directory_part *part = directory_part;
    const int rc = fetch_page(part);
    if (fiber_is_cancelled()) {
        return;
    }
    if (rc < 0) {
        note_failure(part, rc);
        return;
    }
    part->has_failed = false;
    part->answered_ns = env_now_ns(part->directory->node->env);
    routine_start(&part->routine, rc > 0 ? PAGE_US : PAUSE_US);
    directory_check_filled(part->directory, false);
}

void directory_fetch_start(struct directory_part *part)
{
    directory_mark_stale(part);
    part->answered_ns = env_now_ns(part->directory->node->env);
    routine_start(&part->routine, (uint64_t)part->partition * STAGGER_US);
}
