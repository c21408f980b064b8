/* Deliberate faults, which show that tests would detect them (docs/internals/testing.md lists
 * them).
 *
 * The code that a fault changes asks fault_on("its_name"). Faults exist only where WEIR_FAULTS is
 * defined: in the programs of tests/faults.cmake and in builds configured with -DWEIR_FAULTS=ON,
 * never in a release. */
#ifndef BASE_FAULT_H
#define BASE_FAULT_H

#include <stdbool.h>
#include <stdint.h>

#ifdef WEIR_FAULTS
/* A bit per guard of docs/internals/consensus.md, for the node of such a build. */
extern uint32_t faults_guards_off;
/* Switches a fault on for the rest of the process; at most 8. `name` must stay valid. */
void fault_set(const char *name);
bool fault_on(const char *name);
/* Switches on the faults in the environment's WEIR_FAULTS, separated by commas; `guard_<number>`
 * disables that guard and `guards` all of libraft's. Reports them on standard error. False: the
 * value is malformed. */
bool faults_begin(void);
#else
#define fault_on(name) false
#endif

#endif
