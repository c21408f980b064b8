/* Runs a `weir convert` for a task, and stores its output within the account's budget. It handles
 * one frame at a time, and the process waits meanwhile. So live parts never queue behind more than
 * one object.
 *
 * A struct converter is the first member of the task's state. Loop thread. */
#ifndef NODES_SERVICES_VIDEO_CONVERTER_H
#define NODES_SERVICES_VIDEO_CONVERTER_H

#include "nodes/runtime/children/child.h"
#include "nodes/runtime/task_queue.h"
#include "nodes/services/video/worker_output.h"
#include "nodes/site/budget/storage.h"

/* Results of a frame, beside errors. CONVERTER_WAITS is 0, like a read or a put that has begun. */
enum { CONVERTER_WAITS, CONVERTER_HANDLED, CONVERTER_YIELDS };

struct converter_ops {
    enum storage_purpose purpose;
    int (*handle)(struct task *t, const struct wire_frame *f);
    /* Writes the record of the stored object; converter_committed follows. */
    void (*stored)(struct task *t, char **nodes, unsigned n_nodes);
    /* `room_bytes` is up to date. */
    void (*measured)(struct task *t, const struct storage_report *report);
    /* Ends the task. WEIR_EPROTO: the process has failed, which its input may cause each time. */
    void (*failed)(struct task *t, int status);
};

struct converter {
    const struct converter_ops *ops;
    struct child child; /* held while a frame is being handled */
    struct worker_output output;
    int64_t room_bytes; /* at the last check, less what was stored since */
    uint64_t room_checked_ns;
    struct storage_measurement *measurement;
    uint64_t started_ns, turn_ends_ns; /* 0: this run has stored no segment yet */
};

void converter_init(struct task *t, const struct converter_ops *ops);
/* `argument` is borrowed, and may be NULL. */
int converter_start(struct task *t, const char *argument);
/* Closes `frames`. */
int converter_send(struct task *t, struct bytes *frames);
/* After CONVERTER_WAITS: handles the next frame, or fails. */
void converter_resume(struct task *t, int status);
void converter_fail(struct task *t, int status);

/* As the object that `output` has named last. */
int converter_store(struct task *t, const uint8_t *data, size_t len);
/* For task_write. It resumes, or first measures the room if that is due. */
void converter_committed(struct task *t);
int converter_measure(struct task *t);
/* Call it for each segment. True: it is the turn of another task. */
bool converter_ends_turn(struct task *t);

/* For struct task_work. */
void converter_abort(struct task *t);
void converter_cleanup(struct task *t);

#endif
