/* The candidates of each page of one stage. They are gathered once for a page, and kept while the
 * room names it. Loop thread. */
#ifndef NODES_INGEST_UDP_STAGE_ROUTES_H
#define NODES_INGEST_UDP_STAGE_ROUTES_H

#include "nodes/runtime/calls/calls.h"
#include "proto/calls/stage.pb-c.h"

#define STAGE_PAGES_MAX 16

struct page_routes;

/* Starts zeroed, but for the first three members. */
struct stage_routes {
    const struct node *node;
    void (*gathered)(void *data); /* none is pending any more */
    void *data;
    struct page_routes *pages[STAGE_PAGES_MAX]; /* in the order of the last request */
    size_t n;
};

/* The request has at most STAGE_PAGES_MAX pages. Without memory, a page has no candidates. */
void stage_routes_update(struct stage_routes *routes, const Weir__StagePairsRequest *request);
bool stage_routes_are_pending(const struct stage_routes *routes);
/* Ends the call of the last request. */
void stage_routes_reply(const struct stage_routes *routes, bool has_tcp, uint64_t process,
                        struct incoming *call);
void stage_routes_close(struct stage_routes *routes);

#endif
