/* Where the output of a stream goes: into a journal, or before the finalization straight to a
 * recorder. The log accepts the latter at every level, so a node in doubt begins with it, and
 * changes to a journal between two parts.
 *
 * If the log fails for too long, it sheds all further output. Only a new worker can continue
 * behind that. Loop thread. */
#ifndef NODES_TRANSCODE_OUTFLOW_H
#define NODES_TRANSCODE_OUTFLOW_H

#include "nodes/services/journal/writer.h"

struct outflow {
    struct node *node;
    const char *channel;
    int64_t worker_epoch;
    struct recorder_events events;
    /* Of outflow.c: */
    struct journal_writer *writer; /* or: */
    struct recorder *legacy;
    unsigned finalized_beats;
    bool is_shedding;
};

/* WEIR_ENOMEM. */
int outflow_open(struct outflow *o);
/* No event runs. Also after outflow_open has failed. */
void outflow_close(struct outflow *o);
/* Valid until the next beat. */
struct recorder *outflow_recorder(const struct outflow *o);
/* As recorder_add. `body` is NULL for lack of memory. */
int outflow_add(struct outflow *o, const ProtobufCMessage *message, struct http_body *body,
                struct error *err);
/* Call it every WIRE_BEAT_MS. */
void outflow_beat(struct outflow *o);
/* Never with a journal. */
bool outflow_holds_worker(const struct outflow *o, bool is_held);
bool outflow_is_full(const struct outflow *o, bool is_worker_held);
void outflow_shed(struct outflow *o);

#endif
