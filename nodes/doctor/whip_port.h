/* The parts of the subject `ports` that try a WHIP port. Each reports its findings. */
#ifndef NODES_DOCTOR_WHIP_PORT_H
#define NODES_DOCTOR_WHIP_PORT_H

#include "nodes/doctor/doctor.h"

/* At the address of a running node's line. */
void doctor_try_whip_port(const struct doctor *d, const struct config_node *node);
/* TCP at an address that encoders get from this node, unless it is that of the line. */
void doctor_try_whip_candidate(const struct doctor *d, const struct config_address *candidate);
/* For a stopped node. */
void doctor_check_whip_tcp_free(const struct doctor *d);

#endif
