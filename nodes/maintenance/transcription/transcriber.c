#include "nodes/maintenance/transcription/transcriber.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/maintenance/transcription/requests.h"
#include "nodes/maintenance/transcription/run.h"
#include "nodes/services/speech/consent.h"
#include "views/captions/speech.h"

/* After a failure, so that a backlog does not decode video for an absent server all the time. */
#define PAUSE_NS UINT64_C(2000000000)
/* The last utterances before a division arrive after it. */
#define LATE_SPEECH_MS 30000

struct transcriber {
    const struct node *node;
    struct task_work work;
    struct task_queue *queue;
    struct caption_requests requests;
    struct view_listener listener;
    uint64_t paused_until_ns;
    void (*stopped)(void *data);
    void *stopped_data;
};

static bool awaits_live_speech(const struct task *t)
{
    struct lifecycle_broadcast b;
    return lifecycle_broadcast(t->node->views, t->channel, t->id, &b) == 0 &&
           strcmp(b.reason, LIFECYCLE_REASON_DIVIDED) == 0 &&
           env_wall_ms(t->node->env) < b.ended_ms + LATE_SPEECH_MS &&
           speech_mode_of(t->node, t->channel) == SPEECH_LIVE;
}

static bool must_wait(const struct task *t)
{
    const struct transcriber *s = t->owner;
    return env_now_ns(s->node->env) < s->paused_until_ns || awaits_live_speech(t);
}

static int run(struct task *t)
{
    struct transcriber *s = t->owner;
    const int rc = transcriber_run(t);
    if (rc != 0 && t->error[0] != '\0' && t->refusal == NULL) {
        s->paused_until_ns = env_now_ns(s->node->env) + PAUSE_NS;
        log_warn("transcription_interrupted", "channel=%s broadcast=%016" PRIx64 " error=" LOG_Q,
                 t->channel, t->id, t->error);
    }
    return rc;
}

/* The queue itself learns only of the steps of tasks. */
static void on_record(void *data, const struct view_event *event)
{
    const struct transcriber *s = data;
    const Weir__LifecycleRecord *record = event->record;
    if (event->verdict != VERDICT_OK) {
        return;
    }
    if (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_TRANSCRIPTION_REQUEST) {
        for (size_t i = 0; i < record->transcription_request->n_broadcasts; i++) {
            (void)task_offer(s->queue, record->channel,
                             record->transcription_request->broadcasts[i]);
        }
    } else if (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_TRASH) {
        (void)task_offer(s->queue, record->channel, record->broadcast_trash->broadcast_id);
    }
}

int transcriber_start(struct node *node, void **ret_state, struct error *err)
{
    if (node->speech == NULL) {
        *ret_state = NULL;
        return 0;
    }
    struct transcriber *s = calloc(1, sizeof(*s));
    if (s == NULL || caption_requests_init(&s->requests, node) != 0) {
        free(s);
        return error_set(err, WEIR_ENOMEM, "transcriber: out of memory");
    }
    s->node = node;
    s->work = (struct task_work){.kind = TASK_TRANSCRIBE,
                                 .order = TASK_BY_TIME,
                                 .running_max = node->config->speech_requests_max,
                                 .writes_outside = true,
                                 .must_wait = must_wait,
                                 .run = run};
    const int rc = task_queue_new(node, &s->work, s, &s->queue, err);
    if (rc != 0) {
        caption_requests_close(&s->requests, NULL, NULL);
        free(s);
        return rc;
    }
    s->listener = (struct view_listener){.data = s, .event = on_record};
    views_listen(node->views, VIEW_LIFECYCLE, &s->listener);
    *ret_state = s;
    return 0;
}

static void on_queue_freed(void *data)
{
    struct transcriber *s = data;
    void (*cb)(void *data) = s->stopped;
    void *cb_data = s->stopped_data;
    free(s);
    cb(cb_data);
}

static void on_requests_closed(void *data)
{
    struct transcriber *s = data;
    task_queue_free(s->queue, on_queue_freed, s);
}

void transcriber_stop(void *state, void (*cb)(void *data), void *data)
{
    struct transcriber *s = state;
    if (s == NULL) {
        cb(data);
        return;
    }
    s->stopped = cb;
    s->stopped_data = data;
    views_unlisten(&s->listener);
    caption_requests_close(&s->requests, on_requests_closed, s);
}
