/* Sends a recording's source to the converter of a task, without cuts and gaps
 * (media/input/file/reencode.h). Loop thread. */
#ifndef NODES_MAINTENANCE_LADDER_SOURCE_H
#define NODES_MAINTENANCE_LADDER_SOURCE_H

#include "nodes/services/video/converter.h"
#include "views/recording/recording.h"

/* The owner sets the first three members, and zeroes the others. */
struct ladder_source {
    struct converter *converter;
    struct recording_span rest; /* only its numbers count */
    struct wire_rendition description;
    bool has_described, is_reading_init;
    uint32_t init;          /* that was sent last, */
    uint64_t described_msn; /* before this segment */
    struct wire_part segment;
};

/* Handles a READ. Waits for the store. */
int ladder_source_send_next(struct ladder_source *s);

#endif
