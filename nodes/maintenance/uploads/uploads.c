#include "nodes/maintenance/uploads/uploads.h"

#include <stdlib.h>

#include "nodes/maintenance/uploads/conversion.h"
#include "views/accounts/audience.h"

/* Two queues share the kind of task, so that no expiry waits for a conversion. */
struct uploads {
    struct task_queue *conversions, *expiries;
    struct view_listener listener;
    void (*stopped)(void *data);
    void *stopped_data;
};

static bool can_expire(const struct task *t)
{
    return t->stored.exists && !upload_conversion_work.wanted(t);
}

static int expire(struct task *t)
{
    struct upload u = {0};
    if (t->stored.erases) { /* it has ended without a recording */
        const Weir__AudienceSet m = audience_of_draft(t->channel, t->id, DRAFT_DROPPED);
        return task_write(t, VIEW_ACCOUNTS, t->channel, &m.base);
    }
    if (upload_get(t->node->views, t->channel, t->id, &u) == WEIR_ENOTFOUND || u.keeps_original) {
        return 0; /* a late claim has created the task again */
    }
    return upload_task_end(t, UPLOAD_EXPIRED, "", "");
}

static const struct task_work expiry_work = {
    .kind = TASK_UPLOAD, .running_max = 4, .wanted = can_expire, .run = expire};

/* The fold of these records changes the task. */
static void on_event(void *data, const struct view_event *event)
{
    const struct uploads *u = data;
    const Weir__LifecycleRecord *r = event->record;
    const struct lifecycle_outcome *o = event->outcome;
    if (event->verdict == VERDICT_OK &&
        (r->body_case == WEIR__LIFECYCLE_RECORD__BODY_UPLOAD_CREATE ||
         r->body_case == WEIR__LIFECYCLE_RECORD__BODY_UPLOAD_PIECE ||
         r->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_CUT ||
         r->body_case == WEIR__LIFECYCLE_RECORD__BODY_UPLOAD_END)) {
        (void)task_offer(u->conversions, o->channel, o->broadcast);
        (void)task_offer(u->expiries, o->channel, o->broadcast);
    }
}

int uploads_start(struct node *node, void **ret_state, struct error *err)
{
    struct uploads *u = calloc(1, sizeof(*u));
    if (u == NULL) {
        return error_set(err, WEIR_ENOMEM, "uploads: out of memory");
    }
    u->listener = (struct view_listener){.data = u, .event = on_event};
    views_listen(node->views, VIEW_LIFECYCLE, &u->listener);
    int rc = task_queue_new(node, &upload_conversion_work, u, &u->conversions, err);
    if (rc == 0) {
        rc = task_queue_new(node, &expiry_work, u, &u->expiries, err);
    }
    if (rc != 0) {
        uploads_stop(u, NULL, NULL);
        return rc;
    }
    *ret_state = u;
    return 0;
}

static void on_expiries_freed(void *data)
{
    const struct uploads u = *(struct uploads *)data;
    free(data);
    if (u.stopped != NULL) {
        u.stopped(u.stopped_data);
    }
}

static void on_conversions_freed(void *data)
{
    struct uploads *u = data;
    task_queue_free(u->expiries, on_expiries_freed, u);
}

void uploads_stop(void *state, void (*cb)(void *data), void *data)
{
    struct uploads *u = state;
    u->stopped = cb;
    u->stopped_data = data;
    views_unlisten(&u->listener);
    task_queue_free(u->conversions, on_conversions_freed, u);
}
