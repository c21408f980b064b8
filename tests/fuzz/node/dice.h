/* Random choices of the mutator. */
#ifndef TESTS_FUZZ_NODE_DICE_H
#define TESTS_FUZZ_NODE_DICE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define COUNT(array)  (sizeof(array) / sizeof((array)[0]))
#define ANY_OF(array) ((array)[dice(COUNT(array))])

void dice_seed(uint64_t seed);
/* From 0 to n - 1; 0 if n is 0. */
size_t dice(size_t n);
bool one_in(size_t n);
/* Borrowed. NULL: there is none. */
const char *any_key(json_t *object);
json_t *any_element(json_t *array);
/* Below 2^bits, or just above. Each magnitude is equally likely, and usual limits are preferred. */
size_t any_size(unsigned bits);
/* At or beside the limit of an integer type. */
int64_t any_edge(void);
int64_t any_number(void);

#endif
