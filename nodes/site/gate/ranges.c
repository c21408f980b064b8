#include "nodes/site/gate/ranges.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <utf8proc.h>

#include "base/bytes.h"
#include "base/text/affix.h"

#define CODE_MAX     0x10ffff
#define CAPITALS_MAX 4096 /* Unicode has about 1,500 */
#define FIRST_EMOJI  0x1f000
#define MEMBERS_MAX  200
#define FOLDED_MAX   65536      /* bytes */
#define NO_CODE      UINT32_MAX /* a set such as \d, which does not depend on case */

/* Reads a character, which may be written as a number. */
static uint32_t take_code(const char **pattern)
{
    static const struct {
        const char *start;
        int base;
    } numbers[] = {{"\\x{", 16}, {"\\N{U+", 16}, {"\\o{", 8}};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        size_t len = strlen(numbers[i].start);
        if (strncmp(*pattern, numbers[i].start, len) == 0) {
            char *end = NULL;
            unsigned long code = strtoul(*pattern + len, &end, numbers[i].base);
            *pattern = end + (*end == '}');
            return (uint32_t)MIN(code, CODE_MAX);
        }
    }
    utf8proc_int32_t code = 0;
    utf8proc_ssize_t len = utf8proc_iterate((const uint8_t *)*pattern, -1, &code);
    *pattern += MAX(len, 1);
    return (uint32_t)MAX(code, 0);
}

/* This estimate knows no classes or quotes, so it does not believe a very high start. */
uint64_t ranges_width(const char *pattern)
{
    uint64_t covered = 0;
    uint32_t before[2] = {0}; /* the last character, and the one before it */
    while (*pattern != '\0') {
        if (strncmp(pattern, "\\Q", 2) == 0 || strncmp(pattern, "\\E", 2) == 0) {
            pattern += 2;
            continue;
        }
        uint32_t code = take_code(&pattern);
        uint32_t start = MIN(before[1], FIRST_EMOJI);
        if (before[0] == '-' && code > start) {
            covered += code - start;
        }
        if (before[0] != '-' || code != ' ') { /* (?xx) allows blanks in a range */
            before[1] = before[0];
            before[0] = code;
        }
    }
    return covered;
}

/* --- Reading a class --- */

struct range {
    uint32_t first, last;
};

struct members {
    struct range ranges[MEMBERS_MAX];
    size_t n;
};

/* `*at` is a backslash. False: the escape is a rare one. */
static bool take_escape(const char **at, uint32_t *ret_code)
{
    static const char controls[] = "tnfr";
    const char *p = *at;
    if (p[1] == '\0') {
        return false;
    }
    if (str_starts_with(p, "\\x{") || str_starts_with(p, "\\o{") || str_starts_with(p, "\\N{U+")) {
        *ret_code = take_code(at);
    } else if (p[1] == 'x' && isxdigit((uint8_t)p[2]) && isxdigit((uint8_t)p[3])) {
        const char digits[] = {p[2], p[3], '\0'};
        *ret_code = (uint32_t)strtoul(digits, NULL, 16);
        *at += 4;
    } else if ((str_starts_with(p, "\\p{") || str_starts_with(p, "\\P{")) &&
               strchr(p, '}') != NULL) {
        *ret_code = NO_CODE;
        *at = strchr(p, '}') + 1;
    } else if (strchr("dDhHsSvVwW", p[1]) != NULL) {
        *ret_code = NO_CODE;
        *at += 2;
    } else if (strchr(controls, p[1]) != NULL) {
        *ret_code = (uint8_t)"\t\n\f\r"[strchr(controls, p[1]) - controls];
        *at += 2;
    } else if (!isalnum((uint8_t)p[1])) {
        *ret_code = (uint8_t)p[1];
        *at += 2;
        return *ret_code < 0x80;
    } else {
        return false;
    }
    return true;
}

static bool take_member(const char **at, bool is_quoted, uint32_t *ret_code)
{
    if (**at == '\\') {
        return !is_quoted && take_escape(at, ret_code);
    }
    if (**at == '\0') {
        return false;
    }
    *ret_code = take_code(at);
    return true;
}

/* Reads from the first member on. Returns the text behind the class; NULL: rare syntax. */
static const char *take_members(const char *at, struct members *m)
{
    enum { AT_MEMBER, AFTER_CHARACTER, AFTER_HYPHEN } state = AT_MEMBER;
    bool is_quoted = false;
    while (is_quoted || *at != ']' || m->n == 0) {
        uint32_t code = 0;
        if (str_starts_with(at, "\\E") || (!is_quoted && str_starts_with(at, "\\Q"))) {
            is_quoted = at[1] == 'Q';
            at += 2;
        } else if (!is_quoted && *at == '-' && state == AFTER_CHARACTER) {
            state = AFTER_HYPHEN;
            at++;
        } else if (m->n == MEMBERS_MAX || !take_member(&at, is_quoted, &code)) {
            return NULL;
        } else if (state == AFTER_HYPHEN) {
            m->ranges[m->n - 1].last = code;
            state = AT_MEMBER;
        } else {
            m->ranges[m->n++] = (struct range){code, code};
            state = code != NO_CODE ? AFTER_CHARACTER : AT_MEMBER;
        }
    }
    return at + 1;
}

/* --- Folding --- */

static bool has_member(const struct members *m, uint32_t code)
{
    for (size_t i = 0; i < m->n; i++) {
        if (code >= m->ranges[i].first && code <= m->ranges[i].last) {
            return true;
        }
    }
    return false;
}

/* The letters that case folding replaces by one other letter. */
struct capitals {
    struct {
        uint32_t code, folded;
    } items[CAPITALS_MAX];
    size_t n;
};

static void add_if_capital(struct capitals *all, utf8proc_int32_t code)
{
    utf8proc_int32_t folded = 0;
    if (utf8proc_get_property(code)->casefold_seqindex != UINT16_MAX &&
        utf8proc_decompose_char(code, &folded, 1, UTF8PROC_CASEFOLD, NULL) == 1) {
        assert(all->n < CAPITALS_MAX);
        all->items[all->n].code = (uint32_t)code;
        all->items[all->n++].folded = (uint32_t)folded;
    }
}

static void find_capitals(struct capitals *ret_all)
{
    static const struct range with_case[] = {
        {0x41, 0x5ff},     {0x1000, 0x13ff},   {0x1c00, 0x2dff},   {0xa600, 0xabff},
        {0xff00, 0x10dff}, {0x11800, 0x118ff}, {0x16e00, 0x16eff}, {0x1e900, 0x1e9ff}};
    ret_all->n = 0;
    for (size_t i = 0; i < sizeof(with_case) / sizeof(with_case[0]); i++) {
        for (uint32_t code = with_case[i].first; code <= with_case[i].last; code++) {
            add_if_capital(ret_all, (utf8proc_int32_t)code);
        }
    }
}

static void put_folded_letters(struct bytes *out, const struct capitals *all,
                               const struct members *m)
{
    for (size_t i = 0; i < all->n; i++) {
        uint32_t folded = all->items[i].folded;
        if (has_member(m, all->items[i].code) && !has_member(m, folded)) {
            uint8_t text[4];
            bytes_put(out, text, (size_t)utf8proc_encode_char((utf8proc_int32_t)folded, text));
        }
    }
}

static bool begins_with_nothing(const char *text)
{
    return str_starts_with(text, "\\Q\\E") || str_starts_with(text, "\\E");
}

/* Returns the text behind the class; NULL: rare syntax. */
static const char *put_class(struct bytes *out, const struct capitals *capitals, const char *at)
{
    struct members m = {0};
    bool is_negated = at[1] == '^';
    const char *first = at + 1 + is_negated;
    const char *end = begins_with_nothing(first) ? NULL : take_members(first, &m);
    if (end == NULL) {
        return NULL;
    }
    /* A quantifier stays at its class, because a repeated group needs more steps. */
    size_t quantifier_len = strspn(end, "*+?{}, 0123456789");
    end += quantifier_len;
    if (quantifier_len > 0 && begins_with_nothing(end)) {
        return NULL; /* a further quantifier would apply to the whole group */
    }
    bytes_printf(out, "(?-i:[%s", is_negated ? "^" : "");
    put_folded_letters(out, capitals, &m);
    if (*first == ']' || *first == '-') {
        bytes_put_u8(out, '\\');
    }
    bytes_printf(out, "%.*s)", (int)(end - first), first);
    return end;
}

/* These change what a bracket means, or how case counts. */
static bool has_rare_syntax(const char *pattern)
{
    static const char *const rare[] = {"(?#", "(?C", "(?[", "(*", "\\c", ":]", "{Lu}", "{Lt}"};
    for (size_t i = 0; i < sizeof(rare) / sizeof(rare[0]); i++) {
        if (strstr(pattern, rare[i]) != NULL) {
            return true;
        }
    }
    for (const char *at = strstr(pattern, "(?"); at != NULL; at = strstr(at + 2, "(?")) {
        char option = at[2 + strspn(at + 2, "imnsJU")];
        if (option != '\0' && strchr("-^arx", option) != NULL) {
            return true;
        }
    }
    return false;
}

/* The bytes of a quotation or an escape, else 1. */
static size_t length_outside_class(const char *at)
{
    if (str_starts_with(at, "\\Q")) {
        const char *end = strstr(at, "\\E");
        return end != NULL ? (size_t)(end - at) : strlen(at);
    }
    return at[0] == '\\' && at[1] != '\0' ? 2 : 1;
}

char *ranges_fold(const char *pattern)
{
    if (has_rare_syntax(pattern)) {
        return NULL;
    }
    struct capitals capitals;
    struct bytes out;
    find_capitals(&capitals);
    bytes_init(&out, FOLDED_MAX);
    const char *at = pattern;
    while (at != NULL && *at != '\0') {
        if (*at == '[') {
            at = put_class(&out, &capitals, at);
        } else {
            size_t n = length_outside_class(at);
            bytes_put(&out, at, n);
            at += n;
        }
    }
    bytes_put_u8(&out, 0);
    if (at == NULL || bytes_error(&out) != 0) {
        bytes_close(&out);
        return NULL;
    }
    return (char *)out.data;
}
