/* The task of one recipient whose service has failed or asked to wait. It is tried while the
 * broadcast runs, for an hour at most. Its subject is "BROADCAST RECIPIENT". */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "base/fiber/signal.h"
#include "nodes/api/notify/notifier.h"

#define AT_ONCE     16
#define WAIT_MIN_S  5
#define GIVE_UP_MS  3600000
#define PAUSE_S     30 /* doubles */
#define PAUSE_MAX_S 600
#define ID_DIGITS   16

static uint32_t wait_ms_of(uint32_t asked_s)
{
    return MAX(asked_s, WAIT_MIN_S) * 1000;
}

int notify_again(struct task *walk, const char *recipient, uint32_t wait_s)
{
    char subject[TASK_SUBJECT_MAX + 1];
    uint8_t hash[crypto_generichash_BYTES_MIN];
    Weir__TaskStep m = WEIR__TASK_STEP__INIT;
    (void)snprintf(subject, sizeof(subject), "%016" PRIx64 " %s", walk->id, recipient);
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)subject, strlen(subject), NULL, 0);
    m.broadcast_id = load_be64(hash);
    m.kind = TASK_NOTIFY_AGAIN;
    m.step = TASK_REQUEST;
    m.subject = subject;
    m.wait_ms = wait_ms_of(wait_s);
    return task_write(walk, VIEW_LIFECYCLE, walk->channel, &m.base);
}

struct attempt {
    struct notifier *notifier;
    const char *recipient;
    struct transfer *transfer; /* NULL: it has ended */
    enum delivery delivery;
    uint32_t retry_after_s;
    struct fiber_signal ended;
};

static void on_sent(struct transfer *transfer)
{
    struct attempt *a = transfer->data;
    a->transfer = NULL;
    a->delivery = notify_sent(a->notifier, a->recipient, transfer);
    a->retry_after_s = transfer->retry_after_s;
    fiber_signal_raise(&a->ended);
}

static int send_again(struct task *t)
{
    const char *subject = t->stored.subject;
    const struct lifecycle_channel *live =
        notifier_broadcast(t->node->views, t->channel, strtoull(subject, NULL, 16));
    if (live == NULL || strlen(subject) <= ID_DIGITS ||
        env_wall_ms(t->node->env) - live->broadcast.since_ms >= GIVE_UP_MS) {
        return 0;
    }
    struct attempt a = {.notifier = t->owner, .recipient = subject + ID_DIGITS + 1};
    int rc = notify_send(a.notifier, live, a.recipient, on_sent, &a, &a.transfer);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    rc = fiber_signal_await(&a.ended, "transfer");
    if (rc != 0) {
        transfer_cancel(a.transfer);
        return rc;
    }
    const uint32_t pause_s = (uint32_t)backoff(PAUSE_S, t->stored.failures, PAUSE_MAX_S);
    t->wait_ms = wait_ms_of(MAX(a.retry_after_s, pause_s));
    return a.delivery == DELIVERY_LATER ? WEIR_EUNAVAILABLE : 0;
}

const struct task_work notify_again_work = {
    .kind = TASK_NOTIFY_AGAIN, .running_max = AT_ONCE, .writes_outside = true, .run = send_again};
