/* Lets the records of a recorder overtake the disks. Their bytes move to a second recorder, its
 * backlog, and the log gets the parts as pending (views/lifecycle/pending.h). */
#include <string.h>

#include "base/fault.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "nodes/services/recorder/priv.h"

METRIC_STATIC(counter, pending_parts, "weir_recorder_pending_parts_total",
              "Parts that the log got before a disk had them, at an end, a takeover or a split.");

/* Disks that have been fast get this time, which saves a second record for each part. */
#define PATIENCE_NS (1000 * RECORDER_MS_NS)

static bool has_bytes(const struct lane *lane)
{
    const struct list *lists[] = {&lane->storing, &lane->queued};
    for (unsigned i = 0; i < 2; i++) {
        for (struct list *it = lists[i]->next; it != lists[i]; it = it->next) {
            if (entry_of(it)->body != NULL) {
                return true;
            }
        }
    }
    return false;
}

static void cancel_puts(struct lane *lane)
{
    for (struct entry *e = lane_oldest_put(lane); e != NULL; e = lane_oldest_put(lane)) {
        recorder_cancel_put(e);
    }
}

/* The backlog decides which parts are useless without an earlier one. */
static void pass_state(struct lane *from, struct lane *to)
{
    to->gap = from->gap;
    to->init_gap = from->init_gap;
    to->n_keyless = from->n_keyless;
    to->newest_msn = from->newest_msn;
    if (from->init.is_owed) {
        to->init.body = http_body_ref(from->init.body);
        to->init.is_owed = true;
        memcpy(to->init.object, from->init.object, sizeof(to->init.object));
    }
}

static int pass_entry(const struct entry *e, struct lane *to)
{
    struct entry *copy = recorder_entry_clone(e, to);
    if (copy == NULL) {
        return WEIR_ENOMEM;
    }
    list_push_back(&to->queued, &copy->link);
    return 0;
}

/* A stored part behind an unstored init segment is pending too, so all of them are. */
static void make_pending(struct entry *e)
{
    struct lane *lane = e->lane;
    if (entry_has_init(e) && e->body != NULL) {
        lane->init.is_owed = lane->init.body != NULL;
    }
    if (e->kind == ENTRY_INIT) {
        recorder_entry_free(e);
        return;
    }
    if (e->gap != GAP_NONE) {
        return;
    }
    if (e->kind == ENTRY_START) {
        e->record->rendition_start->is_unstored = e->body != NULL;
    } else {
        e->record->part_committed->is_pending = true;
        metric_add(pending_parts, 1);
    }
    e->is_final = true;
    recorder_entry_set_body(e, NULL);
}

static int pass_lane(struct lane *from, struct lane *to)
{
    cancel_puts(from);
    pass_state(from, to);
    LIST_FOREACH(it, &from->storing)
    {
        int rc = entry_of(it)->is_final ? 0 : pass_entry(entry_of(it), to);
        if (rc != 0) {
            return rc;
        }
    }
    while (!list_empty(&from->queued)) {
        int rc = pass_entry(entry_first(&from->queued), to);
        if (rc != 0) {
            return rc;
        }
        (void)lane_dequeue(from);
    }
    LIST_FOREACH_SAFE(it, next, &from->storing)
    {
        if (!entry_of(it)->is_final) {
            make_pending(entry_of(it));
        }
    }
    return 0;
}

/* Its record could reach the log after a division, in a broadcast with another audience. */
static void drop_thumbnails(struct lane *lane)
{
    cancel_puts(lane);
    recorder_drop(&lane->queued);
    recorder_drop(&lane->storing);
}

void recorder_pass_backlog(struct recorder *r)
{
    if (r->bytes == 0 || fault_on("close_waits_for_disks")) {
        r->hurried_ns = 0;
    }
    if (r->hurried_ns == 0 ||
        (recorder_is_prompt(r) && recorder_now_ns(r) - r->hurried_ns < PATIENCE_NS)) {
        return;
    }
    struct recorder *backlog = r->events.open_backlog(r->events.data);
    if (backlog == NULL) {
        return;
    }
    log_info("recording_pending", "channel=%s bytes=%zu", r->channel, r->bytes);
    drop_thumbnails(&r->lanes[LANE_THUMBNAILS]);
    for (unsigned i = LANE_SOURCE; r->error == 0 && i < r->n_lanes; i++) {
        int rc = has_bytes(&r->lanes[i]) ? pass_lane(&r->lanes[i], &backlog->lanes[i]) : 0;
        if (rc != 0) {
            recorder_fail(r, rc, NULL);
        }
    }
    r->hurried_ns = 0;
    r->has_progress = true;
    backlog->n_lanes = r->n_lanes;
    recorder_start(backlog);
    recorder_flush(backlog);
}
