/*     in the log --open journal--> settling --closed--> in the log
 *                                     '-----> pausing ------^ */
#include "nodes/services/journal/submit.h"

#include <stdlib.h>

#include "nodes/services/journal/priv.h"
#include "views/record.h"

#define POLL_MS  500
#define PAUSE_US 50000

struct submission {
    struct list link; /* while it is not in the log */
    const struct node *node;
    char key[RECORD_KEY_MAX]; /* the channel */
    struct bytes record;
    uint64_t deadline_ns;
    struct view_submit own, *outer;
    view_submit_cb cb;
    struct call *call;
    struct env_timer timer;
};

static void on_verdict(struct view_submit *own, int status, enum verdict verdict);

static void submission_free(struct submission *s)
{
    list_remove(&s->link);
    call_cancel(&s->call);
    env_timer_close(&s->timer);
    bytes_close(&s->record);
    free(s);
}

static void finish(struct submission *s, int status, enum verdict verdict)
{
    struct view_submit *outer = s->outer;
    const view_submit_cb cb = s->cb;
    outer->topic = VIEW_LIFECYCLE;
    outer->partition = s->own.partition;
    outer->offset = s->own.offset;
    outer->detail = s->own.detail;
    submission_free(s);
    cb(outer, status, verdict);
}

static int send_record(struct submission *s)
{
    s->own = (struct view_submit){.data = s, .offset = -1};
    return views_submit(s->node->views, VIEW_LIFECYCLE, s->key, s->record.data, s->record.len,
                        &s->own, on_verdict);
}

static void send_again(struct env_timer *timer)
{
    struct submission *s = timer->data;
    list_remove(&s->link);
    env_timer_stop(timer);
    int rc = send_record(s);
    if (rc != 0) {
        finish(s, rc, VERDICT_OK);
    }
}

static void on_deadline(struct env_timer *timer)
{
    finish(timer->data, WEIR_ETIMEOUT, VERDICT_OK);
}

/* The record is repeated after a failure too, because the home's view may only lag. */
static void on_settled(void *data, int rc, const void *reply)
{
    struct submission *s = data;
    const Weir__JournalSettleReply *m = reply;
    if (rc == 0 && m->is_closed) {
        send_again(&s->timer);
    } else {
        env_timer_start(&s->timer, PAUSE_US, send_again);
    }
}

static int settle(struct submission *s, int64_t worker_epoch)
{
    const uint64_t now_ns = env_now_ns(s->node->env);
    Weir__JournalSettleRequest m = WEIR__JOURNAL_SETTLE_REQUEST__INIT;
    if (s->node->journals == NULL) {
        return WEIR_ECLOSED;
    }
    m.channel = s->key;
    m.worker_epoch = worker_epoch;
    if (now_ns >= s->deadline_ns) { /* with a slow log, the caller's next try needs this */
        (void)call_home(s->node, &m.base, NULL, NULL, NULL);
        return WEIR_ETIMEOUT;
    }
    m.wait_ms = POLL_MS;
    list_push_back(&s->node->journals->submissions, &s->link);
    env_timer_start(&s->timer, (s->deadline_ns - now_ns) / 1000, on_deadline);
    return call_home(s->node, &m.base, on_settled, s, &s->call);
}

static void on_verdict(struct view_submit *own, int status, enum verdict verdict)
{
    struct submission *s = own->data;
    if (status != 0 || verdict != VERDICT_JOURNAL_OPEN) {
        finish(s, status, verdict);
        return;
    }
    own->offset = -1; /* it is no epoch */
    int rc = settle(s, own->detail);
    if (rc != 0) {
        finish(s, rc, VERDICT_OK);
    }
}

int journal_submit(const struct node *node, const char *channel, const ProtobufCMessage *message,
                   uint32_t wait_ms, struct view_submit *submit, view_submit_cb cb)
{
    if (node->journals == NULL) {
        return views_submit_message(node->views, VIEW_LIFECYCLE, channel, message, submit, cb);
    }
    struct submission *s = calloc(1, sizeof(*s));
    if (s == NULL || env_timer_init(node->env, &s->timer) != 0) {
        free(s);
        return WEIR_ENOMEM;
    }
    list_init(&s->link);
    s->node = node;
    s->timer.data = s;
    s->outer = submit;
    s->cb = cb;
    s->deadline_ns = env_now_ns(node->env) + (uint64_t)wait_ms * 1000000;
    bytes_init(&s->record, RECORD_BYTES_MAX);
    record_pack(VIEW_LIFECYCLE, channel, message, &s->record, s->key);
    int rc = bytes_error(&s->record);
    if (rc == 0) {
        rc = send_record(s);
    }
    if (rc != 0) {
        submission_free(s);
    }
    return rc;
}

void journal_submissions_stop(struct journals *j)
{
    while (!list_empty(&j->submissions)) {
        finish(list_entry(list_pop(&j->submissions), struct submission, link), WEIR_ECLOSED,
               VERDICT_OK);
    }
}
