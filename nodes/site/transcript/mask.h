/* Masks the words that a chat filter matches. A filter only says whether a text matches, so the
 * words are found by narrowing the text down. One thread. */
#ifndef NODES_SITE_TRANSCRIPT_MASK_H
#define NODES_SITE_TRANSCRIPT_MASK_H

#include "nodes/site/gate/filter.h"
#include "nodes/site/transcript/words.h"

/* A word about which a pattern can't decide is masked. `limit` may be NULL. */
void speech_mask(struct speech_words *words, struct filter *filter, const struct cpu_limit *limit);

#endif
