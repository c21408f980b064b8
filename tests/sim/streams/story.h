/* The end of a run with streams. Afterwards, the site is healed, and all broadcasts have ended. */
#ifndef TESTS_SIM_STREAMS_STORY_H
#define TESTS_SIM_STREAMS_STORY_H

#include "faults.h"

#define STORY_BY_SEED "any"

/* A story is STORY_BY_SEED, or names of steps with commas between them. */
bool story_is_valid(const char *story);
/* Takes the steps during a fault. `kind` NULL: by seed. */
void story_run(const struct fault_kind *kind, const char *story);
/* The streamers stop, without a fault. */
void story_end_quietly(void);

#endif
