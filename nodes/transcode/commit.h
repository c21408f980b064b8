/* Commits of one stream: bytes into the store, then a record into `lifecycle`, in order within a
 * lane.
 *
 * A lane is a rendition (its start, then its parts) or the thumbnails. A few puts of a lane run
 * side by side. A record is sent when its bytes are stored and its predecessor in the lane was
 * sent. Commits wait out all failures of the store and the log; the owner bounds them. Loop
 * thread. */
#ifndef NODES_TRANSCODE_COMMIT_H
#define NODES_TRANSCODE_COMMIT_H

#include "media/worker_wire.h"
#include "nodes/runtime/role.h"
#include "proto/lifecycle.pb-c.h"

#define COMMIT_LANES      (WIRE_RENDITIONS + 1)
#define COMMIT_THUMBNAILS WIRE_RENDITIONS
#define COMMIT_OBJECT_MAX 96
#define COMMIT_PUTS_MAX   4 /* of a lane at once */

struct commits;

struct commits_events {
    void *data;
    /* The log refused a record (another worker took over: WEIR_EFENCED), or no retry can help. It
     * must free `c`. */
    void (*failed)(void *data, int status, const char *text);
    /* More commits are complete. */
    void (*done)(void *data);
    /* The log has accepted the record of commits_divide, or wants the broadcast to go on. */
    void (*divided)(void *data, bool is_accepted);
    /* Full disks have refused bytes, which wait. It is repeated, and must not free `c`. */
    void (*lacks_space)(void *data);
};

int commits_new(struct node *node, const char *channel, int64_t worker_epoch,
                const struct commits_events *events, struct commits **ret_commits);
/* Abandons the puts; no callback runs. May be NULL. */
void commits_free(struct commits *c);
size_t commits_bytes(const struct commits *c); /* that are not stored yet */
bool commits_idle(const struct commits *c);
/* The age of the oldest incomplete commit; 0: none. */
uint64_t commits_lag_ns(const struct commits *c);
/* Drops the commits whose puts have not begun, and all that are added from now on. */
void commits_shed(struct commits *c);

/* Queues one. `message` is a RenditionStart, PartCommitted or Thumbnail of the stream, complete
 * except for its nodes; strings in it are copied. Takes the reference to `body`, which is NULL
 * for lack of memory. After an error, the stream must end. */
int commits_add(struct commits *c, unsigned lane, const char *object, uint64_t position,
                struct http_body *body, const ProtobufCMessage *message, struct error *err);
/* Sends a BroadcastDivide. Only while idle; add nothing before its callback. */
int commits_divide(struct commits *c, uint64_t new_broadcast);
/* Creates it with the first call. */
struct metric *commit_parts_metric(void);

#endif
