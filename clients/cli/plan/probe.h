/* A short piece of work like that of a node. Its CPU time tells how fast this machine is. */
#ifndef CLIENTS_CLI_PLAN_PROBE_H
#define CLIENTS_CLI_PLAN_PROBE_H

#include "base/error.h"

/* The CPU time of one step, in microseconds. It uses `seconds` of CPU time, and loopback. */
int plan_probe_measure(double seconds, double *ret_us, struct error *err);

#endif
