/* The metrics of the WHIP port, from the figures that its process reports. */
#ifndef NODES_INGEST_UDP_PORT_METRICS_H
#define NODES_INGEST_UDP_PORT_METRICS_H

#include "media/input/stage/wire.h"

/* A new process has no counts. */
void port_metrics_note(const struct port_counts *counts);

#endif
