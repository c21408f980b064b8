#include "nodes/site/transcript/words.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <utf8proc.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/utf8.h"
#include "nodes/site/gate/words.h"

#define GRAPHEME_BYTES_MAX 40 /* a longer one is a pile of marks, and may be split */
/* NFKC makes a text up to 11 times longer. */
#define NORMAL_BYTES_MAX (16 * (size_t)SPEECH_TEXT_MAX)

struct grapheme {
    unsigned len, columns;
    bool is_letter, is_punctuation, is_wide;
};

static utf8proc_int32_t code_at(const char *text, size_t left)
{
    return (utf8proc_int32_t)utf8_code_point(text, utf8_length(text, left));
}

static struct grapheme grapheme_at(const char *text, size_t left)
{
    utf8proc_int32_t last = code_at(text, left);
    utf8proc_int32_t state = 0;
    const utf8proc_category_t category = utf8proc_category(last);
    struct grapheme g = {.len = (unsigned)utf8_length(text, left),
                         .is_letter =
                             category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_ND,
                         .is_punctuation = category == UTF8PROC_CATEGORY_PO,
                         .is_wide = utf8proc_charwidth(last) == 2};
    while (g.len < MIN(left, GRAPHEME_BYTES_MAX) && text[g.len] != ' ') {
        const utf8proc_int32_t next = code_at(text + g.len, left - g.len);
        if (utf8proc_grapheme_break_stateful(last, next, &state)) {
            break;
        }
        g.len += (unsigned)utf8_length(text + g.len, left - g.len);
        last = next;
    }
    const unsigned shown = g.is_wide ? 2 : 1;
    g.columns = MAX(shown, howmany(g.len, SPEECH_COLUMN_BYTES));
    return g;
}

/* Punctuation stays with the letter before it, and an apostrophe or a hyphen within its word. */
static bool may_break(const char *text, size_t at, struct grapheme before, struct grapheme after)
{
    const bool follows_word = before.is_letter || (before.is_punctuation && before.is_wide);
    return follows_word && after.is_letter && words_boundary(text, at);
}

static struct speech_word word_at(const struct speech_transcript *t, size_t at)
{
    struct speech_word word = {.text = t->text + at};
    struct grapheme last = {0};
    for (; at < t->len && t->text[at] != ' '; at += last.len) {
        const struct grapheme next = grapheme_at(t->text + at, t->len - at);
        if (word.columns + next.columns > SPEECH_LINE_COLUMNS ||
            may_break(t->text, at, last, next)) {
            break;
        }
        word.len += next.len;
        word.columns += next.columns;
        last = next;
    }
    word.ends_clause = last.is_punctuation;
    return word;
}

static bool put_normal(struct bytes *all, struct speech_word *word)
{
    char *copy = strndup(word->text, word->len);
    char *normal = copy != NULL ? words_normal(copy) : NULL;
    free(copy);
    if (normal == NULL) {
        return false;
    }
    bytes_put(all, " ", word->follows_blank);
    word->normal_at = all->len;
    bytes_put(all, normal, strlen(normal));
    word->normal_end = all->len;
    free(normal);
    return true;
}

int speech_words_split(const struct speech_transcript *t, struct speech_words *ret_words)
{
    struct speech_words words = {.transcript = t, .at = calloc(t->len + 1, sizeof(*words.at))};
    struct bytes normal;
    unsigned segment = 0;
    bool has_memory = words.at != NULL;
    bytes_init(&normal, NORMAL_BYTES_MAX);
    for (size_t at = 0; has_memory && at < t->len;) {
        const bool follows_blank = t->text[at] == ' ';
        at += follows_blank;
        while (segment + 1 < t->n_segments && t->segments[segment + 1].at <= at) {
            segment++;
        }
        struct speech_word *word = &words.at[words.n++];
        *word = word_at(t, at);
        word->follows_blank = follows_blank;
        word->segment = segment;
        has_memory = put_normal(&normal, word);
        at += word->len;
    }
    bytes_put_u8(&normal, 0);
    words.normal = (char *)normal.data;
    if (!has_memory || bytes_error(&normal) != 0) {
        speech_words_close(&words);
        return WEIR_ENOMEM;
    }
    *ret_words = words;
    return 0;
}

void speech_words_close(struct speech_words *words)
{
    free(words->at);
    free(words->normal);
}
