/* Which channels the edge must not serve, or not to everybody. Every request for video asks, so the
 * answers are kept. */
#ifndef NODES_EDGE_VISIBILITY_H
#define NODES_EDGE_VISIBILITY_H

#include "nodes/site/audience/right.h"
#include "views/name.h"
#include "views/views.h"

#define VISIBILITY_SLOTS 4096

struct visibility {
    struct views *views;
    struct view_listener listener;
    uint64_t generation; /* older answers are void */
    struct visibility_slot {
        uint64_t generation;
        char channel[NAME_LEN_MAX + 1];
        uint64_t broadcast;
        bool hidden, is_protected;
    } slots[VISIBILITY_SLOTS];
    struct admitted_ticket {
        uint64_t until_ns, broadcast;
        char channel[NAME_LEN_MAX + 1], text[WATCH_TICKET_SIZE];
    } tickets[VISIBILITY_SLOTS];
};

void visibility_init(struct visibility *v, struct views *views);
void visibility_close(struct visibility *v);
/* A view that is rebuilt changes without events, so this runs regularly. */
void visibility_forget(struct visibility *v);
/* True for a suspended or closed channel. */
bool visibility_hides(struct visibility *v, const char *channel);
/* As watch_broadcast_is_protected. At a node that is no home, only the channel counts for another
 * broadcast than WATCH_LIVE, and a home decides the rest. */
bool visibility_protects(struct visibility *v, const struct node *node, const char *channel,
                         uint64_t broadcast);
/* As watch_admits_broadcast. The ticket is filled with NULs. An admission is kept for a second. */
bool visibility_admits(struct visibility *v, const struct node *node, const char *channel,
                       uint64_t broadcast, const char ticket[WATCH_TICKET_SIZE]);

#endif
