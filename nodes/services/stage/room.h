/* The rooms of stages at this home (docs/internals/stage.md). A room exists while a page is in it.
 * It follows the views, dismisses those who have lost their right, and tells each page its state.
 * Front loop. */
#ifndef NODES_SERVICES_STAGE_ROOM_H
#define NODES_SERVICES_STAGE_ROOM_H

#include "base/map.h"
#include "nodes/services/stage/admission.h"
#include "nodes/services/stage/outlet.h"
#include "nodes/services/stage/roster.h"
#include "nodes/services/stage/survey.h"

struct stage_rooms {
    const struct node *node;
    struct map by_channel;
    bool is_closed;
    struct stage_hello_limit hello_limit;
};

struct stage_room;

/* A page, as its room knows it. The caller sets the outlet, the credential and the origin. */
struct stage_participant {
    struct stage_room *room; /* NULL: it has not entered, or has left */
    struct stage_outlet outlet;
    struct stage_credential credential;
    struct roster_member member;
};

/* What this node replies to a survey. */
struct stage_claim stage_rooms_claim(const struct stage_rooms *rooms, const char *channel);
/* Dismisses all pages, which then connect to another node. */
void stage_rooms_close(struct stage_rooms *rooms);

/* Opens the room if necessary. The views must have caught up. The caller reports a refusal. */
struct page_refusal stage_room_enter(struct stage_rooms *rooms, const char *channel,
                                     struct stage_participant *p);
/* Does nothing for one that is in no room. */
void stage_room_leave(struct stage_participant *p);
/* Takes a status, a description or a restart from a participant in a room. */
void stage_room_receive(struct stage_participant *p, const struct stage_message *message);

#endif
