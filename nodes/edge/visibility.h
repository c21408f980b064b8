/* Which channels the edge must not serve. Every request for video asks, so the answers are kept. */
#ifndef NODES_EDGE_VISIBILITY_H
#define NODES_EDGE_VISIBILITY_H

#include "views/name.h"
#include "views/views.h"

#define VISIBILITY_SLOTS 4096

struct visibility {
    struct views *views;
    struct view_listener listener;
    uint64_t generation; /* older answers are void */
    struct {
        uint64_t generation;
        char channel[NAME_LEN_MAX + 1];
        bool hidden;
    } slots[VISIBILITY_SLOTS];
};

void visibility_init(struct visibility *v, struct views *views);
void visibility_close(struct visibility *v);
/* A view that is rebuilt changes without events, so this runs regularly. */
void visibility_forget(struct visibility *v);
/* True for a suspended channel. */
bool visibility_hides(struct visibility *v, const char *channel);

#endif
