#include "nodes/runtime/children/child.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/system/oom.h"
#include "base/system/resident.h"
#include "base/timing/timing.h"
#include "media/input/wire.h"
#include "media/worker_wire.h"

#define SECOND_US       UINT64_C(1000000)
#define BUSY_US_MIN     (SECOND_US / 16) /* per second, so that a loop with sleeps ends too */
#define BACKOFF_US_MIN  100000
#define BACKOFF_US_MAX  6400000
#define RECOVERED_S     7
#define FAILING_FROM    3
#define IDLE_OUTPUT_MAX ((size_t)1 << 20)
#define FRAMES_MAX      (2 * (WIRE_PAYLOAD_MAX + IDLE_OUTPUT_MAX)) /* half may be taken already */

#define ROW(kind, verb, memory_mib, deadline_s, ...) {verb, memory_mib, deadline_s},
const struct child_row child_table[CHILD_KINDS] = {CHILD_TABLE(ROW)};

#define LABEL(kind, verb, ...) "kind=\"" verb "\"",
METRIC_STATIC_ARRAY(counter, starts, "weir_child_starts_total", "Starts of sandboxed processes.",
                    CHILD_TABLE(LABEL));
METRIC_STATIC_ARRAY(counter, failures, "weir_child_failures_total",
                    "Sandboxed processes that crashed, hung or did not start.", CHILD_TABLE(LABEL));
METRIC_STATIC_ARRAY(counter, oom_kills, "weir_child_oom_kills_total",
                    "Sandboxed processes that the kernel killed for memory.", CHILD_TABLE(LABEL));
METRIC_STATIC_ARRAY(gauge, failing, "weir_child_failing",
                    "Sandboxed processes that fail again after each restart.", CHILD_TABLE(LABEL));
METRIC_STATIC_ARRAY(gauge, resident, "weir_child_resident_memory_bytes",
                    "Resident memory of the sandboxed processes, such as transcode workers.",
                    CHILD_TABLE(LABEL));

static void on_restart(struct env_timer *timer);

static void notify(const struct child *c, void (*callback)(void *data))
{
    if (callback != NULL) {
        callback(c->options.data);
    }
}

static void set_resident(struct child *c, int64_t bytes)
{
    metric_add(resident[c->options.kind], bytes - c->resident_bytes);
    c->resident_bytes = bytes;
}

/* --- Ends --- */

static void free_process(struct child *c)
{
    process_free(c->process);
    c->process = NULL;
    set_resident(c, 0);
}

static void set_failures(struct child *c, unsigned n)
{
    metric_add(failing[c->options.kind], (n >= FAILING_FROM) - (c->n_failures >= FAILING_FROM));
    c->n_failures = n;
}

bool child_keeps_failing(enum child_kind kind)
{
    return metric_value(failing[kind]) > 0;
}

static void report_end(struct env_timer *timer)
{
    struct child *c = timer->data;
    if (c->is_held) {
        env_timer_start(timer, BACKOFF_US_MIN, report_end);
        return;
    }
    if (c->options.restarts) {
        env_timer_start(timer, backoff(BACKOFF_US_MIN, c->n_failures, BACKOFF_US_MAX), on_restart);
        set_failures(c, c->n_failures + 1);
    }
    notify(c, c->options.ended);
}

/* The owner is told later, because it may be the caller. */
static void end(struct child *c, int error)
{
    struct child_end *e = &c->end;
    assert(error < 0 && e->error == 0);
    e->error = error;
    if (error != WEIR_ECLOSED || e->signal != 0 || c->options.restarts) {
        metric_add(failures[c->options.kind], 1);
    }
    free_process(c);
    env_timer_start(&c->timer, 0, report_end);
}

static void on_exited(void *data, int status, int signal)
{
    struct child *c = data;
    c->end = (struct child_end){.status = status, .signal = signal};
    if (signal == SIGKILL && oom_count_kills() > c->n_oom_kills) {
        c->end.is_out_of_memory = true;
        metric_add(oom_kills[c->options.kind], 1);
        log_warn("child_out_of_memory", "kind=%s pid=%ld", child_table[c->options.kind].verb,
                 process_pid(c->process));
    }
    end(c, WEIR_ECLOSED);
}

void child_stop(struct child *c)
{
    if (c->is_started) {
        c->is_started = false;
        free_process(c);
        env_timer_close(&c->timer);
        set_failures(c, 0);
    }
}

void child_close(struct child *c)
{
    child_stop(c);
    bytes_close(&c->output);
}

/* --- The deadline --- */

/* Adds a second whatever the clock says, so that a pause of the node does not count. */
static void measure_stall(struct child *c)
{
    const struct process_activity now = process_activity(c->process);
    int64_t read_bytes = c->sent_bytes - (int64_t)now.unread_bytes;
    uint64_t used_us = now.cpu_us - c->cpu_us;
    bool is_idle = now.unread_bytes == 0 && !c->is_awaited && !now.is_stopped;
    c->cpu_us = now.cpu_us;
    if (is_idle || c->is_held || read_bytes > c->read_bytes) {
        c->read_bytes = read_bytes;
        c->stall = (struct child_stall){0};
        c->healthy_s++;
    } else if (used_us > 0 || process_is_runnable(c->process)) {
        used_us = MAX(used_us, BUSY_US_MIN);
        c->stall = (struct child_stall){.busy_us = c->stall.busy_us + MIN(used_us, SECOND_US)};
    } else if (now.is_stopped) {
        c->stall.stopped_us += SECOND_US;
    } else {
        c->stall.asleep_us += SECOND_US;
    }
}

static void on_second(struct env_timer *timer)
{
    struct child *c = timer->data;
    set_resident(c, resident_bytes(process_pid(c->process)));
    measure_stall(c);
    if (c->stall.stopped_us >= timing_us(TIMING_STOPPED_CHILD) ||
        c->stall.asleep_us + c->stall.busy_us >= c->deadline_s * SECOND_US) {
        log_warn("child_hangs", "kind=%s pid=%ld", child_table[c->options.kind].verb,
                 process_pid(c->process));
        end(c, WEIR_ETIMEOUT);
        return;
    }
    if (c->healthy_s == RECOVERED_S) {
        set_failures(c, 0);
    }
    env_timer_start_aligned(timer, SECOND_US, on_second);
}

/* --- Input --- */

void child_send(struct child *c, const void *data, size_t n)
{
    if (c->process == NULL || n == 0) {
        return;
    }
    size_t max = c->options.queued_max;
    bool is_full = max > 0 && process_queued_bytes(c->process) > max;
    int rc = is_full ? WEIR_EBUSY : process_write(c->process, data, n);
    c->sent_bytes += (int64_t)n;
    if (rc != 0) {
        end(c, rc);
    }
}

void child_send_message(struct child *c, const struct input_message *m)
{
    struct bytes frame;
    bytes_init(&frame, INPUT_WIRE_MAX);
    input_wire_put(&frame, m);
    if (bytes_error(&frame) != 0 && c->process != NULL) {
        end(c, bytes_error(&frame));
    }
    child_send(c, frame.data, frame.len);
    bytes_close(&frame);
}

bool child_is_drained(const struct child *c)
{
    return c->process != NULL && process_queued_bytes(c->process) == 0;
}

static void on_drained(void *data)
{
    const struct child *c = data;
    notify(c, c->options.drained);
}

/* --- Output --- */

static void on_read(void *data, const uint8_t *bytes, size_t n)
{
    struct child *c = data;
    if (c->taken > c->output.len / 2) { /* sooner, a long backlog would move with each read */
        bytes_consume(&c->output, c->taken);
        c->taken = 0;
    }
    bytes_put(&c->output, bytes, n);
    if (bytes_error(&c->output) != 0) {
        end(c, bytes_error(&c->output));
        return;
    }
    c->stall = (struct child_stall){0};
    notify(c, c->options.output);
}

/* Decodes into the one result that is not NULL. */
static bool take(struct child *c, struct wire_frame *ret_frame, struct input_message *ret_message)
{
    assert(ret_frame != NULL || ret_message != NULL);
    size_t left = c->output.len - c->taken;
    if (left == 0 && c->output.cap > IDLE_OUTPUT_MAX) {
        bytes_close(&c->output);
        c->taken = 0;
    }
    if (left == 0 || c->process == NULL) {
        return false;
    }
    const uint8_t *next = c->output.data + c->taken;
    int rc = ret_frame != NULL ? wire_next(next, left, ret_frame, NULL)
                               : input_wire_decode(next, left, ret_message);
    if (rc < 0) {
        end(c, rc);
    } else if (rc == 1) {
        c->frame_size = ret_frame != NULL ? ret_frame->size : INPUT_HEADER_SIZE + ret_message->len;
        c->taken += c->frame_size;
    }
    return rc == 1;
}

bool child_next_frame(struct child *c, struct wire_frame *ret_frame)
{
    return take(c, ret_frame, NULL);
}

bool child_next_message(struct child *c, struct input_message *ret_message)
{
    return take(c, NULL, ret_message);
}

void child_put_back(struct child *c)
{
    assert(c->taken >= c->frame_size);
    c->taken -= c->frame_size;
}

void child_hold(struct child *c, bool is_held)
{
    if (c->process != NULL && is_held != c->is_held) {
        process_set_reading(c->process, !is_held);
        c->stall = (struct child_stall){0};
    }
    c->is_held = is_held;
}

/* --- Starts --- */

static int spawn(struct child *c)
{
    const struct child_options *o = &c->options;
    const struct child_row *row = &child_table[o->kind];
    const struct process_events events = {c, on_read, on_drained, on_exited};
    char verb[128];
    (void)snprintf(verb, sizeof(verb), o->argument != NULL ? "%s:%s" : "%s", row->verb,
                   o->argument);
    assert(c->process == NULL);
    bytes_close(&c->output);
    *c = (struct child){.options = *o, .timer = c->timer, .n_failures = c->n_failures};
    c->is_started = true;
    c->n_oom_kills = oom_count_kills();
    c->deadline_s = row->deadline_s;
    bytes_init(&c->output, o->output_max > 0 ? o->output_max : FRAMES_MAX);
    metric_add(starts[o->kind], 1);
    const struct process_shared shared = {o->shared_fd, o->listener_fd};
    int rc = process_spawn(c->timer.env, verb, o->variables, shared, &events, &c->process);
    if (rc != 0) {
        end(c, rc);
        return rc;
    }
    env_timer_start_aligned(&c->timer, SECOND_US, on_second);
    notify(c, o->started);
    return 0;
}

static void on_restart(struct env_timer *timer)
{
    (void)spawn(timer->data);
}

int child_start(struct child *c, struct env *env, const struct child_options *options)
{
    child_stop(c);
    int rc = env_timer_init(env, &c->timer);
    if (rc != 0) {
        return rc;
    }
    c->timer.data = c;
    c->options = *options;
    rc = spawn(c);
    if (rc != 0 && !options->restarts) {
        child_stop(c);
        return rc;
    }
    return 0;
}

bool child_was_killed(const struct child *c)
{
    return c->end.signal == SIGKILL || c->end.signal == SIGTERM;
}

struct error child_explain_end(const struct child *c)
{
    const struct child_end *e = &c->end;
    struct error why;
    if (e->is_out_of_memory) {
        (void)error_set(&why, WEIR_ENOMEM, "was killed by the kernel: out of memory");
    } else if (e->error == WEIR_ETIMEOUT || e->signal == SIGALRM) {
        (void)error_set(&why, e->error, "hangs");
    } else if (e->error == WEIR_ECLOSED) {
        (void)error_set(&why, e->error, "ended with status %d, signal %d", e->status, e->signal);
    } else {
        (void)error_set(&why, e->error, "failed: %s", error_name(e->error));
    }
    return why;
}

void child_log_end(const struct child *c, enum log_level level, const char *event)
{
    if (c->end.error == WEIR_ECLOSED) {
        log_event(level, event, "status=%d signal=%d", c->end.status, c->end.signal);
    } else {
        log_event(level, event, "error=" LOG_Q, error_name(c->end.error));
    }
}
