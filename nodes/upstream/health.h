/* The one table of the hops that have failed. Requests, links and calls all avoid such a hop until
 * it answers GET /readyz, which is asked in the background. A node must then pass the
 * check of its link too (links/progress.h). upstream_failed adds one. Loop thread.
 *
 *     working -> failed -> recovered -> working
 *                   ^----------'
 */
#ifndef NODES_UPSTREAM_HEALTH_H
#define NODES_UPSTREAM_HEALTH_H

#include "nodes/upstream/upstream.h"

/* The env_now_ns of the hop's last failure; 0: it works, or has recovered. */
uint64_t health_failed_ns(const struct upstream *u, uint64_t hop_id);

/* Lower is better: hops that work, then those that answer but are not ready, then the others. The
 * last two are ordered by their last failure. So if no hop is ready, all that answer are used. */
uint64_t health_rank(const struct upstream *u, uint64_t hop_id);
/* For a request that `first` has refused. An unready hop is worth a try only after another one. */
bool health_is_worth_trying(const struct upstream *u, uint64_t hop_id,
                            const struct upstream_hop *first);

/* As upstream_failed. A hop can pass its probe and fail again, so what works elsewhere should not
 * move to it for this time, at most a minute. */
void health_hold_down(struct upstream *u, const struct upstream_hop *hop, unsigned hold_s);
bool health_is_held_down(const struct upstream *u, uint64_t hop_id);

#endif
