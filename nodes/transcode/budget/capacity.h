/* The CPU time that a node's encoders can really get. Other work on the machine takes an unknown
 * part, so it is learnt from workers that fall behind. Pure.
 *
 *   a worker falls behind        ->  a little less than the encoders have now; a rest begins
 *   the rest is over             ->  a step up, and then further ones up to the maximum
 *
 * The rest doubles when a step up is undone soon. */
#ifndef NODES_TRANSCODE_BUDGET_CAPACITY_H
#define NODES_TRANSCODE_BUDGET_CAPACITY_H

#include <stdint.h>

#define CAPACITY_PERCENT     90 /* of the node's cores, at most */
#define CAPACITY_REST_MS     20000
#define CAPACITY_REST_MS_MAX 640000

struct capacity {
    uint32_t millicores, max_millicores;
    uint64_t rest_ms;
    uint64_t settled_ms;     /* until then, workers are still late from before the last step down */
    uint64_t raise_ms;       /* the time of the next step up */
    uint64_t trial_until_ms; /* a step down before it doubles the rest */
};

void capacity_init(struct capacity *c, uint32_t node_millicores);
/* A worker has fallen behind, while the encoders were granted that much. */
void capacity_lower(struct capacity *c, uint32_t granted_millicores, uint64_t now_ms);
/* Call it about once a second. */
void capacity_advance(struct capacity *c, uint64_t now_ms);

#endif
