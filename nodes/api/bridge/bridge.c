/* The bridge copies events of other partitions into chat rooms (source.h). Loop thread.
 *
 * Every node walks the events of each partition in order, and looks for one that the chat view
 * lacks. That partition is then a task, which copies its events until none is missing. The chat
 * fold counts each event once. The events of an outbox are written in batches.
 *
 * A walk takes a few local reads for each event, in slices. It continues at its stored position.
 *
 * A node copies only into the rooms that it serves: it has a lane for each source and each of its
 * partitions of the homes. Their sources are all here, except raids (raids.h). A second lane of the
 * ledger fills the index of subscriptions in `accounts`. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/grow.h"
#include "base/logging.h"
#include "base/scheduler.h"
#include "nodes/api/bridge/position.h"
#include "nodes/api/bridge/raids.h"
#include "nodes/api/bridge/screening.h"
#include "nodes/api/bridge/source.h"
#include "nodes/api/homes.h"
#include "nodes/api/subject.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/serving.h"
#include "nodes/runtime/task_queue.h"
#include "views/text.h"

#define TOPICS       VIEW_PRIVATE /* all before it */
#define AT_ONCE      64
#define POLL_US      250000
#define SLICE_EVENTS 32
#define BATCH_EVENTS 64
#define BATCH_WALK   256      /* events that are read for one batch, also those of other rooms */
#define SCREENING_NS 50000000 /* after this time, a batch waits for no further shared bans */
#define UNCLAIMED_MS 250
#define INDEX_LANE   (1U << 31) /* in the id of a task */

/* One partition. */
struct lane {
    uint64_t id; /* of its task: the number of the source + 1, and above it `home` + 1 */
    enum view_topic topic;
    uint32_t partition;
    uint32_t home;          /* the partition of the homes that has its rooms */
    int64_t next;           /* events below are bridged */
    enum view_topic target; /* VIEW_CHAT, or VIEW_ACCOUNTS for the index */
    enum { LANE_UNCHECKED, LANE_IDLE, LANE_OFFERED } state;
    struct bridge_position position;
};

struct bridge {
    struct api *api;
    struct views *views;
    struct task_queue *queue;
    struct work work;
    struct view_listener listeners[TOPICS];
    uint32_t first_source[TOPICS]; /* the sources are the partitions of all topics */
    uint32_t n_sources;            /* 0 until the lanes are complete */
    size_t first_lane[TOPICS * CONFIG_PARTITIONS_MAX + 1]; /* of each, and behind the last one */
    struct lane *lanes;
    size_t n_lanes, lanes_cap;
    bool has_index; /* `accounts` has the level for it */
    struct raids *raids;
};

enum finding { FOUND_NOTHING, FOUND_MISSING, FOUND_NOT_YET };

/* Advances to the first missing event, and gives its record. Or an error, which is reported
 * elsewhere. */
static int find_missing(const struct bridge *b, struct lane *lane, struct bridge_event *event)
{
    const struct node *node = b->api->node;
    *event = (struct bridge_event){.home = lane->home};
    bytes_init(&event->record, RECORD_BYTES_MAX);
    for (unsigned i = 0; i < SLICE_EVENTS; i++) {
        event->number = lane->next;
        int rc = lane->target == VIEW_CHAT
                     ? bridge_source_next(node, lane->topic, lane->partition, event)
                     : bridge_source_next_for_index(node, lane->partition, event);
        if (rc != 0) {
            return rc == WEIR_ENOTFOUND ? FOUND_NOTHING : rc;
        }
        if (event->record.len > 0) {
            lane->next = MAX(lane->next, event->number);
            return FOUND_MISSING;
        }
        lane->next = event->number + 1;
    }
    return FOUND_NOT_YET;
}

/* --- Watching --- */

static void watch(struct work *work);

static void check_lane(struct bridge *b, struct lane *lane)
{
    struct bridge_event event;
    int found = find_missing(b, lane, &event);
    bytes_close(&event.record);
    if (found == FOUND_NOTHING) {
        lane->state = LANE_IDLE;
    } else if (found == FOUND_MISSING) {
        lane->state = LANE_OFFERED;
    } else {
        lane->state = LANE_UNCHECKED;
        work_start(&b->work, found < 0 ? POLL_US : 0, watch);
    }
    if (bridge_position_is_due(&lane->position, lane->next)) {
        work_start(&b->work, 0, watch);
    }
}

static void store_position(struct bridge *b, struct lane *lane)
{
    int64_t next = bridge_position_store(&lane->position, b->views, lane->next);
    if (next != lane->next && lane->state == LANE_IDLE) {
        lane->state = LANE_UNCHECKED;
    }
    lane->next = next;
}

static void watch(struct work *work)
{
    struct bridge *b = work->data;
    for (size_t i = 0; i < b->n_lanes; i++) {
        struct lane *lane = &b->lanes[i];
        if (bridge_position_is_due(&lane->position, lane->next)) {
            store_position(b, lane);
        }
        if (lane->state != LANE_UNCHECKED) {
            continue;
        }
        check_lane(b, lane);
        if (lane->state == LANE_OFFERED) {
            char name[NAME_LEN_MAX + 1];
            home_name_in(b->api->node, "bridge", lane->home, name);
            (void)task_offer(b->queue, name, lane->id);
        }
        if (!work_has_time(work)) {
            work_start(work, 0, watch);
            return;
        }
    }
}

static void check_soon(void *data, enum view_topic topic, uint32_t partition)
{
    struct bridge *b = data;
    if (b->n_sources == 0) {
        return;
    }
    if (topic == VIEW_CHAT) {
        raids_check(b->raids, partition);
    }
    uint32_t source = b->first_source[topic] + partition;
    for (size_t i = b->first_lane[source]; i < b->first_lane[source + 1]; i++) {
        struct lane *lane = &b->lanes[i];
        if (lane->state == LANE_IDLE) {
            lane->state = LANE_UNCHECKED;
            work_start(&b->work, 0, watch);
        }
    }
}

static void on_record(void *data, const struct view_event *event)
{
    struct bridge *b = data;
    if (b->n_sources > 0 && !b->has_index &&
        views_support_all(b->views, VIEW_ACCOUNTS, VIEW_RULES_9)) {
        b->has_index = true;
        task_queue_reload(b->queue);
    }
    if (bridge_source_changed(event)) {
        check_soon(b, event->topic, event->partition);
    }
}

/* A lane has other rooms when the homes get more partitions. */
static void load_position(const struct bridge *b, struct lane *lane)
{
    (void)snprintf(lane->position.name, sizeof(lane->position.name), "bridge %s/%u %s %u/%u",
                   view_topic_names[lane->topic], lane->partition, view_topic_names[lane->target],
                   lane->home, homes_partitions(b->api->node->homes));
    lane->next = bridge_position_load(&lane->position, b->views);
}

static int add_lanes(struct bridge *b, enum view_topic topic, uint32_t partition,
                     enum view_topic target)
{
    const struct homes *homes = b->api->node->homes;
    uint32_t n = views_partitions(b->views, topic);
    uint64_t id = b->first_source[topic] + partition + 1 + (target == VIEW_CHAT ? 0 : INDEX_LANE);
    for (uint32_t home = 0; home < homes_partitions(homes); home++) {
        bool has_rooms = topic == VIEW_ACCOUNTS || homes_covers(homes, home, n, partition);
        if (!has_rooms || !homes_serves(homes, home)) {
            continue;
        }
        struct lane *lanes = grow(b->lanes, b->n_lanes, &b->lanes_cap, sizeof(*lanes));
        if (lanes == NULL) {
            return WEIR_ENOMEM;
        }
        b->lanes = lanes;
        lanes[b->n_lanes++] = (struct lane){.id = ((uint64_t)home + 1) << 32 | id,
                                            .topic = topic,
                                            .partition = partition,
                                            .home = home,
                                            .target = target};
        load_position(b, &lanes[b->n_lanes - 1]);
    }
    return 0;
}

static int add_source(struct bridge *b, enum view_topic topic, uint32_t partition)
{
    if (!node_serves(b->api->node, topic, partition)) {
        return 0;
    }
    if (topic == VIEW_CHAT) {
        raids_check(b->raids, partition);
        return 0;
    }
    int rc = add_lanes(b, topic, partition, VIEW_CHAT);
    if (rc != 0 || topic != VIEW_LEDGER || !b->has_index) {
        return rc;
    }
    return add_lanes(b, topic, partition, VIEW_ACCOUNTS);
}

/* The views are ready: before that, an event may only seem to be missing. */
static int load(void *owner)
{
    struct bridge *b = owner;
    uint32_t source = 0;
    b->n_sources = 0;
    b->n_lanes = 0;
    b->has_index = views_support_all(b->views, VIEW_ACCOUNTS, VIEW_RULES_9);
    for (enum view_topic topic = 0; topic < TOPICS; topic++) {
        b->first_source[topic] = source;
        for (uint32_t i = 0; i < views_partitions(b->views, topic); i++) {
            int rc = add_source(b, topic, i);
            if (rc != 0) {
                return rc;
            }
            b->first_lane[++source] = b->n_lanes;
        }
    }
    b->n_sources = source;
    work_start(&b->work, 0, watch);
    return 0;
}

/* --- The task of a partition --- */

/* NULL: the task is that of an older node, or this node no longer serves its rooms. */
static struct lane *lane_of(const struct task *t)
{
    const struct bridge *b = t->owner;
    uint32_t source = ((uint32_t)t->id & ~INDEX_LANE) - 1;
    if (source >= b->n_sources) {
        return NULL;
    }
    for (size_t i = b->first_lane[source]; i < b->first_lane[source + 1]; i++) {
        if (b->lanes[i].id == t->id) {
            return &b->lanes[i];
        }
    }
    return NULL;
}

static bool is_wanted(const struct task *t)
{
    struct lane *lane = lane_of(t);
    if (lane != NULL && !t->stored.exists) {
        check_lane(t->owner, lane);
    }
    return t->stored.exists || (lane != NULL && lane->state == LANE_OFFERED);
}

struct batch {
    struct lane ahead; /* the lane, once the batch is written */
    struct bridge_event event;
    int found; /* by the last find_missing */
    size_t n;
    int64_t numbers[BATCH_EVENTS];
    struct task_record records[BATCH_EVENTS];
};

/* If a view was replaced meanwhile, the lane has gone back, and the batch's position is void. */
static void advance_lane(struct lane *lane, const struct batch *batch)
{
    if (lane->position.resets == batch->ahead.position.resets) {
        lane->next = batch->ahead.next;
    }
}

/* Such an event stays rejected: an entry stays booked, without a notice. */
static void log_rejected(const struct lane *lane, const struct batch *batch)
{
    for (size_t i = 0; i < batch->n; i++) {
        enum verdict verdict = batch->records[i].verdict;
        if (verdict != VERDICT_OK && verdict != VERDICT_DUPLICATE) {
            log_warn("bridge_rejected", "topic=%s partition=%u number=%lld verdict=%s",
                     view_topic_names[lane->topic], lane->partition, (long long)batch->numbers[i],
                     verdict_name(verdict));
        }
    }
}

static void add_to_batch(struct batch *batch)
{
    struct task_record *record = &batch->records[batch->n];
    text_copy(record->key, sizeof(record->key), batch->event.room);
    record->value = batch->event.record;
    bytes_init(&batch->event.record, RECORD_BYTES_MAX);
    batch->numbers[batch->n++] = batch->event.number;
    batch->ahead.next = batch->event.number + 1;
}

/* What the ledger's next entry needs can depend on the records of those before it. */
static bool is_batch_full(const struct batch *batch)
{
    return batch->n > 0 && (batch->ahead.topic == VIEW_LEDGER || batch->n == BATCH_EVENTS ||
                            batch->ahead.next - batch->numbers[0] >= BATCH_WALK);
}

/* It has not waited if the batch stays empty. */
static int fill_batch(const struct bridge *b, struct batch *batch)
{
    const struct node *node = b->api->node;
    const uint64_t began_ns = env_now_ns(node->env);
    while (!is_batch_full(batch)) {
        bytes_close(&batch->event.record);
        batch->found = find_missing(b, &batch->ahead, &batch->event);
        if (batch->found != FOUND_MISSING) {
            return 0;
        }
        const bool is_screened = screening_is_needed(node, &batch->event);
        const int rc = is_screened ? screening_hide_if_banned(b->api, &batch->event) : 0;
        if (rc != 0) {
            return rc;
        }
        add_to_batch(batch);
        if (is_screened && env_now_ns(node->env) - began_ns >= SCREENING_NS) {
            return 0;
        }
    }
    return 0;
}

/* If another holder has copied many events, the task ends, and this node's walk continues in
 * slices. The lanes may be replaced at each wait. */
static int copy_batches(struct task *t, struct batch *batch)
{
    struct lane *lane = lane_of(t);
    while (lane != NULL) {
        batch->ahead = *lane;
        batch->n = 0;
        int rc = fill_batch(t->owner, batch);
        if (rc != 0) {
            return rc;
        }
        if (batch->n == 0) {
            advance_lane(lane, batch);
            return MIN(batch->found, 0);
        }
        rc = task_write_all(t, batch->ahead.target, batch->records, batch->n);
        if (rc != 0) {
            return rc;
        }
        lane = lane_of(t);
        if (lane != NULL) {
            log_rejected(lane, batch);
            advance_lane(lane, batch);
        }
    }
    return 0;
}

static int copy_events(struct task *t)
{
    struct batch *batch = calloc(1, sizeof(*batch));
    if (batch == NULL) {
        return WEIR_ENOMEM;
    }
    const int rc = copy_batches(t, batch);
    bytes_close(&batch->event.record);
    for (size_t i = 0; i < batch->n; i++) {
        bytes_close(&batch->records[i].value);
    }
    free(batch);
    return rc;
}

static const struct task_work copy_work = {.kind = TASK_BRIDGE,
                                           .running_max = AT_ONCE,
                                           .unclaimed_ms = UNCLAIMED_MS,
                                           .load = load,
                                           .wanted = is_wanted,
                                           .run = copy_events};

static int bridge_start(struct api *api, struct error *err)
{
    struct bridge *b = calloc(1, sizeof(*b));
    struct raids *raids = raids_new(api);
    if (b == NULL || raids == NULL || work_init(api->node->env, &b->work) != 0) {
        raids_free(raids);
        free(b);
        return error_set(err, WEIR_ENOMEM, "bridge: out of memory");
    }
    b->api = api;
    b->raids = raids;
    b->views = api->node->views;
    b->work.data = b;
    for (enum view_topic t = 0; t < TOPICS; t++) {
        b->listeners[t] =
            (struct view_listener){.data = b, .event = on_record, .skipped = check_soon};
        views_listen(b->views, t, &b->listeners[t]);
    }
    api->bridge = b;
    return task_queue_new(api->node, &copy_work, b, &b->queue, err);
}

static void on_queue_freed(void *data)
{
    struct bridge *b = data;
    api_release(b->api);
    free(b->lanes);
    free(b);
}

static void bridge_stop(struct api *api)
{
    struct bridge *b = api->bridge;
    if (b == NULL) {
        return;
    }
    for (unsigned t = 0; t < TOPICS; t++) {
        views_unlisten(&b->listeners[t]);
    }
    work_close(&b->work);
    raids_free(b->raids);
    api_hold(b->api);
    task_queue_free(b->queue, on_queue_freed, b);
}

const struct api_subject api_subject_bridge = {
    .home_steps = API_HOME_STEPS(&home_copy_event),
    .start = bridge_start,
    .stop = bridge_stop,
};
