#include "base/logging.h"
#include "nodes/common/directory/priv.h"
#include "proto/lifecycle.pb-c.h"
#include "proto/messages.h"

#define SLICE_BROADCASTS 32
#define RETRY_US         5000000

/* `b` NULL, or not a past broadcast with pictures: it is gone. */
static int put(struct node_directory *d, const char *channel, uint64_t id,
               const struct lifecycle_broadcast *b)
{
    Weir__DirectoryEntry entry = WEIR__DIRECTORY_ENTRY__INIT;
    struct lifecycle_info info;
    entry.channel = message_text(channel);
    entry.broadcast = id;
    entry.is_past = true;
    if (b == NULL || b->ended_ms == 0 || b->duration_us == 0 || b->trash.offset != 0) {
        entry.is_gone = true;
        return directory_put_past(d, &entry);
    }
    int rc = lifecycle_info(d->node->views, channel, id, &info);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    entry.started_ms = b->started_ms;
    entry.duration_ms = b->duration_us / 1000;
    entry.has_thumbnail = b->thumbnail.object.size > 0;
    entry.title = info.title;
    entry.category = info.category;
    return directory_put_past(d, &entry);
}

static uint32_t view_partition_of(const struct directory_source *s)
{
    return s->partition % views_partitions(s->directory->node->views, VIEW_LIFECYCLE);
}

static int on_broadcast(void *data, const char *channel, const struct lifecycle_broadcast *b)
{
    struct directory_source *s = data;
    if (s->place.partition != view_partition_of(s)) {
        return 1;
    }
    bool is_own = homes_partition(s->directory->node->homes, channel) == s->partition;
    return is_own ? put(s->directory, channel, b->id, b) : 0;
}

static void on_slice(struct work *work)
{
    struct directory_source *s = work->data;
    int rc =
        lifecycle_listed(s->directory->node->views, &s->place, SLICE_BROADCASTS, on_broadcast, s);
    if (s->place.partition != view_partition_of(s)) {
        s->is_scanned = true;
        return;
    }
    if (rc < 0) {
        log_warn("directory_scan_failed", "partition=%u reason=\"%s\"", s->partition,
                 error_name(rc));
    }
    work_start(work, rc < 0 ? RETRY_US : 0, on_slice);
}

void directory_past_scan(struct directory_source *s)
{
    s->place = (struct lifecycle_place){.partition = view_partition_of(s)};
    work_start(&s->scan, 0, on_slice);
}

/* After a failure, the next tick reads the whole partition again. */
static void read_again(struct node_directory *d, const char *channel, uint64_t id)
{
    uint32_t partition = homes_partition(d->node->homes, channel);
    struct lifecycle_broadcast b;
    if (d->sources[partition] == NULL) {
        return;
    }
    int rc = lifecycle_broadcast(d->node->views, channel, id, &b);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = put(d, channel, id, rc == 0 ? &b : NULL);
    }
    if (rc != 0) {
        directory_source_close(d, partition);
    }
}

void directory_past_on_event(void *directory, const struct view_event *event)
{
    const Weir__LifecycleRecord *record = event->record;
    const struct lifecycle_outcome *outcome = event->outcome;
    if (event->verdict != VERDICT_OK || record == NULL || outcome == NULL) {
        return;
    }
    if (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_INFO) {
        read_again(directory, record->channel, record->broadcast_info->broadcast_id);
    } else if (outcome->ended || outcome->deleted || outcome->removed) {
        read_again(directory, record->channel, outcome->broadcast);
    }
}
