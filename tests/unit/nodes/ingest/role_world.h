/* The role `ingest` with the sessions of session_world.h, and without its other parts. */
#ifndef TESTS_UNIT_NODES_INGEST_ROLE_WORLD_H
#define TESTS_UNIT_NODES_INGEST_ROLE_WORLD_H

#include "nodes/ingest/publisher.h"
#include "session_world.h"

int role_setup(void **state);
int role_teardown(void **state);
/* The channel's encoder has been silent for a second. */
void role_offer_placeholder(const char *channel);
/* An encoder connects over RTMP. Its stream is closed if the role has no seat for it. */
struct virtual_stream *role_connect(void);
/* As for SRT, WHIP, cameras, reruns and browsers. */
int role_seat(struct publisher *publisher);

#endif
