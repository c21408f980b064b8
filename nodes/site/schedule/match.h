/* Decides which date of the schedule a running broadcast belongs to. Pure. */
#ifndef NODES_SITE_SCHEDULE_MATCH_H
#define NODES_SITE_SCHEDULE_MATCH_H

#include "views/lifecycle/lifecycle.h"
#include "views/schedule/link.h"

#define MATCH_EARLY_MS INT64_C(1800000) /* a stream may start so long before its date */

/* A link with `event` 0 is absent. */
struct match_facts {
    int64_t now_ms;
    const struct lifecycle_broadcast *broadcast;
    struct event_link own;
    struct event_link running; /* of several, the one that has started last */
    struct event_link next;
    struct event_link previous; /* of the channel's broadcast before this one */
    int64_t previous_ended_ms;
};

struct match {
    enum { MATCH_KEEP, MATCH_LINK, MATCH_DIVIDE } action;
    struct event_link link; /* a new one for MATCH_LINK; otherwise its own */
};
struct match match_decide(const struct match_facts *facts);

#endif
