/* Ends the fuzzer with a finding, and keeps the steps that led to it. */
#ifndef TESTS_FUZZ_NODE_FINDING_H
#define TESTS_FUZZ_NODE_FINDING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

_Noreturn void finding(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* A fault may need earlier inputs. So `folder`/history collects all inputs of a site as one script,
 * and the command that repeats it is printed. */
void history_begin(const char *folder, const char *site);
void history_add(const uint8_t *input, size_t size);

#endif
