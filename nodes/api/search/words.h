/* The words of all names and titles, to correct typing mistakes. A word counts as often as it was
 * added. One thread at a time. */
#ifndef NODES_API_SEARCH_WORDS_H
#define NODES_API_SEARCH_WORDS_H

#include <stdbool.h>
#include <stddef.h>

struct search_words;
struct search_words *search_words_new(void);        /* NULL: out of memory */
void search_words_free(struct search_words *words); /* may be NULL */

/* Adds (or with -1 removes) each word of a text from search_text_words. WEIR_ENOMEM. */
int search_words_count(struct search_words *words, const char *text, int change);

/* The known word that differs least from `word`, by letters that are wrong, missing, added or
 * swapped. A short word may have one mistake, others two. `word` may also be a beginning. Of equally
 * good words the most frequent one is taken, then the first by alphabet. The answer is valid until the
 * next change. `word` itself: it is known, or the beginning of a known one. NULL: nothing is near. */
const char *search_words_nearest(const struct search_words *words, const char *word);

/* The length of the first part of `word`, if it is two known words without a blank; 0: it is not. */
size_t search_words_split(const struct search_words *words, const char *word);

#endif
