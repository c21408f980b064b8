#include "nodes/site/gate/words.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <utf8proc.h>

#include "base/bytes.h"
#include "nodes/site/gate/unicode.h"

#define DIGITS   "0123456789"
#define LETTERS  "abcdefghijklmnopqrstuvwxyz"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

#define SOFT_HYPHEN        0xad
#define OBJECT_REPLACEMENT 0xfffc

static int32_t code_at(const char *text)
{
    utf8proc_int32_t c = 0;
    (void)utf8proc_iterate((const uint8_t *)text, -1, &c);
    return c;
}

bool words_is_filler(int32_t c)
{
    return c == 0x115f || c == 0x1160 || c == 0x2800 || c == 0x3164 || c == 0xffa0 || c == 0x1d159;
}

/* utf8proc omits the unassigned characters of Unicode's ignorable ranges. */
static bool is_invisible(int32_t c)
{
    return utf8proc_get_property(c)->ignorable || (c >= 0xe0000 && c <= 0xe0fff) || c == 0x2065 ||
           (c >= 0xfff0 && c <= 0xfff8);
}

bool words_is_blank(int32_t c)
{
    utf8proc_category_t category = utf8proc_category(c);
    return words_is_filler(c) || category == UTF8PROC_CATEGORY_ZS ||
           category == UTF8PROC_CATEGORY_ZL || category == UTF8PROC_CATEGORY_ZP;
}

/* Of Hebrew and Arabic. */
static bool is_optional_mark(int32_t c)
{
    return c == 0x640 || (c >= 0x591 && c < 0x700 && utf8proc_category(c) == UTF8PROC_CATEGORY_MN &&
                          (c < 0x653 || c > 0x655));
}

static utf8proc_int32_t plain_form(utf8proc_int32_t c, void *data)
{
    (void)data;
    if (words_is_blank(c)) {
        return ' ';
    }
    if (is_invisible(c) || is_optional_mark(c) || utf8proc_category(c) == UTF8PROC_CATEGORY_CF ||
        c == OBJECT_REPLACEMENT) {
        return SOFT_HYPHEN; /* which is dropped */
    }
    if (c == 0x2018 || c == 0x2019 || c == 0x2bc) {
        return '\'';
    }
    return c >= 0x201c && c <= 0x201e ? '"' : c;
}

static char *fold_unicode(const char *text)
{
    const utf8proc_option_t options =
        UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE;
    return unicode_map(text, options, plain_form);
}

char *words_normal(const char *text)
{
    const uint8_t *end = (const uint8_t *)text;
    size_t n = 0;
    while (*end != '\0' && *end < 0x80) {
        end++;
    }
    char *out = *end == '\0' ? strdup(text) : fold_unicode(text);
    if (out == NULL) {
        return NULL;
    }
    for (const char *p = out; *p != '\0'; p++) {
        if (*p != ' ' || (n > 0 && p[1] != ' ' && p[1] != '\0')) {
            out[n++] = *p >= 'A' && *p <= 'Z' ? (char)(*p | 0x20) : *p;
        }
    }
    out[n] = '\0';
    return out;
}

char *words_composed(const char *text, bool composed)
{
    utf8proc_option_t form = composed ? UTF8PROC_COMPOSE : UTF8PROC_DECOMPOSE;
    return unicode_map(text, UTF8PROC_STABLE | form, NULL);
}

void words_trim_end(char *text)
{
    char *end = text;
    for (char *at = text; *at != '\0';) {
        utf8proc_int32_t c = 0;
        utf8proc_ssize_t n = utf8proc_iterate((const uint8_t *)at, -1, &c);
        at += n > 0 ? n : 1;
        if (n <= 0 || !(c == ' ' || words_is_filler(c) || is_invisible(c))) {
            end = at;
        }
    }
    *end = '\0';
}

uint64_t words_digest(const char *normal)
{
    static const uint8_t key[crypto_shorthash_KEYBYTES] = {0};
    uint8_t hash[crypto_shorthash_BYTES];
    (void)crypto_shorthash(hash, (const uint8_t *)normal, strlen(normal), key);
    return load_le64(hash);
}

/* Four numbers, and a path or a port: without one they may be a version. */
static bool has_numeric_link(const char *text)
{
    for (const char *at = strpbrk(text, DIGITS); at != NULL; at = strpbrk(at, DIGITS)) {
        unsigned n_parts = 1;
        for (at += strspn(at, DIGITS); at[0] == '.' && strspn(at + 1, DIGITS) > 0; n_parts++) {
            at += 1 + strspn(at + 1, DIGITS);
        }
        if (n_parts >= 4 && (*at == '/' || (*at == ':' && strspn(at + 1, DIGITS) > 0))) {
            return true;
        }
    }
    return false;
}

/* Without a scheme or a path, only common endings count: people omit the space after a full
 * stop. */
static bool has_link(const char *normal)
{
    static const char endings[] =
        " com net org edu gov info biz io co gg tv ly me app dev xyz top site online shop store "
        "club link click live pro ru su cn de uk fr nl pl br jp kr eu ca au ch cc tk ai ";
    for (const char *dot = strchr(normal, '.'); dot != NULL; dot = strchr(dot + 1, '.')) {
        char ending[16];
        size_t n = strspn(dot + 1, LETTERS);
        if (dot == normal || dot[-1] == ' ' || dot[-1] == '.' || n < 2) {
            continue;
        }
        (void)snprintf(ending, sizeof(ending), " %.*s ", (int)(n < 12 ? n : 12), dot + 1);
        if (dot[1 + n] == '/' || strstr(endings, ending) != NULL ||
            (dot - normal >= 3 && memcmp(dot - 3, "www", 3) == 0 &&
             words_boundary(normal, (size_t)(dot - normal) - 3))) {
            return true;
        }
    }
    return strstr(normal, "://") != NULL || has_numeric_link(normal);
}

bool words_have_link(const char *text, const char *normal)
{
    char *unmasked = words_as_read(text, normal);
    bool found = has_link(normal) || (unmasked != NULL && has_link(unmasked));
    free(unmasked);
    return found;
}

static bool is_in_spaced_word(int32_t c)
{
    utf8proc_category_t category = utf8proc_category(c);
    bool unspaced = (c >= 0xe00 && c < 0x10a0) || (c >= 0x1780 && c < 0x1800) ||
                    (c >= 0x2e80 && c < 0xa000) || (c >= 0xac00 && c < 0xd800) || c >= 0x20000;
    return category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_NO && !unspaced;
}

bool words_boundary(const char *normal, size_t at)
{
    size_t before = at;
    while (before > 0 && (normal[--before] & 0xc0) == 0x80) {}
    return at == 0 || !is_in_spaced_word(code_at(normal + before)) ||
           !is_in_spaced_word(code_at(normal + at));
}

size_t words_emote_len(const char *text)
{
    size_t n = text[0] == ':' ? strspn(text + 1, LETTERS CAPITALS DIGITS "_") : 0;
    return n > 0 && text[1 + n] == ':' ? n + 2 : 0;
}

size_t words_emoji_len(const char *text)
{
    static const char keycap[] = "\xef\xb8\x8f\xe2\x83\xa3";
    utf8proc_int32_t c = 0;
    utf8proc_ssize_t n = utf8proc_iterate((const uint8_t *)text, -1, &c);
    if (n == 1) {
        return c > ' ' && c <= '9' && strncmp(text + 1, keycap, strlen(keycap)) == 0
                   ? sizeof(keycap)
                   : c == ' ';
    }
    const utf8proc_property_t *p = utf8proc_get_property(c);
    bool part = p->ignorable || p->boundclass == UTF8PROC_BOUNDCLASS_EXTENDED_PICTOGRAPHIC ||
                p->boundclass == UTF8PROC_BOUNDCLASS_REGIONAL_INDICATOR ||
                (c >= 0x1f3fb && c <= 0x1f3ff);
    return n > 0 && part ? (size_t)n : 0;
}
