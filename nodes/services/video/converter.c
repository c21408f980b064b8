#include "nodes/services/video/converter.h"

#include <sys/param.h>

#include "media/input/file/wire.h"

#define ROOM_CHECK_NS (UINT64_C(10) * 1000000000)
#define TURN_NS       (UINT64_C(5) * 1000000000) /* the shortest */

/* --- The process --- */

void converter_init(struct converter *c, struct task *t, enum storage_purpose purpose)
{
    *c = (struct converter){.task = t,
                            .purpose = purpose,
                            .output = {.broadcast = t->id, .epoch = t->epoch},
                            .started_ns = env_now_ns(t->node->env)};
}

void converter_close(struct converter *c)
{
    child_close(&c->child);
}

static void on_child_output(void *data)
{
    struct converter *c = data;
    fiber_signal_raise(&c->has_news);
}

static void on_child_ended(void *data)
{
    struct converter *c = data;
    c->has_ended = true;
    fiber_signal_raise(&c->has_news);
}

int converter_start(struct converter *c, const char *argument)
{
    const struct child_options options = {CHILD_CONVERT, argument, .data = c,
                                          .output = on_child_output, .ended = on_child_ended};
    int rc = child_start(&c->child, c->task->node->env, &options);
    c->child.is_awaited = rc == 0;
    return rc;
}

static int error_of_end(const struct child *child)
{
    if (child->end.is_out_of_memory) {
        return WEIR_ENOMEM;
    }
    const bool is_node_unfit = child_was_killed(child) || child->end.status == FILE_EXIT_UNFIT ||
                               child->end.error == WEIR_ENOMEM;
    return is_node_unfit ? WEIR_EUNAVAILABLE : WEIR_EPROTO;
}

int converter_next_frame(struct converter *c, struct wire_frame *ret_frame)
{
    if (fiber_is_cancelled()) {
        return WEIR_ECLOSED;
    }
    child_hold(&c->child, false);
    while (!child_next_frame(&c->child, ret_frame)) {
        if (c->has_ended) {
            return error_of_end(&c->child);
        }
        const int rc = fiber_signal_await(&c->has_news, "converter");
        if (rc != 0) {
            return rc;
        }
    }
    child_hold(&c->child, true);
    return 0;
}

int converter_send(struct converter *c, struct bytes *frames)
{
    int rc = bytes_error(frames);
    if (rc == 0) {
        child_send(&c->child, frames->data, frames->len);
    }
    bytes_close(frames);
    return rc;
}

/* A run may first read a whole file. So a turn begins with its first segment, and is at least as
 * long as that preparation. */
bool converter_ends_turn(struct converter *c)
{
    uint64_t now_ns = env_now_ns(c->task->node->env);
    if (c->turn_ends_ns == 0) {
        c->turn_ends_ns = now_ns + MAX(TURN_NS, now_ns - c->started_ns);
    }
    return now_ns > c->turn_ends_ns && task_delays_others(c->task);
}

bool converter_is_dismissed(int status)
{
    return fiber_is_cancelled() || status == WEIR_EFENCED;
}

/* --- Room ---
 *
 * Above a limit, retention would delete other recordings for this one. A check follows the records
 * that it is about, so of two conversions that end at once, one sees all video of the other. */

struct measuring {
    struct storage_report *report;
    struct fiber_signal has_ended;
};

static void on_measured(void *data, const struct storage_report *report)
{
    struct measuring *measuring = data;
    *measuring->report = *report;
    fiber_signal_raise(&measuring->has_ended);
}

int converter_measure(struct converter *c, struct storage_report *ret_report)
{
    const struct task *t = c->task;
    struct measuring measuring = {.report = ret_report};
    const struct storage_question question = {c->purpose, t->channel, .cb = on_measured,
                                              .data = &measuring};
    struct storage_measurement *measurement = NULL;
    if (fiber_is_cancelled()) {
        return WEIR_ECLOSED;
    }
    int rc = storage_measure(t->node, &question, &measurement);
    if (rc != 0) {
        return rc;
    }
    rc = fiber_signal_await(&measuring.has_ended, "storage use");
    storage_measure_cancel(&measurement);
    if (rc != 0) {
        return rc;
    }
    c->room_bytes = storage_room(ret_report).bytes;
    c->room_checked_ns = env_now_ns(t->node->env);
    return 0;
}

bool converter_measure_if_due(struct converter *c, struct storage_report *ret_report)
{
    const bool is_due =
        c->room_bytes < 0 || env_now_ns(c->task->node->env) - c->room_checked_ns > ROOM_CHECK_NS;
    return is_due && converter_measure(c, ret_report) == 0;
}

/* --- Output --- */

int converter_store(struct converter *c, const uint8_t *data, size_t len,
                    struct store_holders *ret_holders)
{
    const struct task *t = c->task;
    struct http_body *body = http_body_copy(data, len);
    if (body == NULL) {
        return WEIR_ENOMEM;
    }
    c->room_bytes -= (int64_t)len;
    const int rc = store_await_replicate(t->node->store_cluster, t->channel, c->output.object, body,
                                         ret_holders);
    http_body_unref(body);
    return rc;
}

int converter_check_verdict(const struct converter *c)
{
    const enum verdict verdict = c->task->write_verdict;
    if (verdict == VERDICT_OK || verdict == VERDICT_DUPLICATE) {
        return 0;
    }
    return verdict == VERDICT_FENCED ? WEIR_EFENCED : WEIR_EPROTO;
}
