/* Direction controls let a text show its letters or words in another order than it has. */
#include <fribidi/fribidi.h>
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#include "nodes/site/gate/words.h"

#define PARAGRAPH_SEPARATOR 0x2029

/* Unicode's property Bidi_Control. */
static bool is_control(FriBidiChar c)
{
    return c == 0x61c || c == 0x200e || c == 0x200f || (c >= 0x202a && c <= 0x202e) ||
           (c >= 0x2066 && c <= 0x2069);
}

static FriBidiChar take_character(const char **text)
{
    utf8proc_int32_t c = 0;
    utf8proc_ssize_t n = utf8proc_iterate((const uint8_t *)*text, -1, &c);
    *text += n > 0 ? n : 1;
    return n > 0 ? (FriBidiChar)c : '?';
}

static bool has_control(const char *text)
{
    text += strcspn(text, "\xd8\xe2"); /* their first bytes */
    while (*text != '\0') {
        if (is_control(take_character(&text))) {
            return true;
        }
    }
    return false;
}

/* Lays a paragraph out from left to right, without its controls. Returns the new length. */
static FriBidiStrIndex lay_out(const FriBidiChar *text, FriBidiStrIndex n, FriBidiChar *out)
{
    FriBidiParType direction = FRIBIDI_PAR_ON; /* of its first letter, as on the page */
    FriBidiStrIndex kept = 0;
    if (n == 0 || fribidi_log2vis(text, n, &direction, out, NULL, NULL, NULL) == 0) {
        return 0;
    }
    for (FriBidiStrIndex i = 0; i < n; i++) {
        if (!is_control(out[i])) {
            out[kept++] = out[i];
        }
    }
    return kept;
}

/* The normal form of a text without controls that looks the same. NULL: out of memory. */
static char *in_shown_order(const char *text)
{
    size_t size = strlen(text) + 2;
    FriBidiChar *all = calloc(2 * size, sizeof(*all));
    if (all == NULL) {
        return NULL;
    }
    FriBidiChar *shown = all + size;
    FriBidiChar *paragraph = all;
    FriBidiStrIndex n = 0;
    while (*text != '\0') {
        FriBidiChar c = take_character(&text);
        if (c != PARAGRAPH_SEPARATOR) {
            paragraph[n++] = c;
        }
        if (c == PARAGRAPH_SEPARATOR || *text == '\0') {
            n = lay_out(paragraph, n, shown);
            paragraph += lay_out(shown, n, paragraph); /* Hebrew and Arabic are turned back */
            *paragraph++ = ' ';
            n = 0;
        }
    }
    (void)utf8proc_reencode((utf8proc_int32_t *)all, paragraph - all, 0); /* in place, as UTF-8 */
    char *normal = words_normal((const char *)all);
    free(all);
    return normal;
}

char *words_as_read(const char *text, const char *normal)
{
    char *shown = has_control(text) ? in_shown_order(text) : NULL;
    if (shown == NULL) {
        return words_unmasked(normal);
    }
    char *unmasked = words_unmasked(shown);
    if (unmasked == NULL) {
        return shown;
    }
    free(shown);
    return unmasked;
}
