/* Links between broadcasts and the dates of scheduled events. A link lasts as long as its
 * broadcast, also if the event is deleted. Only at a home of the channel. Loop thread. */
#ifndef VIEWS_SCHEDULE_LINK_H
#define VIEWS_SCHEDULE_LINK_H

#include "views/views.h"

struct event_link {
    uint64_t event;
    uint32_t day;             /* its usual local date, in days since 1970 */
    int64_t start_ms, end_ms; /* as scheduled */
};
/* WEIR_ENOTFOUND; errors of the views. */
int event_link_get(struct views *views, const char *channel, uint64_t broadcast,
                   struct event_link *ret_link);

struct event_place {
    uint32_t day;
    int64_t offset; /* the broadcast's start_offset */
};
/* The event's broadcasts before that place, newest first, with those in the trash. A non-zero
 * result of cb ends the walk and is returned. */
typedef int (*event_broadcast_cb)(void *data, struct event_place place, uint64_t broadcast);
int event_broadcasts_before(struct views *views, const char *channel, uint64_t event,
                            struct event_place place, event_broadcast_cb cb, void *data);

#endif
