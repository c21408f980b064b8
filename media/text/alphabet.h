/* The letters and code pages of languages, and how well a text fits them. Pure; any thread. */
#ifndef MEDIA_TEXT_ALPHABET_H
#define MEDIA_TEXT_ALPHABET_H

#include <stdbool.h>
#include <stddef.h>
#include <uchar.h>

#define ALPHABET_CODE_PAGES_MAX 4

enum script { SCRIPT_LATIN, SCRIPT_OTHER, SCRIPT_HAN, SCRIPT_JAPANESE, SCRIPT_HANGUL };

struct alphabet {
    const char *languages; /* tags, between blanks */
    enum script script;
    const char *code_pages[ALPHABET_CODE_PAGES_MAX + 1]; /* the usual one first; ends with NULL */
    /* Those beyond ASCII, in lower case, roughly by falling frequency. East Asian scripts list only
     * their most frequent ones. */
    const char16_t *letters;
};

extern const struct alphabet alphabets[]; /* ends with a zeroed one */

/* That of Western Europe for an unknown language. */
const struct alphabet *alphabet_of_language(const char *language);
/* True if a variant of the language uses it, as "sr-latn" does for "sr". */
bool alphabet_is_variant(const struct alphabet *alphabet, const char *language);

/* Estimates the bits that this UTF-8 text needs. Text that was decoded with the wrong code page
 * needs more: it has rare letters, and capitals and symbols inside words. */
double alphabet_cost(const struct alphabet *alphabet, const char *text, size_t len);

#endif
