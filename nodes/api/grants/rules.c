#include "nodes/api/grants/rules.h"

#include <string.h>

#include "base/text/strbuf.h"

#define BLANKS    " \t"
#define ARROW     "->"
#define RULE_MAX  (SSO_VALUE_MAX + USER_GROUP_NAME_MAX + 32)
#define RIGHT_MAX 15

/* --- Rules --- */

static bool copy_trimmed(char *out, size_t size, const char *text, size_t len)
{
    while (len > 0 && strchr(BLANKS, text[0]) != NULL) {
        text++;
        len--;
    }
    while (len > 0 && strchr(BLANKS, text[len - 1]) != NULL) {
        len--;
    }
    return str_copy_n(out, size, text, len);
}

static bool parse_right(const char *text, struct sso_rule *rule)
{
    char right[RIGHT_MAX + 1];
    text += strspn(text, BLANKS);
    size_t len = strcspn(text, BLANKS);
    if (len == 0 || !str_copy_n(right, sizeof(right), text, len) ||
        !copy_trimmed(rule->name, sizeof(rule->name), text + len, strlen(text + len))) {
        return false;
    }
    bool has_name = rule->name[0] != '\0';
    if (strcmp(right, "group") == 0) {
        rule->gives = SSO_GIVES_GROUP;
        return has_name;
    }
    if (strcmp(right, "streamer") == 0) {
        rule->gives = SSO_GIVES_STREAMING;
        return !has_name;
    }
    rule->gives = SSO_GIVES_ROLE;
    return account_role_parse(right, !has_name, &rule->role) &&
           (!has_name || name_valid(rule->name));
}

static bool parse_rule(const char *text, size_t len, struct sso_rule *ret_rule)
{
    char line[RULE_MAX + 1];
    *ret_rule = (struct sso_rule){0};
    const char *arrow = copy_trimmed(line, sizeof(line), text, len) ? strstr(line, ARROW) : NULL;
    return arrow != NULL && arrow > line &&
           copy_trimmed(ret_rule->value, sizeof(ret_rule->value), line, (size_t)(arrow - line)) &&
           parse_right(arrow + strlen(ARROW), ret_rule);
}

bool sso_rule_next(const char **rules, struct sso_rule *ret_rule)
{
    *rules += strspn(*rules, BLANKS ";");
    size_t len = strcspn(*rules, ";");
    if (!parse_rule(*rules, len, ret_rule)) {
        return false;
    }
    *rules += len;
    return true;
}

int sso_rules_check(const char *rules, struct error *err)
{
    struct sso_rule rule;
    while (sso_rule_next(&rules, &rule)) {}
    if (*rules == '\0') {
        return 0;
    }
    size_t len = strcspn(rules, ";");
    return error_set(err, WEIR_ECONFIG,
                     "oidc.roles: '%.*s': expected VALUE -> operator, staff, streamer, group NAME, "
                     "editor CHANNEL, moderator CHANNEL or vip CHANNEL",
                     len < 80 ? (int)len : 80, rules);
}

/* --- Claims --- */

/* A name may have dots of its own, as a URL has. So the longest one that exists counts. */
static const json_t *find_claim(const json_t *object, const char *path, size_t len)
{
    size_t n = len;
    while (n > 0) {
        const json_t *member =
            n == len || path[n] == '.' ? json_object_getn(object, path, n) : NULL;
        if (member == NULL) {
            n--;
            continue;
        }
        if (n == len) {
            return member;
        }
        object = member;
        path += n + 1;
        len -= n + 1;
        n = len;
    }
    return NULL;
}

static bool is_text(const json_t *json, const char *value)
{
    return json_is_string(json) && strcmp(json_string_value(json), value) == 0;
}

static bool claim_has(const json_t *claim, const char *value)
{
    for (size_t i = 0; i < json_array_size(claim); i++) {
        if (is_text(json_array_get(claim, i), value)) {
            return true;
        }
    }
    const json_t *member = json_object_get(claim, value);
    return is_text(claim, value) ||
           (member != NULL && !json_is_false(member) && !json_is_null(member));
}

static int add_values_of(json_t *values, const json_t *claim, const char *rules)
{
    struct sso_rule rule;
    while (sso_rule_next(&rules, &rule)) {
        if (claim_has(claim, rule.value) &&
            json_object_set_new(values, rule.value, json_true()) != 0) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

int sso_values_add(json_t *values, const json_t *claims, const char *names, const char *rules,
                   uint64_t *ret_found)
{
    uint64_t found = 0;
    unsigned n_names = 0;
    for (names += strspn(names, BLANKS); *names != '\0'; names += strspn(names, BLANKS)) {
        size_t len = strcspn(names, BLANKS);
        const json_t *claim = find_claim(claims, names, len);
        if (claim != NULL) {
            if (add_values_of(values, claim, rules) != 0) {
                return WEIR_ENOMEM;
            }
            found |= UINT64_C(1) << (n_names % 64);
        }
        names += len;
        n_names++;
    }
    *ret_found = found;
    return 0;
}

bool sso_rule_applies(const struct sso_rule *rule, const json_t *values)
{
    return json_object_get(values, rule->value) != NULL;
}

bool sso_rules_allow_streaming(const char *rules, const json_t *values)
{
    struct sso_rule rule;
    while (sso_rule_next(&rules, &rule)) {
        if (rule.gives == SSO_GIVES_STREAMING && sso_rule_applies(&rule, values)) {
            return true;
        }
    }
    return false;
}
