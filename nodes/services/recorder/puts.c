/* Stores the entries of a lane, one segment in each put.
 *
 * Time is divided into rounds of half a segment. The segments that end in a round are stored at its
 * end, and their records are sent one tick later. So renditions and streams share their wake-ups
 * and the log's syncs, and a segment is still recorded before the next one ends. Segments that
 * come faster than that, as from an encoder that catches up, wait for no round. */
#include <string.h>
#include <sys/param.h>

#include "base/fault.h"
#include "nodes/services/recorder/priv.h"

#define RUN_BYTES_MAX (8u << 20)
#define ROUND_MAX_MS  1000
#define TRANSIT_NS    (50 * RECORDER_MS_NS) /* until the other home holds the last part */
#define PAUSED_MS     1500                  /* without a part, beyond the length of one */
#define RETRY_NS      (500 * RECORDER_MS_NS)
/* Between tries on full disks. Each may leave a useless copy on one that is not full. */
#define FULL_NS (5000 * RECORDER_MS_NS)
/* A node that holds more spreads its writes, because the log's syncs would wait behind a burst. */
#define BURST_BYTES_MAX (32u << 20)

static bool ends_object(const struct entry *e)
{
    return e->kind != ENTRY_PART || e->record->part_committed->last;
}

static bool continues(const struct run *run, const struct entry *e)
{
    return e->body != NULL && !ends_object(run->last) && run->bytes.n < STORE_PIECES_MAX &&
           run->bytes.len + e->body->len <= RUN_BYTES_MAX &&
           e->position == run->first->position + run->bytes.len &&
           strcmp(e->object, run->first->object) == 0;
}

bool lane_next_run(const struct lane *lane, struct run *ret_run)
{
    struct entry *first = entry_first(&lane->queued);
    if (first == NULL || first->body == NULL) {
        return false;
    }
    struct run *run = ret_run;
    struct list *it = &first->link;
    *run = (struct run){.first = first};
    do {
        run->last = entry_of(it);
        store_pieces_add(&run->bytes, run->last->body);
        it = it->next;
    } while (it != &lane->queued && continues(run, entry_of(it)));
    const struct recorder *r = lane->recorder;
    uint64_t silent_ms = (recorder_now_ns(r) - run->last->added_ns) / RECORDER_MS_NS;
    run->is_closed = it != &lane->queued || ends_object(run->last) ||
                     recorder_entry_is_urgent(first) ||
                     silent_ms >= PAUSED_MS + r->node->config->media_part_ms;
    return true;
}

static uint64_t arrival_tick(const struct run *run)
{
    return recorder_tick_at(run->last->added_ns + TRANSIT_NS) + 1;
}

static uint64_t round_end_tick(const struct recorder *r, const struct run *run)
{
    uint64_t round_ms = MIN(r->node->config->media_segment_ms / 2, ROUND_MAX_MS);
    uint64_t ticks = MAX(round_ms / RECORDER_TICK_MS, 1);
    return (arrival_tick(run) + ticks - 1) / ticks * ticks;
}

static bool is_due(const struct recorder *r, const struct run *run)
{
    if (!run->is_closed || recorder_entry_is_urgent(run->first)) {
        return run->is_closed;
    }
    bool spreads = run->last->lane->is_fast || store_held_bytes(r->node->store) > BURST_BYTES_MAX;
    return recorder_tick_at(recorder_now_ns(r)) >=
           (spreads ? arrival_tick(run) : round_end_tick(r, run));
}

/* --- Init segments --- */

/* New viewers need it for as long as the rendition lasts, whatever the disks do. */
static void adopt_init(struct lane *lane, struct entry *start)
{
    lane_keep(lane, lane->init.hold, lane->newest_msn);
    http_body_unref(lane->init.body);
    lane->init.body = start->body != NULL ? http_body_ref(start->body) : NULL;
    lane->init.hold = start->hold;
    lane->init.is_owed = false;
    memcpy(lane->init.object, start->object, sizeof(start->object));
    start->hold = NULL;
}

static void requeue_init(struct lane *lane)
{
    struct entry *e = recorder_entry_new(lane, ENTRY_INIT);
    if (e == NULL) {
        recorder_fail(lane->recorder, WEIR_ENOMEM, NULL);
        return;
    }
    e->number = entry_of(lane->queued.next)->number; /* it is as old as what it holds up */
    e->added_ns = entry_of(lane->queued.next)->added_ns;
    memcpy(e->object, lane->init.object, sizeof(e->object));
    recorder_entry_set_body(e, lane->init.body);
    list_push_front(&lane->queued, &e->link);
    lane->init.is_owed = false;
}

/* --- Puts --- */

struct entry *lane_dequeue(struct lane *lane)
{
    struct entry *e = entry_of(list_pop(&lane->queued));
    list_push_back(&lane->storing, &e->link);
    if (e->kind == ENTRY_START) {
        adopt_init(lane, e);
    }
    return e;
}

static void dequeue_run(struct lane *lane, const struct run *run)
{
    run->first->n_merged = run->bytes.n;
    for (unsigned i = 0; i < run->bytes.n; i++) {
        struct entry *e = lane_dequeue(lane);
        e->closed_ns = run->last->added_ns;
        e->send_tick = round_end_tick(lane->recorder, run) + 1;
        e->is_prefix = !ends_object(run->last);
    }
}

static void give_up_merged(struct entry *first, enum lifecycle_gap_reason reason)
{
    struct list *it = &first->link;
    for (unsigned i = 0; i < first->n_merged; i++, it = it->next) {
        recorder_entry_give_up(entry_of(it), reason);
    }
}

void lane_give_up_run(struct lane *lane, const struct run *run, enum lifecycle_gap_reason reason)
{
    dequeue_run(lane, run);
    give_up_merged(run->first, reason);
}

static void forget_put(struct entry *first)
{
    first->put = NULL;
    list_remove(&first->put_link);
    first->lane->n_puts--;
}

struct entry *lane_oldest_put(const struct lane *lane)
{
    return list_empty(&lane->puts) ? NULL : list_entry(lane->puts.next, struct entry, put_link);
}

void recorder_cancel_put(struct entry *first)
{
    store_replication_cancel(first->put);
    forget_put(first);
}

void recorder_give_up_put(struct entry *first, enum lifecycle_gap_reason reason)
{
    recorder_cancel_put(first);
    give_up_merged(first, reason);
}

static void mark_stored(struct entry *e, const char *const *nodes, unsigned n)
{
    /* The whole segment may be read while its rest is only in memory. */
    if (e->is_prefix && e->lane->recorder->stepless == NULL) {
        lane_keep(e->lane, e->hold, e->record->part_committed->msn);
        e->hold = NULL;
    }
    recorder_entry_set_body(e, NULL);
    recorder_entry_set_nodes(e, nodes, n);
}

static void on_stored(void *data, int status, const char *const *nodes, unsigned n)
{
    struct entry *first = data;
    struct recorder *r = first->lane->recorder;
    forget_put(first);
    r->is_stalled = false;
    r->put_took_ns = recorder_now_ns(r) - first->asked_ns;
    if (status == 0) {
        struct list *it = &first->link;
        for (unsigned i = 0; i < first->n_merged; i++, it = it->next) {
            mark_stored(entry_of(it), nodes, n);
        }
    } else if (status == WEIR_ENOSPC) {
        r->full_until_ns = recorder_now_ns(r) + FULL_NS;
        give_up_merged(first, GAP_NO_SPACE);
    } else {
        recorder_fail(r, status, NULL);
    }
    recorder_advance(r);
}

static void on_lacks_space(void *data)
{
    ((struct entry *)data)->lane->recorder->new_gap = GAP_NO_SPACE;
}

static void start_put(struct lane *lane, const struct run *run)
{
    struct recorder *r = lane->recorder;
    struct entry *first = run->first;
    struct store_put put = {.channel = r->channel,
                            .object = first->object,
                            .position = first->position,
                            .bytes = run->bytes,
                            .cb = on_stored,
                            .data = first};
    if (r->stepless != NULL) {
        put.lacks_space = on_lacks_space;
    } else {
        put.if_full = STORE_FULL_FAIL;
        put.accepts_fewer = !fault_on("put_needs_all_copies");
    }
    if (run->last->kind == ENTRY_PART) {
        put.holders = run->last->record->part_committed->nodes;
        put.n_holders = run->last->record->part_committed->n_nodes;
    }
    int rc = store_replicate_live(r->node->store_cluster, &put, &first->put, NULL);
    if (recorder_error_is_permanent(rc)) {
        recorder_fail(r, rc, NULL);
    }
    if (rc != 0) {
        lane->store_retry_ns = recorder_now_ns(r) + RETRY_NS;
        return;
    }
    first->asked_ns = recorder_now_ns(r);
    list_push_back(&lane->puts, &first->put_link);
    lane->n_puts++;
    dequeue_run(lane, run);
}

void lane_start_puts(struct lane *lane)
{
    const struct recorder *r = lane->recorder;
    while (!list_empty(&lane->queued) && r->error == 0) {
        struct run run;
        if (!lane_next_run(lane, &run)) {
            (void)lane_dequeue(lane);
            continue;
        }
        bool has_room = lane->n_puts < RECORDER_PUTS_MAX || fault_on("put_repeats");
        if (!has_room || !is_due(r, &run) || recorder_now_ns(r) < lane->store_retry_ns) {
            return;
        }
        if (recorder_now_ns(r) < r->full_until_ns && !entry_has_init(run.first)) {
            lane_give_up_run(lane, &run, GAP_NO_SPACE);
        } else if (lane->init.is_owed && run.first->kind == ENTRY_PART) {
            requeue_init(lane);
        } else {
            start_put(lane, &run);
        }
    }
}
