/* In place of a command link: the test is the node at its far end. */
#ifndef TESTS_UNIT_NODES_CHAT_FAR_END_H
#define TESTS_UNIT_NODES_CHAT_FAR_END_H

#include "nodes/chat/link/uplink.h"

extern struct uplink *uplink; /* the last one that was dialled */
extern struct chat_link_message last_request;
extern unsigned n_requests, n_requests_before_leave;

/* Waits until a link is dialled. */
void far_end_accept(void);
/* Answers the last request, as that of a viewer who is logged in. */
void far_end_answer(const char *json);

#endif
