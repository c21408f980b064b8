/* Many runs in a row, and the table of their results. */
#ifndef JEPSEN_CONTROL_MATRIX_H
#define JEPSEN_CONTROL_MATRIX_H

#include "jepsen/control/run.h"

#define MATRIX_WORKLOADS_MAX 9

struct matrix_options {
    struct run_options run; /* of each; seeds count up from its seed */
    const struct workload *workloads[MATRIX_WORKLOADS_MAX];
    unsigned n_workloads;
    const char *nemesis;
    bool all;   /* under every fault separately, then under the mix */
    bool slice; /* each workload once, with different faults: for CI */
    unsigned runs;
    uint32_t seconds;  /* no run starts after this time; 0: no limit */
    const char *store; /* created; one folder per run, and summary.txt */
};
/* The exit status: 0: all valid; 1: one was invalid; 3: one could not be checked, or a workload of
 * the slice did not run. */
int matrix(const struct matrix_options *options);

#endif
