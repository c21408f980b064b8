/* A transcript as the words between which a line may break. In a script without blanks, each
 * grapheme is such a word. Pure; any thread. */
#ifndef NODES_SITE_TRANSCRIPT_WORDS_H
#define NODES_SITE_TRANSCRIPT_WORDS_H

#include <stdbool.h>

#include "nodes/site/transcript/transcript.h"

/* Columns of a line. A grapheme takes one, a wide one two, and at least one for each
 * SPEECH_COLUMN_BYTES of its bytes. */
#define SPEECH_LINE_COLUMNS 42
#define SPEECH_COLUMN_BYTES 11

struct speech_word {
    const char *text; /* in the transcript */
    unsigned len;
    unsigned columns; /* 1 to SPEECH_LINE_COLUMNS */
    unsigned segment; /* in which it begins */
    bool follows_blank;
    bool ends_clause; /* with punctuation */
    bool is_masked;
    size_t normal_at, normal_end;
};

struct speech_words {
    const struct speech_transcript *transcript; /* borrowed */
    struct speech_word *at;
    unsigned n;
    char *normal; /* the text as filters compare it */
};

/* WEIR_ENOMEM. speech_words_close is needed only after a success. */
int speech_words_split(const struct speech_transcript *transcript, struct speech_words *ret_words);
void speech_words_close(struct speech_words *words);

#endif
