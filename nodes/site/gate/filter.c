#include "nodes/site/gate/filter.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/system/cpu_limit.h"
#include "nodes/site/gate/ranges.h"
#include "nodes/site/gate/words.h"
#include "views/chat/room.h"

#define HEAP_KIB_MAX   256
#define SOURCE_MAX     8192
#define ITEMS_PER_LOOK 32      /* of a pattern, between two looks at the clock */
#define RANGES_QUICK   150000  /* code points that compile in about a millisecond */
#define RANGES_MAX     1300000 /* unless they can be folded: all of Unicode once, and some more */

struct filter {
    char *word; /* may start or end with a star */
    pcre2_code *code;
    pcre2_match_context *limits;
    char *exceptions[CHAT_EXCEPTIONS_MAX + 1];
    size_t n_normal;               /* exceptions are made normal at the first match */
    const struct cpu_limit *limit; /* during a search; may be NULL */
    unsigned n_items;
};

/* The limit on steps does not bound the time: one step can read the whole text. */
static int before_item(pcre2_callout_block *block, void *data)
{
    struct filter *f = data;
    (void)block;
    bool is_late = ++f->n_items % ITEMS_PER_LOOK == 0 && cpu_limit_is_reached(f->limit);
    return is_late ? PCRE2_ERROR_CALLOUT : 0;
}

/* Makes the letters outside ASCII normal. ASCII must stay: \D is not \d. */
static void put_pattern(struct bytes *out, const char *pattern)
{
    for (size_t n; *pattern != '\0'; pattern += n) {
        char run[CHAT_PATTERN_MAX + 1] = "";
        for (n = 0; (uint8_t)pattern[n] >= 0x80; n++) {
            run[n] = pattern[n];
        }
        char *normal = n > 0 ? words_normal(run) : NULL;
        n += n == 0;
        if (normal != NULL) {
            bytes_printf(out, "\\Q%s\\E", normal);
        } else {
            bytes_put(out, pattern, n);
        }
        free(normal);
    }
}

static bool is_slow_to_compile(const char *pattern)
{
    if (ranges_width(pattern) <= RANGES_MAX) {
        return false;
    }
    char *folded = ranges_fold(pattern);
    bool is_slow = folded == NULL;
    free(folded);
    return is_slow;
}

int filter_check_cost(const Weir__ChatFilter *m, struct error *err)
{
    if (!m->regex) {
        return 0;
    }
    struct bytes normal;
    bytes_init(&normal, SOURCE_MAX);
    put_pattern(&normal, m->pattern);
    bytes_put_u8(&normal, 0);
    bool is_wide = is_slow_to_compile(m->pattern) ||
                   (bytes_error(&normal) == 0 && is_slow_to_compile((const char *)normal.data));
    bytes_close(&normal);
    if (is_wide) {
        return error_set(err, WEIR_EINVAL, "the ranges of this pattern cover too many characters");
    }
    return 0;
}

static pcre2_code *compile_text(const char *pattern, uint32_t options, int *ret_error)
{
    PCRE2_SIZE at = 0;
    char *folded = ranges_width(pattern) > RANGES_QUICK ? ranges_fold(pattern) : NULL;
    pcre2_code *code = pcre2_compile((PCRE2_SPTR)(folded != NULL ? folded : pattern),
                                     PCRE2_ZERO_TERMINATED, options, ret_error, &at, NULL);
    free(folded);
    return code;
}

/* PCRE2 counts steps for each start position. So the search has one, and skips text by itself. */
static int compile(struct filter *f, const char *pattern, struct error *err)
{
    const uint32_t options =
        PCRE2_UTF | PCRE2_UCP | PCRE2_CASELESS | PCRE2_ANCHORED | PCRE2_NEVER_BACKSLASH_C;
    struct bytes source;
    PCRE2_UCHAR reason[160];
    int code = 0;
    bytes_init(&source, SOURCE_MAX);
    bytes_printf(&source, ".*?(?:");
    put_pattern(&source, pattern);
    bytes_printf(&source, "\\E)");
    bytes_put_u8(&source, 0);
    pcre2_code *alone = compile_text(pattern, options & ~PCRE2_CASELESS, &code);
    f->limits = bytes_error(&source) == 0 ? pcre2_match_context_create(NULL) : NULL;
    if (alone != NULL && f->limits != NULL) {
        f->code = compile_text((const char *)source.data, options | PCRE2_AUTO_CALLOUT, &code);
        (void)pcre2_set_callout(f->limits, before_item, f);
        (void)pcre2_set_match_limit(f->limits, FILTER_STEPS_MAX);
        (void)pcre2_set_heap_limit(f->limits, HEAP_KIB_MAX);
    }
    pcre2_code_free(alone);
    bytes_close(&source);
    if (f->limits == NULL || code == PCRE2_ERROR_HEAP_FAILED) {
        return WEIR_ENOMEM;
    }
    (void)pcre2_get_error_message(code, reason, sizeof(reason));
    return f->code != NULL ? 0 : error_set(err, WEIR_EINVAL, "the pattern is wrong: %s", reason);
}

int filter_new(const Weir__ChatFilter *m, struct filter **ret_filter, struct error *err)
{
    struct filter *f = calloc(1, sizeof(*f));
    int rc = f == NULL ? WEIR_ENOMEM : 0;
    for (size_t i = 0; rc == 0 && i < m->n_exceptions; i++) {
        rc = (f->exceptions[i] = strdup(m->exceptions[i])) == NULL ? WEIR_ENOMEM : 0;
    }
    if (rc == 0 && m->regex) {
        rc = compile(f, m->pattern, err);
    } else if (rc == 0 && (f->word = words_normal(m->pattern)) == NULL) {
        rc = WEIR_ENOMEM;
    }
    if (rc == 0 && (m->regex ? filter_apply(f, "") == FILTER_MATCHES
                             : f->word[strspn(f->word, "*")] == '\0')) {
        rc = error_set(err, WEIR_EINVAL, "this filter also matches an empty text");
    }
    if (rc != 0) {
        filter_free(f);
        return rc;
    }
    *ret_filter = f;
    return 0;
}

void filter_free(struct filter *f)
{
    if (f != NULL) {
        for (size_t i = 0; f->exceptions[i] != NULL; i++) {
            free(f->exceptions[i]);
        }
        pcre2_code_free(f->code);
        pcre2_match_context_free(f->limits);
        free(f->word);
        free(f);
    }
}

static bool has_word(const char *word, const char *text)
{
    size_t n = strlen(word), len = strlen(text);
    bool open_start = word[0] == '*', open_end = word[n - 1] == '*';
    n -= (size_t)open_start + open_end;
    for (const char *p = text;
         (p = memmem(p, len - (size_t)(p - text), word + open_start, n)) != NULL; p++) {
        size_t at = (size_t)(p - text);
        if ((open_start || words_boundary(text, at)) &&
            (open_end || words_boundary(text, at + n))) {
            return true;
        }
    }
    return false;
}

static enum filter_result search(const struct filter *f, const char *text)
{
    if (f->word != NULL) {
        return has_word(f->word, text) ? FILTER_MATCHES : FILTER_PASSES;
    }
    /* Normalising can make a text many times longer, and one step may read all of it. */
    pcre2_match_data *match =
        strlen(text) <= CHAT_TEXT_MAX ? pcre2_match_data_create(1, NULL) : NULL;
    int rc = match == NULL ? PCRE2_ERROR_NOMEMORY
                           : pcre2_match(f->code, (PCRE2_SPTR)text, PCRE2_ZERO_TERMINATED, 0, 0,
                                         match, f->limits);
    pcre2_match_data_free(match);
    return rc >= 0 ? FILTER_MATCHES : rc == PCRE2_ERROR_NOMATCH ? FILTER_PASSES : FILTER_UNDECIDED;
}

static bool make_exceptions_normal(struct filter *f)
{
    for (; f->exceptions[f->n_normal] != NULL; f->n_normal++) {
        char *normal = words_normal(f->exceptions[f->n_normal]);
        if (normal == NULL) {
            return false;
        }
        free(f->exceptions[f->n_normal]);
        f->exceptions[f->n_normal] = normal;
    }
    return true;
}

enum filter_result filter_apply(struct filter *f, const char *normal)
{
    enum filter_result result = search(f, normal);
    if (result != FILTER_MATCHES || f->exceptions[0] == NULL) {
        return result;
    }
    char *rest = make_exceptions_normal(f) ? strdup(normal) : NULL;
    for (size_t i = 0; rest != NULL && f->exceptions[i] != NULL; i++) {
        size_t n = strlen(f->exceptions[i]);
        for (const char *p = normal; n > 0 && (p = strstr(p, f->exceptions[i])) != NULL; p += n) {
            memset(rest + (p - normal), ' ', n);
        }
    }
    result = rest != NULL ? search(f, rest) : FILTER_UNDECIDED;
    free(rest);
    return result;
}

enum filter_result filter_apply_both(struct filter *f, const char *normal, const char *unmasked,
                                     const struct cpu_limit *limit)
{
    f->limit = limit;
    enum filter_result result = filter_apply(f, normal);
    if (result == FILTER_PASSES && unmasked != NULL) {
        result = filter_apply(f, unmasked);
    }
    f->limit = NULL;
    return result;
}
