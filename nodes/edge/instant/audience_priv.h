/* Shared by audience.c, which keeps the members of a rendition, and member.c, which serves one. */
#ifndef NODES_EDGE_INSTANT_AUDIENCE_PRIV_H
#define NODES_EDGE_INSTANT_AUDIENCE_PRIV_H

#include "nodes/edge/instant/audience.h"

struct audience {
    struct map_link link;
    struct audiences *all;
    struct instant_source *source;
    struct instant_source *successor; /* NULL: the source stays */
    int64_t successor_ms;             /* when it was opened */
    struct list viewers, relays, waiting;
    struct list arriving; /* viewers of other renditions who wait to switch to this one */
    int64_t patience_ms;  /* the highest of its viewers */
    struct env_timer poll, write;
    int64_t written_ms, counted_ms, checked_ms, relays_checked_ms, used_ms, notified_ms;
    int64_t admitted_until_ms;   /* its source is for admitted viewers */
    enum instant_state notified; /* the state that relays know */
    bool has_held;               /* a viewer waits for acknowledgements */
    bool is_unknown;
    bool is_protected;
    bool is_protected_by_views; /* at checked_ms */
};

/* Makes a viewer of the same channel a member of `a`. The caller sets its cursor. */
void audience_move(struct audience *a, struct audience_member *m, int64_t now_ms);

/* Sends what is due. The member may move to its target, or give it up. */
void member_write(struct audience_member *m, int64_t now_ms);
/* False: the member may get no picture or notice now. Before either, a relay learns whether the
 * stream is protected. */
bool member_make_ready(struct audience_member *m);
/* Sends a notice to a relay. False: the socket is full. */
bool member_notify(struct audience_member *m, const char *text);
/* Forgets a waiting switch, if there is one. */
void member_cancel_switch(struct audience_member *m);
/* Ends the waiting switch, and tells the viewer. */
void member_refuse_switch(struct audience_member *m);

#endif
