/* Runs a `weir convert` for a task, and stores its output within the account's budget. It handles
 * one frame at a time, and the process waits meanwhile. So live parts never queue behind more than
 * one object. On the task's fiber. */
#ifndef NODES_SERVICES_VIDEO_CONVERTER_H
#define NODES_SERVICES_VIDEO_CONVERTER_H

#include "base/fiber/signal.h"
#include "nodes/runtime/children/child.h"
#include "nodes/runtime/task_queue.h"
#include "nodes/services/video/worker_output.h"
#include "nodes/site/budget/storage.h"
#include "store/await.h"

struct converter {
    struct task *task;
    enum storage_purpose purpose;
    struct child child; /* held while a frame is being handled */
    struct fiber_signal has_news;
    bool has_ended;
    struct worker_output output;
    int64_t room_bytes; /* at the last check, less what was stored since */
    uint64_t room_checked_ns;
    uint64_t started_ns, turn_ends_ns; /* 0: this run has stored no segment yet */
};

void converter_init(struct converter *c, struct task *t, enum storage_purpose purpose);
void converter_close(struct converter *c);

/* `argument` is borrowed, and may be NULL. */
int converter_start(struct converter *c, const char *argument);
/* Closes `frames`. */
int converter_send(struct converter *c, struct bytes *frames);
/* Waits. WEIR_EPROTO: the process has failed, which its input may cause each time. */
int converter_next_frame(struct converter *c, struct wire_frame *ret_frame);
/* Call it for each segment. True: it is the turn of another task. */
bool converter_ends_turn(struct converter *c);
/* True: this error only means that the run is cancelled, or has lost its claim. */
bool converter_is_dismissed(int status);

/* Waits until it is stored as the object that `output` has named last. */
int converter_store(struct converter *c, const uint8_t *data, size_t len,
                    struct store_holders *ret_holders);
/* 0 if the fold has the task's last record. Else WEIR_EFENCED or WEIR_EPROTO. */
int converter_check_verdict(const struct converter *c);

/* Waits for the report, and updates `room_bytes`. */
int converter_measure(struct converter *c, struct storage_report *ret_report);
/* The same after a record. False: it is not due, or has failed. The conversion goes on then. */
bool converter_measure_if_due(struct converter *c, struct storage_report *ret_report);

#endif
