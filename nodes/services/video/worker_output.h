/* The records that describe a worker's output, and the names of its objects. The caller adds the
 * nodes, and what only it knows. Pure. */
#ifndef NODES_SERVICES_VIDEO_WORKER_OUTPUT_H
#define NODES_SERVICES_VIDEO_WORKER_OUTPUT_H

#include "media/worker_wire.h"
#include "proto/lifecycle.pb-c.h"

#define WORKER_OBJECT_SIZE 96

struct worker_output {
    uint64_t broadcast;
    int64_t epoch;
    char object[WORKER_OBJECT_SIZE]; /* of the last record, which borrows it */
};

/* Without part_target_ms. It also borrows from the arguments. */
Weir__RenditionStart worker_output_start(struct worker_output *o, struct wire_rendition *m,
                                         char *name);
/* Without position and wall_ms. `bytes` are those of the whole part. */
Weir__PartCommitted worker_output_part(struct worker_output *o, const struct wire_part *m,
                                       const char *name, const uint8_t *bytes);
Weir__Thumbnail worker_output_thumbnail(struct worker_output *o, const struct wire_thumbnail *m);

#endif
