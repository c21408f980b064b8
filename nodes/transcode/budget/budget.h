/* One budget for all the live encoding of a node (media.encode_budget).
 *
 *   homes' reports, workers' LOAD -> claim.h, capacity.h -> allocation.h -> GRANT to each worker
 *
 * It decides once a second, when a quality gets its first viewer, and when a worker falls behind.
 * A worker treats a refused quality like one that it has dropped itself. Loop thread. */
#ifndef NODES_TRANSCODE_BUDGET_BUDGET_H
#define NODES_TRANSCODE_BUDGET_BUDGET_H

#include "base/env.h"
#include "base/list.h"
#include "nodes/transcode/budget/capacity.h"
#include "nodes/transcode/budget/claim.h"

struct budget {
    struct env *env;
    struct env_timer timer;
    struct list members;               /* the oldest first */
    struct allocation_stream *streams; /* for one decision */
    unsigned n_members, members_max;
    uint32_t qualities_max;
    struct capacity capacity;
    struct claim_scale scale;
    uint32_t granted_millicores; /* this and the next one are of the last decision */
    unsigned n_resuming;
};

/* Embedded in a stream, which sets the members up to `data`. The others start zeroed. */
struct budget_member {
    const char *channel, *account;
    const struct plan *plan;
    /* It must not end any stream. */
    void (*send)(void *data, const struct wire_grant *grant);
    void *data;
    struct budget *budget; /* NULL: it has not joined */
    struct list link;
    struct claim claim;
    struct wire_grant grant;   /* the last one sent */
    uint32_t running, refused; /* bits of the qualities that were claimed at the last decision */
};

/* WEIR_ENOMEM. */
int budget_init(struct budget *b, struct env *env, uint32_t node_millicores, uint32_t qualities_max,
                unsigned members_max);
/* After all members have left. */
void budget_close(struct budget *b);

/* Once the worker has its START. */
void budget_join(struct budget *b, struct budget_member *m, const struct claim_start *start);
/* These do nothing for a stream that has not joined. */
void budget_leave(struct budget_member *m);
void budget_see_source(struct budget_member *m, const struct wire_rendition *source);
void budget_see_viewers(struct budget_member *m, uint32_t viewers);
/* Call it before the worker gets that WATCH. */
void budget_see_watch(struct budget_member *m, const struct wire_watch *watch);
void budget_see_load(struct budget_member *m, const struct wire_load *load);

#endif
