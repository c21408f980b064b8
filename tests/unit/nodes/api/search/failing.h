/* Failures that the tests of the search inject. */
#ifndef TESTS_UNIT_NODES_API_SEARCH_FAILING_H
#define TESTS_UNIT_NODES_API_SEARCH_FAILING_H

#include <stdbool.h>

/* Call it before any JSON value or thread exists. */
void failing_init(void);

/* One allocation fails after `n` have succeeded. Those of JSON values count, and the buffers of
 * other threads. */
void failing_allocation_after(int n);
/* True: the allocation has failed. */
bool failing_allocation_end(void);

/* Only `n` more threads start. */
void failing_threads_after(unsigned n);

/* Each channel has this shown name, but the next read of it fails. NULL: reads are real again. */
void failing_shown_name(const char *text);

#endif
