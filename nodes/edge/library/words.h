/* Text as a channel's library compares it: without case and accents. Pure. */
#ifndef NODES_EDGE_LIBRARY_WORDS_H
#define NODES_EDGE_LIBRARY_WORDS_H

#include <stdbool.h>
#include <stddef.h>

#define WORDS_QUERY_MAX 560 /* bytes */
#define WORDS_TERMS_MAX 8   /* further ones are ignored */
#define WORDS_KEY_SIZE  192

/* Of the first `max` bytes. Punctuation becomes blanks. The caller frees the result. NULL: out of
 * memory, or no UTF-8. */
char *words_fold(const char *text, size_t max);
/* Of a folded title, for strcmp. "part 2" comes before "part 10". */
void words_sort_key(const char *folded, char ret_key[WORDS_KEY_SIZE]);

struct words_terms {
    size_t n;
    const char *all[WORDS_TERMS_MAX];
};
/* Divides a folded query in place. */
struct words_terms words_split(char *folded);
/* True if each term is part of one of the folded texts. A number must match as a whole. */
bool words_match(const struct words_terms *terms, const char *title, const char *description);

#endif
