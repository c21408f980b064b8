/* The words of mails, in the reader's language. They come from texts/LANGUAGE/mails.arb, which the
 * build puts into the program (docs/internals/translating.md). Any thread. */
#ifndef NODES_API_MAIL_MAIL_WORDS_H
#define NODES_API_MAIL_MAIL_WORDS_H

#include <stdbool.h>
#include <stdint.h>

#define MAIL_SUBJECT_SIZE 512
#define MAIL_LABEL_SIZE   128

struct mail_words {
    char subject[MAIL_SUBJECT_SIZE], text[4096];
    /* Bit N: line N of the text, from 0, is a link, because it begins with {link} or {site}. An
     * address that a user has written is none. */
    uint64_t link_lines;
};

/* What stands for {name} in a message. */
struct mail_value {
    const char *name, *text;
};
#define MAIL_VALUES(...) ((const struct mail_value[]){__VA_ARGS__, {0}})

/* Fills in the messages KEY.subject and KEY.text. English replaces an unknown language and a
 * missing message. False: out of memory, or the words are too long. */
bool mail_words_make(const char *language, const char *key, const struct mail_value *values,
                     struct mail_words *ret_words);

/* The message GROUP.NAME, with the same fallback. Without memory it is NAME. */
void mail_words_label(const char *language, const char *group, const char *name,
                      char ret_label[MAIL_LABEL_SIZE]);

/* Made by texts.cmake. The last row is empty. */
struct mail_catalog {
    const char *language;
    const unsigned char *arb;
};
extern const struct mail_catalog mail_catalogs[];

#endif
