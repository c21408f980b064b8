/* Where the output of a stream goes: into a journal, or before the finalization straight to a
 * recorder. The log accepts the latter at every level, so a node in doubt begins with it, and
 * changes to a journal between two parts.
 *
 * If the log fails for too long, the outlet sheds all further output. Only a new worker can continue
 * behind that. Loop thread. */
#ifndef NODES_TRANSCODE_OUTLET_H
#define NODES_TRANSCODE_OUTLET_H

#include "nodes/services/journal/writer.h"

struct outlet {
    struct node *node;
    const char *channel;
    int64_t worker_epoch;
    struct recorder_events events;
    /* Of outlet.c: */
    struct journal_writer *writer; /* or: */
    struct recorder *legacy;
    unsigned finalized_beats;
    bool is_shedding;
};

/* WEIR_ENOMEM. */
int outlet_open(struct outlet *s);
/* No event runs. Also after outlet_open has failed. */
void outlet_close(struct outlet *s);
/* Valid until the next beat. */
struct recorder *outlet_recorder(const struct outlet *s);
/* As recorder_add. `body` is NULL for lack of memory. */
int outlet_add(struct outlet *s, const ProtobufCMessage *message, struct http_body *body,
               struct error *err);
/* Call it every WIRE_BEAT_MS. */
void outlet_beat(struct outlet *s);
/* Never with a journal. */
bool outlet_holds_worker(const struct outlet *s, bool is_held);
bool outlet_is_full(const struct outlet *s, bool is_worker_held);
void outlet_shed(struct outlet *s);

#endif
