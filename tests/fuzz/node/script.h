/* An input of the fuzzer is a script: one step a line, as a JSON object (README.md). */
#ifndef TESTS_FUZZ_NODE_SCRIPT_H
#define TESTS_FUZZ_NODE_SCRIPT_H

#include "value.h"

#define SCRIPT_TIMES_MAX 1200

/* An array of steps. Other lines are left out. */
json_t *script_parse(const uint8_t *data, size_t size);
/* Any line but a step, a comment or an empty one ends the fuzzer. */
json_t *script_load(const char *path);
/* Closes its connections at the end. False: a turn of a loop took more CPU time than
 * `turn_ms_max`, unless that is 0. */
bool script_run(json_t *steps, uint64_t turn_ms_max);
/* A step that fails is repeated for a while, and then is a finding. */
void script_run_strictly(const char *path);
/* A missing file ends the fuzzer. */
struct bytes read_file(const char *path);

#endif
