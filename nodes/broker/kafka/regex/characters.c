/* PCRE2 has Unicode's properties and cases. So a class is translated to an expression of PCRE2 with
 * one alternative for each member, and that is applied to single characters. */
#include "nodes/broker/kafka/regex/characters.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <assert.h>
#include <pcre2.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/utf8.h"

#define N_ASCII        128
#define CODE_POINT_MAX 0x10ffff
#define UTF8_BYTES_MAX 4
#define SOURCE_MAX     (1U << 20U)
#define HEX_DIGITS     "0123456789abcdefABCDEF"
/* PCRE2 looks up the cases of each character in a range. The rest of a longer range keeps its
 * case. */
#define CASELESS_RANGE_MAX 0x600

enum verdict { VERDICT_UNKNOWN, VERDICT_OUTSIDE, VERDICT_INSIDE };

struct regex_class {
    struct regex_class *next;
    pcre2_code *code;
    bool is_negated;
    uint8_t verdicts[N_ASCII + 1]; /* enum verdict; the last is that of `last_non_ascii` */
    int32_t last_non_ascii;
};

struct regex_classes {
    struct regex_class *first;
    struct regex_class *cases[N_ASCII]; /* results of regex_class_of_cases */
    struct bytes source;                /* of the next class; '|' follows each member */
    pcre2_compile_context *context;
    pcre2_match_data *match;
};

struct regex_classes *regex_classes_new(void)
{
    struct regex_classes *all = calloc(1, sizeof(*all));
    if (all == NULL) {
        return NULL;
    }
    bytes_init(&all->source, SOURCE_MAX);
    all->context = pcre2_compile_context_create(NULL);
    all->match = pcre2_match_data_create(1, NULL);
    if (all->context == NULL || all->match == NULL) {
        regex_classes_free(all);
        return NULL;
    }
    (void)pcre2_set_compile_extra_options(all->context, PCRE2_EXTRA_ALLOW_SURROGATE_ESCAPES);
    return all;
}

void regex_classes_free(struct regex_classes *all)
{
    if (all == NULL) {
        return;
    }
    while (all->first != NULL) {
        struct regex_class *c = all->first;
        all->first = c->next;
        pcre2_code_free(c->code);
        free(c);
    }
    bytes_close(&all->source);
    pcre2_compile_context_free(all->context);
    pcre2_match_data_free(all->match);
    free(all);
}

/* --- Single characters --- */

static bool is_one_of(char c, const char *list)
{
    return c != '\0' && strchr(list, c) != NULL;
}

static size_t character_length(const char *text)
{
    assert(*text != '\0');
    size_t len = utf8_length(text, strnlen(text, UTF8_BYTES_MAX));
    assert(len > 0);
    return len;
}

int32_t regex_read_verbatim(const char **at)
{
    const char *start = *at;
    size_t len = character_length(start);
    *at += len;
    return (int32_t)utf8_code_point(start, len);
}

static int32_t read_octal(const char **at)
{
    int32_t code = 0;
    int n = 0;
    for (; n < 3 && is_one_of(**at, "01234567"); n++) {
        code = 8 * code + *(*at)++ - '0';
    }
    bool is_backreference = n == 1 && code != 0;
    return is_backreference ? WEIR_EINVAL : code;
}

/* Two digits, or any number of them in braces. */
static int32_t read_hex(const char **at)
{
    const char *text = *at;
    if (is_one_of(text[0], HEX_DIGITS) && is_one_of(text[1], HEX_DIGITS)) {
        const char digits[] = {text[0], text[1], '\0'};
        *at += 2;
        return (int32_t)strtol(digits, NULL, 16);
    }
    size_t n = text[0] == '{' ? strspn(text + 1, HEX_DIGITS) : 0;
    if (n == 0 || text[n + 1] != '}') {
        return WEIR_EINVAL;
    }
    *at += n + 2;
    long code = strtol(text + 1, NULL, 16);
    return code <= CODE_POINT_MAX ? (int32_t)code : WEIR_EINVAL;
}

int32_t regex_read_character(const char **at)
{
    static const char letters[] = "afnrtv", controls[] = "\a\f\n\r\t\v";
    bool is_escaped = **at == '\\';
    *at += is_escaped;
    char first = **at;
    if (first == '\0') {
        return WEIR_EINVAL;
    }
    if (!is_escaped || first == '_' || !is_one_of(first, REGEX_WORD_CHARACTERS)) {
        return regex_read_verbatim(at);
    }
    if (first >= '0' && first <= '7') {
        return read_octal(at);
    }
    (*at)++;
    if (first == 'x') {
        return read_hex(at);
    }
    const char *letter = strchr(letters, first);
    return letter != NULL ? (unsigned char)controls[letter - letters] : WEIR_EINVAL;
}

/* --- Members of classes --- */

static bool begins_class_escape(const char *at)
{
    return at[0] == '\\' && is_one_of(at[1], "dDsSwWpP");
}

bool regex_begins_class(const char *at)
{
    return at[0] == '[' || begins_class_escape(at);
}

static int read_class_escape(const char **at, struct bytes *source)
{
    const char *start = *at;
    char letter = start[1];
    *at += 2;
    if (letter == 's' || letter == 'S') { /* PCRE2 would include the vertical tab */
        bytes_printf(source, "[%s\t\n\f\r ]|", letter == 'S' ? "^" : "");
        return 0;
    }
    if (letter == 'p' || letter == 'P') {
        const char *last = **at == '{' ? strchr(*at, '}') : *at;
        if (last == NULL || !is_one_of(*last, "}" REGEX_WORD_CHARACTERS)) {
            return WEIR_EINVAL;
        }
        *at = last + 1;
    }
    bytes_printf(source, "%.*s|", (int)(*at - start), start);
    return 0;
}

/* [:alpha:] or [:^alpha:]. PCRE2 checks the name. */
static int read_posix_class(const char **at, struct bytes *source)
{
    const char *start = *at;
    *at += 2 + strspn(start + 2, "^" REGEX_WORD_CHARACTERS);
    if (strncmp(*at, ":]", 2) != 0) {
        return WEIR_EINVAL;
    }
    *at += 2;
    bytes_printf(source, "[%.*s]|", (int)(*at - start), start);
    return 0;
}

static void put_range(struct bytes *source, uint32_t first, uint32_t last)
{
    if (last - first > CASELESS_RANGE_MAX) {
        bytes_printf(source, "(?-i:[\\x{%x}-\\x{%x}])|", first, last);
        last = first + CASELESS_RANGE_MAX;
    }
    bytes_printf(source, "[\\x{%x}-\\x{%x}]|", first, last);
}

static int read_member(const char **at, struct bytes *source)
{
    if (begins_class_escape(*at)) {
        return read_class_escape(at, source);
    }
    if (strncmp(*at, "[:", 2) == 0 && strstr(*at + 2, ":]") != NULL) {
        return read_posix_class(at, source);
    }
    int32_t first = regex_read_character(at);
    int32_t last = first;
    if ((*at)[0] == '-' && (*at)[1] != ']') {
        (*at)++;
        last = regex_read_character(at);
    }
    if (first < 0 || last < first) {
        return WEIR_EINVAL;
    }
    put_range(source, (uint32_t)first, (uint32_t)last);
    return 0;
}

/* The first member may be ']'. */
static int read_brackets(const char **at, struct bytes *source)
{
    *at += (*at)[1] == '^' ? 2 : 1;
    do {
        int rv = read_member(at, source);
        if (rv != 0) {
            return rv;
        }
    } while (**at != ']');
    (*at)++;
    return 0;
}

/* --- Classes --- */

static int compile_source(struct regex_classes *all, bool ignores_case, bool is_negated,
                          struct regex_class **ret_class)
{
    uint32_t options = PCRE2_ANCHORED | PCRE2_UTF | (ignores_case ? PCRE2_CASELESS : 0);
    PCRE2_SIZE error_at = 0;
    int error = 0;
    struct regex_class *c = bytes_error(&all->source) == 0 ? malloc(sizeof(*c)) : NULL;
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    *c = (struct regex_class){.next = all->first, .is_negated = is_negated};
    all->first = c;
    assert(all->source.len > 0);
    c->code = pcre2_compile(all->source.data, all->source.len - 1, options, &error, &error_at,
                            all->context);
    if (c->code == NULL) {
        return error == PCRE2_ERROR_HEAP_FAILED ? WEIR_ENOMEM : WEIR_EINVAL;
    }
    *ret_class = c;
    return 0;
}

int regex_read_class(struct regex_classes *all, const char **at, bool ignores_case,
                     struct regex_class **ret_class)
{
    assert(regex_begins_class(*at));
    bool is_negated = strncmp(*at, "[^", 2) == 0;
    bytes_reset(&all->source);
    int rv = **at == '[' ? read_brackets(at, &all->source) : read_class_escape(at, &all->source);
    if (rv != 0) {
        return rv;
    }
    return compile_source(all, ignores_case, is_negated, ret_class);
}

int regex_class_of_cases(struct regex_classes *all, int32_t code, struct regex_class **ret_class)
{
    if (code < N_ASCII && all->cases[code] != NULL) {
        *ret_class = all->cases[code];
        return 0;
    }
    bytes_reset(&all->source);
    put_range(&all->source, (uint32_t)code, (uint32_t)code);
    int rv = compile_source(all, true, false, ret_class);
    if (rv == 0 && code < N_ASCII) {
        all->cases[code] = *ret_class;
    }
    return rv;
}

int regex_class_has(struct regex_classes *all, struct regex_class *c, int32_t code,
                    const char *text)
{
    uint8_t *verdict = &c->verdicts[code < N_ASCII ? code : N_ASCII];
    if (code >= N_ASCII && code != c->last_non_ascii) {
        c->last_non_ascii = code;
        *verdict = VERDICT_UNKNOWN;
    }
    if (*verdict == VERDICT_UNKNOWN) {
        int rc =
            pcre2_match(c->code, (PCRE2_SPTR)text, character_length(text), 0, 0, all->match, NULL);
        if (rc < 0 && rc != PCRE2_ERROR_NOMATCH) {
            return WEIR_ENOMEM;
        }
        *verdict = (rc >= 0) != c->is_negated ? VERDICT_INSIDE : VERDICT_OUTSIDE;
    }
    return *verdict == VERDICT_INSIDE;
}
