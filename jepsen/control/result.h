/* How the conclusions of a run combine. */
#ifndef JEPSEN_CONTROL_RESULT_H
#define JEPSEN_CONTROL_RESULT_H

#include "jepsen/control/run.h"

/* Invalid wins over unchecked, in either order. The reasons are listed in the order of the calls,
 * each once. Once a run is not valid, a reason for unchecked is dropped as a consequence. */
void result_conclude(struct run_result *r, enum run_outcome outcome, const char *reason);
/* Makes the run invalid. `finding`: one word. */
void result_find(struct run_result *r, const char *finding, const char *reason);

#endif
