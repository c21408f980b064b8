/* Undoes spellings that pass a filter and read like the word that it names. */
#include <stdlib.h>
#include <string.h>
#include <uchar.h>
#include <utf8proc.h>

#include "nodes/site/gate/words.h"

/* Each letter of the first row resembles the one below it. The first EXACT ones can't be told
 * apart; the others resemble it roughly, or as capitals. */
static const char32_t others[] = U"аеорсухіѕјԁһԛԝονвкмнтпгьαβεηικμρτυχζɑɡıɩ";
static const char latin[] = "aeopcyxisjdhqwovbkmhtnrbabehikmptuxzagii";
#define EXACT 16
_Static_assert(sizeof(others) / sizeof(others[0]) == sizeof(latin), "the rows are pairs");

enum script { SCRIPT_AS_IT_IS, SCRIPT_LATIN, SCRIPT_CYRILLIC };

/* -1: it resembles no Latin letter. */
static int place_of(int32_t c)
{
    for (int i = 0; c >= 0x80 && c < 0x530 && others[i] != 0; i++) {
        if ((int32_t)others[i] == c) {
            return i;
        }
    }
    return -1;
}

static bool is_latin(int32_t c)
{
    return c >= 'a' && c <= 'z';
}

static bool is_cyrillic(int32_t c)
{
    return c >= 0x400 && c < 0x530;
}

static bool is_letter(int32_t c)
{
    utf8proc_category_t category = utf8proc_category(c);
    return category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_LO;
}

/* Accents that belong to a letter were composed with it; those that are left decorate it. */
static bool is_decoration(int32_t c)
{
    return (c >= 0x300 && c < 0x370) || (c >= 0x483 && c < 0x48a) || (c >= 0x1ab0 && c < 0x1b00) ||
           (c >= 0x1dc0 && c < 0x1e00) || (c >= 0x20d0 && c < 0x2100) ||
           (c >= 0xfe20 && c < 0xfe30);
}

static enum script script_of(const int32_t *word, size_t n)
{
    bool has_latin = false, has_own_cyrillic = false, all_exact = true;
    for (size_t i = 0; i < n; i++) {
        int place = place_of(word[i]);
        has_latin |= is_latin(word[i]);
        has_own_cyrillic |= is_cyrillic(word[i]) && place < 0;
        all_exact &= place >= 0 && place < EXACT;
    }
    if (has_latin) {
        return has_own_cyrillic ? SCRIPT_CYRILLIC : SCRIPT_LATIN;
    }
    return all_exact ? SCRIPT_LATIN : SCRIPT_AS_IT_IS;
}

static void unmask_word(int32_t *word, size_t n)
{
    enum script script = script_of(word, n);
    for (size_t i = 0; i < n && script != SCRIPT_AS_IT_IS; i++) {
        int place = place_of(word[i]);
        const char *twin = is_latin(word[i]) ? strchr(latin, word[i]) : NULL;
        if (script == SCRIPT_LATIN && place >= 0) {
            word[i] = (uint8_t)latin[place];
        } else if (script == SCRIPT_CYRILLIC && twin != NULL) {
            word[i] = (int32_t)others[twin - latin];
        }
    }
}

/* Returns the number of characters. */
static size_t decode(const char *text, int32_t *out)
{
    size_t n = 0;
    for (const uint8_t *at = (const uint8_t *)text; *at != '\0';) {
        at += utf8proc_iterate(at, -1, &out[n]);
        /* Browsers take the ideographic full stop in a host name for a dot. */
        if (out[n] == 0x3002 && n > 0 && is_latin(out[n - 1]) && is_latin(*at)) {
            out[n] = '.';
        }
        n += !is_decoration(out[n]);
    }
    return n;
}

char *words_unmasked(const char *normal)
{
    size_t ascii = 0;
    while (normal[ascii] != '\0' && (uint8_t)normal[ascii] < 0x80) {
        ascii++;
    }
    int32_t *text = normal[ascii] != '\0' ? malloc((strlen(normal) + 1) * sizeof(*text)) : NULL;
    if (text == NULL) {
        return NULL;
    }
    size_t n = decode(normal, text);
    for (size_t start = 0, end = 0; start < n; start = end + 1) {
        for (end = start; end < n && is_letter(text[end]);) {
            end++;
        }
        unmask_word(text + start, end - start);
    }
    /* In place, as UTF-8. */
    if (utf8proc_reencode(text, (utf8proc_ssize_t)n, 0) < 0 || strcmp((char *)text, normal) == 0) {
        free(text);
        return NULL;
    }
    return (char *)text;
}
