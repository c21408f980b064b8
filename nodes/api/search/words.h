/* The words of all names and titles, to correct typing mistakes. They are the sorted table `word`.
 * A word counts as often as it was added. Single characters are left out. One thread at a time. */
#ifndef NODES_API_SEARCH_WORDS_H
#define NODES_API_SEARCH_WORDS_H

#include "base/error.h"
#include "nodes/services/search/text.h"

#define SEARCH_READS_MAX       1500 /* of the table, for all corrections of a query */
#define SEARCH_WORD_SIZE       (4 * SEARCH_QUERY_MAX)
#define SEARCH_COMPLETIONS_MAX 4

struct search_words;
/* `db` must stay open. */
int search_words_open(sqlite3 *db, struct search_words **ret_words, struct error *err);
void search_words_close(struct search_words *words); /* may be NULL */

/* Adds (or with -1 removes) each word of a text from search_text_words. The result is SQLite's. */
int search_words_count(struct search_words *words, const char *text, int change);

/* Appends what `word` was meant to be, and returns 1:
 * - itself, if it is known or the beginning of a known word, or is too short;
 * - else two known words, if it is those without a blank;
 * - else the known word that differs least, by letters that are wrong, missing, added or swapped.
 *   A short word may have one mistake, others two. `word` may also be a beginning. Of equally good
 *   words the most frequent one is taken, then the first by alphabet.
 * 0: nothing is near. Each read of the table lowers *reads_left; at 0, the best so far is taken. */
int search_words_correct(struct search_words *words, const char *word, unsigned *reads_left,
                         struct bytes *out, struct error *err);

/* The most frequent of the first few words that are longer than a beginning. */
struct search_completions {
    struct search_completion {
        char rest[64];
        int64_t n;
    } at[SEARCH_COMPLETIONS_MAX];
    unsigned n;
    int64_t n_uses; /* of all those few, and of the beginning as a word */
};
int search_words_complete(struct search_words *words, const char *beginning, size_t len,
                          struct search_completions *ret_completions, struct error *err);

#endif
