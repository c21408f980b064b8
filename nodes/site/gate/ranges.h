/* Ranges in the classes of a pattern. PCRE2 looks up the other case of each character in a range,
 * and can't be stopped meanwhile. Patterns are UTF-8. Pure; any thread. */
#ifndef NODES_SITE_GATE_RANGES_H
#define NODES_SITE_GATE_RANGES_H

#include <stdint.h>

/* An upper estimate of the code points in all its ranges. */
uint64_t ranges_width(const char *pattern);
/* A pattern that compiles quickly, and matches the same case-folded texts. Its classes regard case,
 * and list their folded letters. The caller frees it. NULL: the pattern has rare syntax, such as
 * comments, or memory is short. */
char *ranges_fold(const char *pattern);

#endif
