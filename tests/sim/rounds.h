/* Between rounds.c and compaction.c. The log's private headers conflict with the broker's. */
#ifndef TESTS_SIM_ROUNDS_H
#define TESTS_SIM_ROUNDS_H

#include <stdint.h>

/* The replica in `dir` compacts up to this offset before it may pack, and so drops the codecs. */
void compaction_allow_plain(const char *dir, int64_t upto);

#endif
