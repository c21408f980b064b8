/* Whole nodes with live streams, in simulated time (docs/internals/testing.md).
 *
 *   encoder.c -RTMP-> `weir node`, unchanged, on one to five machines -LL-HLS-> viewer.c
 *
 * faults.c injects one fault after another, and bounds the video that each may cost. story.c ends
 * the broadcasts during the last one. shown.c and audit.c compare the viewers' segments with each
 * other's and with the recordings, and audit_frames.c accounts for each frame. nodes.c,
 * io_threads.c, worker.c and host.c replace what a node takes from outside its env. */
#ifndef TESTS_SIM_STREAMS_STREAMS_H
#define TESTS_SIM_STREAMS_STREAMS_H

#include "net/http.h"
#include "sim.h"

#define STREAMS_SECRET       "the secret of the simulation"
#define STREAMS_PER_NODE_MAX 6
#define STREAMS_MAX          (SIM_NODES_MAX * STREAMS_PER_NODE_MAX)
#define STREAMS_DISK_BYTES   (1ULL << 40)
#define CHANNEL_FORMAT       "channel%u" /* of a stream's number */

enum node_port { PORT_PEER = 7101, PORT_BROKER = 7201, PORT_HTTP = 8080, PORT_RTMP = 1935 };

/* --- main.c --- */

unsigned streams_count(void);

/* --- host.c --- */

/* Makes a temporary folder below `parent` the working directory. */
void host_enter_folder(const char *parent);
/* Removes it, and continues in its parent. */
void host_leave_folder(void);
/* Aborts if a step of the simulator itself has failed. */
void require(bool has_worked, const char *step);

/* --- nodes.c; it also has node_boot, node_stop and machine_crash --- */

/* Front nodes without the log have the highest ids. */
void nodes_configure(unsigned n_with_log);
/* False also while it stops. */
bool node_is_running(const struct machine *m);

/* --- worker.c --- */

void workers_kill(void);

/* --- io_threads.c --- */

/* From now on, the loop's disk requests and calls share a few threads. */
void io_threads_attach(struct process *loop);

/* --- encoder.c --- */

#define ENCODER_PAUSE_NS (2 * SIM_S) /* before it connects again */

/* Creates the channels, and then streams to them. */
void encoders_start(struct env *env, unsigned n_streams);
/* The encoders at this node give up their connections, as after a timeout. */
void encoders_leave(unsigned node);
/* All of them do. After a goodbye, a broadcast ends without a grace period. */
void encoders_disconnect(bool with_goodbye);
/* From now on, none connects again. */
void encoders_stay_away(void);
unsigned encoders_disconnects(void); /* so far */

/* --- viewer.c --- */

struct viewer_loss {
    uint64_t ns; /* without a picture */
    unsigned stream, node;
};

void viewer_start(struct env *env, unsigned stream, unsigned node);
/* Until then, the end of a broadcast is a violation. */
void viewers_allow_end(void);
void viewers_reset_losses(void);
uint64_t viewers_total_loss_ns(void);
/* The greatest loss since the reset. Viewers at `ignored_node` don't count; 0: all do. */
struct viewer_loss viewers_worst_loss(unsigned ignored_node);

/* --- audit.c --- */

/* What the recordings list now must survive every fault. */
void audit_note_recorded(void);
/* Runs until the backlog is recorded. Each recording may have lost so many more segments. */
void audit_recordings(unsigned lost_max);

/* --- audit_frames.c --- */

/* For ended broadcasts, on a healed site. Each frame that a viewer got must be in the recording, in
 * a cut, or in a gap of the right length. */
void audit_frames(void);

#endif
