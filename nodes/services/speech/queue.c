#include "nodes/services/speech/queue.h"

#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "base/fiber/fiber.h"
#include "base/metrics.h"
#include "nodes/runtime/await.h"
#include "proto/calls/speech.pb-c.h"

#define ASK_AGAIN_US UINT64_C(100000) /* for each request that is ahead */
#define KEEP_US      UINT64_C(500000) /* enough to store the cues of a live request */
#define PAUSE_US_MAX UINT64_C(2000000)

METRIC_STATIC(gauge, n_waiting, "weir_speech_requests_waiting",
              "Pieces of audio that wait for their turn at the speech server.");

struct waiter {
    struct list link;
    struct fiber *fiber;
    uint64_t ticket;
};

/* --- This node --- */

static unsigned count_live(const struct speech_queue *q)
{
    unsigned n = 0;
    for (const struct list *it = q->live.next; it != &q->live; it = it->next) {
        n++;
    }
    return n == 0 && env_now_ns(q->node->env) < q->kept_until_ns ? 1 : n;
}

static bool has_place_behind(const struct speech_queue *q, uint64_t n_ahead)
{
    return q->n_running + n_ahead < q->node->config->speech_requests_max;
}

static void wake_first(struct list *waiters)
{
    if (!list_empty(waiters)) {
        fiber_wake(list_entry(waiters->next, struct waiter, link)->fiber);
    }
}

static void wake_next(struct speech_queue *q)
{
    wake_first(&q->live);
    wake_first(&q->recordings);
}

static void begin_wait(struct list *waiters, struct waiter *waiter)
{
    waiter->fiber = fiber_current();
    list_push_back(waiters, &waiter->link);
    metric_add(n_waiting, 1);
}

static int end_wait(struct speech_queue *q, struct waiter *waiter, int rc)
{
    list_remove(&waiter->link);
    metric_add(n_waiting, -1);
    q->n_running += rc == 0;
    wake_next(q);
    return rc;
}

void speech_queue_leave(struct speech_queue *q, bool was_live)
{
    if (was_live) {
        q->kept_until_ns = env_now_ns(q->node->env) + KEEP_US * 1000;
    }
    q->n_running--;
    wake_next(q);
}

int speech_queue_enter_live(struct speech_queue *q, uint32_t wait_ms_max)
{
    struct waiter waiter = {0};
    const uint64_t deadline_ns = env_now_ns(q->node->env) + wait_ms_max * UINT64_C(1000000);
    int rc = 0;
    begin_wait(&q->live, &waiter);
    while (rc == 0) {
        const uint64_t now_ns = env_now_ns(q->node->env);
        if (now_ns >= deadline_ns) {
            rc = WEIR_EBUSY;
        } else if (q->live.next == &waiter.link && has_place_behind(q, 0)) {
            break;
        } else {
            rc = fiber_sleep((deadline_ns - now_ns) / 1000 + 1);
        }
    }
    return end_wait(q, &waiter, rc);
}

/* --- Other nodes --- */

static unsigned count_ahead_of(struct speech_queue *q, const Weir__SpeechQueueRequest *theirs)
{
    unsigned n = q->n_running + count_live(q);
    LIST_FOREACH(it, &q->recordings)
    {
        const uint64_t own = list_entry(it, struct waiter, link)->ticket;
        n += own < theirs->ticket || (own == theirs->ticket && q->node->self->id < theirs->node);
    }
    return n;
}

static void on_asked(void *data, struct incoming *in, const void *request)
{
    struct speech_queue *q = data;
    const Weir__SpeechQueueRequest *theirs = request;
    Weir__SpeechQueueReply reply = WEIR__SPEECH_QUEUE_REPLY__INIT;
    if (theirs->server == q->server) {
        q->clock = MAX(q->clock, theirs->ticket);
        reply.ahead = count_ahead_of(q, theirs);
    }
    call_reply(in, &reply.base);
}

struct survey {
    uint32_t own_id;
    uint64_t n_ahead;
};

static bool is_other_node(void *data, uint32_t id)
{
    return id != ((const struct survey *)data)->own_id;
}

static void add_reply(void *data, uint32_t id, int rc, const void *reply)
{
    struct survey *survey = data;
    (void)id;
    if (rc == 0) {
        survey->n_ahead += ((const Weir__SpeechQueueReply *)reply)->ahead;
    }
}

static int ask_others(const struct speech_queue *q, uint64_t ticket, struct survey *survey)
{
    Weir__SpeechQueueRequest request = WEIR__SPEECH_QUEUE_REQUEST__INIT;
    request.server = q->server;
    request.ticket = ticket;
    request.node = survey->own_id;
    return await_fanout(
        q->node, &request.base,
        (struct fanout_events){.data = survey, .wants = is_other_node, .each = add_reply});
}

int speech_queue_enter_recording(struct speech_queue *q)
{
    struct waiter waiter = {.ticket = ++q->clock};
    int rc = 0;
    begin_wait(&q->recordings, &waiter);
    while (rc == 0) {
        struct survey survey = {.own_id = q->node->self->id};
        if (q->recordings.next != &waiter.link || !has_place_behind(q, count_live(q))) {
            rc = fiber_sleep(KEEP_US);
            continue;
        }
        rc = ask_others(q, waiter.ticket, &survey);
        if (rc != 0 || has_place_behind(q, count_live(q) + survey.n_ahead)) {
            break;
        }
        rc = fiber_sleep(MIN(survey.n_ahead * ASK_AGAIN_US, PAUSE_US_MAX));
    }
    return end_wait(q, &waiter, rc);
}

/* A URL on loopback names another server on each machine. */
static uint64_t server_digest(const struct node *node, const struct speech_url *url)
{
    const char *host = node->self->peer.host;
    const char *machine = url->is_loopback && !config_is_loopback(host) ? host : "";
    return (uint64_t)crc32c(0, machine, strlen(machine)) << 32 |
           crc32c(0, url->text, strlen(url->text));
}

void speech_queue_init(struct speech_queue *q, const struct node *node,
                       const struct speech_url *url)
{
    *q = (struct speech_queue){.node = node, .server = server_digest(node, url)};
    list_init(&q->live);
    list_init(&q->recordings);
    call_serve(node, &weir__speech_queue_request__descriptor, on_asked, q);
}
