/* Tests the tests: nodes of a fault build break one promise at a time (base/fault.h), and a
 * workload under a nemesis has to detect it. A fault counts as detected when a run is invalid for a
 * reason listed in its table row. Another anomaly, a node that did not come back, or an unchecked
 * run proves nothing. */
#ifndef JEPSEN_CONTROL_PROOF_H
#define JEPSEN_CONTROL_PROOF_H

#include "jepsen/control/matrix.h"

/* Tests every row of the table, or only those of the faults in `fault` (separated by commas). Seeds
 * count up until the fault is detected, for at most options->runs. Prints the results and writes
 * them to faults.txt in the store. The exit status: 0: all were detected; 1: one was not; 2:
 * unknown fault; 3: a run was unchecked. */
int proof(const struct matrix_options *options, const char *fault);

#endif
