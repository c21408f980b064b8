/* Short pieces of work, whose CPU time tells how fast this machine is. A node mostly makes system
 * calls and a worker runs vector instructions, so a machine has a speed for each. */
#ifndef CLIENTS_CLI_PLAN_PROBE_H
#define CLIENTS_CLI_PLAN_PROBE_H

#include "base/error.h"

/* The CPU time of one step, in microseconds. It uses `seconds` of CPU time, and loopback. */
int plan_probe_measure(double seconds, double *ret_us, struct error *err);
/* The same for one transcoded frame. */
int plan_probe_encoding(double seconds, double *ret_us, struct error *err);

#endif
