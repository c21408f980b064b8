#include "nodes/edge/library/words.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/utf8.h"
#include "nodes/site/gate/unicode.h"

#define DIGITS      "0123456789"
#define LENGTH_MAX  40 /* longer numbers are not sorted by their value */
#define SOFT_HYPHEN 0xad

/* Accents, Hebrew and Arabic vowels, and the Arabic letter extension. People type without them,
 * but not without the marks of other scripts. */
static bool is_silent(utf8proc_int32_t code, utf8proc_category_t category)
{
    return (category == UTF8PROC_CATEGORY_MN && code < 0x700) || code == 0x640;
}

static utf8proc_int32_t simplify(utf8proc_int32_t code, void *data)
{
    const utf8proc_category_t category = utf8proc_category(code);
    const bool is_punctuation =
        category >= UTF8PROC_CATEGORY_PC && category <= UTF8PROC_CATEGORY_PO;
    (void)data;
    if (is_silent(code, category)) {
        return SOFT_HYPHEN; /* UTF8PROC_IGNORE removes it */
    }
    return is_punctuation || category == UTF8PROC_CATEGORY_CC ? ' ' : code;
}

/* False: it has other characters, and is only partly folded. */
static bool fold_ascii(char *text)
{
    for (; *text != '\0' && isascii(*text); text++) {
        if (*text != ' ' && (*text < 'a' || *text > 'z')) {
            *text = (char)simplify(tolower(*text), NULL);
        }
    }
    return *text == '\0';
}

char *words_fold(const char *text, size_t max)
{
    char *start = strndup(text, utf8_whole(text, strnlen(text, max)));
    if (start == NULL || fold_ascii(start)) {
        return start;
    }
    char *decomposed =
        unicode_map(start, UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD, NULL);
    free(start);
    if (decomposed == NULL) {
        return NULL;
    }
    char *folded = unicode_map(decomposed, UTF8PROC_COMPOSE | UTF8PROC_IGNORE, simplify);
    free(decomposed);
    if (folded != NULL) { /* some characters grow elevenfold */
        folded[utf8_whole(folded, strnlen(folded, max))] = '\0';
    }
    return folded;
}

/* A number loses its leading zeros, and gets its length in front. Blanks in a row become one. */
void words_sort_key(const char *folded, char ret_key[WORDS_KEY_SIZE])
{
    size_t n = 0;
    folded += strspn(folded, " ");
    while (*folded != '\0' && n + 1 < WORDS_KEY_SIZE) {
        if (!isdigit((unsigned char)*folded)) {
            ret_key[n++] = *folded;
            folded += *folded == ' ' ? strspn(folded, " ") : 1;
            continue;
        }
        folded += strspn(folded, "0");
        const size_t n_digits = strspn(folded, DIGITS);
        ret_key[n++] = (char)('0' + MIN(n_digits, LENGTH_MAX));
        for (size_t i = 0; i < n_digits && n + 1 < WORDS_KEY_SIZE; i++) {
            ret_key[n++] = *folded++;
        }
    }
    ret_key[n] = '\0';
}

static bool is_number(const char *term)
{
    return term[strspn(term, DIGITS)] == '\0';
}

struct words_terms words_split(char *folded)
{
    struct words_terms terms = {0};
    char *rest = NULL;
    for (const char *term = strtok_r(folded, " ", &rest); term != NULL && terms.n < WORDS_TERMS_MAX;
         term = strtok_r(NULL, " ", &rest)) {
        terms.all[terms.n++] = term;
    }
    return terms;
}

/* "7" is in "part 007", but not in "part 17". */
static bool has_number(const char *text, const char *number)
{
    while (number[0] == '0' && number[1] != '\0') {
        number++;
    }
    const size_t len = strlen(number);
    for (const char *at = strstr(text, number); at != NULL; at = strstr(at + 1, number)) {
        if (isdigit((unsigned char)at[len])) {
            continue;
        }
        const char *start = at;
        while (start > text && start[-1] == '0') {
            start--;
        }
        if (start == text || !isdigit((unsigned char)start[-1])) {
            return true;
        }
    }
    return false;
}

static bool has_term(const char *text, const char *term)
{
    return is_number(term) ? has_number(text, term) : strstr(text, term) != NULL;
}

bool words_match(const struct words_terms *terms, const char *title, const char *description)
{
    for (size_t i = 0; i < terms->n; i++) {
        if (!has_term(title, terms->all[i]) && !has_term(description, terms->all[i])) {
            return false;
        }
    }
    return true;
}
