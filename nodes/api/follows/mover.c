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

struct batch {
    enum follow_side side;
    struct follow_names after; /* the last follow that was read in this partition of `accounts` */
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

static int add_follow(void *data, const struct follow_names *names, int64_t since_ms)
{
    struct batch *batch = data;
    bool is_next_owner = batch->n_follows == 0 || strcmp(names->owner, batch->after.owner) != 0;
    if (batch->n_follows == BATCH_FOLLOWS || (is_next_owner && batch->n_owners == BATCH_RECORDS)) {
        return 1;
    }
    batch->n_owners += is_next_owner;
    batch->names[batch->n_follows] = batch->after = *names;
    batch->since_ms[batch->n_follows++] = since_ms;
    return 0;
}

/* Packs the follows of one owner, from the batch's index `*at` on. */
static int pack_record(struct views *views, struct batch *batch, size_t *at)
{
    Weir__FollowsImport import = WEIR__FOLLOWS_IMPORT__INIT;
    struct account_user user = {0};
    char *others[BATCH_FOLLOWS];
    const char *owner = batch->names[*at].owner;
    int rc = batch->side == FOLLOWS_OF_USER ? accounts_user(views, owner, &user) : 0;
    if (rc != 0) {
        return rc;
    }
    import.of_channel = batch->side == FOLLOWS_OF_CHANNEL;
    import.account_ms = user.created_ms;
    import.names = others;
    import.since_ms = &batch->since_ms[*at];
    for (; *at < batch->n_follows && strcmp(batch->names[*at].owner, owner) == 0; ++*at) {
        others[import.n_names++] = batch->names[*at].other;
    }
    import.n_since_ms = import.n_names;
    struct task_record *record = &batch->records[batch->n_records++];
    bytes_init(&record->value, RECORD_BYTES_MAX);
    record_pack(VIEW_LIFECYCLE, owner, &import.base, &record->value, record->key);
    return 0;
}

static int fill_batch(struct views *views, uint32_t partition, struct batch *batch)
{
    const struct follow_names after = batch->after;
    batch->n_follows = batch->n_owners = batch->n_records = 0;
    int rc = accounts_follows_after(views, batch->side, partition, &after, add_follow, batch);
    for (size_t at = 0; rc >= 0 && at < batch->n_follows;) {
        rc = pack_record(views, batch, &at);
    }
    return rc < 0 ? rc : 0;
}

/* NOT_FOUND is about a deleted user. A partition that is still below the level gives MALFORMED. */
static int write_batch(struct task *t, struct batch *batch)
{
    const int rc = task_write_all(t, VIEW_LIFECYCLE, batch->records, batch->n_records);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < batch->n_records; i++) {
        const enum verdict verdict = batch->records[i].verdict;
        if (verdict != VERDICT_OK && verdict != VERDICT_NOT_FOUND) {
            return WEIR_EUNAVAILABLE;
        }
    }
    return 0;
}

/* A user's side refuses the import after a deletion, and then no change reaches the channels. So
 * each partition is read only after a catch-up, which removes the follows of such a user. */
static int import_partition(struct task *t, uint32_t partition, struct batch *batch,
                            uint64_t *n_follows)
{
    int rc = task_catch_up_partition(t, VIEW_ACCOUNTS, partition);
    if (rc != 0) {
        return rc;
    }
    batch->after = (struct follow_names){0};
    for (;;) {
        rc = fiber_sleep(0);
        if (rc != 0) {
            return rc;
        }
        rc = fill_batch(t->node->views, partition, batch);
        if (rc != 0 || batch->n_records == 0) {
            return rc;
        }
        rc = write_batch(t, batch);
        if (rc != 0) {
            return rc;
        }
        *n_follows += batch->n_follows;
    }
}

static int import_side(struct task *t, enum follow_side side, uint64_t *ret_n_follows)
{
    struct batch *batch = calloc(1, sizeof(*batch));
    if (batch == NULL) {
        return WEIR_ENOMEM;
    }
    batch->side = side;
    *ret_n_follows = 0;
    int rc = 0;
    for (uint32_t p = 0; rc == 0 && p < views_partitions(t->node->views, VIEW_ACCOUNTS); p++) {
        rc = import_partition(t, p, batch, ret_n_follows);
    }
    for (size_t i = 0; i < batch->n_records; i++) {
        bytes_close(&batch->records[i].value);
    }
    free(batch);
    return rc;
}

/* The pause lets every current node fold the imports before it loses the earlier follows. */
static int request_drop(struct task *t)
{
    Weir__TaskStep step = WEIR__TASK_STEP__INIT;
    step.broadcast_id = drop_id(t->node->views);
    step.kind = TASK_MOVE_FOLLOWS;
    step.step = TASK_REQUEST;
    step.wait_ms = VIEWS_BEHIND_MS;
    if (step.broadcast_id == 0) {
        return WEIR_EUNAVAILABLE;
    }
    return task_write(t, VIEW_LIFECYCLE, TASK_NAME, &step.base);
}

static int import_follows(struct task *t)
{
    uint64_t n_follows = 0;
    int rc = import_side(t, FOLLOWS_OF_USER, &n_follows);
    if (rc != 0) {
        return rc;
    }
    rc = import_side(t, FOLLOWS_OF_CHANNEL, &n_follows);
    if (rc != 0) {
        return rc;
    }
    rc = request_drop(t);
    if (rc != 0) {
        return rc;
    }
    log_info("follows_imported", "follows=%" PRIu64, n_follows);
    return 0;
}

/* --- Dropping --- */

static int drop_of_user(struct task *t, char *user)
{
    Weir__FollowsDrop drop = WEIR__FOLLOWS_DROP__INIT;
    drop.user = user;
    const int rc = task_write(t, VIEW_ACCOUNTS, user, &drop.base);
    if (rc != 0) {
        return rc;
    }
    return t->write_verdict == VERDICT_OK ? 0 : WEIR_EUNAVAILABLE;
}

static int drop_follows(struct task *t)
{
    struct follow_names place = {0};
    uint32_t partition = 0;
    for (uint64_t pause_us = 0;; pause_us = DROP_PAUSE_US) {
        int rc = fiber_sleep(pause_us);
        if (rc != 0) {
            return rc;
        }
        rc = find_follow(t->node->views, &partition, &place);
        if (rc < 0) {
            return rc;
        }
        if (rc == 0) {
            log_info("follows_moved", "from=%s", view_topic_names[VIEW_ACCOUNTS]);
            return 0;
        }
        rc = drop_of_user(t, place.owner);
        if (rc != 0) {
            return rc;
        }
    }
}

/* --- The tasks --- */

static int run(struct task *t)
{
    const uint64_t id_of_drop = drop_id(t->node->views);
    if (id_of_drop == 0) {
        return WEIR_EUNAVAILABLE;
    }
    if (t->id == IMPORT_ID) {
        return import_follows(t);
    }
    return t->id == id_of_drop ? drop_follows(t) : 0;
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

static const struct task_work move_work = {
    .kind = TASK_MOVE_FOLLOWS, .running_max = 1, .load = load, .wanted = is_wanted, .run = run};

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
