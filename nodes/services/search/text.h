/* Text as the search compares it: words in lower case without accents, with a blank between them.
 * "Élan: 東京!" becomes "elan 東 京".
 *
 * Scripts that put no blanks between words, and emoji, become one word per character. A phrase of
 * such words therefore finds any part of a text. One thread at a time. */
#ifndef NODES_SERVICES_SEARCH_TEXT_H
#define NODES_SERVICES_SEARCH_TEXT_H

#include <sqlite3.h>
#include <stdbool.h>

#include "base/bytes.h"

#define SEARCH_QUERY_MAX   560 /* bytes: the longest title */
#define SEARCH_PHRASES_MAX 8

struct search_text;
/* Uses the tokenizer of `db`, which must stay open. WEIR_ENOMEM; WEIR_EUNAVAILABLE: SQLite has no
 * FTS5. */
int search_text_open(sqlite3 *db, struct search_text **ret_text);
void search_text_close(struct search_text *text); /* may be NULL */

/* Appends the words. Bytes that are no UTF-8 separate words. Errors are those of `out`. */
void search_text_words(struct search_text *text, const char *from, size_t len, struct bytes *out);

/* What a user typed, as words. Each piece between blanks is a phrase: its words are neighbours. */
struct search_terms {
    char words[4 * SEARCH_QUERY_MAX];
    size_t len;
    unsigned n; /* different phrases; text behind the last possible one is ignored */
    struct search_phrase {
        size_t from, len; /* in `words` */
    } phrases[SEARCH_PHRASES_MAX];
};
/* `query` has at most SEARCH_QUERY_MAX bytes. WEIR_ENOMEM. */
int search_terms_read(struct search_text *text, const char *query, struct search_terms *ret_terms);

/* The letters of the last one of these words. */
unsigned search_last_word_letters(const char *words, size_t len);

/* People write a long number with separators or without: "4,500" is the two words "4 500", and
 * "4500" is one. If the words are either, this gives the other spelling. */
#define SEARCH_NUMBER_SIZE 32
bool search_respell_number(const char *words, size_t len, char ret_words[SEARCH_NUMBER_SIZE]);

/* Where `needle` starts a word: at the start of `words`, else with its last word whole, else
 * anywhere. NULL: nowhere. */
const char *search_words_find(const char *words, const char *needle, size_t len);

/* How well `words` match the terms; 0: a phrase is missing. */
enum search_match {
    SEARCH_NO_MATCH,
    SEARCH_ALL_PHRASES,
    SEARCH_INSIDE,      /* all terms in this order, the last one as the beginning of a word */
    SEARCH_INSIDE_WORD, /* the same with the whole last word */
    SEARCH_START,
    SEARCH_START_WORD,
    SEARCH_EQUAL
};
enum search_match search_terms_match(const struct search_terms *terms, const char *words);

/* The next code point of [*at, end), and advances; 0 for a byte that is no UTF-8. */
uint32_t search_code_point(const uint8_t **at, const uint8_t *end);
void search_put_code_point(struct bytes *out, uint32_t c);

#endif
