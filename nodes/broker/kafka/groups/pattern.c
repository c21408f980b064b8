#include "nodes/broker/kafka/groups/pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/broker/kafka/regex/regex.h"

#define STEPS_MAX    100000 /* for one name */
#define HEAP_KIB_MAX 1024

struct topic_pattern {
    struct regex *regex; /* NULL: PCRE2 matches it */
    pcre2_code *code;
    pcre2_match_context *limits;
    pcre2_match_data *match;
};

static int compile_with_pcre2(struct topic_pattern *p, const char *text, struct error *err)
{
    const uint32_t options = PCRE2_ANCHORED | PCRE2_ENDANCHORED | PCRE2_UTF |
                             PCRE2_NO_AUTO_CAPTURE | PCRE2_NEVER_BACKSLASH_C;
    PCRE2_UCHAR reason[160];
    PCRE2_SIZE at = 0;
    int code = 0;
    p->code = pcre2_compile((PCRE2_SPTR)text, PCRE2_ZERO_TERMINATED, options, &code, &at, NULL);
    p->limits = pcre2_match_context_create(NULL);
    p->match = pcre2_match_data_create(1, NULL);
    if (p->limits == NULL || p->match == NULL || code == PCRE2_ERROR_HEAP_FAILED) {
        return error_set(err, WEIR_ENOMEM, "Out of memory.");
    }
    if (p->code == NULL) {
        (void)pcre2_get_error_message(code, reason, sizeof(reason));
        return error_set(err, WEIR_EINVAL, "The regular expression is invalid at byte %zu: %s.", at,
                         (const char *)reason);
    }
    (void)pcre2_set_match_limit(p->limits, STEPS_MAX);
    (void)pcre2_set_heap_limit(p->limits, HEAP_KIB_MAX);
    return 0;
}

static int compile(struct topic_pattern *p, const char *text, struct error *err)
{
    int rv = regex_new(text, &p->regex);
    if (rv == 0) {
        return 0;
    }
    if (rv == WEIR_ENOMEM) {
        return error_set(err, WEIR_ENOMEM, "Out of memory.");
    }
    bool is_too_large = rv == WEIR_ETOOBIG;
    rv = compile_with_pcre2(p, text, err);
    if (rv == WEIR_EINVAL && is_too_large) {
        return error_set(err, WEIR_EINVAL,
                         "The regular expression repeats or nests too much. Simplify it.");
    }
    return rv;
}

int topic_pattern_new(const char *text, struct topic_pattern **ret_pattern, struct error *err)
{
    if (strlen(text) > TOPIC_PATTERN_MAX) {
        return error_set(err, WEIR_EINVAL, "The regular expression has more than %d bytes.",
                         TOPIC_PATTERN_MAX);
    }
    struct topic_pattern *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return error_set(err, WEIR_ENOMEM, "Out of memory.");
    }
    int rv = compile(p, text, err);
    if (rv != 0) {
        topic_pattern_free(p);
        return rv;
    }
    *ret_pattern = p;
    return 0;
}

void topic_pattern_free(struct topic_pattern *p)
{
    if (p != NULL) {
        regex_free(p->regex);
        pcre2_code_free(p->code);
        pcre2_match_context_free(p->limits);
        pcre2_match_data_free(p->match);
        free(p);
    }
}

int topic_pattern_match(struct topic_pattern *p, const char *name, struct error *err)
{
    if (p->regex != NULL) {
        int rv = regex_match(p->regex, name);
        return rv >= 0 ? rv : error_set(err, rv, "Out of memory.");
    }
    int rc =
        pcre2_match(p->code, (PCRE2_SPTR)name, PCRE2_ZERO_TERMINATED, 0, 0, p->match, p->limits);
    if (rc >= 0 || rc == PCRE2_ERROR_NOMATCH) {
        return rc >= 0;
    }
    if (rc == PCRE2_ERROR_NOMEMORY) {
        return error_set(err, WEIR_ENOMEM, "Out of memory.");
    }
    return error_set(
        err, WEIR_EINVAL,
        "The regular expression takes too many steps for the topic %.100s. Simplify it.", name);
}
