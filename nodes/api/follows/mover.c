#include "nodes/api/follows/mover.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/runtime/task_queue.h"
#include "views/accounts/restored.h"
#include "views/follows/follows.h"

#define TASK_NAME     "follows"
#define IMPORT_ID     1
#define BATCH_FOLLOWS FOLLOWS_RECORD_MAX
#define BATCH_RECORDS 64
#define DROP_PAUSE_US 20000 /* between records: every front node folds them */

struct follows_mover {
    struct api *api;
    struct task_queue *queue;
};

/* The state of a task. */
struct move {
    enum follow_side side;
    uint32_t partition;        /* of `accounts` */
    struct follow_names after; /* the last follow that was read there */
    uint64_t n_moved;
    /* The batch */
    size_t n_follows, n_owners, n_records;
    struct follow_names names[BATCH_FOLLOWS];
    int64_t since_ms[BATCH_FOLLOWS];
    struct task_record records[BATCH_RECORDS];
};

/* A backup may have the request to drop, but lack the last imports in other partitions. So a
 * restore changes the id, and the import runs again. 0: unknown. */
static uint64_t drop_id(struct views *views)
{
    Weir__RestoreState restore = WEIR__RESTORE_STATE__INIT;
    if (accounts_restore_state(views, &restore) != 0) {
        return 0;
    }
    return IMPORT_ID + 1 + (uint64_t)restore.restored_ms;
}

static int take_first(void *names, const struct follow_names *first, int64_t since_ms)
{
    (void)since_ms;
    *(struct follow_names *)names = *first;
    return 1;
}

/* Advances to the first follow of the place's user, or of a later one. 1: found; 0: none. */
static int find_follow(struct views *views, uint32_t *partition, struct follow_names *place)
{
    for (; *partition < views_partitions(views, VIEW_ACCOUNTS); ++*partition) {
        struct follow_names from = *place;
        from.other[0] = '\0';
        int rc =
            accounts_follows_after(views, FOLLOWS_OF_USER, *partition, &from, take_first, place);
        if (rc != 0) {
            return rc;
        }
        *place = (struct follow_names){0};
    }
    return 0;
}

/* --- Importing --- */

static void import_batch(struct task *t);

static void continue_import(struct task *t)
{
    task_slice_start(t, 0, import_batch);
}

static void end_import(struct task *t)
{
    const struct move *m = t->state;
    log_info("follows_imported", "follows=%" PRIu64, m->n_moved);
    task_end(t, 0);
}

/* The pause lets every current node fold the imports before it loses the earlier follows. */
static void request_drop(struct task *t)
{
    Weir__TaskStep step = WEIR__TASK_STEP__INIT;
    step.broadcast_id = drop_id(t->node->views);
    step.kind = TASK_MOVE_FOLLOWS;
    step.step = TASK_REQUEST;
    step.wait_ms = VIEWS_BEHIND_MS;
    if (step.broadcast_id == 0) {
        task_end(t, WEIR_EUNAVAILABLE);
    } else {
        task_write(t, VIEW_LIFECYCLE, TASK_NAME, &step.base, end_import);
    }
}

/* A user's side refuses the import after a deletion, and then no change reaches the channels. So
 * each partition is read only after a catch-up, which removes the follows of such a user. */
static void begin_partition(struct task *t)
{
    struct move *m = t->state;
    if (m->partition == views_partitions(t->node->views, VIEW_ACCOUNTS)) {
        if (m->side == FOLLOWS_OF_CHANNEL) {
            request_drop(t);
            return;
        }
        m->side = FOLLOWS_OF_CHANNEL;
        m->partition = 0;
    }
    m->after = (struct follow_names){0};
    task_catch_up_partition(t, VIEW_ACCOUNTS, m->partition, continue_import);
}

static int add_follow(void *data, const struct follow_names *names, int64_t since_ms)
{
    struct move *m = data;
    bool is_next_owner = m->n_follows == 0 || strcmp(names->owner, m->after.owner) != 0;
    if (m->n_follows == BATCH_FOLLOWS || (is_next_owner && m->n_owners == BATCH_RECORDS)) {
        return 1;
    }
    m->n_owners += is_next_owner;
    m->names[m->n_follows] = m->after = *names;
    m->since_ms[m->n_follows++] = since_ms;
    return 0;
}

/* Packs the follows of one owner, from the batch's index `*at` on. */
static int pack_record(struct task *t, size_t *at)
{
    struct move *m = t->state;
    Weir__FollowsImport import = WEIR__FOLLOWS_IMPORT__INIT;
    struct account_user user = {0};
    char *others[BATCH_FOLLOWS];
    const char *owner = m->names[*at].owner;
    int rc = m->side == FOLLOWS_OF_USER ? accounts_user(t->node->views, owner, &user) : 0;
    if (rc != 0) {
        return rc;
    }
    import.of_channel = m->side == FOLLOWS_OF_CHANNEL;
    import.account_ms = user.created_ms;
    import.names = others;
    import.since_ms = &m->since_ms[*at];
    for (; *at < m->n_follows && strcmp(m->names[*at].owner, owner) == 0; ++*at) {
        others[import.n_names++] = m->names[*at].other;
    }
    import.n_since_ms = import.n_names;
    struct task_record *record = &m->records[m->n_records++];
    bytes_init(&record->value, RECORD_BYTES_MAX);
    record_pack(VIEW_LIFECYCLE, owner, &import.base, &record->value, record->key);
    return 0;
}

/* NOT_FOUND is about a deleted user. A partition that is still below the level gives MALFORMED. */
static void on_imported(struct task *t)
{
    struct move *m = t->state;
    for (size_t i = 0; i < m->n_records; i++) {
        if (m->records[i].verdict != VERDICT_OK && m->records[i].verdict != VERDICT_NOT_FOUND) {
            task_end(t, WEIR_EUNAVAILABLE);
            return;
        }
    }
    m->n_moved += m->side == FOLLOWS_OF_CHANNEL ? m->n_follows : 0;
    continue_import(t);
}

static void import_batch(struct task *t)
{
    struct move *m = t->state;
    const struct follow_names after = m->after;
    m->n_follows = m->n_owners = m->n_records = 0;
    int rc = accounts_follows_after(t->node->views, m->side, m->partition, &after, add_follow, m);
    for (size_t at = 0; rc >= 0 && at < m->n_follows;) {
        rc = pack_record(t, &at);
    }
    if (rc < 0) {
        task_end(t, rc);
    } else if (m->n_records > 0) {
        task_write_all(t, VIEW_LIFECYCLE, m->records, m->n_records, on_imported);
    } else {
        m->partition++;
        begin_partition(t);
    }
}

/* --- Dropping --- */

static void drop_next(struct task *t);

static void on_dropped(struct task *t)
{
    if (t->write_verdict == VERDICT_OK) {
        task_slice_start(t, DROP_PAUSE_US, drop_next);
    } else {
        task_end(t, WEIR_EUNAVAILABLE);
    }
}

static void drop_next(struct task *t)
{
    struct move *m = t->state;
    Weir__FollowsDrop drop = WEIR__FOLLOWS_DROP__INIT;
    int rc = find_follow(t->node->views, &m->partition, &m->after);
    if (rc > 0) {
        drop.user = m->after.owner;
        task_write(t, VIEW_ACCOUNTS, drop.user, &drop.base, on_dropped);
        return;
    }
    if (rc == 0) {
        log_info("follows_moved", "from=%s", view_topic_names[VIEW_ACCOUNTS]);
    }
    task_end(t, rc);
}

/* --- The tasks --- */

static void start(struct task *t)
{
    uint64_t id_of_drop = drop_id(t->node->views);
    if (id_of_drop == 0) {
        task_end(t, WEIR_EUNAVAILABLE);
    } else if (t->id == IMPORT_ID) {
        begin_partition(t);
    } else if (t->id == id_of_drop) {
        task_slice_start(t, 0, drop_next);
    } else {
        task_end(t, 0);
    }
}

static void cleanup(struct task *t)
{
    struct move *m = t->state;
    for (size_t i = 0; i < m->n_records; i++) {
        bytes_close(&m->records[i].value);
    }
}

static int ignore_task(void *data, const Weir__Task *task)
{
    (void)data;
    (void)task;
    return 0;
}

/* After an error of the view, the task runs, fails and is repeated. */
static bool is_wanted(const struct task *t)
{
    struct views *views = t->node->views;
    struct follow_names first = {0};
    uint32_t partition = 0;
    if (t->stored.exists || t->id != IMPORT_ID) {
        return t->stored.exists;
    }
    return task_find(views, TASK_MOVE_FOLLOWS, TASK_NAME, drop_id(views), ignore_task, NULL) != 0 &&
           find_follow(views, &partition, &first) != 0;
}

/* The queue repeats this until it succeeds. */
static int load(void *owner)
{
    const struct follows_mover *mover = owner;
    struct views *views = mover->api->node->views;
    if (!views_support_all(views, VIEW_ACCOUNTS, FOLLOWS_RULES) ||
        !views_support_all(views, VIEW_LIFECYCLE, FOLLOWS_RULES) ||
        !accounts_followers_indexed(views)) {
        return WEIR_EUNAVAILABLE;
    }
    return task_offer(mover->queue, TASK_NAME, IMPORT_ID);
}

static const struct task_work move_work = {.kind = TASK_MOVE_FOLLOWS,
                                           .running_max = 1,
                                           .state_size = sizeof(struct move),
                                           .load = load,
                                           .wanted = is_wanted,
                                           .start = start,
                                           .cleanup = cleanup};

int follows_mover_new(struct api *api, struct follows_mover **ret_mover, struct error *err)
{
    struct follows_mover *mover = calloc(1, sizeof(*mover));
    if (mover == NULL) {
        return error_set(err, WEIR_ENOMEM, "follows: out of memory");
    }
    mover->api = api;
    *ret_mover = mover;
    return task_queue_new(api->node, &move_work, mover, &mover->queue, err);
}

void follows_mover_stop(struct follows_mover *mover)
{
    if (mover != NULL) {
        api_stop_queue(mover->api, mover->queue);
    }
}
