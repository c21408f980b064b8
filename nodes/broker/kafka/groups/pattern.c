#include "nodes/broker/kafka/groups/pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdlib.h>
#include <string.h>

#define STEPS_MAX    100000 /* for one name */
#define HEAP_KIB_MAX 1024

struct topic_pattern {
    pcre2_code *code;
    pcre2_match_context *limits;
    pcre2_match_data *match;
};

int topic_pattern_new(const char *text, struct topic_pattern **ret_pattern, struct error *err)
{
    const uint32_t options = PCRE2_ANCHORED | PCRE2_ENDANCHORED | PCRE2_UTF |
                             PCRE2_NO_AUTO_CAPTURE | PCRE2_NEVER_BACKSLASH_C;
    PCRE2_UCHAR reason[160];
    PCRE2_SIZE at = 0;
    int code = 0;
    if (strlen(text) > TOPIC_PATTERN_MAX) {
        return error_set(err, WEIR_EINVAL, "The regular expression has more than %d bytes.",
                         TOPIC_PATTERN_MAX);
    }
    struct topic_pattern *p = malloc(sizeof(*p));
    if (p == NULL) {
        return error_set(err, WEIR_ENOMEM, "Out of memory.");
    }
    p->code = pcre2_compile((PCRE2_SPTR)text, PCRE2_ZERO_TERMINATED, options, &code, &at, NULL);
    p->limits = pcre2_match_context_create(NULL);
    p->match = pcre2_match_data_create(1, NULL);
    if (p->limits == NULL || p->match == NULL || code == PCRE2_ERROR_HEAP_FAILED) {
        topic_pattern_free(p);
        return error_set(err, WEIR_ENOMEM, "Out of memory.");
    }
    if (p->code == NULL) {
        topic_pattern_free(p);
        (void)pcre2_get_error_message(code, reason, sizeof(reason));
        return error_set(err, WEIR_EINVAL, "The regular expression is invalid at byte %zu: %s.", at,
                         (const char *)reason);
    }
    (void)pcre2_set_match_limit(p->limits, STEPS_MAX);
    (void)pcre2_set_heap_limit(p->limits, HEAP_KIB_MAX);
    *ret_pattern = p;
    return 0;
}

void topic_pattern_free(struct topic_pattern *p)
{
    if (p != NULL) {
        pcre2_code_free(p->code);
        pcre2_match_context_free(p->limits);
        pcre2_match_data_free(p->match);
        free(p);
    }
}

int topic_pattern_match(struct topic_pattern *p, const char *name, struct error *err)
{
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
