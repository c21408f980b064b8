/* Encoders that speak RTMP: media/rtmp/rtmp.h on a TCP connection. */
#ifndef NODES_INGEST_RTMP_PUBLISHER_H
#define NODES_INGEST_RTMP_PUBLISHER_H

#include "nodes/ingest/session.h"

/* Owns the connection from here on, also on failure. */
int rtmp_session_new(struct node *node, const struct session_owner *owner,
                     struct env_stream *stream, struct session **ret_session);

#endif
