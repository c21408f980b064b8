/* One stream on a transcode node: the link from ingest, the worker process, and the outflow of its
 * output (outflow.h).
 *
 * The link carries frames of media/worker_wire.h. Ingest's go to the worker (input.h). Warnings,
 * errors, WATCH, a beat every WIRE_BEAT_MS, and END once all is recorded go back. A failed or
 * fenced worker closes the link: ingest then assigns another.
 *
 * The worker and instant mode go on whatever the disks and the log do. If output was shed, the
 * link closes as soon as the log works again. Loop thread. */
#ifndef NODES_TRANSCODE_STREAM_H
#define NODES_TRANSCODE_STREAM_H

#include "media/intake/plan.h"
#include "nodes/runtime/role.h"
#include "nodes/transcode/hardware.h"

struct budget;
struct stream;

struct stream_options {
    char channel[NAME_LEN_MAX + 1];
    char account[NAME_LEN_MAX + 1]; /* that owns it */
    uint64_t broadcast;
    int64_t worker_epoch;
    int64_t wall_ms; /* start of the timeline */
    struct plan plan;
    struct hardware *hardware; /* of the node; NULL: the worker uses x264 */
    struct budget *budget;     /* of the node; may be NULL */
    struct loan *loan;         /* of an ingest on this node; may be NULL */
    bool discontinuity;        /* a gap lies between the log's end and the first segment */
};

/* `closed` runs once, when the stream has ended for any reason; the memory may live longer. Takes
 * ownership of `link`, also on failure. */
int stream_new(struct node *node, const struct stream_options *options, struct env_stream *link,
               const uint8_t *early, size_t n_early, void (*closed)(void *data, struct stream *s),
               void *data, struct stream **ret_stream, struct error *err);
const struct stream_options *stream_options(const struct stream *s);
/* Sends chunks of that rendition to an edge. Takes ownership of `link`. */
void stream_relay(struct stream *s, struct env_stream *link, uint8_t rendition);
/* Viewers have requested these: bits as in WATCH. */
void stream_request(struct stream *s, uint32_t requested);
/* A home's count of the whole audience. */
void stream_see_viewers(struct stream *s, uint32_t viewers);
bool stream_is_paused(const struct stream *s, unsigned rendition);
/* True while more parts will come, and each rendition's next one begins a segment. */
bool stream_is_between_segments(const struct stream *s);
/* Continues as a new broadcast from a key frame on; the options then name that one. Repeat it until
 * then (division_timing.h). It may end the stream. */
void stream_divide(struct stream *s, bool is_routine);
/* Ends it now; `closed` does not run. */
void stream_kill(struct stream *s);

#endif
