/* Where the output of a stream goes: into a journal, or before the finalization straight to a
 * recorder. The log accepts the latter at every level, so a node in doubt begins with it, and
 * changes to a journal between two parts.
 *
 * If the log fails for too long, the sink sheds all further output. Only a new worker can continue
 * behind that. Loop thread. */
#ifndef NODES_TRANSCODE_SINK_H
#define NODES_TRANSCODE_SINK_H

#include "nodes/services/journal/writer.h"

struct sink {
    struct node *node;
    const char *channel;
    int64_t worker_epoch;
    struct recorder_events events;
    /* Of sink.c: */
    struct journal_writer *writer; /* or: */
    struct recorder *legacy;
    unsigned finalized_beats;
    bool is_shedding;
};

/* WEIR_ENOMEM. */
int sink_open(struct sink *s);
/* No event runs. Also after sink_open has failed. */
void sink_close(struct sink *s);
/* Valid until the next beat. */
struct recorder *sink_recorder(const struct sink *s);
/* As recorder_add. `body` is NULL for lack of memory. */
int sink_add(struct sink *s, const ProtobufCMessage *message, struct http_body *body,
             struct error *err);
/* Call it every WIRE_BEAT_MS. */
void sink_beat(struct sink *s);
/* Never with a journal. */
bool sink_holds_worker(const struct sink *s, bool is_held);
bool sink_is_full(const struct sink *s, bool is_worker_held);
void sink_shed(struct sink *s);

#endif
