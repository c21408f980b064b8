/* What the mutator knows: the values that members of each name had, and the names that the handlers
 * of each request have looked for. */
#ifndef TESTS_FUZZ_NODE_WORDS_H
#define TESTS_FUZZ_NODE_WORDS_H

#include "value.h"

enum words_source { WORDS_OF_SCRIPTS, WORDS_OF_ANSWERS };

/* Notes the members at any depth. */
void words_learn(json_t *value, enum words_source source);
/* Lists of values by name. */
void words_load(const char *path);
bool words_know(const char *name);
/* A new value that suits the name, or any if the name is unknown or NULL. */
json_t *words_for(const char *name);
json_t *words_number_for(const char *name);

/* Until the next call, notes which headers, parameters and members the programs look for. */
void words_watch(json_t *step);
/* Those names as keys, for `place`: "headers", "query" or "body". NULL: there is none. */
json_t *words_looked_for(json_t *step, const char *place);

#endif
