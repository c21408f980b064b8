/* What one stream asks of the node's budget: which qualities have viewers, how large its audience
 * is, and what its worker's work costs. Pure. Bits are by the renditions' numbers. */
#ifndef NODES_TRANSCODE_BUDGET_CLAIM_H
#define NODES_TRANSCODE_BUDGET_CLAIM_H

#include "media/intake/plan.h"
#include "media/package/rendition.h"
#include "nodes/transcode/budget/allocation.h"

/* The audience is the highest count of this window and the one before. */
#define CLAIM_WINDOW_MS 30000
/* A stream's own costs count for this long. A refused one can't show that they have fallen. */
#define CLAIM_MEASURED_MS 300000
/* A quality that resumes needs more CPU time for this long. */
#define CLAIM_RESUMING_MS 4000
/* Homes report to a new worker within this time. */
#define CLAIM_UNKNOWN_MS 5000

/* Measured CPU time, relative to the estimates. It rises quickly and falls slowly, so that a calm
 * scene does not start a quality which the next one would end. Zeroed: nothing is measured. */
struct claim_scale {
    double factor;
    unsigned n_samples;
};

struct claim {
    struct rendition what[WIRE_RENDITIONS];
    uint32_t encoded, on_demand;
    uint32_t linked; /* in instant mode */
    bool has_copy;
    uint32_t decoding_millicores; /* estimated */
    uint32_t target_ms;
    uint64_t watched_until_ms[WIRE_RENDITIONS];
    uint64_t unknown_until_ms;
    uint64_t resuming_until_ms; /* a quality has just got its first viewer */
    uint32_t viewers[2];        /* by window, the newest first */
    uint64_t window_ms;         /* the start of that one */
    struct claim_scale scale;
    uint64_t measured_ms;   /* its last sample */
    struct wire_load usual; /* the last sample in which the worker kept up */
};

/* From a worker's START. */
struct claim_start {
    uint32_t on_demand, paused;
    bool replaces_source; /* its keyframes are too rare */
};

void claim_init(struct claim *c, const struct plan *plan, const struct claim_start *start,
                uint64_t now_ms);
void claim_see_source(struct claim *c, const struct wire_rendition *source);
/* True if a quality has got its first viewer. */
bool claim_see_watch(struct claim *c, const struct wire_watch *watch, uint64_t now_ms);
/* A refused quality sends its viewers to another rendition. It stays claimed while the stream has
 * any. */
void claim_see_refused(struct claim *c, uint32_t refused, uint64_t now_ms);
void claim_see_viewers(struct claim *c, uint32_t viewers, uint64_t now_ms);
/* Updates the scales of the stream and of its node. */
void claim_see_load(struct claim *c, const struct wire_load *load, uint64_t now_ms,
                    struct claim_scale *of_node);
/* For the load of a late worker: true if it has waited for a core. */
bool claim_was_starved(const struct claim *c, const struct wire_load *load);

/* For how long a request counts. */
uint32_t claim_linger_ms(const struct claim *c);
bool claim_is_resuming(const struct claim *c, uint64_t now_ms);
/* False for a new worker whose audience no home has reported yet. */
bool claim_is_known(const struct claim *c, uint64_t now_ms);
/* Sets the viewers, the uses and the costs. A stream that has not been measured gets `of_node`. */
void claim_describe(struct claim *c, const struct claim_scale *of_node, uint64_t now_ms,
                    struct allocation_stream *ret_stream);

#endif
