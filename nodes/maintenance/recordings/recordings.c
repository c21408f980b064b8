#include "nodes/maintenance/recordings/recordings.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/logging.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "store/bucket.h"

void recordings_log_task(const struct task *t, const char *event, int status)
{
    if (status != WEIR_ECLOSED) {
        log_event(status == 0 ? LOG_INFO : LOG_WARN, event,
                  "channel=%s broadcast=%016" PRIx64 " error=\"%s\"", t->channel, t->id,
                  status == 0 ? "" : error_name(status));
    }
}

/* The fold of a removal or of a new rendition has requested tasks, or changed them. */
static void offer_tasks(struct recordings *r, const char *channel, uint64_t broadcast)
{
    (void)task_offer(r->exports, channel, broadcast);
    (void)task_offer(r->moves, channel, broadcast);
    (void)task_offer(r->erasures, channel, broadcast);
}

static void on_event(void *data, const struct view_event *event)
{
    struct recordings *r = data;
    const struct lifecycle_outcome *o = event->outcome;
    const Weir__LifecycleRecord *record = event->record;
    if (event->verdict == VERDICT_ORDER &&
        record->body_case ==
            WEIR__LIFECYCLE_RECORD__BODY_UPLOAD_PIECE) { /* another one was first */
        erase_broadcast(r, record->channel, record->upload_piece->id);
    }
    if (event->verdict != VERDICT_OK || o == NULL) {
        return;
    }
    if (o->discards) {
        erase_broadcast(r, o->channel, o->divided != 0 ? o->divided : o->broadcast);
    }
    retention_event(r, event);
    running_event(r, event);
    if (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_UPLOAD_CREATE) {
        space_note_upload(r);
    }
    if (o->removed || record->body_case == WEIR__LIFECYCLE_RECORD__BODY_LADDER_END ||
        record->body_case == WEIR__LIFECYCLE_RECORD__BODY_LADDER_EVICT) {
        offer_tasks(r, o->channel, o->broadcast);
    }
    for (const struct lifecycle_copy *c = o->copies; c != NULL; c = c->next) {
        erase_broadcast(r, o->channel, c->broadcast);
        offer_tasks(r, o->channel, c->broadcast);
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    (void)topic;
    (void)partition;
    erase_reload(data);
}

static void on_new_file(void *data, const char *object)
{
    erase_note_file(data, object);
    packer_note_file(data, object);
}

int recordings_start(struct node *node, void **ret_state, struct error *err)
{
    struct recordings *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    r->node = node;
    r->listener = (struct view_listener){.data = r, .event = on_event, .skipped = on_skipped};
    views_listen(node->views, VIEW_LIFECYCLE, &r->listener);
    int rc = erase_open(r, err);
    rc = rc == 0 ? retention_open(r, err) : rc;
    rc = rc == 0 ? packer_open(r, err) : rc;
    rc = rc == 0 ? use_calls_open(r, err) : rc;
    rc = rc == 0 ? space_open(r, err) : rc;
    rc = rc == 0 ? task_queue_new(node, &export_work, r, &r->exports, err) : rc;
    rc = rc == 0 ? task_queue_new(node, &move_work, r, &r->moves, err) : rc;
    rc = rc == 0 ? task_queue_new(node, &bucket_erase_work, r, &r->erasures, err) : rc;
    if (rc != 0) {
        recordings_stop(r, NULL, NULL);
        return rc;
    }
    store_watch(node->store, on_new_file, r);
    *ret_state = r;
    return 0;
}

static void on_part_closed(void *data)
{
    struct recordings *r = data;
    void (*cb)(void *data) = r->stop_cb;
    void *stop_data = r->stop_data;
    if (--r->n_closing > 0) {
        return;
    }
    erase_free(r);
    free(r);
    if (cb != NULL) {
        cb(stop_data);
    }
}

void recordings_stop(void *state, void (*cb)(void *data), void *data)
{
    struct recordings *r = state;
    struct task_queue *const queues[] = {r->exports, r->moves, r->erasures, r->retention.queue};
    const unsigned n = sizeof(queues) / sizeof(queues[0]);
    r->n_closing = n + 2; /* with the routines */
    r->stop_cb = cb;
    r->stop_data = data;
    views_unlisten(&r->listener);
    store_watch(r->node->store, NULL, NULL);
    bucket_abort(r->node->bucket);
    routine_close(&r->erase.routine, on_part_closed, r);
    routine_close(&r->packer.routine, on_part_closed, r);
    packer_close(r);
    retention_close(r);
    running_close(r);
    use_calls_close(r);
    space_close(r);
    for (unsigned i = 0; i < n; i++) {
        task_queue_free(queues[i], on_part_closed, r);
    }
}
