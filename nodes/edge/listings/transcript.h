/* The cues of a recording or a clip as JSON, in pages. Front loop. */
#ifndef NODES_EDGE_LISTINGS_TRANSCRIPT_H
#define NODES_EDGE_LISTINGS_TRANSCRIPT_H

#include "nodes/runtime/endpoint.h"

extern const struct endpoint edge_transcript_endpoints[];

#endif
