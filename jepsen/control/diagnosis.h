/* What a failed run prints. CI keeps only its output, so that must suffice to find the cause. */
#ifndef JEPSEN_CONTROL_DIAGNOSIS_H
#define JEPSEN_CONTROL_DIAGNOSIS_H

#include <stdio.h>

#include "jepsen/control/run.h"

/* The verdict, the failed commands, and the ends of `commands` and of the logs in `dir`. */
void diagnosis_print(const char *dir, FILE *out);
/* One line with the command that repeats the run. */
void diagnosis_print_repeat(const struct run_options *o, FILE *out);
/* The same for a run of `--faults`. `o` has only the user's options. */
void diagnosis_print_repeat_proof(const struct run_options *o, const char *fault, uint64_t seed,
                                  FILE *out);

#endif
