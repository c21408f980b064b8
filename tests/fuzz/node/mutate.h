/* Changes scripts. It knows no protocol: it edits JSON, with the words of words.h. */
#ifndef TESTS_FUZZ_NODE_MUTATE_H
#define TESTS_FUZZ_NODE_MUTATE_H

#include "value.h"

/* Reads the words, and the stored scripts as examples. */
void mutate_init(void);
/* Unless it `may_destroy`, the script keeps no step that would spoil the site for later inputs. */
void mutate_script(json_t *steps, bool may_destroy);
/* An array of copies of the step, each with one extreme value. */
json_t *mutate_stretch(json_t *step);
/* A new value, for a member of that name. */
json_t *mutate_value(json_t *value, const char *name);

/* libFuzzer's mutations know the operands of recent comparisons. NULL in other builds. */
size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t max_size) __attribute__((weak));

#endif
