/* The probe of a port of the log. It shows whether full-size packets get through in both
 * directions, which a connection alone does not.
 *
 * A probe is one frame (frame.h) of PORT_PROBE_BYTES, with the type PORT_PROBE_TYPE and a head of
 * zeros. The `peer` and `broker` ports accept one before the hello. Each responds with a frame of
 * the same type and size, and so tells nothing about the node. Nodes of 0.4 don't know it. */
#ifndef PROTO_PORT_PROBE_H
#define PROTO_PORT_PROBE_H

#include "proto/frame.h"

#define PORT_PROBE_TYPE  255
#define PORT_PROBE_BYTES 9216 /* more than a jumbo frame carries */

/* Appends a probe to `out`; errors stick in `out`. */
void port_probe_put(struct bytes *out);
bool port_probe_matches(const struct frame *frame);

#endif
