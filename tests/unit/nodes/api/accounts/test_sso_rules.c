#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/api/grants/rules.h"

static void rules__keep_the_signs_of_values_and_names(void **state)
{
    const char *rules = " cn=a b,ou=c->operator ;; urn:x -> group  Class 7b ; m -> moderator news;";
    struct sso_rule rule;
    struct error err = {0};
    (void)state;
    assert_int_equal(sso_rules_check(rules, &err), 0);
    assert_true(sso_rule_next(&rules, &rule));
    assert_string_equal(rule.value, "cn=a b,ou=c");
    assert_int_equal(rule.role, ACCOUNT_OPERATOR);
    assert_true(sso_rule_next(&rules, &rule));
    assert_int_equal(rule.gives, SSO_GIVES_GROUP);
    assert_string_equal(rule.name, "Class 7b");
    assert_true(sso_rule_next(&rules, &rule));
    assert_int_equal(rule.role, ACCOUNT_MODERATOR);
    assert_string_equal(rule.name, "news");
    assert_false(sso_rule_next(&rules, &rule));
}

static void rules__a_wrong_one_is_named(void **state)
{
    static const char *const wrong[] = {
        "admins",           "-> operator",        "a ->",
        "a -> king",        "a -> group",         "a -> moderator",
        "a -> staff news",  "a -> streamer news", "a -> owner news",
        "a -> vip No/Name",
    };
    (void)state;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct error err = {0};
        assert_int_equal(sso_rules_check(wrong[i], &err), WEIR_ECONFIG);
        assert_non_null(strstr(err.text, wrong[i]));
    }
}

static bool allows(const char *names, const char *text)
{
    const char *rules = "x -> staff; live -> streamer";
    json_t *claims = json_loads(text, 0, NULL);
    json_t *values = json_object();
    assert_non_null(claims);
    uint64_t found = 0;
    assert_int_equal(sso_values_add(values, claims, names, rules, &found), 0);
    bool may_stream = sso_rules_allow_streaming(rules, values);
    json_decref(claims);
    json_decref(values);
    return may_stream;
}

static void claims__are_lists_strings_or_objects_at_any_depth(void **state)
{
    (void)state;
    assert_true(allows("groups", "{\"groups\":[1,\"x\",\"live\"]}"));
    assert_true(allows("groups", "{\"groups\":\"live\"}"));
    assert_true(allows("roles", "{\"roles\":{\"live\":{}}}"));
    assert_true(allows("groups realm_access.roles", "{\"realm_access\":{\"roles\":[\"live\"]}}"));
    assert_true(allows("https://a.example/roles", "{\"https://a.example/roles\":[\"live\"]}"));
    assert_true(
        allows("access.a.example.roles", "{\"access\":{\"a.example\":{\"roles\":\"live\"}}}"));
}

static void claims__count_only_with_the_whole_value(void **state)
{
    (void)state;
    assert_false(allows("groups", "{\"groups\":[\"Live\",\"live2\",\"x\",[\"live\"]]}"));
    assert_false(allows("groups", "{\"groups\":\"not live\"}"));
    assert_false(allows("groups", "{\"groups\":{\"live\":false},\"other\":[\"live\"]}"));
    assert_false(allows("groups. .groups a.b", "{\"groups\":[\"live\"],\"a\":\"live\"}"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rules__keep_the_signs_of_values_and_names),
        cmocka_unit_test(rules__a_wrong_one_is_named),
        cmocka_unit_test(claims__are_lists_strings_or_objects_at_any_depth),
        cmocka_unit_test(claims__count_only_with_the_whole_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
