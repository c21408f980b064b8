#include "nodes/recordings/recordings.h"

#include <stdlib.h>

#include "nodes/recordings/recordings_priv.h"
#include "proto/messages.h"
#include "store/bucket.h"

int recordings_submit(const struct recordings *r, const Weir__LifecycleRecord *record,
                      struct view_submit *submit, view_submit_cb cb)
{
    struct bytes packed;
    bytes_init(&packed, 2048);
    message_pack(&packed, &record->base);
    int rc = bytes_error(&packed);
    rc = rc == 0 ? views_submit(r->node->views, VIEW_LIFECYCLE, record->channel, packed.data,
                                packed.len, submit, cb)
                 : rc;
    bytes_close(&packed);
    return rc;
}

uint64_t recordings_rank(const struct recordings *r)
{
    return (uint64_t)(r->node->self - r->node->config->nodes);
}

static void on_event(void *data, const struct view_event *event)
{
    const struct lifecycle_outcome *o = event->outcome;
    const Weir__LifecycleRecord *record = event->record;
    if (event->verdict != VERDICT_OK || o == NULL) {
        return;
    }
    if (o->discards) {
        erase_broadcast(data, o->channel, o->broadcast);
    }
    if (o->more) {
        retention_left(data);
    }
    if (o->ended || record->body_case == WEIR__LIFECYCLE_RECORD__BODY_CHANNEL_LIMITS) {
        retention_soon(data);
    }
    if (o->removed || (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_TASK_STEP &&
                       record->task_step->step == TASK_REQUEST)) {
        tasks_wake(data);
    }
}

static void close_timers(struct recordings *r)
{
    erase_close(r);
    retention_close(r);
    space_close(r);
    tasks_close(r);
}

int recordings_start(struct node *node, struct recordings **ret_recordings, struct error *err)
{
    struct recordings *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    r->node = node;
    /* A timer that was never made may be closed. */
    int rc = erase_open(r, err);
    rc = rc == 0 ? retention_open(r, err) : rc;
    rc = rc == 0 ? space_open(r, err) : rc;
    rc = rc == 0 ? tasks_open(r, err) : rc;
    if (rc != 0) {
        close_timers(r);
        free(r);
        return rc;
    }
    r->listener = (struct view_listener){.data = r, .event = on_event};
    views_listen(node->views, VIEW_LIFECYCLE, &r->listener);
    *ret_recordings = r;
    return 0;
}

void recordings_maybe_stopped(struct recordings *r)
{
    if (r->stop_cb == NULL || r->erase.running || r->retention.submitting || tasks_busy(r)) {
        return;
    }
    void (*cb)(void *data) = r->stop_cb;
    void *data = r->stop_data;
    erase_free(r);
    free(r->retention.list);
    free(r);
    cb(data);
}

void recordings_stop(struct recordings *r, void (*cb)(void *data), void *data)
{
    r->stopping = true;
    views_unlisten(&r->listener);
    bucket_abort(r->node->bucket);
    close_timers(r);
    r->stop_cb = cb;
    r->stop_data = data;
    recordings_maybe_stopped(r);
}
