/* Commits of one stream: bytes into the store, then a record into `lifecycle`, in order within a
 * lane.
 *
 * A lane is a rendition (its start, then its parts) or the thumbnails. Stores of all commits run
 * side by side; a record is sent when its bytes are stored and its predecessor in the lane was
 * sent. Loop thread. */
#ifndef NODES_TRANSCODE_COMMIT_H
#define NODES_TRANSCODE_COMMIT_H

#include "media/worker_wire.h"
#include "nodes/common/role.h"
#include "proto/lifecycle.pb-c.h"

#define COMMIT_LANES      (WIRE_RENDITIONS + 1)
#define COMMIT_THUMBNAILS WIRE_RENDITIONS
#define COMMIT_OBJECT_MAX 96

struct commits;

struct commits_events {
    void *data;
    /* A commit failed (store, log), or the log refused it (another worker took over: WEIR_EFENCED).
     * No other callback follows. */
    void (*failed)(void *data, int status, const char *text);
    /* One more commit is complete. */
    void (*done)(void *data);
    /* The log has accepted the record of commits_divide, or wants the broadcast to go on. */
    void (*divided)(void *data, bool is_accepted);
    /* Full disks have refused bytes, which are tried again. At most once; it must not free `c`. */
    void (*lacks_space)(void *data);
};

int commits_new(struct node *node, const char *channel, int64_t worker_epoch,
                const struct commits_events *events, struct commits **ret_commits);
/* Work in flight ends by itself; no callback runs. May be NULL. */
void commits_free(struct commits *c);
size_t commits_bytes(const struct commits *c); /* of incomplete commits */
bool commits_idle(const struct commits *c);

/* Queues one. `message` is a RenditionStart, PartCommitted or Thumbnail of the stream, complete
 * except for its nodes; strings in it are copied. Takes the reference to `body`, which is NULL
 * for lack of memory. WEIR_ENOMEM and the store's errors: the stream must end. */
int commits_add(struct commits *c, unsigned lane, const char *object, uint64_t position,
                struct http_body *body, const ProtobufCMessage *message, struct error *err);
/* Sends a BroadcastDivide. Only while idle; add nothing before its callback. */
int commits_divide(struct commits *c, uint64_t new_broadcast);
/* Creates it with the first call. */
struct metric *commit_parts_metric(void);

#endif
