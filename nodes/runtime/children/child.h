/* Supervises a sandboxed process of table.h. Loop thread.
 *
 *   stopped --child_start--> running --exit, failure, hang--> `ended` --> stopped
 *                               ^-------- backoff, if it restarts ---'
 *
 * A child has work while it has unread input, or is awaited. It must then read or write something
 * within its deadline. docs/internals/mechanisms.md says which time counts. */
#ifndef NODES_RUNTIME_CHILDREN_CHILD_H
#define NODES_RUNTIME_CHILDREN_CHILD_H

#include "base/bytes.h"
#include "base/logging.h"
#include "base/process.h"
#include "nodes/runtime/children/table.h"

struct input_message;
struct wire_frame;

/* Callbacks may be NULL, and may close the child. Pointers and the descriptor are borrowed. */
struct child_options {
    enum child_kind kind;
    const char *argument;         /* may be NULL */
    int shared_fd;                /* above 0: the process inherits it as PROCESS_SOCKET_FD */
    int listener_fd;              /* the same, as PROCESS_LISTENER_FD; needs `shared_fd` */
    const char *const *variables; /* as for process_spawn */
    bool restarts;
    size_t queued_max; /* a child with more queued input fails; 0: the owner limits it */
    size_t output_max; /* 0: enough for any frame */
    void *data;
    void (*started)(void *data); /* also during child_start */
    void (*output)(void *data);
    void (*drained)(void *data); /* input that had to be queued is written */
    void (*ended)(void *data);   /* never while the child is held */
};

/* Starts zeroed. The owner may read all members, and change the first three after a start. */
struct child {
    struct bytes output; /* outlasts the process; change it only if it has no frames */
    bool is_awaited;     /* it owes output, even after it has read all input */
    unsigned deadline_s;
    struct child_options options;
    bool is_started;         /* until child_stop */
    struct process *process; /* NULL: none runs */
    struct child_end {
        int error; /* WEIR_ECLOSED: it has exited; WEIR_ETIMEOUT: it hung; 0: no end yet */
        int status, signal;
        bool is_out_of_memory; /* SIGKILL, and the kernel has killed for memory since its start */
    } end;
    bool is_held;
    size_t taken, frame_size; /* bytes of the output; of the frame that was taken last */
    struct env_timer timer;
    unsigned n_failures, healthy_s;
    int64_t sent_bytes, read_bytes;
    int64_t resident_bytes;
    uint64_t cpu_us;
    uint64_t n_oom_kills; /* of the machine, at its start */
    struct child_stall {
        uint64_t stopped_us, asleep_us, busy_us;
    } stall; /* since its last progress */
};

/* Replaces any earlier process. If it restarts, an error of fork or exec goes to `ended`. */
int child_start(struct child *c, struct env *env, const struct child_options *options);
/* Kills the process. No callback follows. The last frame stays valid. */
void child_stop(struct child *c);
/* The same, and releases the output. */
void child_close(struct child *c);

/* Both copy, and do nothing without a process. An error ends the child. */
void child_send(struct child *c, const void *data, size_t n);
void child_send_message(struct child *c, const struct input_message *m);
/* True if it runs, and no input is queued. */
bool child_is_drained(const struct child *c);

/* Each takes a frame of media/worker_wire.h or media/input/wire.h, which is valid until the next
 * call or turn of the loop. False: there is none. A malformed one ends the child. */
bool child_next_frame(struct child *c, struct wire_frame *ret_frame);
bool child_next_message(struct child *c, struct input_message *ret_message);
/* The next call returns the frame that was just taken. */
void child_put_back(struct child *c);
/* Backpressure: a held child is not read, and has no deadline. */
void child_hold(struct child *c, bool is_held);

/* True if the kernel or another program has ended it. Its input is then not at fault. */
bool child_was_killed(const struct child *c);
/* Why it has ended, as the rest of a sentence such as "the worker ...". */
struct error child_explain_end(const struct child *c);
/* Logs why it has ended. */
void child_log_end(const struct child *c, enum log_level level, const char *event);
/* True while a child that restarts has failed three times in a row. */
bool child_keeps_failing(enum child_kind kind);

#endif
