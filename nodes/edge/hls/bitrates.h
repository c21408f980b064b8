/* Measures the bitrates of the segments that a playlist lists. Pure. */
#ifndef NODES_EDGE_HLS_BITRATES_H
#define NODES_EDGE_HLS_BITRATES_H

#include "nodes/edge/edge.h"
#include "views/lifecycle/peak.h"

#define BITRATE_METER_SEGMENTS 32 /* more than a peak spans */

struct bitrate_meter {
    struct edge_variant *variant;
    /* Zero at first: */
    struct peak_segment newest[BITRATE_METER_SEGMENTS], total;
    unsigned n;
    uint32_t peak;
};

/* Ignores one without bytes. */
void bitrate_meter_add(struct bitrate_meter *meter, const struct playlist_segment *segment);
/* Sets the variant's bitrates. It keeps them if no segment had bytes. */
void bitrate_meter_finish(const struct bitrate_meter *meter);

#endif
